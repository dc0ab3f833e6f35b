/** Tests counts and times as people write them. */
import { expect, it } from 'vitest'
import { count, timeSpan } from '../../src/base/text/words.ts'

it('counts in the singular only one', () => {
  expect([0, 1, 2].map(n => count(n, 'fault'))).toEqual(['0 faults', '1 fault', '2 faults'])
  expect([1, 2].map(n => count(n, 'batch', 'batches'))).toEqual(['1 batch', '2 batches'])
})

it.each([
  [0, '0 s'],
  [0.2, '1 ms'],
  [340.4, '340 ms'],
  [999.7, '1 s'],
  [2_440, '2.4 s'],
  [42_300, '42 s'],
  [59_600, '1 min'],
  [200_000, '3 min 20 s'],
  [725_000, '12 min'],
  [3_599_000, '1 h'],
  [7_500_000, '2 h 5 min'],
])('writes %d ms as %s', (ms, text) => expect(timeSpan(ms)).toBe(text))
