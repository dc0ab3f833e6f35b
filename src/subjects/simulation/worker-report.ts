/**
 * Makes the report of a service's failure in the worker that found it. A report needs further runs, and the main thread
 * would first have to load the service and start a database of its own.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { reportFailure, type ReportedFailure } from '../../replay/run-store/report-failure.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import type { WorkerOptions } from './options.ts'

const PROGRESS_EVERY_MS = 1_000

/** @returns undefined if the campaign has to make the report */
export async function reportInWorker(
  failed: ShrunkFailure,
  workload: Workload,
  { reports, configFile, checkers }: WorkerOptions,
  onProgress = (): void => {},
): Promise<ReportedFailure | undefined> {
  if (reports === undefined || workload.isService !== true) return undefined
  const { startedAs, ...options } = reports
  // Commands in the report begin as the user's did.
  process.argv[1] = startedAs
  const alive = setInterval(onProgress, PROGRESS_EVERY_MS)
  try {
    const home = homeOf(workload, configFile)
    const { failure, write } = await reportFailure(failed, workload, { ...options, home, checkers })
    write()
    return failure
  } catch {
    // The campaign meets the same error, prints it and sets the exit code.
    return undefined
  } finally {
    clearInterval(alive)
  }
}
