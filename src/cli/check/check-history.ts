/**
 * Runs one check from start to end: reads the file, passes each operation to every checker, and merges their results.
 * Runs in a worker thread: `expired` returns true when the check must stop, and `report` receives its progress. The
 * history stays in memory only for checkers that need all of it at once, and for the HTML page of a history that cannot
 * be read again.
 */
import { mergeVerdicts } from '../../../checkers/compose.ts'
import type { CheckContext, CheckResult } from '../../../checkers/contract.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { IndependenceTest } from '../../../checkers/independent.ts'
import { withHistoryFile } from '../../history/history-file.ts'
import type { HistoryReader } from '../../history/history-reader.ts'
import type { Operation } from '../../history/operation.ts'
import type { CheckOutcome, CheckProgress, CheckRequest } from './check-request.ts'
import { JudgedAnswers } from './judged-answers.ts'
import { canReadAgain, operationsOfPage, pageOf } from './page-of.ts'
import { refuseTooLarge } from './refuse-too-large.ts'
import { beginCheck, type RunningCheck } from './running-check.ts'
import { selectCheckers } from './select-checkers.ts'
import { count } from '../../base/words.ts'

const EVENTS_BETWEEN_REPORTS = 1 << 16

export function checkHistory(
  request: CheckRequest,
  expired: () => boolean,
  report: (progress: CheckProgress) => void,
): CheckOutcome {
  const selected = selectCheckers(request, expired)
  const context: CheckContext = {
    guarantees: guaranteesFor(request.guarantees),
    // The drain is a last round of polls that reads every partition to its end, so that it shows lost records. Without
    // a flag the Kafka checker looks for polls marked `drain` in the history. `--drained` (`true`): the last polls of
    // the history are the drain, without marks. `--no-drained` (`false`): there was none.
    drained: request.drained !== false,
    logStart: request.logStart,
    isRecorded: true,
    isReadToEnd: request.drained === true,
    hasEqualValues: request.hasEqualValues === true,
    isExplained: request.isExplained === true,
    explainedUpTo: request.explainedUpTo ?? 0,
    limits: { expired, ...(request.steps === undefined ? {} : { steps: request.steps }) },
    ...(request.versionOrders === undefined ? {} : { versionOrders: request.versionOrders }),
    ...(request.consistencyModel === undefined ? {} : { consistencyModel: request.consistencyModel }),
  }
  const checks = selected.map(one => beginCheck(one, context, request.independent))
  const results: CheckResult[] = []
  const { path, format, times } = request
  const keepsHistory = checks.some(({ needsHistory }) => needsHistory) || (request.page && !canReadAgain(path))
  refuseTooLarge(path, keepsHistory || request.hasEqualValues === true)
  const { history, operations, notes, judged, isEmpty, isKeyed, whole } = withHistoryFile(
    path,
    { times, ...(format === undefined ? {} : { format }) },
    reader => readInto(checks, keepsHistory, reader, expired, report),
  )
  if (!whole)
    return {
      verdict: 'unknown',
      operations,
      notes,
      independent: false,
      results,
      cut: { why: 'time', doing: `reading the history: ${count(operations, 'operation')} so far` },
    }
  const independent = selected.some(({ keys }) => keys !== 'none') && (request.independent ?? isKeyed)
  const outcomeOf = (verdict: CheckOutcome['verdict']): CheckOutcome => ({
    verdict,
    operations,
    notes,
    independent,
    results,
  })
  for (const check of checks) {
    const doing = `${check.name}: checking ${count(operations, 'operation')}`
    report({ operations, doing, results })
    if (expired())
      return {
        ...outcomeOf(mergeVerdicts([...results.map(({ verdict }) => verdict), 'unknown'])),
        cut: { why: 'time', doing },
      }
    results.push(isEmpty ? nothingToJudge(check.name) : judged.resultOf(check, check.finish(independent, history)))
  }
  const outcome = outcomeOf(mergeVerdicts(results.map(({ verdict }) => verdict)))
  if (!request.page) return outcome
  const shown = operationsOfPage(request, outcome, keepsHistory ? history : undefined, expired)
  return { ...outcome, page: pageOf(request, outcome, shown) }
}

/** An empty file, or a recorder that recorded nothing, proves nothing: the verdict is `unknown`. */
function nothingToJudge(checker: string): CheckResult {
  return {
    checker,
    verdict: 'unknown',
    findings: [],
    counts: {},
    bad: {},
    reason: 'The history has no operations of clients.',
  }
}

interface Read {
  /** Empty unless a checker, or the page, needs the whole history. */
  readonly history: readonly Operation[]
  readonly operations: number
  readonly notes: readonly string[]
  /** Makes the verdict `unknown` if a checker found nothing in the history that it can judge. */
  readonly judged: JudgedAnswers
  /** True when the history contains no operation of a client. */
  readonly isEmpty: boolean
  /** True when every value may be a `[key, value]` tuple. */
  readonly isKeyed: boolean
  /** False if the check had to stop before the end of the file. */
  readonly whole: boolean
}

function readInto(
  checks: readonly RunningCheck[],
  keepsHistory: boolean,
  reader: HistoryReader,
  expired: () => boolean,
  report: (progress: CheckProgress) => void,
): Read {
  const history: Operation[] = []
  const keys = new IndependenceTest()
  const judged = new JudgedAnswers(checks)
  let isEmpty = true
  const read = (whole: boolean): Read => ({
    history,
    operations: reader.operations,
    notes: reader.notes,
    judged,
    isEmpty,
    isKeyed: keys.holds,
    whole,
  })
  for (let operation = reader.next(); operation !== undefined; operation = reader.next()) {
    if (operation.process !== 'nemesis') isEmpty = false
    const keyed = keys.add(operation)
    for (let i = 0; i < checks.length; i++) checks[i]!.add(operation, keyed)
    judged.add(operation)
    if (keepsHistory) history.push(operation)
    if (reader.count % EVENTS_BETWEEN_REPORTS !== 0) continue
    report({ operations: reader.operations, doing: 'reading the history', results: [] })
    if (expired()) return read(false)
  }
  return read(true)
}
