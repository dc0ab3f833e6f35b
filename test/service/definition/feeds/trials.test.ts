/** Trials of a service with binary records, schemas and seeded rows: a planted loss is found, and its twin passes. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Plan } from '../../../../src/plan/plan.ts'
import type { FedTopicDefinition, ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { uuidOf } from '../../../../src/service/definition/feeds/uuid-of.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../../reports/trace/timeline/build-timeline.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { sinkCountsOf } from '../../../../src/trial/users/sink-counts.ts'
import { LONG } from '../../../long.ts'

type Case = Partial<ServiceDefinition> & { readonly feed: Partial<FedTopicDefinition> }

/** Of three records the first is slow, and the service is killed while it has that one. */
function trialOf({ feed, ...rest }: Case, env: Record<string, string> = {}, crashes = true) {
  const workload = defineService({
    name: 'fares',
    entry: '../../programs/fares.cjs',
    instances: 1,
    feeds: [{ name: 'trips', partitions: 1, headers: (_, key) => ({ slow: key === 'slow' ? 1 : undefined }), ...feed }],
    writes: [{ name: 'fares', partitions: 1 }],
    records: [3, 3],
    ...rest,
    env: { ...rest.env, ...env },
  })
  const base = baselinePlan(workload, 3)
  const first = base.operations.find(({ f }) => f === 'send')!
  const { client: host } = base.operations.find(one => one.f === 'run' && one.script === 'fares')!
  const crash = { kind: 'crash', machine: false, target: { host }, durationUs: 1_000 } as const
  const plan: Plan = {
    ...base,
    operations: base.operations.map(one =>
      one.f !== 'send' ? one : one === first ? { ...one, at: 2_000_000, key: 'slow' } : { ...one, at: 3_000_000 },
    ),
    faults: crashes ? [{ id: 0, when: { at: 4_000_000 }, action: crash }] : [],
    timing: { ...base.timing, chaosUs: 5_000_000 },
  }
  return {
    slow: 1_000_000 + first.id,
    run: (trace?: ColumnarTrace) => runTrial(plan, workload, trace && { trace }),
  }
}

async function placesOf(...given: Parameters<typeof trialOf>) {
  const { verdict, results } = await trialOf(...given).run()
  const reached = sinkCountsOf(results)!.places.filter(place => place.reached > 0)
  return { verdict, ...Object.fromEntries(reached.map(({ place, reached: count }) => [place, count])) }
}

async function expectFinding(anomaly: string, ...given: Parameters<typeof trialOf>): Promise<void> {
  const { run, slow } = trialOf(...given)
  expect(await run()).toMatchObject({ verdict: 'invalid', findings: [{ anomaly, evidence: { id: slow } }] })
}

const BYTES: Case = {
  env: { WORK: 'bytes' },
  feed: { value: id => Uint8Array.of(0xff, 0, id >> 16, id >> 8, id) },
}

const trip = (tripId: number) => ({ tripId, from: { city: 'Oslo' } })
const withRegistry = (schema: NonNullable<FedTopicDefinition['schema']>, type: string, fare: string): Case => ({
  env: { WORK: 'registry', FARE: JSON.stringify({ type, schema: fare }) },
  feed: { schema, value: trip },
})
const FIELDS = '[{"name":"trip","type":"long"},{"name":"city","type":"string"}]'
const AVRO = withRegistry(
  { file: 'schemas/trip.avsc', references: ['schemas/place.avsc'] },
  'AVRO',
  `{"type":"record","name":"Fare","namespace":"taxi","fields":${FIELDS}}`,
)

const TABLES = `CREATE TABLE drivers (id integer PRIMARY KEY);
  CREATE TABLE trips (id text PRIMARY KEY, driver integer REFERENCES drivers, state text, paid integer, data bytea)`
const seeded = (SQL: string, rest: Partial<Case> = { postgres: { migrations: TABLES } }): Case => ({
  writes: [],
  sinks: { 'table trips': {} },
  seed: { drivers: { id: 1 } },
  feed: {
    value: id => ({ id: uuidOf(id) }),
    seed: id => ({ trips: { id: uuidOf(id), driver: 1, state: 'open', paid: 10, data: Uint8Array.of(1) } }),
  },
  ...rest,
  env: { WORK: 'postgres', SQL, ...rest.env },
})
const ENDS = "UPDATE trips SET state = 'ended' WHERE id = $1"

describe('a feed', () => {
  it('has keys, headers and tombstones, and outside hosts respond as defined', LONG, async () => {
    const service: Case = {
      env: { WORK: 'envelope' },
      writes: [],
      feed: { key: () => 'eur', value: () => null, headers: id => ({ id }) },
      sinks: { 'host pay.test': {} },
      responses: {
        'localhost:7000/rates': ({ url }, response) => ((response.status = 201), { path: url.pathname.slice(7) }),
      },
    }
    expect(await placesOf(service, {}, false)).toEqual({ verdict: 'valid', 'host pay.test': 3 })
  })

  it.each([null, '{"open":true}'])('gives a check the value %s, which lacks its id', LONG, async value => {
    const values = new Set<unknown>()
    const step = { name: 'set', topic: 'trips', value: () => value }
    const open = { ...step, name: 'open', value: (id: number) => ({ id }) }
    const service: Case = {
      feed: {},
      entities: [{ name: 'trip', steps: fc.constant([open, step]) }],
      defaultCheck: false,
      check: ({ log }) => void values.add(log['trips-0']!.findLast(({ value }) => !value?.includes('"id"'))?.value),
    }
    await trialOf(service, { WORK: 'envelope' }, false).run()
    expect(values).toContain(value)
  })

  it('ends the trial with the error of a function in `responses`', LONG, async () => {
    const service = { env: { WORK: 'envelope' }, feed: {}, responses: { 'localhost:7000': () => JSON.parse('') } }
    await expect(trialOf(service, {}, false).run()).rejects.toMatchObject({ code: 'config' })
  })
})

describe.each([
  ['bytes', BYTES, 'topic fares'],
  ['Avro', AVRO, 'topic fares'],
  ['seeded rows', seeded(ENDS), 'table trips.state=ended'],
])('a service with %s', LONG, (_, service, place) => {
  it('passes if it commits after its work', async () => {
    expect(await placesOf(service)).toEqual({ verdict: 'valid', [place]: 3 })
  })
})

it.each([
  ['Avro', AVRO],
  ['seeded rows', seeded(ENDS)],
])('a service with %s fails if it commits before its work', LONG, (_, service) =>
  expectFinding('never-handled', service, { COMMITS_FIRST: '1' }),
)

describe('a service with a schema registry', LONG, () => {
  it('has the same digest with a trace, which shows its records decoded', async () => {
    const { run, slow } = trialOf(AVRO, { REGISTRY: 'http://localhost:8081' }, false)
    const trace = new ColumnarTrace()
    const { digests } = await run(trace)
    expect((await run()).digests).toEqual(digests)
    const { partitions, events } = buildTimeline(trace, { servers: [], faults: [] })
    expect(partitions['trips-0']!.records[0]).toBe(
      `slow: {"tripId":${slow},"from":{"city":"Oslo"},"note":null} [slow: 1]`,
    )
    expect(partitions['fares-0']!.records[0]).toBe(`{"trip":${slow},"city":"Oslo"}`)
    expect(events.filter(({ text }) => text.includes(`${slow}`) && text.includes('Oslo'))).toHaveLength(1)
  })

  it.each([
    ['PROTOBUF', 'schemas/taxi/trip.proto', 'syntax = "proto3"; message Fare { int32 trip = 1; string city = 2; }'],
    ['JSON', { file: 'schemas/trip.json', references: ['schemas/place.json'] }, '{"type":"object"}'],
  ])('reads and writes %s', async (type, schema, fare) => {
    const { run } = trialOf({ ...withRegistry(schema, type, fare), check }, {}, false)
    expect((await run()).verdict).toBe('valid')
  })

  const check: NonNullable<ServiceDefinition['check']> = ({ log }) =>
    log['fares-0']?.filter(({ value }) => JSON.parse(value!).trip > 1e6).length === 3
      ? []
      : [{ anomaly: 'not-decoded', title: '' }]
})

describe('a seeded row', LONG, () => {
  it('is changed twice by an addition, but not by an assignment', async () => {
    await expectFinding('wrong-state', seeded('UPDATE trips SET paid = paid + 5 WHERE id = $1'), { LINGERS: '1' })
    const assigns = seeded('UPDATE trips SET paid = 15 WHERE id = $1')
    expect(await placesOf(assigns, { LINGERS: '1' })).toEqual({ verdict: 'valid', 'table trips.paid': 3 })
  })

  it('shows no record if the service changes all rows, so that only the state is compared', async () => {
    const service = seeded("UPDATE trips SET state = 'ended' WHERE $1 <> ''")
    expect(await placesOf(service, {}, false)).toEqual({ verdict: 'valid' })
  })

  it('is inserted into tables that the service creates, and counts when it is deleted', async () => {
    const service = seeded('DELETE FROM trips WHERE id = $1', { postgres: true, env: { CREATES: TABLES } })
    expect(await placesOf(service, {}, false)).toEqual({ verdict: 'valid', 'table trips (deleted)': 3 })
  })

  it('is refused by the database with a message', async () => {
    const { run } = trialOf({ ...seeded(ENDS), seed: {} }, {}, false)
    await expect(run()).rejects.toMatchObject({ code: 'config', message: expect.stringContaining('foreign key') })
  })

  it('may be in SQLite', async () => {
    const rest = { sqlite: { file: 'fares.db', migrations: TABLES }, env: { WORK: 'sqlite' } }
    await expectFinding('never-handled', seeded(ENDS.replace('$1', '?'), rest), { COMMITS_FIRST: '1' })
  })
})
