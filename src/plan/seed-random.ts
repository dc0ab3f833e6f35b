/** Derives the seeds of trials, and samples single values from fast-check arbitraries. */
import type { Arbitrary, Random } from 'fast-check'
import seedrandom from 'seedrandom'
import { mix } from '../base/random.ts'

export { rootOf } from '../base/seeded-random.ts'

/** One value of an arbitrary, without fast-check's bias towards edge cases. */
export function drawOne<T>(arbitrary: Arbitrary<T>, random: Random): T {
  return arbitrary.generate(random, undefined).value
}

/** The seed of the n-th trial of a campaign: 48 random bits in base 36. */
export function trialSeed(base: string, index: number): string {
  const source = seedrandom(`${base.length}:${base}#${index}`)
  const high = mix(source.int32(), index) & 0xffff
  return (high * 0x100000000 + (source.int32() >>> 0)).toString(36)
}
