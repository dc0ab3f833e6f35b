/** Tests that the checkers of queues, ids, counters and banks find a single violation in a large history. */
import { describe, expect, it } from 'vitest'
import { bankChecker } from '../../../checkers/collections/bank-checker.ts'
import { counterChecker } from '../../../checkers/collections/counter-checker.ts'
import { queueChecker } from '../../../checkers/collections/queue-checker.ts'
import { uniqueIdsChecker } from '../../../checkers/collections/unique-ids-checker.ts'
import { h, checkWith } from './recorded-history.ts'

describe('one violation in a large history', () => {
  const size = 5_000
  const range = Array.from({ length: size }, (_, at) => at)

  it('of a queue, and none in the same without it', () => {
    const lines = (...taken: readonly number[]): string[] => [
      ...range.map(at => `${at % 7} enqueue ${at} ${at % 1_000 === 999 ? 'fail' : 'ok'}`),
      `9 drain ${JSON.stringify(taken)} ok`,
    ]
    const all = range.filter(at => at % 1_000 !== 999)
    expect(checkWith(queueChecker(), h(...lines(...all))).verdict).toBe('valid')
    expect(
      checkWith(queueChecker(), h(...lines(...all.filter(at => at !== 3_777)))).findings.map(({ title }) => title),
    ).toEqual(['Message 3777 was lost.'])
    expect(checkWith(queueChecker(), h(...lines(...all, 3_777))).findings.map(({ anomaly }) => anomaly)).toEqual([
      'duplicate-message',
    ])
    expect(checkWith(queueChecker(), h(...lines(...all, size))).findings.map(({ anomaly }) => anomaly)).toEqual([
      'unexpected-message',
    ])
  })

  it('of a generator of ids', () => {
    const lines = (odd: number): string[] => range.map(at => `${at % 7} generate ${at === 4_000 ? odd : at} ok`)
    expect(checkWith(uniqueIdsChecker, h(...lines(4_000))).verdict).toBe('valid')
    expect(checkWith(uniqueIdsChecker, h(...lines(42))).findings[0]!.evidence).toEqual({
      id: 42,
      operations: [85, 8_001],
    })
  })

  it('of a counter and a bank', () => {
    const counter = (at: number, odd: number): string =>
      at % 2 === 0 ? `${at % 7} add 2 ok` : `${at % 7} read ${at + 1 + odd} ok`
    expect(checkWith(counterChecker, h(...range.map(at => counter(at, 0)))).verdict).toBe('valid')
    expect(checkWith(counterChecker, h(...range.map(at => counter(at, at === 3_345 ? 1 : 0))))).toMatchObject({
      verdict: 'invalid',
      counts: { 'counter-out-of-bounds': 1 },
    })
    const bank = (at: number, odd: number): string => `${at % 7} read {"0":${at},"1":${size - at + odd}} ok`
    expect(checkWith(bankChecker(), h(...range.map(at => bank(at, 0)))).verdict).toBe('valid')
    expect(checkWith(bankChecker(), h(...range.map(at => bank(at, at === 3_345 ? 1 : 0))))).toMatchObject({
      verdict: 'invalid',
      counts: { 'wrong-total': 1 },
    })
  })
})
