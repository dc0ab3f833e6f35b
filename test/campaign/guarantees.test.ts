/**
 * Tests the rows of `trial guarantees`: when a row counts as witnessed, missing, proven or unproven. The trials are
 * real, but the searches are short.
 */
import { describe, expect, it } from 'vitest'
import type { GuaranteeRow } from '../../src/campaign/guarantee-row.ts'
import { GUARANTEE_ROWS } from '../../src/campaign/guarantee-rows.ts'
import { type GuaranteesOptions, measureGuarantees, rowsToRun } from '../../src/campaign/guarantees.ts'
import type { RowOutcome } from '../../src/campaign/measure-row.ts'
import { storedPlans, withMechanism, withoutMechanism } from '../../src/campaign/stored-plans.ts'
import { ZOOKEEPER_ROWS } from '../../src/campaign/zookeeper-rows.ts'
import { losesData } from '../../src/nemesis/fault.ts'
import { PROFILES } from '../../src/plan/generate-options.ts'
import { ANOMALIES } from '../../checkers/anomalies.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { unfiredFaults } from '../../src/trial/pins/unfired-faults.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { findWorkload } from '../../workloads/index.ts'
import { GUARD, LONG } from '../long.ts'

const row = (id: string): GuaranteeRow => GUARANTEE_ROWS.find(one => one.id === id)!
/** A safe row with its control and one random trial. */
const quick: GuaranteeRow = { ...row('idempotent'), marks: [], faces: [], leastTrials: 1 }

async function outcomeOf(
  asked: GuaranteeRow,
  options: Partial<GuaranteesOptions> = {},
  measure = measureGuarantees,
): Promise<RowOutcome> {
  const [outcome] = await measure({
    baseSeed: 'rows',
    rows: [asked],
    jobs: 1,
    timeMs: 0,
    withoutMechanism: false,
    isFresh: false,
    plans: storedPlans(asked.metadata ?? 'kraft'),
    onRun: () => undefined,
    onRow: () => undefined,
    ...options,
  })
  return outcome!
}

describe('the table', () => {
  it('names configurations, anomalies and claims that exist', () => {
    expect(GUARANTEE_ROWS).toHaveLength(23)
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

const run = (plan: Plan) => runTrial(plan, findWorkload(plan.workload)!)

describe.each(['kraft', 'zookeeper'] as const)('the stored plans of %s', mode => {
  const plans = storedPlans(mode)
  const rows = rowsToRun([], false, mode).filter(({ lacks }) => lacks === undefined)
  const safe = rows.filter(({ without }) => without !== undefined)
  const unsafe = rows.filter(one => !safe.includes(one))

  it('are one for each row, and each safe row faces the plans of unsafe rows', () => {
    expect(new Set(plans.keys())).toEqual(new Set(rows.map(({ id }) => id)))
    for (const { faces } of safe) expect(unsafe.map(({ id }) => id)).toEqual(expect.arrayContaining([...faces!]))
  })

  it.each(unsafe)('show the anomaly of $id without a search', LONG, async asked => {
    const outcome = await outcomeOf({ ...asked, onlyByLossyCrash: false }, { maxSearchTrials: 0 })
    expect(outcome).toMatchObject({ verdict: 'witnessed', source: 'stored', totals: { trials: 1 } })
  })

  it.each(safe)('pass with the mechanism of $id, and fail without it', LONG, async asked => {
    const plan = plans.get(asked.id)!
    expect(withMechanism(plan, asked)).toEqual(plan)
    expect(withoutMechanism(plan, asked)).toMatchObject({ faults: plan.faults, operations: plan.operations })
    const passed = await run(plan)
    expect([passed.verdict, unfiredFaults(plan, passed)]).toEqual(['valid', []])
    expect(passed.findings.filter(({ anomaly }) => asked.without!.witnesses.includes(anomaly))).toEqual([])
    const { source, witness } = await outcomeOf(asked, { withoutMechanism: true, maxSearchTrials: 0 })
    expect(source).toBe('stored')
    expect(asked.without!.witnesses).toContain(witness!.finding.anomaly)
  })

  it.each(safe)('let $id hold against the faults of its neighbours', LONG, async asked => {
    const outcome = await outcomeOf(asked, { baseSeed: '1' })
    expect(outcome).toMatchObject({ verdict: 'holds', source: 'stored', faced: asked.faces })
  })
})

describe('a row whose stored plan does not fail', LONG, () => {
  const withoutFaults = (id: string) => new Map([[id, { ...storedPlans('kraft').get(id)!, faults: [] }]])

  it('searches for a counterexample', async () => {
    const outcome = await outcomeOf(row('retries-duplicates'), { plans: withoutFaults('retries-duplicates') })
    expect(outcome).toMatchObject({ verdict: 'witnessed', source: 'searched', witness: { after: { faults: 1 } } })
  })

  it('searches for a control, and is unproven without one', async () => {
    const options = { plans: withoutFaults('idempotent'), isFresh: true }
    expect(await outcomeOf(quick, options)).toMatchObject({ verdict: 'holds', source: 'searched' })
    expect(await outcomeOf(quick, { ...options, maxSearchTrials: 0 })).toMatchObject({ verdict: 'unproven' })
  })
})

describe('a row', () => {
  it('is witnessed by a small counterexample with a token', LONG, async () => {
    const { verdict, witness, totals } = await outcomeOf(row('acks-0'), { isFresh: true })
    expect(verdict).toBe('witnessed')
    expect(witness!.token).toMatch(/^t6/)
    expect(witness!.finding).toMatchObject({ anomaly: 'unconfirmed-loss', status: 'allowed' })
    expect(witness!.after.operations).toBeLessThan(witness!.before.operations)
    expect(witness!.executions).toBeGreaterThan(0)
    expect(witness!.cutShort).toBe(false)
    expect(totals.trials).toBeGreaterThan(0)
  })

  it('misses its witness when there is none', LONG, async () => {
    const { verdict, witness } = await outcomeOf(
      { ...row('retries-duplicates'), profile: 'idempotent' },
      { isFresh: true, maxSearchTrials: 3 },
    )
    expect(witness).toBeUndefined()
    expect(verdict).toBe('missing')
  })

  it("that claims too much is broken by its neighbour's plan", async () => {
    const outcome = await outcomeOf({ ...row('idempotent'), profile: 'retries-pipelined' })
    expect(outcome).toMatchObject({ verdict: 'broken', faced: ['retries-duplicates'], totals: { trials: 1 } })
  })

  it('that holds is unproven when it never reached what it must', GUARD, async () => {
    const { verdict, missedMarks } = await outcomeOf({ ...quick, marks: ['no-such-mark'] }, { isFresh: true })
    expect(missedMarks).toContain('no-such-mark')
    expect(verdict).toBe('unproven')
  })

  it('that holds is unproven when it is interrupted before its least number of trials', GUARD, async () => {
    const interrupt = new AbortController()
    const options = { signal: interrupt.signal, onRun: () => interrupt.abort() }
    const { verdict, totals } = await outcomeOf({ ...row('idempotent'), marks: [] }, options)
    expect([verdict, totals.trials]).toEqual(['unproven', 1])
  })

  it('that holds gets more trials while there is time', LONG, async () => {
    const interrupt = new AbortController()
    let first: RowOutcome | undefined
    const onRow = (outcome: RowOutcome): void => void (first = outcome)
    const onRun = (): void => (first?.totals.trials === 3 ? interrupt.abort() : undefined)
    const options = { isFresh: true, timeMs: 3_600_000, signal: interrupt.signal, onRow, onRun }
    // Only the built program has worker threads.
    const built = await import('../../dist/bench/for-scripts.js' as string)
    const { verdict, totals } = await outcomeOf(quick, options, built.measureGuarantees)
    expect([verdict, totals.trials]).toEqual(['holds', 3])
  })
})

describe('the safe rows on a worker thread', () => {
  const measured = async (options: Partial<GuaranteesOptions>): Promise<RowOutcome[]> => {
    // Only the built program has worker threads.
    const built = await import('../../dist/bench/for-scripts.js' as string)
    const outcomes: RowOutcome[] = []
    const onNextRow = (outcome: RowOutcome): void => void outcomes.push(outcome)
    await outcomeOf(quick, { rows: [row('acks-1'), quick], onNextRow, ...options }, built.measureGuarantees)
    return outcomes
  }

  it('have the outcomes that this thread gives them', LONG, async () => {
    const plans = storedPlans('kraft')
    const phases: string[] = []
    const onRun = ({ id }: GuaranteeRow, phase: string): void => void (id === quick.id && phases.push(phase))
    const [, safe] = await measured({ jobs: 2, plans, onRun })
    const [, expected] = await measured({ jobs: 1, plans })
    const essence = ({ verdict, totals, control }: RowOutcome) => [verdict, totals.virtualUs, control?.token]
    expect(essence(safe!)).toEqual(essence(expected!))
    expect(safe).toMatchObject({ verdict: 'holds' })
    expect(safe!.row).toBe(quick)
    expect([...new Set(phases)]).toEqual(['stored plans', 'random trials'])
    // Only a plan from a worker is a copy.
    expect(safe!.control!.plan.operations).not.toBe(plans.get(quick.id)!.operations)
    expect(expected!.control!.plan.operations).toBe(plans.get(quick.id)!.operations)
  })

  it('do not hold if they are interrupted', LONG, async () => {
    const interrupt = new AbortController()
    const verdicts: string[] = []
    const onRun = ({ id }: GuaranteeRow): void => (id === quick.id ? interrupt.abort() : undefined)
    const onRow = ({ verdict }: RowOutcome): void => void verdicts.push(verdict)
    await measured({ rows: [quick, row('share-group')], jobs: 2, signal: interrupt.signal, onRun, onRow })
    expect(verdicts).toEqual(['unproven'])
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

  it('one power failure loses an acknowledged record, which the same faults do not with KRaft', LONG, async () => {
    const asked = zookeeperRow('last-replica-standing')
    const { verdict, witness } = await outcomeOf(asked)
    expect(verdict).toBe('witnessed')
    expect(witness!.finding).toMatchObject({ status: 'known', known: { fix: 'last-replica-standing' } })
    expect(witness!.plan.faults.filter(({ action }) => losesData(action))).toHaveLength(1)
    const withKraft = await outcomeOf({ ...asked, metadata: 'kraft' }, { isFresh: true, maxSearchTrials: 20 })
    expect(withKraft).toMatchObject({ verdict: 'missing', missedMarks: [] })
  })
})
