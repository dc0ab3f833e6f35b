/**
 * The model of one key as integers, which are all that the search handles. Operations with equal calls and equal
 * results form a class, and `next` maps a state and a class to the next state.
 */
import { TrialError } from '../../../src/base/trial-error.ts'
import type { Call, Model, Output } from '../model.ts'
import type { OperationTable } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import { Hints } from './hints.ts'
import { States } from './states.ts'
import type { Work } from './work.ts'

export const ILLEGAL = -1
const WORK_OF_MODEL = 12
/** An entry of the cache has the state plus one, the class, and the result of `next`. */
const ENTRY = 3
const MAX_ENTRIES = 1 << 16

export class Transitions {
  readonly table: OperationTable
  readonly model: Model
  readonly work: Work
  readonly states: States
  readonly hints: Hints
  /** By class. A class that cannot change the state is called a read, and any other a write. */
  readonly calls: Call[] = []
  readonly outputs: Output[] = []
  readonly isWrite: boolean[] = []
  /** By row, from the first row of the key. */
  readonly classes: Int32Array
  readonly firstRow: number
  private readonly branchings: (readonly number[])[] = []
  /** A collision replaces the older entry, so the cache needs no more memory as the search goes on. */
  private cache = new Int32Array(ENTRY * 64)
  private mask = 63
  private misses = 0

  constructor({ table, first, end }: KeyHistory, work: Work) {
    this.table = table
    this.model = table.model
    this.work = work
    this.firstRow = first
    this.classes = new Int32Array(end - first)
    this.classify(first, end)
    this.states = new States(this.model, work)
    this.hints = new Hints(this)
  }

  classOf(row: number): number {
    return this.classes[row - this.firstRow]!
  }

  /** The next state, or ILLEGAL. Any other negative result stands for several states, which `statesIn` lists. */
  next(state: number, cls: number): number {
    this.work.spent++
    const { cache } = this
    const at = ENTRY * ((Math.imul(state, 0x9e3779b1) + cls) & this.mask)
    if (cache[at] === state + 1 && cache[at + 1] === cls) return cache[at + 2]!
    const next = this.compute(state, cls)
    cache[at] = state + 1
    cache[at + 1] = cls
    cache[at + 2] = next
    if (++this.misses > 2 * this.mask && this.mask + 1 < MAX_ENTRIES) this.growCache()
    return next
  }

  statesIn(next: number): readonly number[] {
    if (next >= 0) return [next]
    return next === ILLEGAL ? [] : this.branchings[-2 - next]!
  }

  private classify(first: number, end: number): void {
    const { f, input, output } = this.table
    const byCall = new Map<number, Map<number, number>>()
    for (let row = first; row < end; row++) {
      // f is below 256 and the absolute value of an input at most 2^31, so the number is exact in a double.
      const call = input[row]! * 256 + f[row]!
      let byOutput = byCall.get(call)
      if (byOutput === undefined) byCall.set(call, (byOutput = new Map()))
      let cls = byOutput.get(output[row]!)
      if (cls === undefined) byOutput.set(output[row]!, (cls = this.addClass(row)))
      this.classes[row - first] = cls
    }
  }

  private addClass(row: number): number {
    const call = this.table.callOf(row)
    this.outputs.push(this.table.outputOf(row))
    this.isWrite.push(this.model.changes === undefined || Boolean(this.model.changes(call)))
    return this.calls.push(call) - 1
  }

  private compute(state: number, cls: number): number {
    const { model, work } = this
    const before = this.states.values[state]
    work.spent += WORK_OF_MODEL
    if (model.branches === undefined) {
      const result = model.step(before, this.calls[cls]!, this.outputs[cls])
      if (!Array.isArray(result) || (result[0] && result.length < 2))
        throw this.mistake(cls, 'does not return [ok, next]')
      return result[0] ? this.arrive(state, cls, result[1]) : ILLEGAL
    }
    const branches = model.branches(before, this.calls[cls]!, this.outputs[cls])
    if (branches.length === 0) return ILLEGAL
    if (branches.length === 1) return this.arrive(state, cls, branches[0])
    work.spent += WORK_OF_MODEL * branches.length
    work.bytes += 64 + 8 * branches.length
    return -1 - this.branchings.push([...new Set(branches.map(after => this.arrive(state, cls, after)))])
  }

  private arrive(state: number, cls: number, after: unknown): number {
    const isSame = after === this.states.values[state]
    // A write that returns the object which it got may have changed it.
    const next = isSame && !(this.isWrite[cls] && typeof after === 'object') ? state : this.states.numberOf(after)
    if (isSame && next !== state) throw this.mistake(cls, 'changes the state in place')
    this.hints.checkStep(state, cls, next)
    return next
  }

  private mistake(cls: number, what: string): TrialError {
    return new TrialError(
      'usage',
      `For \`${this.calls[cls]!.f}\`, \`step\` of the model ${this.model.name} ${what}.`,
      'Return whether the result is correct, and a new state, as in [true, [...state, value]].',
    )
  }

  private growCache(): void {
    this.work.bytes += 3 * this.cache.byteLength
    this.mask = 4 * this.mask + 3
    this.cache = new Int32Array(ENTRY * (this.mask + 1))
  }
}
