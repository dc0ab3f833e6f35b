/**
 * A model as integers. States and classes of operations (equal call, equal result) are numbered as they appear, and the
 * model computes each step only once. So the search handles only integers.
 */
import type { Json } from '../../src/history/operation.ts'
import type { Model } from './model.ts'
import { canonicalText } from './model.ts'
import { amountIn, counter } from './models/counter.ts'
import type { OperationTable } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import { SearchSpace } from './search-space.ts'
import type { ShippedModel } from './shipped-model.ts'

export const ILLEGAL = -1
/** The dense table covers at most this many classes and states; the rest is in a map. */
const DENSE_CLASSES = 512
const DENSE_STATES = 2048
/** A JavaScript map cannot hold more than 2^24 entries. */
const MAX_IN_MAP = 2 ** 24 - 1

export class Transitions {
  /** Shared by the searches over these transitions, one after another. */
  readonly space = new SearchSpace()
  /** By class: whether it may change a state. */
  readonly changing: boolean[] = []
  /** By class, for models with one value as state: the state that it needs, and the state that it leaves, or -1. */
  readonly needs: number[] = []
  readonly leaves: number[] = []
  /** By class, for a counter: what it adds, or the sum that it reads. Otherwise NaN. */
  readonly amounts: number[] = []
  /** By row of the table, after `classify`. */
  readonly classes: Int32Array
  /** By row: its number in the current search problem. */
  readonly numbers: Int32Array
  /** By class: a row that belongs to it. */
  private readonly sample: number[] = []
  readonly states: unknown[] = []
  private readonly table: OperationTable
  private readonly model: Model
  /** State numbers by hash; a list if states of the same hash differ, according to the model's `equal`. */
  private readonly byHash = new Map<string | number, number | number[]>()
  /**
   * Results of `next` by state and class. In `dense`: a state plus one, a negative result as it is, or 0 if not
   * computed yet. `sparse` has the results unchanged.
   */
  private readonly dense: (Int32Array | undefined)[] = []
  private readonly sparse = new Map<number, number>()
  /** Sets of states to which one operation may lead. The number of a set is its place; a set begins with its length. */
  private readonly sets: number[] = []
  /** The class of an operation, by the code of its call, then by the code of its result. */
  private readonly classCodes = new Map<number, Map<number, number>>()

  constructor(table: OperationTable) {
    this.table = table
    this.model = table.model
    this.classes = table.column()
    this.numbers = table.column()
    this.stateOf(this.model.init)
  }

  /** True if the state is one value, which operations need or leave. */
  get isOneValue(): boolean {
    return (this.model as ShippedModel).effect !== undefined
  }

  get classCount(): number {
    return this.sample.length
  }

  classify(partition: KeyHistory): void {
    this.number(partition)
    // In a separate loop, so that the loop over all rows stays small: few rows are the first of their class.
    while (this.changing.length < this.sample.length) this.learn(this.sample[this.changing.length]!)
  }

  /** The next state, ILLEGAL, or -2 - n: any state of set n. */
  next(state: number, cls: number): number {
    const row = this.dense[state]
    if (row !== undefined && cls < row.length) {
      // Zero: not computed yet.
      const cached = row[cls]!
      if (cached !== 0) return cached > 0 ? cached - 1 : cached
    }
    return cls < DENSE_CLASSES && state < DENSE_STATES ? this.computeDense(state, cls) : this.nextSparse(state, cls)
  }

  private number({ first, end }: KeyHistory): void {
    const {
      classes,
      classCodes,
      sample,
      table: { f, input, output },
    } = this
    for (let row = first; row < end; row++) {
      // f is below 256 and the absolute value of an input at most 2^31, so the number is exact in a double.
      const callCode = input[row]! * 256 + f[row]!
      let byOutput = classCodes.get(callCode)
      if (byOutput === undefined) classCodes.set(callCode, (byOutput = new Map()))
      let cls = byOutput.get(output[row]!)
      if (cls === undefined) {
        cls = sample.push(row) - 1
        byOutput.set(output[row]!, cls)
      }
      classes[row] = cls
    }
  }

  /** Adds the properties of the next class; `row` belongs to it. */
  private learn(row: number): void {
    const call = this.table.callOf(row)
    const { effect } = this.model as ShippedModel
    const { needs, leaves } = effect === undefined ? {} : effect(call, this.table.outputOf(row))
    this.needs.push(needs === undefined ? -1 : this.stateOf(needs))
    this.leaves.push(leaves === undefined ? -1 : this.stateOf(leaves))
    // In a user's changed copy of the counter, additions need not commute.
    this.amounts.push(this.model === counter ? amountIn(call, this.table.outputOf(row)) : NaN)
    this.changing.push(this.model.changes === undefined || this.model.changes(call))
  }

  private computeDense(state: number, cls: number): number {
    let row = this.dense[state]
    if (row === undefined || row.length <= cls) {
      const wider = new Int32Array(Math.min(DENSE_CLASSES, Math.max(this.sample.length, cls + 1)))
      if (row !== undefined) wider.set(row)
      this.dense[state] = row = wider
    }
    const following = this.compute(state, cls)
    row[cls] = following >= 0 ? following + 1 : following
    return following
  }

  private nextSparse(state: number, cls: number): number {
    // Unique, because there are at most as many classes as rows.
    const at = state * this.classes.length + cls
    const cached = this.sparse.get(at)
    if (cached !== undefined) return cached
    const following = this.compute(state, cls)
    if (this.sparse.size === MAX_IN_MAP) this.sparse.clear()
    this.sparse.set(at, following)
    return following
  }

  /** The number of states in the set that a negative result of `next` names; `branch` returns them. */
  branchCount(set: number): number {
    return this.sets[-2 - set]!
  }

  branch(set: number, at: number): number {
    return this.sets[-1 - set + at]!
  }

  private compute(state: number, cls: number): number {
    const row = this.sample[cls]!
    const call = this.table.callOf(row)
    const output = this.table.outputOf(row)
    if (this.model.branches !== undefined) {
      const states = [...new Set(this.model.branches(this.states[state], call, output).map(next => this.stateOf(next)))]
      if (states.length === 0) return ILLEGAL
      if (states.length === 1) return states[0]!
      this.sets.push(states.length, ...states)
      return -2 - (this.sets.length - states.length - 1)
    }
    const [ok, next] = this.model.step(this.states[state], call, output)
    return ok ? this.stateOf(next) : ILLEGAL
  }

  private stateOf(state: unknown): number {
    const { model } = this
    const hash = model.hash === undefined ? canonicalText(state as Json) : model.hash(state)
    const existing = this.byHash.get(hash)
    if (existing === undefined) {
      this.byHash.set(hash, this.states.push(state) - 1)
      return this.states.length - 1
    }
    if (model.equal === undefined) return existing as number
    const candidates = typeof existing === 'number' ? [existing] : existing
    for (const candidate of candidates) if (model.equal(this.states[candidate], state)) return candidate
    candidates.push(this.states.push(state) - 1)
    this.byHash.set(hash, candidates)
    return this.states.length - 1
  }
}
