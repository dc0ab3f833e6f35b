/**
 * The arguments and results of a history are turned into integers while it is read, so that only typed arrays are kept.
 * Usually `ValueCodes` numbers them. A model has an encoding of its own if its monitor computes with the codes (offsets,
 * lists of values). Equal codes mean equal values for the function that they belong to.
 */
import type { Json } from '../../src/history/operation.ts'
import { grown } from '../columns.ts'
import type { ValueCodes } from './value-codes.ts'

export interface Encoding {
  input(f: number, value: Json): number
  output(f: number, input: number, value: Json): number
  inputValue(f: number, code: number): Json
  outputValue(f: number, input: number, code: number): Json
  readonly codes: ValueCodes
}

/**
 * Lists of codes in one typed array; the number of a list is the place where it begins. Equal lists are stored
 * separately: use `ValueCodes` for values that repeat.
 */
export class ListPool {
  /** For each list its length, then its elements. */
  data = new Int32Array(32)
  private used = 0

  /** Reserves a list and returns its number. The caller then writes the elements into `data`. */
  begin(length: number): number {
    const need = this.used + length + 1
    while (need > this.data.length) this.data = grown(this.data)
    const at = this.used
    this.data[at] = length
    this.used = need
    return at
  }
}
