/** Tests that a fix which may repeat a call says what its host must guarantee, wherever it is printed. */
import { expect, it } from 'vitest'
import { type CauseCode, causeOf, type Mistake, MISTAKES } from '../../checkers/catalogue/mistakes.ts'
import { REPEATED_CALLS, withSafeFix } from '../../checkers/catalogue/repeating-fixes.ts'
import { explainName } from '../../src/cli/commands/explain.ts'

it.each<[CauseCode, string | null, boolean]>([
  // The mark is in a table, but the work that comes again has a call.
  ['marked-done-before-work', 'table payments', true],
  ['never-returns', null, true],
  ['retried-write', 'POST http://bank.test/transfers', true],
  ['retried-write', null, true],
  ['retried-write', 'topic deposits', false],
  ['commit-off-by-one', null, false],
])("a detector's own fix of %s at %s names the guarantee: %s", (code, place, isNamed) => {
  const { fix } = withSafeFix({ ...causeOf(code, '', { place }), fix: 'Try again.' })
  expect(fix).toBe(isNamed ? `Try again. ${REPEATED_CALLS}` : 'Try again.')
})

it('`trial explain` names it for each fix that tells the user to retry', () => {
  const retrying = Object.entries<Mistake>(MISTAKES).filter(([, { fix = '' }]) => /\bretry\b|come again/.test(fix))
  const without = retrying.map(([code]) => code).filter(code => !explainName(code).join(' ').includes(REPEATED_CALLS))
  // These retry only what was certainly refused, or nothing.
  expect(without).toEqual(['lost-update', 'unchecked-write', 'poison-record', 'expired-credential'])
})
