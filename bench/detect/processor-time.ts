/** Processor time: unlike wall time, it hardly grows when other programs use the machine. */

/** Seconds that all threads of this process have used, the compiler and the garbage collector included. */
export function processorSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

export const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)

const REPORT_TIME = `import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
if (isMainThread)
  process.on('SIGUSR2', () => process.exit()).on('exit', () => {
    const { user, system } = process.cpuUsage()
    writeSync(3, String((user + system) / 1e6))
  })`

/** With this option of Node, a process writes its processor seconds to descriptor 3 when it ends. SIGUSR2 ends it. */
export const REPORTING_TIME = `--import=data:text/javascript,${encodeURIComponent(REPORT_TIME)}`
