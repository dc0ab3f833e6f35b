/**
 * Explains an invalid history, after its verdict: looks for violations in the other keys, and builds a counterexample
 * for each. Every part has a budget of its own, and a part that runs out of it leaves only its own fields empty.
 */
import { count } from '../../src/base/text/words.ts'
import { conflictingReads } from './conflicting-reads.ts'
import { makeRoom } from './decide-all.ts'
import { checkedOrder, type KeyCheck } from './key-check.ts'
import { describeState } from './model.ts'
import type { OperationTable } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import { possibleResults } from './possible-results.ts'
import { replayMonitorsOrder } from './replay.ts'
import { type Counterexample, indicesOf, infoOf } from './result.ts'
import { STATES_KEPT } from './search/best-first-search.ts'
import { Decider, firstShare } from './search/decider.ts'
import { operationsBefore, problemOf } from './search/problem.ts'
import { Transitions } from './search/transitions.ts'
import { type LinearizabilityLimits, type Work, WORK_PER_STEP } from './search/work.ts'
import type { ModelMonitor, MonitorVerdict, ShippedModel } from './shipped-model.ts'

export interface Explanation {
  readonly counterexamples: readonly Counterexample[]
  readonly wrongPartitions: number
}

const COUNTEREXAMPLES_KEPT = 8
// Budgets in steps. The search of a long key gets more, since it must pass every operation.
const STEPS_FOR_OTHER_KEY = 40_000
const STEPS_FOR_PREFIX = 100_000
const STEPS_FOR_STATES = 20_000
const STEPS_FOR_READS = 100_000
const STEPS_PER_OPERATION = 8

type Violation = MonitorVerdict & { readonly valid: false }
/** Gives the next part of an explanation this many steps. */
type Allow = (steps: number) => void

/** @param limits `budget` limits the search of all other keys together */
export function explainViolations(keys: readonly KeyCheck[], work: Work, limits: LinearizabilityLimits): Explanation {
  const allow: Allow = budget => work.renew({ ...limits, budget })
  const end = work.spent + limits.budget * WORK_PER_STEP
  let wrongSoFar = 0
  for (const key of keys) {
    const operations = key.partition.returned.length
    allow(Math.min(STEPS_FOR_OTHER_KEY + STEPS_PER_OPERATION * operations, (end - work.spent) / WORK_PER_STEP))
    work.lookAtClock()
    for (let share = firstShare(operations); key.isWaiting && work.exhausted !== 'time'; share *= 2) {
      key.turn(share)
      makeRoom(keys, work)
      if (work.exhausted !== undefined) break
    }
    if (key.verdict !== 'invalid' || ++wrongSoFar > COUNTEREXAMPLES_KEPT) key.release()
  }
  const wrong = keys.filter(key => key.verdict === 'invalid')
  const counterexamples = wrong.slice(0, COUNTEREXAMPLES_KEPT).map(key => {
    const { partition, decider, monitored } = key
    const before = work.bytes
    const built = decider
      ? ofSearch(partition, decider, allow)
      : ofMonitor(partition, monitored as Violation, work, allow)
    work.bytes = before
    key.release()
    return built
  })
  return { counterexamples, wrongPartitions: wrong.length }
}

/** Decides the history before the event `until`. Undefined if a limit has been reached already. */
function decideBefore(
  partition: KeyHistory,
  transitions: Transitions,
  until: number,
  trustsUsersHints: boolean,
  omitted?: ReadonlySet<number>,
): Decider | undefined {
  if (!transitions.work.allows(Infinity)) return undefined
  const problem = problemOf(transitions, operationsBefore(partition, transitions, until, omitted))
  return problem && new Decider(problem, trustsUsersHints).finish()
}

/**
 * A refutation shows that the first wrong return is no later than its position, and an order shows that it is no
 * earlier than its end. While the two differ, the history before the refuted return is decided by itself.
 */
function ofSearch(partition: KeyHistory, whole: Decider, allow: Allow): Counterexample {
  const { table, returned } = partition
  const { transitions } = whole.problem
  allow(STEPS_FOR_STATES)
  // This finds more states, and may prove without a hint what the refutation has shown with one.
  while (transitions.work.allows(Infinity) && !hasAllStates(whole) && !whole.searchAll(firstShare(0)));
  let longest = whole
  let order = checkedOrder(partition, whole)
  let { position, hint } = whole.refutation!
  allow(STEPS_FOR_PREFIX + STEPS_PER_OPERATION * position)
  while (longest.explained < position) {
    const part = decideBefore(partition, transitions, table.returns[returned[position]!]!, hint !== undefined)
    if (part === undefined || part.verdict === 'unknown') break
    if (part.explained > longest.explained) order = checkedOrder(partition, (longest = part))
    if (part.refutation !== undefined) ({ position, hint } = part.refutation)
  }
  const impossible = returned[position]!
  if (longest.explained < position) {
    const why =
      'The history up to this return is wrong, but an earlier result may be the cause: the search has explained only ' +
      `${longest.explained} of the ${count(position, 'result')} before it.`
    return { ...common(partition, impossible, false, why, []), prefix: null, states: [], ...(hint && { hint }) }
  }
  const why = 'The model rejects this result in every order that respects real time and the earlier results.'
  allow(STEPS_FOR_READS)
  const against = conflictingReads(partition, transitions, impossible, omitted => {
    const part = decideBefore(partition, transitions, table.returns[impossible]! + 1, hint !== undefined, omitted)
    return part?.verdict ?? 'unknown'
  })
  return {
    ...common(partition, impossible, true, why, against),
    prefix: indicesOf(table, order),
    states: longest.leader.lastStates().map(state => describeState(table.model, transitions.states.values[state])),
    ...(hint && { hint }),
  }
}

function hasAllStates({ exact, refutation }: Decider): boolean {
  return (
    refutation!.hint === undefined && exact.furthest === refutation!.position && exact.atFurthest.length === STATES_KEPT
  )
}

function ofMonitor(partition: KeyHistory, violation: Violation, work: Work, allow: Allow): Counterexample {
  const { table } = partition
  const monitor = (table.model as ShippedModel).monitor!
  const exact = violation.first ? violation : firstOf(partition, monitor, violation)
  const until = table.returns[exact.impossible]!
  const searched = (): Int32Array | undefined => {
    allow(STEPS_FOR_PREFIX)
    const part = decideBefore(partition, new Transitions(partition, work), until, false)
    return part?.verdict === 'valid' ? checkedOrder(partition, part) : undefined
  }
  const basis = common(partition, exact.impossible, exact.first, exact.why, exact.against)
  const explains = exact.order ?? (exact.first ? orderBefore(partition, monitor, until) : undefined)
  const given = explains?.()
  if (given !== undefined && exact.first)
    replayMonitorsOrder(partition, given, partition.returned.indexOf(exact.impossible))
  const order = given ?? (exact.first ? searched() : undefined)
  if (order === undefined) return { ...basis, prefix: null, states: [] }
  return { ...basis, prefix: indicesOf(table, order), states: [describeState(table.model, stateAfter(table, order))] }
}

function orderBefore(partition: KeyHistory, monitor: ModelMonitor, until: number): (() => Int32Array) | undefined {
  const verdict = monitor(partition, until)
  return verdict?.valid === true ? verdict.order : undefined
}

/**
 * A wrong history stays wrong when more operations follow, so bisection finds the first return at which it is wrong.
 * Returns `whole` if the monitor cannot check a part of the history.
 */
function firstOf(partition: KeyHistory, monitor: ModelMonitor, whole: Violation): Violation {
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

function stateAfter(table: OperationTable, order: Int32Array): unknown {
  const model = table.model as ShippedModel
  if (model.stateAfter !== undefined) return model.stateAfter(table, order)
  let state: unknown = model.init
  for (const row of order) state = model.step(state, table.callOf(row), table.outputOf(row))[1]
  return state
}
