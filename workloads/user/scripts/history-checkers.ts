/** The entries of `checkers` in a user's workload: their types, and the mistakes that a definition can make in them. */
import type { CheckContext, Checker, CheckResult } from '../../../checkers/contract.ts'
import { HISTORY_CHECKERS } from '../../../checkers/index.ts'
import { kafkaLogChecker } from '../../../checkers/kafka-log/kafka-log-checker.ts'
import { LINEARIZABLE } from '../../../checkers/linearizability/linearizability-checker.ts'
import { checkHistory, type HistoryVerdict } from '../../../checkers/recorded/check-history.ts'
import type { CheckHistoryOptions } from '../../../checkers/recorded/check-options.ts'
import { checkerNames, selectCheckers } from '../../../checkers/recorded/select-checkers.ts'
import { closest } from '../../../src/base/text/closest.ts'
import { shownValue as shown } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { UserHistory as History, UserOperation as Operation } from './user-history.ts'
import type { UserCheckOutcome } from './finished-trial.ts'
import { checkPipelineOptions, isPipelineChecker, type PipelineChecker } from './pipeline-checker.ts'
import { REMOTE_CHECKERS } from '../remote.ts'
import type { UserTopic } from '../fed-topics.ts'
import { usesEvents } from '../../../checkers/linearizability/model-events.ts'
import { settingsOf } from '../../../checkers/recorded/check-settings.ts'
import type { Refuse } from '../../../src/definition/refusal.ts'

/**
 * A checker of the operations that `context.record` added: your own, or the result of `linearizabilityChecker`.
 * @example
 * ```ts
 * import type { HistoryChecker } from 'kafka-trial'
 *
 * export const uniqueTickets: HistoryChecker = {
 *   name: 'unique-tickets',
 *   *check(history) {
 *     const issued = history.filter(({ type }) => type === 'ok')
 *     for (const one of issued) {
 *       const first = issued.find(({ value }) => value === one.value)!
 *       if (first !== one)
 *         yield { anomaly: 'same-ticket', title: `Ticket ${one.value} was issued twice.`, operations: [first, one] }
 *     }
 *   },
 * }
 * ```
 */
export interface HistoryChecker {
  readonly name: string
  /**
   * Selects the invocations that the checker gets, each with its completion.
   * @default all that `context.record` added
   */
  concerns?(invocation: Operation): boolean
  /**
   * Fails the trial as the `check` of a workload does: by a failed assertion, by returning false, or by yielding
   * `UserFinding`s. It may also return the result of another checker, to which it passes `context`.
   */
  check(
    history: History,
    context: CheckContext,
  ): UserCheckOutcome | CheckResult | Promise<UserCheckOutcome | CheckResult>
}

/**
 * A checker of `trial check` with its options, for the operations that `context.record` added:
 * `{ name: 'linearizable', model: 'register' }`.
 */
export interface NamedChecker extends Omit<CheckHistoryOptions, 'checkers' | 'deadline' | 'explain' | 'anyTimes'> {
  /** A name of `trial check --checkers`. */
  readonly name: string
  /**
   * Selects the invocations that the checker gets, each with its completion.
   * @default all that `context.record` added
   */
  concerns?(invocation: Operation): boolean
}

export type WorkloadChecker = string | NamedChecker | PipelineChecker | HistoryChecker

/** The names that built-in workloads use, too. They get the history of the whole trial, with its guarantees. */
const isOfTrial = (entry: WorkloadChecker): entry is string => HISTORY_CHECKERS.some(({ name }) => name === entry)

export const hasCheck = (checker: NamedChecker | HistoryChecker): checker is HistoryChecker => 'check' in checker

/** The entries that check only the operations of `context.record`. */
export const operationCheckers = (entries: readonly WorkloadChecker[] = []): (NamedChecker | HistoryChecker)[] =>
  entries
    .filter(entry => !isOfTrial(entry) && !isPipelineChecker(entry))
    .map(entry => (typeof entry === 'string' ? { name: entry } : entry))

/**
 * The checkers of the whole trial. `kafka-log` stays beside other entries, so that a failure of Kafka is seen as one.
 */
export function trialCheckers(entries: readonly WorkloadChecker[] = [kafkaLogChecker.name]): readonly string[] {
  const names = entries.filter(isOfTrial)
  return names.length === entries.length ? names : [...new Set([kafkaLogChecker.name, ...names])]
}

function optionsOf({ name, concerns: _, ...options }: NamedChecker): CheckHistoryOptions {
  return { ...options, checkers: [name] }
}

/** Many operations with an unknown outcome make a search exponential, and a trial must end. */
export const SEARCH_STEPS = 5_000_000

/** @throws TrialError if the checker does not understand an operation */
export function checkNamed(entry: NamedChecker, operations: History): HistoryVerdict {
  const budget = entry.name === LINEARIZABLE ? { budget: SEARCH_STEPS } : {}
  return checkHistory(operations, { ...budget, ...optionsOf(entry) })
}

/** The checker that an entry names, and whether it detects `[key, value]` tuples. */
export function builtInChecker(entry: NamedChecker): { readonly checker: Checker; readonly usesKeys: boolean } {
  const { keys, make } = selectCheckers(settingsOf(optionsOf(entry)))[0]!
  return { checker: make(false), usesKeys: keys !== 'none' }
}

/** Whether the model of an entry needs to know of faults, and of the ends of processes. */
export function needsEvents(entry: NamedChecker | HistoryChecker): boolean {
  const remote = REMOTE_CHECKERS.get(entry)
  if (remote !== undefined) return remote.needsEvents
  const { linearizability } = hasCheck(entry) ? (entry as Partial<Checker>) : builtInChecker(entry).checker
  return linearizability !== undefined && usesEvents(linearizability.model)
}

export const needsClientEnds = (entries: readonly WorkloadChecker[] | undefined): boolean =>
  operationCheckers(entries).some(needsEvents)

const HINT = "a list such as ['list-append', { name: 'linearizable', model: 'register' }, { name: 'mine', check }]"

/** Rejects entries with which nothing would be checked. @returns a warning for each option without an effect */
export function checkCheckers(
  entries: readonly WorkloadChecker[] | undefined = [],
  topics: readonly UserTopic[],
  refuse: Refuse,
): string[] {
  for (const checker of entries.filter(isPipelineChecker)) checkPipelineOptions(checker, topics, refuse)
  return operationCheckers(entries).flatMap(checker => {
    if (typeof checker !== 'object' || typeof checker?.name !== 'string')
      refuse(`has checkers with ${shown(checker)}, which is neither a name nor an object with a \`name\``, HINT)
    const { name } = checker
    for (const field of ['check', 'concerns']) {
      const value: unknown = Reflect.get(checker, field)
      if (typeof value !== 'function' && (field === 'check' ? field in checker : value !== undefined))
        refuse(`has a checker '${name}' whose \`${field}\` is ${shown(value)}`, 'it must be a function')
    }
    return hasCheck(checker) ? [] : checkOptions(checker, refuse)
  })
}

function checkOptions(checker: NamedChecker, refuse: Refuse): string[] {
  const { name } = checker
  const names = checkerNames()
  if (!names.includes(name)) {
    const near = closest(name, names)
    const hint =
      'step' in checker
        ? 'for a model, write linearizabilityChecker(model)'
        : `${near === undefined ? '' : `did you mean '${near}'? `}Known are ${names.join(', ')}`
    refuse(`has checkers with ${shown(name)}`, hint)
  }
  if (name === 'linearizable' && typeof checker.model !== 'string')
    refuse(
      "has the checker 'linearizable' without the name of a model",
      "write { name: 'linearizable', model: 'register' }, or linearizabilityChecker(model) for a model of your own",
    )
  try {
    return checkHistory([], optionsOf(checker)).warnings.map(warning => `checker '${name}': ${warning}`)
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    return refuse(`has a checker '${name}' that cannot be used: ${error.message}`, error.hint ?? HINT)
  }
}
