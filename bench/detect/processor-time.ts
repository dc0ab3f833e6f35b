/** Processor time: unlike wall time, it hardly grows when other programs use the machine. */

/** Seconds that all threads of this process have used, the compiler and the garbage collector included. */
export function processorSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

export const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)
