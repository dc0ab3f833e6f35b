/** Numbers the states of a model as they appear, from 0 for the initial state. Equal states get the same number. */
import type { Model } from '../model.ts'
import { stateText } from '../state-text.ts'
import type { Work } from './work.ts'

/** For the entries in the map and the list, and the headers of the state and its hash. */
const BYTES_OF_ANY_STATE = 160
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
    const bytes = bytesOf(state) + (hash === state ? 0 : bytesOf(hash))
    this.work.spent += (bytes / BYTES_PER_WORK) | 0
    const last = numbers.get(hash)
    for (let known = last; known !== undefined; known = this.previous[known])
      if (model.equal === undefined || model.equal(values[known], state)) return known
    if (model.equal !== undefined) this.previous.push(last)
    this.work.bytes += BYTES_OF_ANY_STATE + bytes
    numbers.set(hash, values.length)
    return values.push(state) - 1
  }
}

/** Without nested values, which a state usually shares with the state before it. */
function bytesOf(value: unknown): number {
  if (typeof value === 'string') return 2 * value.length
  if (typeof value !== 'object') return 0
  if (Array.isArray(value)) return 12 * value.length
  return value instanceof Map || value instanceof Set ? 48 * value.size : 0
}
