/**
 * Tests the rows of `trial guarantees`: when a row counts as witnessed, missing, proven or unproven. The trials are
 * real, but the searches are short.
 */
import { describe, expect, it } from 'vitest'
import type { GuaranteeRow } from '../../src/campaign/guarantee-row.ts'
import { GUARANTEE_ROWS } from '../../src/campaign/guarantee-rows.ts'
import type {
  GuaranteesOptions,
  measureGuarantees as MeasureGuarantees,
  RowOutcome,
} from '../../src/campaign/guarantees.ts'
import { ZOOKEEPER_ROWS } from '../../src/campaign/zookeeper-rows.ts'
import { losesData } from '../../src/nemesis/fault.ts'
import { PROFILES } from '../../src/plan/generate-options.ts'
import { ANOMALIES } from '../../checkers/anomalies.ts'
import { LONG, NIGHTLY } from '../long.ts'

const { measureGuarantees } = (await import('../../dist/bench/for-scripts.js' as string)) as {
  measureGuarantees: typeof MeasureGuarantees
}
const row = (id: string): GuaranteeRow => GUARANTEE_ROWS.find(one => one.id === id)!

async function outcomeOf(asked: GuaranteeRow, options: Partial<GuaranteesOptions> = {}): Promise<RowOutcome> {
  const [outcome] = await measureGuarantees({
    baseSeed: 'rows',
    rows: [asked],
    jobs: 1,
    timeMs: 0,
    withoutMechanism: false,
    onTrial: () => undefined,
    onRow: () => undefined,
    ...options,
  })
  return outcome!
}

describe('the table', () => {
  it('names configurations, anomalies and claims that exist', () => {
    expect(GUARANTEE_ROWS).toHaveLength(20)
    for (const { id, profile, witnesses, claim, expected, without } of GUARANTEE_ROWS) {
      expect(Object.keys(PROFILES), id).toContain(profile)
      for (const anomaly of [...witnesses, ...(without?.witnesses ?? [])])
        expect(
          ANOMALIES.map(one => one.id),
          id,
        ).toContain(anomaly)
      expect(claim.length > 20 && expected.length > 5).toBe(true)
      expect(witnesses.length === 0, `${id} holds and says what it stands on, or is witnessed`).toBe(
        without !== undefined,
      )
    }
  })
})

describe('a row', () => {
  it('is witnessed by a small counterexample with a token', NIGHTLY, async () => {
    const { verdict, witness, totals } = await outcomeOf(row('acks-0'))
    expect(verdict).toBe('witnessed')
    expect(witness!.token).toMatch(/^t5/)
    expect(witness!.finding).toMatchObject({ anomaly: 'unconfirmed-loss', status: 'allowed' })
    expect(witness!.after.operations).toBeLessThan(witness!.before.operations)
    expect(witness!.executions).toBeGreaterThan(0)
    expect(witness!.cutShort).toBe(false)
    expect(totals.trials).toBeGreaterThan(0)
  })

  it('misses its witness when there is none', LONG, async () => {
    const { verdict, witness } = await outcomeOf(
      { ...row('retries-duplicates'), profile: 'idempotent' },
      { maxSearchTrials: 3 },
    )
    expect(witness).toBeUndefined()
    expect(verdict).toBe('missing')
  })

  it('that holds is unproven when it never reached what it must', LONG, async () => {
    const { verdict, missedMarks } = await outcomeOf({ ...row('idempotent'), marks: ['no-such-mark'], leastTrials: 1 })
    expect(missedMarks).toContain('no-such-mark')
    expect(verdict).toBe('unproven')
  })

  it('that holds is unproven when it is interrupted before its least number of trials', LONG, async () => {
    const interrupt = new AbortController()
    const options = { signal: interrupt.signal, onTrial: () => interrupt.abort() }
    const { verdict, totals } = await outcomeOf({ ...row('idempotent'), marks: [] }, options)
    expect([verdict, totals.trials]).toEqual(['unproven', 1])
  })

  it('that holds gets more trials while there is time', LONG, async () => {
    const interrupt = new AbortController()
    let trials = 0
    const onTrial = (): void => (++trials === 3 ? interrupt.abort() : undefined)
    const short = { ...row('idempotent'), marks: [], leastTrials: 1 }
    const { verdict, totals } = await outcomeOf(short, { timeMs: 3_600_000, signal: interrupt.signal, onTrial })
    expect([verdict, totals.trials]).toEqual(['holds', 3])
  })
})

describe('in ZooKeeper mode', () => {
  const zookeeperRow = (id: string): GuaranteeRow => ZOOKEEPER_ROWS.find(one => one.id === id)!

  it('a row that Kafka 3.9 cannot have runs no trial', async () => {
    expect(ZOOKEEPER_ROWS.filter(({ lacks }) => lacks !== undefined).map(({ id }) => id)).toEqual([
      'share-group',
      'exactly-once-tv2',
    ])
    expect(await outcomeOf(zookeeperRow('share-group'))).toMatchObject({
      verdict: 'unavailable',
      totals: { trials: 0 },
    })
  })

  it('one power failure loses an acknowledged record, which the same faults do not with KRaft', NIGHTLY, async () => {
    const asked = zookeeperRow('last-replica-standing')
    const { verdict, witness } = await outcomeOf(asked)
    expect(verdict).toBe('witnessed')
    expect(witness!.finding).toMatchObject({ status: 'known', known: { mend: 'last-replica-standing' } })
    expect(witness!.plan.faults.filter(({ action }) => losesData(action))).toHaveLength(1)
    const withKraft = await outcomeOf({ ...asked, metadata: 'kraft' }, { maxSearchTrials: 20 })
    expect(withKraft).toMatchObject({ verdict: 'missing', missedMarks: [] })
  })
})
