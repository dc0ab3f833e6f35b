/**
 * The history checker for linearizability: `--checkers linearizable --model M`. It checks the operations of each key
 * separately, as one partition of the history. Each of the first 8 wrong partitions gives one finding, with the first
 * operation that cannot be explained, the operations that contradict it, and the states in which it was tried.
 */
import type { Checker, CheckContext, CheckResult, ExplainingOrder, ExplanationStep, HistoryCheck } from '../contract.ts'
import type { EvidenceOperation } from '../evidence/of-histories.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { LinearizabilityCheck, type LinearizabilityOptions } from './check-linearizability.ts'
import { AT_START } from './initial-values.ts'
import type { Model } from './model.ts'
import { MODELS } from './models.ts'
import type { Counterexample, HardKey, LinearizabilityResult, OperationInfo } from './result.ts'
import type { Json } from '../../src/history/operation.ts'
import { count, listed } from '../../src/base/text/words.ts'
import { show } from '../show.ts'
import { coded } from '../verdict.ts'
import { EVENT_PROCESS } from './model-events.ts'

export const LINEARIZABLE = 'linearizable'

/** Of the operations that an order explains, the evidence lists only the last ones, at most this many. */
const PREFIX_SHOWN = 64
const STATES_SHOWN = 3
const RESULTS_SHOWN = 6

/**
 * Wraps a model as a checker for `checkers` of a workload. Its findings have the explanations of `trial check`.
 * @example
 * ```ts
 * import { linearizabilityChecker, MODELS } from 'kafka-trial'
 *
 * export const checker = linearizabilityChecker(MODELS['register']!, { independent: true })
 * ```
 */
export function linearizabilityChecker(model: Model, options: Omit<LinearizabilityOptions, 'model'> = {}): Checker {
  const begin = ({ guarantees, limits, independent, isExplained, explainedUpTo = 0 }: CheckContext): HistoryCheck => {
    const check = new LinearizabilityCheck({
      ...(limits?.steps === undefined ? {} : { budget: limits.steps }),
      ...(limits?.expired === undefined ? {} : { deadline: limits.expired }),
      ...(independent === undefined ? {} : { independent }),
      ...options,
      model,
    })
    let calls = 0
    /** Calls that ended with `ok` or `fail`. The others have an unknown outcome, also those that never ended. */
    let known = 0
    return {
      add(operation) {
        check.add(operation)
        if (operation.process === 'nemesis') return
        if (operation.type === 'invoke') calls++
        else if (operation.type !== 'info') known++
      },
      finish() {
        const result = check.finish()
        const found = new FindingCollector(LINEARIZABLE, guarantees)
        for (const counterexample of result.counterexamples) found.add('nonlinearizable', () => bodyOf(counterexample))
        const checked = found.result(coded('search-limit', result.verdict === 'unknown' ? reasonOf(result) : undefined))
        const isPuzzling = known < calls && calls <= explainedUpTo && result.verdict === 'valid'
        return result.wrongPartitions === 0
          ? { ...checked, ...(isExplained === true || isPuzzling ? { orders: ordersOf(result) } : {}) }
          : {
              ...checked,
              counts: { nonlinearizable: result.wrongPartitions },
              bad: { nonlinearizable: result.wrongPartitions },
            }
      },
    }
  }
  return {
    name: LINEARIZABLE,
    describes:
      'one order of all operations, consistent with real time, explains every result (--model selects the data type)',
    ...(model.results && { results: model.results }),
    linearizability: { ...options, model },
    ...(MODELS[model.name] === model && {
      builtInModel: { name: model.name, isIndependent: options.independent === true },
    }),
    check(history, context): CheckResult {
      const check = begin(context)
      for (const operation of history) check.add(operation)
      return check.finish()
    },
    begin,
  }
}

const LIMITS = {
  time: 'The search was stopped',
  budget: 'The limit of steps was reached',
  memory: 'The limit of memory was reached',
  monitor: 'No fast method can decide this history',
}

/** Why the verdict is unknown, how far the check got, and what made it hard. */
function reasonOf({ exhausted, explored }: LinearizabilityResult): string {
  const { steps, configurations, partitions, decidedPartitions, stoppedAt } = explored
  const where =
    stoppedAt === null
      ? ''
      : `${stoppedAt.key === null ? '' : ` of key ${JSON.stringify(stoppedAt.key)}`} at best ${stoppedAt.explained} of ${stoppedAt.of} completed operations were explained;`
  return (
    `${LIMITS[exhausted!]} after ${steps} steps:${where} ${configurations} configurations, ${decidedPartitions} of ` +
    `${partitions} ${partitions === 1 ? 'object' : 'keys'} decided.` +
    (stoppedAt === null || exhausted === 'monitor' ? '' : ` ${difficultyOf(stoppedAt)}`)
  )
}

function difficultyOf({ concurrent, indeterminate, states }: HardKey): string {
  const unknown = indeterminate === 0 ? '' : ` and ${count(indeterminate, 'write')} of unknown outcome`
  const met = states === 0 ? '' : `, and had met ${count(states, 'state')}`
  return `The search had to order ${count(concurrent, 'concurrent operation')}${unknown}${met}.`
}

function bodyOf({
  key,
  impossible,
  first,
  why,
  against,
  prefix,
  states,
  possible,
  hint,
}: Counterexample): FindingBody<'nonlinearizable'> {
  const where = key === null ? '' : ` on key ${JSON.stringify(key)}`
  const unexplained = first ? 'the result of' : 'a part of the history that ends with'
  const steps: ExplanationStep[] = [
    ...against.map(one => stepOf(one)),
    ...before(prefix?.length ?? 0, where, statesIn(states)),
    {
      ...stepOf(
        impossible,
        first ? 'returns, and no order explains its result' : 'is the last operation of a part that no order explains',
      ),
      isReturn: true,
    },
    ...(hint === undefined
      ? []
      : [{ text: `This rests on the model's hint \`${hint}\`; if that is wrong, the history may be valid.` }]),
  ]
  return {
    title:
      possible === undefined
        ? `No order of the operations explains ${unexplained} "${impossible.text}" (process ${impossible.process})${where}.`
        : `${impossible.f} returned ${show(impossible.output ?? null)} (process ${impossible.process})${where}; ${possibleText(possible)}.`,
    evidence: {
      key,
      first,
      impossible: jsonOf(impossible),
      against: against.map(jsonOf),
      why,
      states: states.slice(),
      ...(possible && { possible: possible.slice() }),
      ...(hint && { hint }),
      prefix: prefix === null ? null : { length: prefix.length, end: prefix.slice(-PREFIX_SHOWN) },
    },
    steps,
    contradiction: why,
  }
}

/** Returns a clause such as `only 1 or 3 is possible`. */
export function possibleText(results: readonly Json[]): string {
  const texts = results.toSorted((a, b) => Number(a) - Number(b)).map(one => show(one))
  const more = texts.length > RESULTS_SHOWN ? [`one of ${texts.length - RESULTS_SHOWN + 1} other results`] : []
  return `only ${listed([...texts.slice(0, RESULTS_SHOWN - more.length), ...more], 'or')} is possible`
}

/** What can be explained before the wrong operation, and the state after that. */
function before(operations: number, where: string, state: string): ExplanationStep[] {
  if (operations === 0) return state === '' ? [] : [{ text: `At the start ${state}.` }]
  if (operations === 1 && state !== '') return [{ text: `After the first operation${where} ${state}.` }]
  const explained = operations === 1 ? 'One operation' : `${operations} operations`
  const after = state === '' ? '' : `; after ${operations === 1 ? 'it' : 'them'} ${state}`
  return [{ text: `${explained}${where} can be explained${after}.` }]
}

function statesIn(states: readonly string[]): string {
  if (states.length === 0) return ''
  const shown = states.length > STATES_SHOWN + 1 ? states.slice(0, STATES_SHOWN) : states
  const others = states.length > shown.length ? `, or one of ${states.length - shown.length} other states` : ''
  return `the state is ${shown.join(', or ')}${others}`
}

function ordersOf(result: LinearizabilityResult): ExplainingOrder[] {
  return result.explain().map(({ key, order }) => ({
    key,
    steps:
      order?.map(({ text, process, index }) =>
        index === AT_START
          ? { text: `at the start: ${text}` }
          : { text: process === EVENT_PROCESS ? text : `process ${process}: ${text}`, operation: index },
      ) ?? null,
  }))
}

function stepOf({ text, process, index }: OperationInfo, role = ''): ExplanationStep {
  const sentence = role === '' ? `${text}.` : `${text} ${role}.`
  return index === AT_START
    ? { text: `At the start: ${sentence}` }
    : { text: `Process ${process}: ${sentence}`, operation: index }
}

function jsonOf({ index, process, f, value, output }: OperationInfo): EvidenceOperation {
  if (index === AT_START) return { isInitial: true, f, value }
  return { index, process, f, value, ...(output === undefined ? {} : { output }) }
}
