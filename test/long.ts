/** The tags that take tests out of `npm test`. The innermost tag decides, and `npx vitest run FILE` runs all kinds. */
import { it, type TestOptions } from 'vitest'

/** Options of a slow `it` or `describe`, which takes turns in `npm run test:slow`. */
export const LONG: TestOptions = { tags: ['long'] }
/**
 * Options of a slow test that every commit must pass. It guards against harm, a leak or a false "valid", or shows that a
 * command, the README's suite or a released token works at all.
 */
export const GUARD: TestOptions = { tags: ['guard'] }

/** A slow test that generates `count` cases and checks them together. It also runs with a tenth of them, untagged. */
export function itScaled(name: string, count: number, body: (count: number) => unknown): void {
  const tenth = Math.ceil(count / 10)
  it(`${name} (${tenth} cases)`, () => body(tenth))
  it(`${name} (${count} cases)`, LONG, () => body(count))
}
