/** Numbers the states of a model as they appear, from 0 for the initial state. Equal states get the same number. */
import type { Model } from '../model.ts'
import { stateText } from '../state-text.ts'
import type { Work } from './work.ts'

/** For the entries in the map and the list, and the headers of the state and its hash. */
const BYTES_OF_ANY_STATE = 160
const WORK_OF_COMPARISON = 8
const BYTES_PER_WORK = 24

export class States {
  readonly values: unknown[] = []
  private readonly model: Model
  private readonly work: Work
  /** The last state with each hash. A state that is no object is its own hash, in a map of its own. */
  private readonly byHash = new Map<unknown, number>()
  private readonly scalars = new Map<unknown, number>()
  /** By state, if the model has `equal`: the previous state with the same hash. */
  private readonly previous: (number | undefined)[] = []
  private readonly countedParts = new WeakSet<object>()

  constructor(model: Model, work: Work) {
    this.model = model
    this.work = work
    this.numberOf(model.init)
  }

  numberOf(state: unknown): number {
    const { model, values } = this
    const isScalar = model.hash === undefined && typeof state !== 'object'
    const hash = isScalar ? state : model.hash === undefined ? stateText(state) : model.hash(state)
    const numbers = isScalar ? this.scalars : this.byHash
    // Copying and hashing a large state takes longer, and the budget should limit time for every model.
    const bytes = bytesOf(state) + (hash === state ? 0 : bytesOf(hash)) + (model.hash ? this.bytesOfParts(state) : 0)
    this.work.spent += (bytes / BYTES_PER_WORK) | 0
    const last = numbers.get(hash)
    for (let known = last; known !== undefined; known = this.previous[known]) {
      if (model.equal === undefined || model.equal(values[known], state)) return known
      this.work.spent += WORK_OF_COMPARISON
    }
    if (model.equal !== undefined) this.previous.push(last)
    this.work.bytes += BYTES_OF_ANY_STATE + bytes
    numbers.set(hash, values.length)
    return values.push(state) - 1
  }

  /** Of the nested objects that no earlier state shares. The default hash is a text that grows with them anyway. */
  private bytesOfParts(state: unknown): number {
    let bytes = 0
    const left = [state]
    for (let outer = left.pop(); typeof outer === 'object' && outer !== null; outer = left.pop()) {
      if (ArrayBuffer.isView(outer)) continue
      const isCollection = Array.isArray(outer) || outer instanceof Map || outer instanceof Set
      for (const part of isCollection ? (outer as unknown[]).values() : Object.values(outer)) {
        if (typeof part !== 'object' || part === null || this.countedParts.has(part)) continue
        this.countedParts.add(part)
        left.push(part)
        bytes += bytesOf(part)
      }
    }
    return bytes
  }
}

/** Without nested values. */
function bytesOf(value: unknown): number {
  if (typeof value === 'string') return 2 * value.length
  if (typeof value === 'bigint') return value.toString(16).length >> 1
  if (typeof value !== 'object' || value === null) return 0
  if (Array.isArray(value)) return 12 * value.length
  if (ArrayBuffer.isView(value)) return value.byteLength
  return value instanceof Map || value instanceof Set ? 48 * value.size : 16 * Object.keys(value).length
}
