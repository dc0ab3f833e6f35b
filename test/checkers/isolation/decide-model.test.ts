/** Tests what the search for an order of versions reports: refutations, their proofs, and when it gives no verdict. */
import { describe, expect, it } from 'vitest'
import type { CheckResult } from '../../../checkers/contract.ts'
import { lists, type Part, registers, t, together } from './transaction-fixture.ts'

const STALE_READ = [t('ok', 'w x 1', 0), t('ok', 'w x 2', 0), t('ok', 'r x 1', 0)]
const FRACTURED_READ = [together(t('ok', 'w x 1, w y 1'), t('ok', 'w x 2, w y 2'), t('ok', 'r x 1, r y 2'))]
const LONG_FORK = [together(t('ok', 'w x 1'), t('ok', 'w y 1'), t('ok', 'r x 1, r y'), t('ok', 'r x, r y 1'))]
/** Either order of x and either order of y is possible, but no two together. The other keys only link transactions. */
const BY_CASES = [
  together(
    ...['w x 1, w a 1', 'w x 2, w b 1', 'w y 1, w c 1', 'w y 2, w d 1'].map(text => t('ok', text)),
    ...[1, 2].flatMap(value => [t('ok', `r x ${value}, r c 1, r d 1`), t('ok', `r y ${value}, r a 1, r b 1`)]),
  ),
]

const under = (consistencyModel: string, parts: readonly Part[]): CheckResult => registers(parts, { consistencyModel })
const proofOf = ({ findings }: CheckResult) => (findings[0]!.evidence as { proof: { type: string }[] }).proof

describe('registers', () => {
  it('a stale read of one client rules out the session models, and no weaker one', () => {
    const result = registers(STALE_READ)
    expect(result).toMatchObject({ verdict: 'invalid', bad: { 'no-version-order': 1 } })
    expect(result.ruledOut!.not).toEqual(['strong-session-serializable'])
    expect(proofOf(result)).toMatchObject([{ key: 'x', before: 1, after: 2, type: 'cycle' }])
    expect(result.findings[0]!.steps.flatMap(({ operation }) => operation ?? [])).toEqual([0, 2, 4])
    expect(under('strong-session-read-atomic', STALE_READ).verdict).toBe('invalid')
    expect(under('serializable', STALE_READ).verdict).toBe('valid')
  })

  it.each(['strict-serializable', 'snapshot-isolation', 'parallel-snapshot-isolation', 'update-atomic', 'read-atomic'])(
    'a fractured read violates %s',
    model => expect(under(model, FRACTURED_READ)).toMatchObject({ verdict: 'invalid', bad: { 'no-version-order': 1 } }),
  )

  it('a fractured read satisfies read committed', () => {
    expect(under('read-committed', FRACTURED_READ).verdict).toBe('valid')
  })

  it('a proof by cases names its supposition, and what refutes it', () => {
    const result = under('serializable', BY_CASES)
    expect(result.verdict).toBe('invalid')
    expect(proofOf(result).map(({ type }) => type)).toEqual(['supposed', 'cycle', 'refuted', 'cycle'])
  })

  it('a write of unknown outcome counts only once it was read', () => {
    const lost = [t('ok', 'w x 1'), t('info', 'w x 2, w y 2'), t('ok', 'r x 1')]
    expect(registers(lost).verdict).toBe('valid')
    expect(registers([...lost, t('ok', 'r y 2'), t('ok', 'r x 1')]).verdict).toBe('invalid')
  })

  it('assumed version orders bind the search', () => {
    const consistencyModel = 'read-atomic'
    const parts = [t('ok', 'w x 1', 0), t('ok', 'w x 2, w y 2', 0), t('ok', 'r x 1, r y 2')]
    expect(registers(parts, { consistencyModel }).verdict).toBe('valid')
    expect(registers(parts, { consistencyModel, versionOrders: ['sequential-keys'] }).bad).toMatchObject({
      'no-version-order': 1,
    })
  })

  it('without the budget for the search the verdict is unknown', () => {
    expect(registers(BY_CASES, { consistencyModel: 'serializable', limits: { steps: 1_000 } })).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('order of the writes'),
    })
  })

  it('a model without a test of its own is valid through a stronger one, and else unknown', () => {
    expect(under('parallel-snapshot-isolation', STALE_READ).verdict).toBe('valid')
    expect(under('parallel-snapshot-isolation', LONG_FORK)).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('snapshot-isolation'),
    })
  })

  it('the order that was found is shown on request', () => {
    const { orders } = registers(STALE_READ, { consistencyModel: 'serializable', isExplained: true })
    const order = orders![0]!.steps!.map(({ operation }) => operation)
    expect([order.length, order.indexOf(4) - order.indexOf(0)]).toEqual([3, 1])
  })
})

describe('lists', () => {
  const verdict = (consistencyModel: string, ...texts: string[]): string =>
    lists([together(...texts.map(text => t('ok', text)))], { consistencyModel }).verdict

  it.each(['read-atomic', 'causal-cerone', 'prefix', 'parallel-snapshot-isolation', 'view-serializable'])(
    'half of a transaction violates %s',
    model => expect(verdict(model, 'append x 1, append y 1', 'r x [1], r y []')).toBe('invalid'),
  )

  it('a reader has seen the writers of all elements', () => {
    const writers = ['append x 1, append y 1', 'append x 2']
    expect(verdict('read-atomic', ...writers, 'r x [1 2], r y []')).toBe('invalid')
    expect(verdict('read-atomic', ...writers, 'r x [1 2], r y [1]')).toBe('valid')
  })

  it('write skew violates snapshot isolation if both append to a list that nobody reads', () => {
    expect(verdict('snapshot-isolation', 'r x [], append y 1', 'r y [], append x 1')).toBe('valid')
    expect(verdict('snapshot-isolation', 'r x [], append y 1, append z 1', 'r y [], append x 1, append z 2')).toBe(
      'invalid',
    )
  })
})
