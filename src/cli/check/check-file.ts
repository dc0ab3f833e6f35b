/**
 * Checks the history in a file. Runs in a worker thread: `expired` returns true when the check must stop, and `report`
 * receives its progress.
 */
import { type CheckProgress, RecordedCheck } from '../../../checkers/recorded/recorded-check.ts'
import { withHistoryFile } from '../../history/history-file.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'
import { checkDumps } from './check-dumps.ts'
import { canReadAgain, operationsOfPage, pageOf } from './page-of.ts'
import { refuseTooLarge } from './refuse-too-large.ts'

export function checkFile(
  request: CheckRequest,
  expired: () => boolean,
  report: (progress: CheckProgress) => void,
): CheckOutcome {
  if (request.dumps !== undefined) return checkDumps(request, request.dumps, report)
  const check = new RecordedCheck(request, expired, report)
  const { path, format, times } = request
  const keepsHistory = check.needsHistory || (request.page && !canReadAgain(path))
  refuseTooLarge(path, keepsHistory || request.hasEqualValues === true)
  withHistoryFile(path, { times, ...(format === undefined ? {} : { format }) }, reader =>
    check.readFile(reader, keepsHistory),
  )
  const outcome = check.finish()
  if (!request.page || outcome.cut !== undefined) return outcome
  const shown = operationsOfPage(request, outcome, keepsHistory ? check.history : undefined, expired)
  return { ...outcome, page: pageOf(request, outcome, shown) }
}
