/** An experiment hits a write whose loss would show, or its cell says that it may not have. */
import { describe, expect, it } from 'vitest'
import { fileURLToPath } from 'node:url'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { sweepTable } from '../../../../src/plan/sweep/sweep-table.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { Attribution } from '../../../../src/trial/process/traffic/attribution.ts'
import { ExpectedWrites } from '../../../../src/trial/process/traffic/expected-writes.ts'
import { experimentToken, readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { RecordTracker } from '../../../../src/trial/process/traffic/record-tracker.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { isWeak, planOfSeed, surveyPoints, wasInjected } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { GUARD, LONG } from '../../../long.ts'

const REFUSE = 'refuse before postgres UPDATE bookings'
const file = fileURLToPath(new URL('../../programs/lifecycle.jsonl', import.meta.url))

const lifecycle = (SWALLOWS: string) =>
  defineService({
    name: 'lifecycle',
    entry: '../../programs/lifecycle.cjs',
    env: { SWALLOWS, DATABASE_URL: '{postgres}', KAFKA_BROKERS: '{kafka}' },
    feeds: [{ name: 'bookings', filtered: [4], samples: { file, ids: ['value.bookingId', 'key'] } }],
    entities: [{ name: 'booking', steps: [1, 2, 3].map(sample => ({ topic: 'bookings', sample })) }],
    postgres: {
      migrations: 'CREATE TABLE bookings (id text PRIMARY KEY, status text, version int); CREATE TABLE holds (id text)',
    },
  })

const planOf = (workload: Workload, text: string, seed = 'a') =>
  planOfSeed(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: scenarioOf(text) }, workload)

describe('steps 2 and 3 update the same column', LONG, () => {
  const correct = lifecycle('')

  it.each([
    ['paid', REFUSE],
    ['cancelled', `${REFUSE} of sample 3`],
  ])('a swallowed error for %s shows in the experiment %s', GUARD, async (type, text) => {
    const faulty = lifecycle(type)
    const { firstTier } = planSweep((await surveyPoints(faulty)).points, { faults: ['refuse'], seed: '' })
    expect(firstTier.map(experimentText)).toContain(text)
    for (const seed of ['a', 'b'])
      expect((await runTrial(await planOf(faulty, text, seed), faulty)).verdict).toBe('invalid')
    const plan = await planOf(faulty, text)
    const twin = await runTrial(plan, correct)
    expect([twin.verdict, wasInjected(plan, twin)]).toEqual(['valid', true])
  })

  it.each([
    ['kill before postgres DELETE holds', true],
    ['kill before OffsetCommit of sample 4', true],
    ['cut before OffsetCommit', false],
    [REFUSE, false],
  ])('%s is weak: %s', async (text, expected) => {
    expect(await isWeak(scenarioOf(text), await planOf(correct, text), correct)).toBe(expected)
  })

  it('keeps the later steps for a fault after a write', async () => {
    const sizeOf = async (text: string) => (await planOf(correct, text)).operations.length
    expect(await sizeOf('kill after postgres UPDATE bookings')).toBe(await sizeOf('no fault'))
  })
})

it('marks a cell as weak until one run has hit a write whose loss would show', () => {
  const run = { round: REFUSE, faults: 1, isInjected: true, verdict: 'valid', seconds: 1 } as const
  const outcomes = [[{ ...run, isWeak: true }], [{ ...run, isWeak: true }, run]].map(
    tried => sweepTable('a', { moments: [], planned: 1, tried, isComplete: true }, []).rows[0]!.cells[0]!.outcome,
  )
  expect(outcomes).toEqual(['weak', 'passed'])
})

describe('real processes', () => {
  it('keep the sample of an experiment in its token', () => {
    const experiments = [scenarioOf(`${REFUSE} of sample 3`)]
    const token = experimentToken({ workload: 'a', anomaly: 'wrong-state', instances: 1, experiments })
    expect(readExperimentToken(token).experiments).toMatchObject([[{ sample: 3 }]])
  })

  it('tell the steps of one fetch apart, and wait for no write of an ignored step', () => {
    const tracker = new RecordTracker(() => 0)
    const attribution = new Attribution(tracker, () => 0)
    const pass = (kind: 'fetch' | 'write', name: string, ...ids: number[]) =>
      attribution.attribute('after', { kind, name, ids, protocol: 'kafka' }, 'a')?.ids
    const writes = ['INSERT', 'UPDATE', undefined, 'UPDATE']
    const add = (entity: number, at: number) =>
      tracker.add(entity + 1 + at, 'bookings', { entity, kind: String(at), mayBeFiltered: true })
    for (const [at, name] of writes.entries()) {
      add(10, at)
      pass('fetch', 'Fetch', 11 + at)
      if (name !== undefined) pass('write', name, 10)
    }
    attribution.endBaseline()
    const expected = new ExpectedWrites(tracker, tracker.ids)
    for (const at of writes.keys()) add(20, at)
    pass('fetch', 'Fetch', 21, 22, 23, 24)
    expect(tracker.ids.filter(id => expected.hasMissingWrite(id))).toEqual([21, 22, 24])
    expect(writes.flatMap(name => (name === undefined ? [] : pass('write', name, 20)))).toEqual([21, 22, 24])
    expect(tracker.ids.filter(id => expected.hasMissingWrite(id))).toEqual([])
  })
})
