/** Decides the operations of one key: with a monitor if its conditions hold, and otherwise with the search, in turns. */
import { describeCall } from './model.ts'
import { NEVER } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import { inconsistent, replay, replayMonitorsOrder } from './replay.ts'
import type { HardKey } from './result.ts'
import { Decider } from './search/decider.ts'
import { operationsBefore, problemOf } from './search/problem.ts'
import { Transitions } from './search/transitions.ts'
import type { Work } from './search/work.ts'
import type { MonitorVerdict, ShippedModel } from './shipped-model.ts'

export type Engine = 'auto' | 'search' | 'monitor'

const WORK_AFTER_HINT = 1 << 19

export class KeyCheck {
  readonly partition: KeyHistory
  verdict: 'valid' | 'invalid' | 'unknown' = 'unknown'
  /** Why more turns do not help; `monitor`: no monitor can decide, and no search is allowed. */
  gaveUp: 'memory' | 'monitor' | undefined
  hasBegun = false
  /** It has given up for memory that other keys held. */
  wasCrowdedOut = false
  /** The verdict of the monitor, if it has one. */
  monitored: MonitorVerdict | undefined
  /** The search, while it is under way or if it has found a violation. */
  decider: Decider | undefined
  /** The memory that the search holds. */
  bytes = 0
  private readonly engine: Engine
  private readonly work: Work
  private found: Int32Array | undefined
  private lastObstacle: HardKey | undefined

  constructor(partition: KeyHistory, engine: Engine, work: Work) {
    this.partition = partition
    this.engine = engine
    this.work = work
  }

  get isWaiting(): boolean {
    return this.verdict === 'unknown' && this.gaveUp === undefined
  }

  /** Only with `valid`: rows in an order that the model has confirmed. Some monitors provide none. */
  order(): Int32Array | undefined {
    return this.found?.slice()
  }

  /** Where the search is stuck, and what it has to choose from there. */
  obstacle(): HardKey {
    const { table, key, returned } = this.partition
    const reached = { key: table.keys.value(key), explained: 0, of: returned.length }
    if (this.decider === undefined) return this.lastObstacle ?? { ...reached, ...this.widestPoint(), states: 0 }
    const { explained, problem } = this.decider
    return {
      ...reached,
      explained,
      concurrent: problem.lists[explained + 1]! - problem.lists[explained]!,
      indeterminate: problem.from.subarray(problem.count).filter(position => position <= explained).length,
      states: problem.transitions.states.values.length,
    }
  }

  /** A monitor needs no steps, so the first turn is worthwhile even if none are left. */
  turn(share: number): void {
    const { work } = this
    if (!this.hasBegun) this.askMonitor()
    if (!this.isWaiting || !work.allows(Infinity)) return
    const before = work.bytes
    const decider = (this.decider ??= this.newDecider())
    decider?.turn(share)
    // The search may confirm the verdict without the user's hint, or show that the hint is wrong.
    if (decider?.refutation?.hint !== undefined) decider.searchAll(WORK_AFTER_HINT)
    this.bytes += work.bytes - before
    if (decider === undefined) return this.giveUp()
    if (decider.verdict === 'unknown') return
    const order = checkedOrder(this.partition, decider)
    this.verdict = decider.verdict
    if (this.verdict === 'invalid') return decider.problem.transitions.hints.checkUnknownReads()
    this.found = order
    this.release()
  }

  /** Frees the memory for the other keys. */
  giveUp(): void {
    this.lastObstacle = this.obstacle()
    this.gaveUp = 'memory'
    this.wasCrowdedOut = this.bytes < this.work.bytes
    this.release()
  }

  release(): void {
    this.work.bytes -= this.bytes
    this.bytes = 0
    this.decider = undefined
  }

  private askMonitor(): void {
    this.hasBegun = true
    const { monitor } = this.partition.table.model as ShippedModel
    // NEVER: up to the end of the history.
    if (this.engine !== 'search') this.monitored = monitor?.(this.partition, NEVER)
    if (this.monitored?.valid === true) this.found = this.monitored.order?.()
    if (this.found !== undefined) replayMonitorsOrder(this.partition, this.found, this.partition.returned.length)
    if (this.monitored !== undefined) this.verdict = this.monitored.valid ? 'valid' : 'invalid'
    else if (this.engine === 'monitor') this.gaveUp = 'monitor'
  }

  private newDecider(): Decider | undefined {
    const transitions = new Transitions(this.partition, this.work)
    const problem = problemOf(transitions, operationsBefore(this.partition, transitions, NEVER))
    return problem && new Decider(problem)
  }

  /** For a key without a search: the most completed operations that are open at once, and all others. */
  private widestPoint(): Pick<HardKey, 'concurrent' | 'indeterminate'> {
    const { table, first, end, returned } = this.partition
    let row = first
    let called = 0
    let concurrent = 0
    returned.forEach((one, before) => {
      for (; row < end && table.calls[row]! < table.returns[one]!; row++) if (table.returns[row] !== NEVER) called++
      concurrent = Math.max(concurrent, called - before)
    })
    return { concurrent, indeterminate: end - first - returned.length }
  }
}

/**
 * Replays the longest order that a decider has found. If it has refuted the next operation, the model must refuse that
 * one, too.
 * @throws TrialError('usage')
 */
export function checkedOrder(partition: KeyHistory, decider: Decider): Int32Array {
  const { problem, explained, refutation } = decider
  const { model, states, calls, outputs } = problem.transitions
  const order = decider.leader.order()
  const state = replay(partition, order.rows, explained, (branches, i) =>
    Math.max(
      0,
      branches.findIndex(one => states.numberOf(one) === order.states[i]),
    ),
  )
  if (refutation === undefined || refutation.position > explained) return order.rows
  const call = calls[problem.classes[refutation.position]!]!
  const output = outputs[problem.classes[refutation.position]!]
  const isLegal = model.branches ? model.branches(state, call, output).length > 0 : model.step(state, call, output)[0]
  if (!isLegal && refutation.position === explained) return order.rows
  throw inconsistent(
    model,
    `"${describeCall(model, call, output)}" was refuted in the search, but is legal`,
    refutation.hint,
  )
}
