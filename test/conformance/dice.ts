/** The random source of conversations. Both clusters get the same seeds, and therefore the same requests. */
import seedrandom from 'seedrandom'

/** So often a request has the value that a well-behaved client would send. */
const USUALLY = 0.88

export class Dice {
  private readonly next: () => number

  constructor(seed: string) {
    this.next = seedrandom.alea(seed)
  }

  withProbability(probability: number): boolean {
    return this.next() < probability
  }

  /** From `least` to `most`, both included. */
  int(least: number, most: number): number {
    return least + Math.floor(this.next() * (most - least + 1))
  }

  pick<const T>(...values: readonly T[]): T {
    return values[this.int(0, values.length - 1)]!
  }

  usually<const T>(usual: T, ...unusual: readonly T[]): T {
    const other = this.pick(...unusual)
    return this.withProbability(USUALLY) ? usual : other
  }

  /** Mostly one element. */
  some<T>(make: () => T): T[] {
    return Array.from({ length: this.usually(this.pick(1, 1, 2), 0, 3) }, make)
  }
}
