/** Which of two records is the better one, and whether a record needs a seeded row. */
import { expect, it } from 'vitest'
import { needsNoRow, type Outcome, rankOf } from '../../../src/init/records/outcome.ts'

const rank = (error?: string, errorCode?: string): number =>
  rankOf('orders', { sideEffects: [], writes: 0, error, errorCode } as unknown as Outcome)

it('prefers a record that reaches a missing table to one that the handler drops or refuses', () => {
  for (const code of ['42P01', '1146']) expect(rank('no such table', code)).toBeGreaterThan(rank())
  expect(rank('Missing order id')).toBe(rank())
})

it.each<[string, string, number[], boolean]>([
  ['the same result', '1000002 200', [1], true],
  ['another status', '1000002 404', [1], false],
  ['another branch', '1000002 200', [1, 3], false],
])('a record that has %s without its row', (_, result, ran, isSpare) => {
  const outcome = (text: string, coverage: number[]) =>
    ({
      id: parseInt(text),
      sideEffects: [{ sink: 'table orders', text }],
      writes: 1,
      coverage: new Set(coverage),
    }) as unknown as Outcome
  expect(needsNoRow('orders', 'customers', outcome('1000001 200', [1, 2]), outcome(result, ran))).toBe(isSpare)
})
