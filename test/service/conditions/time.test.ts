/** The conditions about outages, long pauses and clocks. Each shows a mistake that a run without it does not. */
import { expect, it } from 'vitest'
import { EPOCH_MS } from '../../../src/base/time.ts'
import type { Conditions } from '../../../src/config/conditions.ts'
import { DAY, MINUTE, SECOND } from '../../../src/plan/conditions/units.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { withOldDates } from '../../../src/service/definition/feeds/old-dates.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { ProbeRuns } from '../../../src/campaign/subjects/simulation/probe-runs.ts'
import { LONG } from '../../long.ts'
import { runUnder } from './run-under.ts'
import { ofSimulated } from '../../workloads/of-kind.ts'

const reading = (id: number) => ({ id, measuredAt: '2026-01-01T00:00:00Z' })
const FEED = { name: 'readings', key: (id: number) => `${id % 4}`, value: reading }

const TRANSACTION = { env: { SINK: 'transaction' }, instances: 1 }
const REQUESTS = { feeds: [], requests: [{ method: 'POST', path: '/readings', body: reading }] }
const KEPT_FOR_A_DAY = { feeds: [{ ...FEED, configs: { 'retention.ms': `${DAY}` } }] }
const COUNTER = { env: { SINK: 'counter', REDIS_URL: '{redis}' }, redis: { results: ['usage'] }, writes: [], sinks: {} }
const TABLE = {
  env: { SINK: 'table', DATABASE_URL: '{postgres}' },
  postgres: {
    migrations: `CREATE TABLE seen (id int PRIMARY KEY);
      CREATE TABLE meters (meter int PRIMARY KEY, units int, version bigint)`,
  },
  writes: [],
  sinks: {},
}

const meter = (MISTAKE: string, { env, ...options }: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'meter',
    entry: '../programs/meter.cjs',
    feeds: [FEED],
    records: [16, 16],
    writes: [{ name: 'usage' }],
    sinks: { 'topic usage': { allowed: ['handled-twice'] } },
    env: { KAFKA_BROKERS: '{kafka}', SINK: 'topic', MISTAKE, ...env },
    ...options,
  })

async function findingsOf(conditions: Conditions, mistake: string, options?: Partial<ServiceOptions>) {
  const faulty = meter(mistake, options)
  expect((await runUnder(faulty, {})).verdict).toBe('valid')
  expect(await runUnder(meter('none', options), conditions)).toMatchObject({ verdict: 'valid', findings: [] })
  return (await runUnder(faulty, conditions)).findings
}

for (const [conditions, mistake, anomaly, options, tier] of [
  [{ kafkaOutage: 3 * MINUTE }, 'ignores-crash', 'no-progress', {}, LONG],
  [{ kafkaOutage: 3 * MINUTE }, 'responds-early', 'never-handled', REQUESTS, LONG],
  [{ startWithoutKafka: 15 * SECOND }, 'ignores-start', 'no-progress', {}, LONG],
  [{ startWithoutDatabase: 5 * SECOND }, 'ignores-start', 'no-progress', TABLE, LONG],
  [{ idleTime: 8 * DAY }, 'keeps-producer', 'never-handled', TRANSACTION, LONG],
  [{ downtime: 8 * DAY }, 'begins-at-end', 'skipped-by-new-group', {}, LONG],
  [{ downtime: 2 * DAY }, 'begins-at-end', 'skipped-by-new-group', KEPT_FOR_A_DAY, LONG],
  [{ downtime: 8 * DAY }, 'short-ttl', 'handled-twice', COUNTER, LONG],
  [{ clockSkew: MINUTE }, 'clock', 'wrong-state', TABLE, LONG],
] as const)
  it(`${JSON.stringify(conditions)} shows the mistake ${mistake}`, tier, async () => {
    expect((await findingsOf(conditions, mistake, options))[0]?.anomaly).toBe(anomaly)
  })

it('a risk under clockSkew names the one instance whose clock must be ahead', LONG, async () => {
  const options = { generate: { ...DEFAULT_GENERATE_OPTIONS, workload: 'meter' }, shrinkBudget: 0, verifyEvery: 0 }
  const runs = new ProbeRuns('1', options, ofSimulated(meter('clock', TABLE)), { checkOptions: { shrinkBudget: 0 } })
  const probe = { choice: { conditions: { clockSkew: MINUTE }, scenario: [] }, draw: 0 }
  expect((await runs.run(probe)).anomalies).toEqual(['wrong-state'])
  const { wrongClocks } = await runs.riskOf({ ...probe, anomaly: 'wrong-state' })
  expect(wrongClocks?.clocks).toEqual([{ host: 'meter-1', by: 'clockSkew', aheadMs: MINUTE }])
})

it('names the timestamp and the retention of a result that has expired', LONG, async () => {
  const [first] = await findingsOf({ recordAge: 30 * DAY }, 'event-time')
  const expired = { timestamp: EPOCH_MS - 30 * DAY, retentionMs: 7 * DAY }
  expect(first).toMatchObject({ anomaly: 'never-handled', evidence: { expired } })
})

it('starts no program during an outage that is never restarted', LONG, async () => {
  const result = await runUnder(meter('none', { restart: 'never' }), { startWithoutKafka: 15 * SECOND, downtime: DAY })
  expect(result).toMatchObject({ verdict: 'valid', faults: [] })
})

it('counts an outage as a fault for the limits', LONG, async () => {
  const service = meter('none', { limits: { crashes: 0, waitMs: 10 * SECOND } })
  expect((await runUnder(service, { kafkaOutage: MINUTE })).verdict).toBe('valid')
})

it('blames no broker when old records, a pause and a downtime come together', LONG, async () => {
  const conditions = { recordAge: 30 * DAY, kafkaOutage: SECOND, idleTime: MINUTE, transactionMarkers: 1 }
  for (const more of [{}, { downtime: 8 * DAY, clockSkew: SECOND }])
    expect(await runUnder(meter('none'), { ...conditions, ...more })).toMatchObject({ verdict: 'valid', findings: [] })
})

it('moves the times in a value, and keeps their forms and all other fields', () => {
  const kept = { id: 1_000_001, born: '1990-05-01', note: 'at "2026-01-01T00:00:00Z"', price: 0.17672256 }
  const value = (ms: number, local: string) => ({ ...kept, ms, seconds: `${ms / SECOND}`, date: new Date(ms), local })
  const now = value(EPOCH_MS, '2026-01-01 10:00:00.5+02')
  const old = value(EPOCH_MS - DAY, '2025-12-31 10:00:00.5+02')
  expect(withOldDates(now, DAY, true)).toEqual(old)
  expect(withOldDates(now, DAY, false)).toBe(JSON.stringify(old))
})
