/** Shows that a long test is still working. Its output is often a log, so the lines are few, and short tests get none. */

const FIRST_AFTER_MS = 5_000
const LONGEST_PAUSE_MS = 60_000

/**
 * @param whyOneThread why the trials run in the test's thread, if they do
 * @returns a function for each new state of the campaign
 */
export function progressPrinter(
  workload: string,
  whyOneThread: string | undefined,
  print: (text: string) => void,
  now = Date.now,
): (line: string | (() => string)) => void {
  let pauseMs = FIRST_AFTER_MS
  let dueAt = now() + pauseMs
  return line => {
    if (now() < dueAt) return
    if (pauseMs === FIRST_AFTER_MS && whyOneThread !== undefined)
      print(`${workload} uses only the test's thread, because ${whyOneThread}`)
    print(`${workload}: ${typeof line === 'string' ? line : line()}`)
    pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * pauseMs)
    dueAt = now() + pauseMs
  }
}
