/**
 * Codes for the operations of a set: elements are numbered in the order in which they appear, and the result of a read
 * is a list of these numbers.
 */
import type { Json } from '../../src/history/operation.ts'
import { type Encoding, ListPool } from './encoding.ts'
import { ValueCodes } from './value-codes.ts'

/** Places of these functions in `functions` of `models/set.ts`. */
export const ADD = 0
export const READ = 1

export class SetEncoding implements Encoding {
  readonly lists = new ListPool()
  readonly codes = new ValueCodes()

  input(_f: number, value: Json): number {
    return this.codes.code(value)
  }

  /** For a read: the place of its list in `lists` (null: an empty list), or a negative code if it returned no list. */
  output(f: number, _input: number, value: Json): number {
    if (f !== READ) return this.codes.code(value)
    if (!Array.isArray(value)) return value === null ? this.lists.begin(0) : -1 - this.codes.code(value)
    const at = this.lists.begin(value.length)
    const { data } = this.lists
    for (let i = 0; i < value.length; i++) data[at + 1 + i] = this.codes.code(value[i] as Json)
    return at
  }

  inputValue(_f: number, code: number): Json {
    return this.codes.value(code)
  }

  outputValue(f: number, _input: number, code: number): Json {
    if (f !== READ) return this.codes.value(code)
    if (code < 0) return this.codes.value(-1 - code)
    const { data } = this.lists
    return Array.from(data.subarray(code + 1, code + 1 + data[code]!), element => this.codes.value(element))
  }
}
