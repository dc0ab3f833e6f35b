/**
 * Turns the inputs and outputs of a model into integers while a history is read, so that only typed arrays are kept.
 * Equal codes mean equal values for the function that they belong to. A model has its own encoding if its monitor
 * computes with the codes (offsets, lists of values).
 */
import type { Json } from '../../src/history/operation.ts'
import { grown } from '../columns.ts'
import { ValueCodes } from './value-codes.ts'

export interface Encoding {
  input(f: number, value: Json): number
  output(f: number, input: number, value: Json): number
  inputValue(f: number, code: number): Json
  outputValue(f: number, input: number, code: number): Json
  readonly codes: ValueCodes
}

/**
 * Numbers values in the order in which they appear. Functions in `asksNothing` have no argument (such as `read`), so
 * all their inputs get 0, the code of null.
 */
export class PlainEncoding implements Encoding {
  readonly codes = new ValueCodes()
  private readonly asksNothing: readonly boolean[]

  constructor(functions: readonly string[] = [], asksNothing: readonly string[] = []) {
    this.asksNothing = functions.map(f => asksNothing.includes(f))
  }

  input(f: number, value: Json): number {
    return this.asksNothing[f] === true ? 0 : this.codes.code(value)
  }

  output(_f: number, _input: number, value: Json): number {
    return this.codes.code(value)
  }

  inputValue(_f: number, code: number): Json {
    return this.codes.value(code)
  }

  outputValue(_f: number, _input: number, code: number): Json {
    return this.codes.value(code)
  }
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
