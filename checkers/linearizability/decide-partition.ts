/**
 * Decides one partition with the suitable engine: a monitor if its conditions hold, otherwise the search. A violation
 * is reported with the first return that cannot be explained, and an order of the operations that returned before it,
 * if both can be found within the limits.
 */
import { possibleResults } from './possible-results.ts'
import { conflictingReads } from './conflicting-reads.ts'
import { describeState } from './model.ts'
import { type OperationTable, NEVER } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import { type Counterexample, indicesOf, infoOf } from './result.ts'
import { search } from './search.ts'
import { searchProblem } from './search-problem.ts'
import type { LinearizabilityLimits, SearchResult } from './search-result.ts'
import type { ModelMonitor, MonitorVerdict, ShippedModel } from './shipped-model.ts'
import { Transitions } from './transitions.ts'

export type Engine = 'auto' | 'search' | 'monitor'

export interface PartitionVerdict {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly engine: 'search' | 'monitor'
  /** Only with `unknown`: the limit that the search reached; `monitor`: no monitor can decide, and no search ran. */
  readonly exhausted?: 'budget' | 'time' | 'monitor'
  readonly steps: number
  readonly configurations: number
  /** If the verdict is `unknown`: the number of completed operations that could be explained. */
  readonly explained: number
  /**
   * Rows in an order that explains the history, or the longest part that could be explained. Absent: the monitor
   * provides none.
   */
  readonly order?: () => Int32Array
  /** Only with `invalid`. It may search again, so call it after all verdicts, and only for what is reported. */
  readonly counterexample?: (limits: LinearizabilityLimits) => Counterexample
}

/** Maximum steps for finding an order of the operations before the violation, if the monitor provides none. */
const PREFIX_BUDGET = 20_000

export function decidePartition(
  partition: KeyHistory,
  buildTransitions: () => Transitions,
  engine: Engine,
  limits: LinearizabilityLimits,
): PartitionVerdict {
  const { monitor } = partition.table.model as ShippedModel
  if (engine !== 'search' && monitor !== undefined) {
    // NEVER: up to the end of the history.
    const verdict = monitor(partition, NEVER)
    if (verdict?.valid === true)
      return {
        verdict: 'valid',
        engine: 'monitor',
        steps: 0,
        configurations: 0,
        explained: partition.returned.length,
        ...(verdict.order === undefined ? {} : { order: verdict.order }),
      }
    if (verdict !== undefined)
      return {
        verdict: 'invalid',
        engine: 'monitor',
        steps: 0,
        configurations: 0,
        explained: 0,
        counterexample: left => byMonitor(partition, buildTransitions, monitor, verdict, left),
      }
  }
  if (engine === 'monitor')
    return { verdict: 'unknown', engine: 'monitor', exhausted: 'monitor', steps: 0, configurations: 0, explained: 0 }
  const transitions = buildTransitions()
  const result = search(searchProblem(partition, transitions, NEVER), transitions, limits)
  const { verdict, exhausted, steps, configurations, order } = result
  const decision: PartitionVerdict = {
    verdict,
    engine: 'search',
    ...(exhausted === undefined ? {} : { exhausted }),
    steps,
    configurations,
    order: () => order.slice(),
    explained: verdict === 'unknown' ? completedOf(partition.table, order) : 0,
  }
  if (verdict !== 'invalid') return decision
  return {
    ...decision,
    counterexample: left => ({
      ...common(
        partition,
        result.impossible,
        result.isFirst,
        'No order of the concurrent operations explains its result.',
        result.isFirst ? conflictingReads(partition, transitions, result.impossible, left) : [],
      ),
      ...(result.isFirst ? found(partition, transitions, result) : { prefix: null, states: [] }),
    }),
  }
}

function byMonitor(
  partition: KeyHistory,
  buildTransitions: () => Transitions,
  monitor: ModelMonitor,
  verdict: MonitorVerdict & { readonly valid: false },
  limits: LinearizabilityLimits,
): Counterexample {
  const { table } = partition
  const exact = verdict.first ? verdict : firstOf(partition, monitor, verdict)
  const until = table.returns[exact.impossible]!
  const basis = common(partition, exact.impossible, exact.first, exact.why, exact.against)
  const explains = exact.order ?? (exact.first ? orderBefore(partition, monitor, until) : undefined)
  const order = explains?.() ?? (exact.first ? searchedBefore(partition, buildTransitions(), until, limits) : undefined)
  if (order === undefined) return { ...basis, prefix: null, states: [] }
  return { ...basis, prefix: indicesOf(table, order), states: [describeState(table.model, stateAfter(table, order))] }
}

function searchedBefore(
  partition: KeyHistory,
  transitions: Transitions,
  until: number,
  limits: LinearizabilityLimits,
): Int32Array | undefined {
  const budget = Math.min(limits.budget, PREFIX_BUDGET)
  const { verdict, order } = search(searchProblem(partition, transitions, until), transitions, { ...limits, budget })
  return verdict === 'valid' ? order : undefined
}

function orderBefore(partition: KeyHistory, monitor: ModelMonitor, until: number): (() => Int32Array) | undefined {
  const verdict = monitor(partition, until)
  return verdict?.valid === true ? verdict.order : undefined
}

/**
 * A wrong history stays wrong when more operations follow, so bisection finds the first return at which it is wrong.
 * Returns `whole` if the monitor cannot check a part of the history.
 */
function firstOf(
  partition: KeyHistory,
  monitor: ModelMonitor,
  whole: MonitorVerdict & { readonly valid: false },
): MonitorVerdict & { readonly valid: false } {
  const { returned, table } = partition
  let low = 0
  let high = returned.length - 1
  let wrong = whole
  while (low < high) {
    const middle = (low + high) >> 1
    const verdict = monitor(partition, table.returns[returned[middle]!]! + 1)
    if (verdict === undefined) return whole
    if (verdict.valid) low = middle + 1
    else {
      high = middle
      wrong = verdict
    }
  }
  return { valid: false, impossible: returned[low]!, first: true, why: wrong.why, against: wrong.against }
}

/** The fields that do not depend on an order of the operations before the violation. */
function common(
  partition: KeyHistory,
  impossible: number,
  first: boolean,
  why: string,
  against: readonly number[],
): Omit<Counterexample, 'prefix' | 'states'> {
  const { table } = partition
  const possible = first ? possibleResults(partition, impossible) : undefined
  return {
    ...(possible && { possible }),
    key: table.keys.value(partition.key),
    impossible: infoOf(table, impossible),
    first,
    why,
    against: against.filter(row => row !== impossible).map(row => infoOf(table, row)),
  }
}

function found(
  partition: KeyHistory,
  transitions: Transitions,
  { order, states }: SearchResult,
): Pick<Counterexample, 'prefix' | 'states'> {
  const { table } = partition
  return {
    prefix: indicesOf(table, order),
    states: states.map(state => describeState(table.model, transitions.states[state])),
  }
}

function stateAfter(table: OperationTable, order: Int32Array): unknown {
  const model = table.model as ShippedModel
  if (model.stateAfter !== undefined) return model.stateAfter(table, order)
  let state: unknown = model.init
  for (const row of order) state = model.step(state, table.callOf(row), table.outputOf(row))[1]
  return state
}

function completedOf(table: OperationTable, order: Int32Array): number {
  let count = 0
  for (const row of order) if (table.returns[row] !== NEVER) count++
  return count
}
