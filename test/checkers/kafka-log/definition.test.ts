/** Compares the checker with the definition of a valid log (`log-definition.ts`) on generated histories. */
import { describe, expect, it } from 'vitest'
import { GUARD, LONG } from '../../long.ts'
import { checkLog } from '../history-fixture.ts'
import { isExplained, LIMITS } from './log-definition.ts'
import { tinyHistory } from './tiny-histories.ts'

function expectAgreement(count: number): void {
  const disagreements = []
  let invalid = 0
  for (let seed = 0; seed < count; seed++) {
    const history = tinyHistory(seed)
    const { operations, isolation, drain, logStart, change } = history
    const isReadToEnd = drain === 'declared'
    const { verdict } = checkLog(operations, { config: { isolation }, logStart, isRecorded: true, isReadToEnd })
    const isValid = isExplained(history)
    if (!isValid) invalid++
    // Without a final read, the loss of a record that nobody read cannot be ruled out.
    const right = !isValid ? ['invalid'] : drain === 'none' ? ['valid', 'unknown'] : ['valid']
    if (!right.includes(verdict) || (change === undefined && !isValid))
      disagreements.push({ seed, change, verdict, isValid })
  }
  expect(disagreements).toEqual([])
  expect(invalid / count).toBeGreaterThanOrEqual(1 / 4)
  expect(invalid / count).toBeLessThan(1 / 2)
}

describe('the definition of a valid log', () => {
  it('agrees with the checker on 400 histories', GUARD, () => expectAgreement(400))
  it('agrees with the checker on 20 000 histories', { ...LONG, timeout: 300_000 }, () => expectAgreement(20_000))

  it.each(LIMITS)('needs the limit %s', LONG, limit => {
    const others = LIMITS.filter(one => one !== limit)
    const isNeededBy = (seed: number) => !isExplained(tinyHistory(seed), others) && isExplained(tinyHistory(seed))
    expect(Array.from({ length: 20_000 }).some((_, seed) => isNeededBy(seed))).toBe(true)
  })
})
