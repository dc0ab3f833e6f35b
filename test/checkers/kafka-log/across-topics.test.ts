/** Tests that transactions over topics with different guarantees are checked whole. */
import { expect, it } from 'vitest'
import type { GuaranteeConfig } from '../../../checkers/guarantees.ts'
import { HistoryBuilder, checkLog, STRICT, summary } from '../history-fixture.ts'

/** Topic `a` has the strict configuration, and `b` another. A transaction writes x to `a` and y to `b`. */
function checked(b: Partial<GuaranteeConfig>, type: 'ok' | 'info', drained: { readonly [key: string]: string }) {
  const owed = [
    { topics: ['a'], config: { ...STRICT }, logStart: {} },
    { topics: ['b'], config: { ...STRICT, ...b }, logStart: {} },
  ]
  const history = new HistoryBuilder()
    .add('nemesis', 'info', 'guarantees', owed)
    .compound(1, type, ['x', 0, 'a-0'], ['y', 0, 'b-0'])
    .drain(drained)
  return checkLog(history.operations)
}

const OTHER = { minInsyncReplicas: 3 }

it.each(['ok', 'info'] as const)('sees that one topic lacks its records of a transaction: %s', type => {
  const result = checked(OTHER, type, { 'a-0': '0:x' })
  expect(summary(result).bad).toMatchObject({ 'torn-transaction': 1 })
  expect(result.verdict).toBe('invalid')
  expect(result.findings.find(({ anomaly }) => anomaly === 'torn-transaction')!.evidence).toMatchObject({
    there: ['x'],
    missing: ['y'],
    partitions: ['a-0'],
  })
})

it('finds nothing when all records are there, or none of an unknown outcome', () => {
  expect(checked(OTHER, 'ok', { 'a-0': '0:x', 'b-0': '0:y' })).toMatchObject({ verdict: 'valid', findings: [] })
  expect(checked(OTHER, 'info', {})).toMatchObject({ verdict: 'valid', findings: [] })
})

it('allows it where one of the topics may lose records, and says why', () => {
  const result = checked({ minInsyncReplicas: 1, lossyCrashes: 1 }, 'info', { 'a-0': '0:x' })
  expect(summary(result)).toEqual({ counts: { 'torn-transaction': 1 }, bad: {} })
  expect(result.verdict).toBe('valid')
  expect(result.findings[0]!.title).toMatch(/is not in b-0; with min\.insync\.replicas=1 one broker alone/)
})
