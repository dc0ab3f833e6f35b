/** The conditions about load, latency and order. Each shows a mistake that a run without it does not. */
import { expect, it } from 'vitest'
import { groupBy } from '../../../src/base/group-by.ts'
import type { Conditions } from '../../../src/config/conditions.ts'
import { AddedRecords } from '../../../src/plan/conditions/added-records.ts'
import { applyConditions } from '../../../src/plan/conditions/apply-conditions.ts'
import { BEYOND_BATCH_LIMITS } from '../../../src/plan/conditions/catalogue/backlog.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Experiment } from '../../../src/plan/sweep/experiment.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { largeValue } from '../../../src/service/definition/feeds/large-values.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { GUARD, LONG } from '../../long.ts'
import { reducedConditionsOf } from '../../../src/trial/users/unmet-conditions.ts'
import { runUnder } from './run-under.ts'
import { ofService } from '../../workloads/of-kind.ts'

type Options = Partial<ServiceOptions>

const FEED = { name: 'events', value: (id: number) => ({ id }) }
const ONE_KEY: Options = { feeds: [{ ...FEED, key: () => 'session-a' }], records: [12, 12] }
const TOPIC: Options = {
  env: { SINK: 'topic' },
  writes: [{ name: 'changes' }, { name: 'failed' }],
  sinks: { 'topic failed': { role: 'dead-letter' } },
}
const DEPLOY: Experiment = [{ fault: 'deploy', point: 'before POST /events' }]
const REORDERING = { keyBursts: 6, jitter: 20, ordered: 1 }

const sessions = (MISTAKE: string, { env, ...options }: Options = {}) =>
  defineService({
    name: 'sessions',
    entry: '../programs/loaded.cjs',
    feeds: [FEED],
    records: [4, 4],
    instances: 1,
    sinks: { 'host live.example.com': {} },
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE, ...env },
    ...options,
  })

interface LoadCase {
  readonly name: keyof Conditions
  readonly under: Conditions
  readonly mistake: string
  readonly anomaly: string
  readonly options?: Options
  readonly scenario?: Experiment
}

const SINGLE: Options = { feeds: [{ ...FEED, key: () => 'session-a' }], records: [1, 1] }
const CASES: readonly LoadCase[] = [
  {
    name: 'recordSize',
    under: { recordSize: 600_000 },
    mistake: 'drops-large',
    anomaly: 'never-handled',
    options: TOPIC,
  },
  { name: 'keyBursts', under: REORDERING, mistake: 'parallel', anomaly: 'out-of-order', options: SINGLE },
  {
    name: 'fullBatches',
    under: { fullBatches: 5 },
    mistake: 'leaves-batch',
    anomaly: 'never-handled',
    options: { records: [1, 1] },
    scenario: DEPLOY,
  },
  { name: 'jitter', under: REORDERING, mistake: 'parallel', anomaly: 'out-of-order', options: SINGLE },
  { name: 'ordered', under: REORDERING, mistake: 'parallel', anomaly: 'out-of-order', options: ONE_KEY },
  { name: 'backlog', under: { backlog: 40 }, mistake: 'first-page', anomaly: 'never-handled' },
  { name: 'latency', under: { backlog: 12, latency: 2_000 }, mistake: 'no-heartbeat', anomaly: 'no-progress' },
  { name: 'brokenRecords', under: { brokenRecords: 1 }, mistake: 'trusts-input', anomaly: 'no-progress' },
]

for (const { name, under, mistake, anomaly, options, scenario } of CASES)
  it(`shows the mistake ${mistake} only under ${name}`, LONG, async () => {
    const faulty = sessions(mistake, options)
    const { [name]: _, ...others } = under
    expect((await runUnder(faulty, others, scenario)).verdict).toBe('valid')
    expect((await runUnder(faulty, under, scenario)).findings[0]).toMatchObject({ anomaly })
    expect(await runUnder(sessions('none', options), under, scenario)).toMatchObject({ verdict: 'valid', findings: [] })
  })

it('shows whether a service writes batches, and exceeds their limit', LONG, async () => {
  const bulk = sessions('first-page', { env: { SINK: 'bulk' } })
  const batched = await runUnder(bulk, { backlog: 40 })
  const single = await runUnder(sessions('none'), { backlog: 40 })
  expect([batched, single].map(({ results }) => results.some(one => one.writesBatches))).toEqual([true, false])
  expect(batched.verdict).toBe('valid')
  expect((await runUnder(bulk, { backlog: BEYOND_BATCH_LIMITS })).findings[0]).toMatchObject({
    anomaly: 'never-handled',
  })
})

it('counts only the pause that the trial had', LONG, async () => {
  expect(reducedConditionsOf(await runUnder(sessions('none'), { idleTime: 3_600_000 }))).toEqual({ idleTime: 660_000 })
})

it('checks the order of calls without the key', LONG, async () => {
  const options = { ...SINGLE, env: { SINK: 'anonymous' } }
  expect((await runUnder(sessions('parallel', options), REORDERING)).verdict).toBe('invalid')
  const strict = sessions('parallel', { ...options, conditions: { ordered: true } })
  expect((await runUnder(strict, { keyBursts: 6, jitter: 20 })).verdict).toBe('invalid')
})

it('stays below a timeout of the service, unless the stated latency exceeds it', LONG, async () => {
  const options = { env: { TIMEOUT_MS: '400' }, limits: { waitMs: 100 } }
  const capped = await runUnder(sessions('none', options), { latency: 1_000 })
  expect(capped.verdict).toBe('valid')
  expect(reducedConditionsOf(capped).latency).toBeLessThan(400)
  const stated = sessions('none', { ...options, conditions: { latency: '1s' } })
  expect((await runUnder(stated, { latency: 1_000 })).findings[0]).toMatchObject({ anomaly: 'no-progress' })
})

it('has no verdict on a service that refuses the field which makes a record large', GUARD, async () => {
  const strict = sessions('none', { env: { SINK: 'strict' } })
  expect((await runUnder(strict, { recordSize: 600_000 })).verdict).toBe('unknown')
  expect((await runUnder(sessions('skips-large', TOPIC), { recordSize: 600_000 })).verdict).toBe('unknown')
})

it('fails a service that drops a record within its stated `recordSize`', LONG, async () => {
  const stated = sessions('ignores-large', { conditions: { recordSize: 600_000 } })
  expect((await runUnder(stated, { recordSize: 600_000 })).findings[0]).toMatchObject({ anomaly: 'never-handled' })
})

it('lengthens a free text, and adds a field only without a schema', () => {
  const order = { at: '2026-01-01 10:00' }
  const mail = { to: 'Ada Lovelace', text: 'see you soon' }
  expect(largeValue(order, 999, undefined)).toEqual({ ...order, padding: expect.any(String) })
  expect(largeValue(order, 999, () => {})).toBeUndefined()
  expect(largeValue(mail, 999, undefined)).toEqual({ ...mail, text: expect.stringMatching(/^see you soon.{900}/) })
  expect(largeValue(JSON.stringify(mail), 999, undefined)).toHaveLength(999)
})

it.each([{}, { key: (id: number) => `user-${id % 7}` }, { key: (id: number) => `order-${id}` }])(
  'keeps each key in one partition with rising ids, also in a shrunk plan (%#)',
  keys => {
    const workload = ofService(sessions('none', { feeds: [{ ...FEED, ...keys }], records: [30, 30] }))
    const whole = generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
    const conditions = { fullBatches: 5, keyBursts: 6, backlog: 70, recordSize: 2_000 }
    for (const kept of [0, 1, 30]) {
      const dropped = new Set(whole.operations.filter(({ f }) => f === 'send').slice(kept))
      const operations = whole.operations.filter(one => !dropped.has(one))
      const records = new AddedRecords(
        applyConditions({ ...whole, operations, conditions }, workload.facts),
        workload.facts,
      )
      expect(records.given.filter(({ at }) => at === 0).length).toBeGreaterThanOrEqual(kept && 70)
      const keyed = records.given.filter(send => records.keyOf(send) !== undefined)
      expect(keyed.filter(({ partition }) => partition !== null)).toEqual([])
      for (const own of groupBy(keyed, send => records.keyOf(send)).values())
        expect(own).toEqual(own.toSorted((a, b) => a.id - b.id))
    }
  },
)
