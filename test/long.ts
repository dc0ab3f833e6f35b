/**
 * Divides the tests between two commands: `npm run test:long` runs those with the tag `long`, `npm test` all others.
 * `npx vitest run FILE` runs both kinds. A sweep always leaves the same share to `npm test`.
 */
import { it, type TestOptions } from 'vitest'

/** Options of a slow `it` or `describe`. */
export const LONG: TestOptions = { tags: ['long'] }

/** @returns the first of every `n` cases for `npm test`, then the others as long ones, each with its options */
export function shares<T>(cases: readonly T[], n: number): readonly (readonly [readonly T[], TestOptions])[] {
  return [
    [cases.filter((_, index) => index % n === 0), {}],
    [cases.filter((_, index) => index % n !== 0), LONG],
  ]
}

/** `oneIn(4).each(cases)(name, body)` is `it.each`, of which `npm test` runs a quarter. */
export function oneIn(n: number): Pick<typeof it, 'each'> {
  const each = (cases: readonly unknown[]) => (name: string, body: () => void) => {
    for (const [share, options] of shares(cases, n)) it.each(share)(name, options, body)
  }
  return { each } as Pick<typeof it, 'each'>
}

/** A test that generates `count` cases and judges them together. `npm test` runs it with a tenth of that count. */
export function itScaled(name: string, count: number, body: (count: number) => unknown): void {
  const tenth = Math.ceil(count / 10)
  it(`${name} (${tenth} cases)`, () => body(tenth))
  it(`${name} (${count} cases)`, LONG, () => body(count))
}
