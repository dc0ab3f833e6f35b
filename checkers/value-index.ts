/**
 * Maps JSON values to small numbers. A checker has one index for the keys of its history, and one for each key, from
 * the values that were written there to the numbers of their writes. Small integers, as most workloads write them, are
 * in an array. All others are in a Map by their identity (identity.ts), which equal JSON values have in common.
 */
import type { Json } from '../src/history/operation.ts'
import { grown } from './columns.ts'
import { type Identity, identityOf } from './identity.ts'

const MAX_IN_MAP = 2 ** 24 - 1

export class ValueIndex {
  /** By value: its number plus one; 0: none. */
  private dense = new Int32Array(16)
  private count = 0
  /** Usually one map; a JavaScript map cannot hold more than 2^24 entries. */
  private readonly sparse: Map<Identity, number>[] = []

  /** Returns the number of a value; -1: none. */
  get(value: Json): number {
    if (typeof value === 'number' && value < this.dense.length && value >= 0) {
      const found = this.dense[value]
      if (found !== undefined && found !== 0) return found - 1
    }
    if (this.sparse.length === 0) return -1
    const identity = identityOf(value)
    for (const map of this.sparse) {
      const found = map.get(identity)
      if (found !== undefined) return found
    }
    return -1
  }

  /**
   * `number` must be 0 or more, and the value must be new. An integer goes into the array only if it is not much larger
   * than the number of values so far, so that the array stays small.
   */
  set(value: Json, number: number): void {
    const before = this.count++
    if (typeof value === 'number' && (value | 0) === value && value >= 0 && value < 4 * before + 64) {
      while (this.dense.length <= value) this.dense = grown(this.dense)
      this.dense[value] = number + 1
      return
    }
    let map = this.sparse.at(-1)
    if (map === undefined || map.size === MAX_IN_MAP) this.sparse.push((map = new Map()))
    map.set(identityOf(value), number)
  }
}
