/**
 * Divides the tests by their tags between `npm test`, `npm run test:long` and `npm run test:nightly`.
 * `npx vitest run FILE` runs all kinds. A sweep always leaves the same share to `npm test`.
 */
import { describe, it, type TestOptions } from 'vitest'

/** Options of a slow `it` or `describe`. */
export const LONG: TestOptions = { tags: ['long'] }
/** Options of a slow test that every commit must pass: it guards against harm, a leak or a false "valid". */
export const GUARD: TestOptions = { tags: ['guard'] }
/** Options of a test that takes too long for every commit, also within a long `describe`. */
export const NIGHTLY: TestOptions = { tags: ['long'] }

/** @returns the first of every `n` cases for `npm test`, then the others, each with its options */
export function shares<T>(
  cases: readonly T[],
  n: number,
  others = LONG,
): readonly (readonly [readonly T[], TestOptions])[] {
  return [
    [cases.filter((_, index) => index % n === 0), {}],
    [cases.filter((_, index) => index % n !== 0), others],
  ]
}

interface Sweep extends Pick<typeof it, 'each'> {
  readonly describe: Pick<typeof describe, 'each'>
}

/**
 * `oneIn(4).each` is `it.each`, and `oneIn(4).describe.each` is `describe.each`, of which `npm test` runs a quarter.
 * @param others the options of the remaining cases
 */
export function oneIn(n: number, others = LONG): Sweep {
  const eachOf = (kind: Pick<typeof it, 'each'>) => (cases: readonly unknown[]) => (name: string, body: () => void) => {
    for (const [share, options] of shares(cases, n, others)) kind.each(share)(name, options, body)
  }
  return { each: eachOf(it), describe: { each: eachOf(describe) } } as Sweep
}

/** `variants.each` is `it.each` for slow variants of one behaviour. The first is long, and the others are nightly. */
export const variants = {
  each: (cases: readonly unknown[]) => (name: string, body: () => void) => {
    it.each(cases.slice(0, 1))(name, LONG, body)
    it.each(cases.slice(1))(name, NIGHTLY, body)
  },
} as Pick<typeof it, 'each'>

/** A nightly test that generates `count` cases and checks them together. `npm test` runs it with a tenth of them. */
export function itScaled(name: string, count: number, body: (count: number) => unknown): void {
  const tenth = Math.ceil(count / 10)
  it(`${name} (${tenth} cases)`, () => body(tenth))
  it(`${name} (${count} cases)`, NIGHTLY, () => body(count))
}
