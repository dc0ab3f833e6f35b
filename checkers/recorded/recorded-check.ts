/**
 * One check of a recorded history, for `trial check` and `checkHistory`: passes each operation to every checker, and
 * merges their results. The history stays in memory only if a checker or the caller needs all of it at once.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import { count, listed } from '../../src/base/text/words.ts'
import type { HistoryReader } from '../../src/history/history-reader.ts'
import type { Operation } from '../../src/history/operation.ts'
import { mergeVerdicts } from '../compose.ts'
import type { CheckContext, CheckResult, Verdict } from '../contract.ts'
import { guaranteesFor } from '../guarantees.ts'
import { IndependenceTest } from '../independent.ts'
import { type CheckSettings, DEFAULT_CHECKER } from './check-settings.ts'
import { CheckedOperations } from './checked-operations.ts'
import { beginCheck, type RunningCheck } from './running-check.ts'
import { selectCheckers } from './select-checkers.ts'
import { checkAsTrial, isTrialHeader } from './trial-header.ts'
import { coded, unknownResult, withReason } from '../verdict.ts'

export interface CheckedHistory {
  readonly verdict: Verdict
  /** Number of operations of clients, each with its invocation and its completion. */
  readonly operations: number
  /** What is unusual about the history, in sentences. */
  readonly notes?: readonly string[]
  /** The values were `[key, value]` tuples, and each key was checked separately. */
  readonly independent: boolean
  readonly results: readonly CheckResult[]
  /** Why the check ended early, and its progress by then. */
  readonly cut?: { readonly why: 'time' | 'interrupt' | 'memory'; readonly doing: string }
}

/** Progress of a check, sent from time to time. */
export interface CheckProgress {
  readonly operations: number
  readonly doing: string
  /** Results of the checkers that have finished. */
  readonly results: readonly CheckResult[]
}

const EVENTS_BETWEEN_REPORTS = 1 << 16
/** Only its author knows whether a model takes pairs, so keys are not detected for it. */
const PAIRS_NOTE =
  'Every invocation has a pair, which the model got as one value. If its first element is a key, use --independent.'

export class RecordedCheck {
  /** Empty unless `read` has kept the operations. */
  readonly history: Operation[] = []
  private readonly settings: CheckSettings
  private readonly expired: () => boolean
  private readonly report: (progress: CheckProgress) => void
  private readonly checks: readonly RunningCheck[]
  private readonly usesKeys: boolean
  private readonly keys: IndependenceTest
  /** Makes the verdict `unknown` if a checker found nothing in the history that it can check. */
  private readonly checked: CheckedOperations
  private hasClients = false
  /** The history says itself how it is checked, and the user has chosen no other checker. */
  private isOfTrial = false
  /** `isWhole`: false if the check had to stop before the end of the history. */
  private seen = { operations: 0, notes: [] as readonly string[], isWhole: false, isCutOff: false }
  private open: readonly Operation[] = []

  /** `expired` returns true when the check must stop. @throws TrialError('usage') */
  constructor(settings: CheckSettings, expired: () => boolean, report: (progress: CheckProgress) => void = () => {}) {
    const selected = selectCheckers(settings, expired)
    const context = contextOf(settings, expired)
    this.settings = settings
    this.expired = expired
    this.report = report
    this.checks = selected.map(one => beginCheck(one, context, settings.independent))
    const keyed = selected.filter(({ keys }) => keys !== 'none')
    this.keys = new IndependenceTest(keyed.map(({ make }) => make(false).results ?? {}))
    this.usesKeys = keyed.length > 0
    this.checked = new CheckedOperations(this.checks, settings.model)
  }

  get needsHistory(): boolean {
    return this.checks.some(({ needsHistory }) => needsHistory)
  }

  /** @throws TrialError('input') */
  read(reader: HistoryReader, keepsHistory = this.needsHistory): void {
    const { checks, keys, checked, history } = this
    let operation = reader.next()
    this.isOfTrial = operation !== undefined && isTrialHeader(operation) && this.settings.hasDefaultChecker === true
    for (; operation !== undefined; operation = reader.next()) {
      if (operation.process !== 'nemesis') this.hasClients = true
      const keyed = keys.add(operation)
      for (let i = 0; i < checks.length; i++) checks[i]!.add(operation, keyed)
      checked.add(operation)
      if (keepsHistory || this.isOfTrial) history.push(operation)
      if (reader.count % EVENTS_BETWEEN_REPORTS !== 0) continue
      this.report({ operations: reader.operations, doing: 'reading the history', results: [] })
      if (this.expired()) break
    }
    const { operations, notes, isCutOff } = reader
    this.seen = { operations, notes, isWhole: operation === undefined, isCutOff }
  }

  /** Also notes the open invocations, because a file may be cut off between two lines. @throws TrialError('input') */
  readFile(reader: HistoryReader, keepsHistory: boolean): void {
    this.read(reader, keepsHistory)
    this.open = reader.open
  }

  /** @throws TrialError('input') */
  finish(): CheckedHistory {
    const { holds, missingKey } = this.keys
    if (this.settings.independent !== undefined || !holds || missingKey === undefined)
      return this.finishWith(this.settings.independent ?? holds)
    try {
      const asOneObject = this.finishWith(false)
      if (asOneObject.verdict !== 'invalid') return asOneObject
    } catch (error) {
      if (!(error instanceof TrialError)) throw error
    }
    throw missingKey
  }

  private finishWith(hasKeys: boolean): CheckedHistory {
    const { operations, isWhole, isCutOff } = this.seen
    const notes = [...this.seen.notes, ...(this.isOfTrial ? [] : this.checked.notes)]
    const independent = isWhole && this.usesKeys && hasKeys
    const results: CheckResult[] = []
    const add = (...some: CheckResult[]) => results.push(...(isCutOff ? some.map(ofCutFile) : some))
    const withVerdict = (...more: Verdict[]): CheckedHistory => {
      const verdict = mergeVerdicts([...results.map(one => one.verdict), ...more])
      return { verdict, operations, notes, independent, results }
    }
    const cutShort = (doing: string): CheckedHistory => ({ ...withVerdict('unknown'), cut: { why: 'time', doing } })
    if (!isWhole) return cutShort(`reading the history: ${count(operations, 'operation')} so far`)
    if (this.isOfTrial) add(...checkAsTrial(this.history))
    for (const check of this.isOfTrial ? [] : this.checks) {
      const doing = `${check.name}: checking ${count(operations, 'operation')}`
      this.report({ operations, doing, results })
      if (this.expired()) return cutShort(doing)
      add(this.hasClients ? this.resultOf(check, independent) : nothingToCheck(check.name))
    }
    if (!this.isOfTrial && this.settings.guarantees.isolation === 'read_uncommitted')
      notes.push(...results.flatMap(isolationNotes))
    const { usersModel } = this.settings
    const mayHaveKeys = usersModel !== undefined && usersModel.partition === undefined && this.keys.holds
    if (mayHaveKeys && !independent && results.some(({ verdict }) => verdict === 'invalid')) notes.push(PAIRS_NOTE)
    return withVerdict()
  }

  private resultOf(check: RunningCheck, independent: boolean): CheckResult {
    const result = this.checked.resultOf(check, check.finish(independent, this.history), independent)
    if (result.verdict !== 'valid' || this.seen.isCutOff) return result
    return withReason(result, this.checked.whyUnfinished(check, this.open))
  }
}

export function contextOf(settings: CheckSettings, expired: () => boolean): CheckContext {
  return {
    guarantees: guaranteesFor(settings.guarantees),
    // The drain is a last round of polls that reads every partition to its end, so that it shows lost records. Without
    // a flag the Kafka checker looks for polls marked `drain` in the history. `--drained` (`true`): the last polls of
    // the history are the drain, without marks. `--no-drained` (`false`): there was none.
    drained: settings.drained !== false,
    logStart: settings.logStart,
    isRecorded: true,
    isReadToEnd: settings.drained === true,
    hasEqualValues: settings.hasEqualValues === true,
    isExplained: settings.isExplained === true,
    explainedUpTo: settings.explainedUpTo ?? 0,
    limits: { expired, ...(settings.steps === undefined ? {} : { steps: settings.steps }) },
    ...(settings.versionOrders === undefined ? {} : { versionOrders: settings.versionOrders }),
    ...(settings.consistencyModel === undefined ? {} : { consistencyModel: settings.consistencyModel }),
  }
}

/** The default isolation level allows these anomalies, which a user who has forgotten the option should learn. */
function isolationNotes({ checker, bad, owed }: CheckResult): string[] {
  const allowed = ['torn-transaction', 'aborted-read', 'precommitted-read'].filter(anomaly => bad?.[anomaly] === 0)
  if (checker !== DEFAULT_CHECKER || owed !== undefined || allowed.length === 0) return []
  return [
    `Polls that name no isolation level count as read_uncommitted, which may allow ${listed(allowed)}. ` +
      'If the consumers used read_committed, say so with --isolation.',
  ]
}

function ofCutFile(result: CheckResult): CheckResult {
  const reason = coded('incomplete-history', 'The file is cut off, and its missing end may hold a violation.')
  return result.verdict === 'valid' ? withReason(result, reason) : result
}

/** An empty file, or a recorder that recorded nothing, proves nothing: the verdict is `unknown`. */
function nothingToCheck(checker: string): CheckResult {
  return { ...unknownResult(checker, coded('nothing-checked', 'The history has no operations of clients.')), bad: {} }
}
