/** Runs the checks of a script one after the other, and prints a line for each. */

export const counts = { passed: 0, failed: 0 }

/** @param action returns what it has seen, or throws. @returns whether it passed */
export async function check(name: string, action: () => string | Promise<string>): Promise<boolean> {
  const start = performance.now()
  const [isOk, text] = await Promise.resolve()
    .then(action)
    .then(
      found => [true, found] as const,
      (error: Error) => [false, error.message] as const,
    )
  counts[isOk ? 'passed' : 'failed']++
  const seconds = ((performance.now() - start) / 1000).toFixed(0).padStart(4)
  console.log(`${isOk ? 'ok    ' : 'FAILED'} ${seconds} s  ${name}: ${text}`)
  return isOk
}
