/** Tests that a reason for an unknown verdict keeps its own code, or none, on the way to the terminal. */
import { expect, it } from 'vitest'
import { mergeResults } from '../../checkers/compose.ts'
import { coded, reasonLine, unknownResult, withReason } from '../../checkers/verdict.ts'
import { whyUnknown } from '../../src/trial/trial-result.ts'

const builtIn = unknownResult('set', coded('search-limit', 'first\nsecond'))
const ofUser = { checker: 'mine', verdict: 'unknown', findings: [], counts: {}, reason: 'mine' } as const

it('shows the code in the first line of the reason', () => {
  expect(reasonLine(mergeResults([builtIn, ofUser])!)).toBe('first [search-limit]\nsecond')
})

it("does not give the reason of a user's checker the code of another reason", () => {
  const why = whyUnknown({ results: [ofUser, builtIn] })!
  for (const result of [why, mergeResults([ofUser, builtIn])!, withReason(builtIn, why)])
    expect(reasonLine(result)).toBe('mine')
})
