/** Columns of numbers that grow: long runs have millions of messages, too many for an object each. */
type Numbers = Float64Array | Int32Array | Uint16Array | Uint8Array

export class Column<T extends Numbers> {
  length = 0
  private numbers: T

  constructor(empty: T) {
    this.numbers = empty
  }

  push(value: number): void {
    this.set(this.length, value)
  }

  /** Entries between the old end and `index` are 0. */
  set(index: number, value: number): void {
    if (index >= this.numbers.length) this.grow(index + 1)
    this.numbers[index] = value
    if (index >= this.length) this.length = index + 1
  }

  at(index: number): number | undefined {
    return index < this.length ? this.numbers[index] : undefined
  }

  /** What the column holds, without a copy. */
  values(): T {
    return this.numbers.subarray(0, this.length) as T
  }

  private grow(least: number): void {
    const Numbers = this.numbers.constructor as new (length: number) => T
    const larger = new Numbers(Math.max(least, this.numbers.length * 2, 256))
    larger.set(this.numbers)
    this.numbers = larger
  }
}
