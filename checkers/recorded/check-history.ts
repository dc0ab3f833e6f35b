/** `checkHistory`: the checkers of `trial check`, for operations that a program holds. */
import { TrialError } from '../../src/base/trial-error.ts'
import { HistoryReader } from '../../src/history/history-reader.ts'
import type { Json, OperationType, Process } from '../../src/history/operation.ts'
import type { CheckResult } from '../contract.ts'
import { type CheckHistoryOptions, refuseWrongOptions } from './check-options.ts'
import { settingsOf } from './check-settings.ts'
import { operationLines } from './operation-lines.ts'
import { RecordedCheck } from './recorded-check.ts'
import { overriddenFlags, unusedFlags } from './unused-flags.ts'
import { coded, reasonIn, reworded } from '../verdict.ts'
import type { ReasonCode } from '../catalogue/reason-codes.ts'

const FORMAT_HINT = 'docs/reference/history-formats.md lists the operations of each checker'

/** An invocation or a completion, with the fields of a line in a history file. Every `Operation` is one. */
export interface HistoryEvent {
  /** Only transactions may leave out `process` and `f`. */
  readonly process?: Process | undefined
  readonly type: OperationType
  readonly f?: string | undefined
  /** @default null */
  readonly value?: Json | undefined
  /** @default its place in the history */
  readonly index?: number | undefined
  /** @default the time of the operation before it */
  readonly time?: number | undefined
  /** Further fields that a checker reads, such as `drain`. */
  readonly [extra: string]: Json | undefined
}

/** An anomaly in a history, with the steps that lead to it. */
export interface HistoryFinding {
  /** Its name, such as `lost-write`. `trial explain` describes it. */
  readonly anomaly: string
  readonly checker: string
  /** `bad` makes the history invalid. `allowed`: the options allow it, as `acks: 1` allows a loss. */
  readonly status: 'bad' | 'allowed' | 'known'
  readonly title: string
  /** `operation` is the `index` of an event in the history. */
  readonly steps: readonly { readonly text: string; readonly operation?: number }[]
  /** Why the steps break the promise. */
  readonly contradiction: string
  /** The values, offsets or transactions concerned. Its fields depend on the anomaly. */
  readonly evidence: Json
}

/** The verdict of `checkHistory`, with its evidence. */
export interface HistoryVerdict {
  /** `unknown`: no violation was found, but a checker could not decide, or had nothing to check. */
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why the verdict is `unknown`. */
  readonly reason?: string
  /** The code of `reason`, for `trial explain`. */
  readonly reasonCode?: ReasonCode | undefined
  /** The most informative instances of each anomaly. Those with the status `bad` make the history invalid. */
  readonly findings: readonly HistoryFinding[]
  /** The result of each checker, as in the JSON of `trial check`. `counts` has the number of each anomaly. */
  readonly results: readonly Pick<
    CheckResult,
    'checker' | 'verdict' | 'counts' | 'reason' | 'reasonCode' | 'ruledOut' | 'orders'
  >[]
  /** The number of operations of clients. An invocation and its completion count as one. */
  readonly operations: number
  /** The values were `[key, value]` tuples, and each key was checked separately. */
  readonly independent: boolean
  /** What is unusual about the history, and which options had no effect. */
  readonly warnings: readonly string[]
}

/**
 * Checks a history for exactly-once, the rules of Kafka's log, an isolation level, or with any other checker of
 * `trial check`. It gives the verdict and the findings that the command gives for the same history and options,
 * except that an open invocation counts as `info`.
 * @throws TrialError('input') if the history is malformed, and TrialError('usage') if an option is wrong
 * @example
 * ```ts
 * import { checkHistory, type HistoryEvent } from 'kafka-trial'
 *
 * const input = ['orders-0', 7]
 * const history: HistoryEvent[] = [
 *   { process: 0, type: 'invoke', f: 'input', value: input },
 *   { process: 0, type: 'ok', f: 'input', value: input },
 *   { process: 1, type: 'invoke', f: 'read-outputs' },
 *   { process: 1, type: 'ok', f: 'read-outputs', value: [] },
 * ]
 * checkHistory(history, { checkers: ['exactly-once'] }).verdict // 'invalid', because the input has no output
 * ```
 */
export function checkHistory(history: Iterable<HistoryEvent>, options: CheckHistoryOptions = {}): HistoryVerdict {
  try {
    return verdictOf(history, options)
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    throw new TrialError(error.code, withPlaces(error.message), withOptionNames(error.hint ?? FORMAT_HINT))
  }
}

function verdictOf(history: Iterable<HistoryEvent>, options: CheckHistoryOptions): HistoryVerdict {
  refuseWrongOptions(options)
  const settings = settingsOf(options)
  const check = new RecordedCheck(settings, options.deadline ?? (() => false))
  check.read(new HistoryReader(operationLines(history), { format: 'jsonl', times: settings.times }))
  const { verdict, results, operations, independent, notes = [], cut } = check.finish()
  const why =
    reasonIn(results.find(one => one.verdict === 'unknown')) ??
    coded('search-limit', `The deadline passed: ${cut?.doing}.`)
  const rules = [overriddenFlags(results), ...unusedFlags(settings)].filter(rule => rule !== false)
  const unused = Object.entries(options).flatMap(([name, value]) => {
    const rule = rules.find(({ flags }) => value !== undefined && flags.some(flag => withOptionNames(flag) === name))
    return rule === undefined ? [] : `The option ${name} has no effect: it ${withOptionNames(rule.why)}.`
  })
  return {
    verdict,
    ...(verdict === 'unknown' && reworded(why, withOptionNames)),
    findings: results.flatMap(({ findings }) => findings),
    results,
    operations,
    independent,
    warnings: [...notes.map(note => withOptionNames(withPlaces(note))), ...unused],
  }
}

/** The reader counts lines from 1. It names one at the start of an error, and in its note about times. */
const withPlaces = (text: string): string =>
  text.replace(/(?<=^|first in )line (\d+)/, (_, line) => `history[${line - 1}]`)

/** Replaces `--any-times` by `anyTimes`, and `--no-retries` by `retries`. */
const withOptionNames = (text: string): string =>
  text.replace(/--(?:no-)?([a-z][a-z-]*)/g, (_, flag: string) => flag.replace(/-(.)/g, (__, one) => one.toUpperCase()))
