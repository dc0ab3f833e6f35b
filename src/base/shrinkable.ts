/** A generated value together with the smaller values that may replace it, and the ways to combine such values. */
import type { Arbitrary, Random, Value } from 'fast-check'
import { foreignRandom, incompatibleFastCheck } from './foreign-random.ts'

export interface Shrinkable<T> {
  readonly value: T
  /** The most promising candidate comes first. */
  shrink(): Iterable<Shrinkable<T>>
}

/** As in the first hundred runs of `fc.assert`, about one value in three is near a bound of its arbitrary. */
const BIAS = 3

const GENERATING = ['generate', 'shrink', 'canShrinkWithoutContext']
const OF_ALL_VERSIONS = ['generate', 'map', 'filter', 'chain']

const hasMethods = (given: object, names: readonly string[]): boolean =>
  names.every(name => typeof Reflect.get(given, name) === 'function')

/** Checks the methods and not the class, because a user's project may have its own copy of fast-check. */
export const isArbitrary = (given: unknown): given is Arbitrary<unknown> =>
  typeof given === 'object' && given !== null && (hasMethods(given, GENERATING) || hasMethods(given, OF_ALL_VERSIONS))

export const constant = <T>(value: T): Shrinkable<T> => ({ value, shrink: () => [] })

export function generate<T>(arbitrary: Arbitrary<T>, random: Random): Shrinkable<T> {
  if (typeof arbitrary.shrink !== 'function') throw incompatibleFastCheck('it has no method `shrink`')
  const from = (generated: Value<T>): Shrinkable<T> => ({
    value: generated.value,
    shrink: () => arbitrary.shrink(generated.value_, generated.context).map(from),
  })
  return from(arbitrary.generate(foreignRandom(random), BIAS))
}

/**
 * Shrinks `first`, and then the value that depends on it. `next` may throw to reject a value: the error reaches the
 * caller for the generated value, and a smaller value is only left out.
 */
export function chain<T, U>(first: Shrinkable<T>, next: (value: T) => Shrinkable<U>): Shrinkable<U> {
  const second = next(first.value)
  return {
    value: second.value,
    *shrink() {
      for (const smaller of first.shrink()) yield* unlessRejected(() => chain(smaller, next))
      yield* second.shrink()
    },
  }
}

/** `convert` may throw, as `next` of `chain`. */
export const map = <T, U>(source: Shrinkable<T>, convert: (value: T) => U): Shrinkable<U> =>
  chain(source, value => constant(convert(value)))

export function unlessRejected<T>(make: () => T): readonly T[] {
  try {
    return [make()]
  } catch {
    return []
  }
}

/** Shrinks one part after the other. Each candidate costs a trial, so earlier parts are tried again only at the end. */
export function tuple<T>(parts: readonly Shrinkable<T>[], from = 0): Shrinkable<readonly T[]> {
  return {
    value: parts.map(({ value }) => value),
    *shrink() {
      for (const index of parts.map((_, offset) => (from + offset) % parts.length))
        for (const smaller of parts[index]!.shrink()) yield tuple(parts.with(index, smaller), index)
    },
  }
}
