/**
 * Makes the report of a service's failure in the worker that found it. A report needs further runs, and the main thread
 * would first have to load the service and start a database of its own.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { reportFailure } from '../../replay/run-store/report-failure.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { WorkerOptions } from './options.ts'
import type { TrialHost } from './simulated-trial.ts'

const PROGRESS_EVERY_MS = 1_000

/** @returns the trial with `reported`, or without it if the campaign has to make the report */
export async function reportInWorker(
  shrunk: TrialSummary,
  workload: Workload,
  { reports, configFile, checkers }: WorkerOptions,
  { onShrunk, isInterrupted, onProgress = () => {} }: TrialHost,
): Promise<TrialSummary> {
  onShrunk?.(shrunk)
  if (shrunk.failure === undefined || reports === undefined || workload.isService !== true) return shrunk
  const { startedAs, skipsWhatIf, ...options } = reports
  // Commands in the report begin as the user's did.
  process.argv[1] = startedAs
  const alive = setInterval(onProgress, PROGRESS_EVERY_MS)
  let summary = shrunk
  try {
    const home = homeOf(workload, configFile)
    const report = await reportFailure(shrunk.failure, workload, { ...options, home, checkers })
    report.write()
    summary = { ...shrunk, reported: report.failure }
    onShrunk?.(summary)
    const renew = await report.runFurther({ skipsWhatIf, isInterrupted })
    renew?.()
  } catch {
    // If the report is missing, the campaign meets the same error, prints it and sets the exit code.
  } finally {
    clearInterval(alive)
  }
  return summary
}
