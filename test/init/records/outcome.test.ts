/** Which of two records without a side effect is the better one. */
import { expect, it } from 'vitest'
import { type Outcome, rankOf } from '../../../src/init/records/outcome.ts'

const rank = (error?: string, errorCode?: string): number =>
  rankOf('orders', { sideEffects: [], writes: 0, error, errorCode } as unknown as Outcome)

it('prefers a record that reaches a missing table to one that the handler drops or refuses', () => {
  for (const code of ['42P01', '1146']) expect(rank('no such table', code)).toBeGreaterThan(rank())
  expect(rank('Missing order id')).toBe(rank())
})
