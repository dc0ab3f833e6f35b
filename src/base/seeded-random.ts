/**
 * The random source of fast-check, seeded by any text. fast-check's own seeds have only 32 bits, and neighbouring seeds
 * give correlated values. Here `seedrandom` turns the text into the four words of state of a better generator.
 */
import { Random } from 'fast-check'
import seedrandom from 'seedrandom'

/** xoshiro128** with a state drawn from seedrandom. It has the methods of pure-rand, which fast-check calls. */
class SeededGenerator {
  private readonly words: Int32Array

  constructor(words: Int32Array) {
    this.words = words
  }

  clone(): SeededGenerator {
    return new SeededGenerator(this.words.slice())
  }

  next(): number {
    const s = this.words
    const result = Math.imul(rotateLeft(Math.imul(s[1]!, 5), 7), 9) | 0
    const t = s[1]! << 9
    s[2]! ^= s[0]!
    s[3]! ^= s[1]!
    s[1]! ^= s[2]!
    s[0]! ^= s[3]!
    s[2]! ^= t
    s[3] = rotateLeft(s[3]!, 11)
    return result
  }

  getState(): readonly number[] {
    return [...this.words]
  }
}

function rotateLeft(x: number, k: number): number {
  return (x << k) | (x >>> (32 - k))
}

/** The root key of a world and a fast-check source, both decided by the seed's text alone. */
export function rootOf(seed: string): { readonly rootKey: number; readonly random: Random } {
  // seedrandom repeats a short key, so that '1' and '11' would be the same seed: the length goes first.
  const source = seedrandom(`${seed.length}:${seed}`)
  const words = Int32Array.from({ length: 4 }, () => source.int32())
  // From a state of zeros the generator would return only zeros.
  if (words.every(word => word === 0)) words[0] = 1
  return { rootKey: source.int32() >>> 0, random: new Random(new SeededGenerator(words)) }
}
