/** The errors with which the sweep of a simulated service refuses each request, beside the usual one. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineService, type ServiceOptions } from '../../../../src/index.ts'
import { experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { furtherErrorsAt, refusalOf } from '../../../../src/plan/sweep/refusals.ts'
import { pointOfName, scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import type { InjectionPoint } from '../../../../src/config/injection-point.ts'
import { INJECTED_ERRORS } from '../../../../src/simulator/api/injected-errors.ts'
import { surveyPoints } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'
import { findingsOf, ticketJoin } from '../../ticket-join.ts'

const TIMEOUTS = ['statement-timeout', 'lock-timeout']
const OF_WRITE = ['deadlock', 'terminated', ...TIMEOUTS]
const KEPT_IN: Readonly<Record<string, string>> = { http: 'host store.example', mongodb: 'collection orders' }
const OF_PRODUCE = ['MESSAGE_TOO_LARGE', 'TOPIC_AUTHORIZATION_FAILED']

it.each<[string, Partial<InjectionPoint> & { isFirst?: true }, readonly string[]]>([
  ['postgres INSERT a', {}, OF_WRITE],
  ['postgres INSERT a', { inTransaction: 'other' }, [...OF_WRITE, 'serialization-failure']],
  ['postgres SELECT a', { kind: 'read', isFirst: true }, [...TIMEOUTS, 'too-many-connections']],
  ['postgres COMMIT', { endsTransaction: true }, []],
  ['sqlite INSERT a', {}, ['SQLITE_BUSY', 'SQLITE_IOERR']],
  ['sqlite INSERT a', { inTransaction: 'other' }, ['SQLITE_IOERR']],
  ['redis SET a', { isFirst: true }, ['conflict', 'unavailable', 'full', 'too-many-clients']],
  ['mongodb insert a', {}, ['unavailable', 'full']],
  ['POST /pay', {}, ['no-response']],
  ['Produce a', { acks: -1 }, [...OF_PRODUCE, 'NOT_ENOUGH_REPLICAS']],
  ['Produce a', { acks: 1 }, OF_PRODUCE],
  ['OffsetCommit', {}, ['TOPIC_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED', 'UNKNOWN_SERVER_ERROR']],
])('%s with %j gets %j, each of which a server returns there, and a scenario can name', (request, more, expected) => {
  const point = { ...pointOfName(`before ${request}`), ...more }
  const errors = furtherErrorsAt(point, { hasIsolatedWrites: true, isFirst: more.isFirst === true })
  expect(errors).toEqual(expected)
  for (const error of errors) {
    const refusal = refusalOf(point, { host: 'a' }, 1, { error })
    expect([refusal.error, INJECTED_ERRORS[error].operations]).toEqual([
      error,
      expect.arrayContaining([refusal.operation]),
    ])
    const experiment = [{ fault: 'refuse', point: point.name, error }] as const
    expect(scenarioOf(experimentText(experiment))).toEqual(experiment)
  }
})

it.each(['kill before postgres INSERT a with deadlock', 'refuse before OffsetCommit with deadlock'])(
  'the scenario %s is rejected',
  text => {
    expect(() => scenarioOf(text)).toThrow(expect.objectContaining({ code: 'usage' }))
  },
)

it('the sweep finds a service that swallows only a deadlock', LONG, async () => {
  const workload = ticketJoin('40P01')
  const { singles } = planSweep((await surveyPoints(workload)).points, { faults: ['refuse'], seed: '' })
  const ofLines = singles.filter(([aimed]) => aimed!.point.includes('INSERT lines') && aimed!.sample === undefined)
  const found = []
  for (const one of ofLines.slice(0, 3)) found.push([one[0]!.error, (await findingsOf(workload, one))[0]?.anomaly])
  expect(found).toEqual([
    [undefined, undefined],
    ['deadlock', 'never-handled'],
    ['terminated', undefined],
  ])
})

it.each<[string, Partial<ServiceOptions>, readonly string[]]>([
  ['http', {}, ['no-response']],
  ['sqlite', { sqlite: { file: 'orders.db' }, instances: 1 }, ['SQLITE_BUSY', 'SQLITE_IOERR']],
  ['redis', { redis: { results: ['order:*'] } }, ['conflict', 'unavailable', 'full', 'too-many-clients']],
  ['mongodb', { mongodb: true }, ['unavailable', 'full', 'too-many-clients']],
  [
    'postgres',
    {
      postgres: { migrations: 'CREATE TABLE orders (id bigint PRIMARY KEY)' },
      env: { DATABASE_URL: '{postgres}' },
    },
    [...OF_WRITE, 'serialization-failure', 'too-many-connections'],
  ],
])('each error of %s fires, and a service that retries passes', LONG, async (STORE, more, expected) => {
  const workload = defineService({
    name: 'keeper',
    entry: '../../programs/keeper.cjs',
    feeds: [{ name: 'orders', partitions: 1 }],
    records: [6, 6],
    ...(STORE !== 'redis' && { sinks: { [KEPT_IN[STORE] ?? 'table orders']: {} } }),
    ...more,
    env: { STORE, ...more.env },
  })
  const { singles } = planSweep((await surveyPoints(workload)).points, { faults: ['refuse'], seed: '' })
  const ofStore = singles.filter(([aimed]) => aimed!.error !== undefined && !aimed!.point.includes('OffsetCommit'))
  expect(ofStore.map(([aimed]) => aimed!.error)).toEqual(expected)
  for (const one of ofStore) expect(await findingsOf(workload, one)).toEqual([])
})

it('the sweep of generated operations has these errors and 429 too', LONG, async () => {
  const workload = defineService({
    name: 'pinger',
    entry: '../../programs/pinger.mjs',
    generator: fc.constant({ f: 'ping' }),
    check: () => true,
  })
  const { singles } = planSweep((await surveyPoints(workload)).points, { faults: ['refuse'], seed: '' })
  expect(singles.map(experimentText)).toEqual(
    ['', ' with 429', ' with no-response'].map(error => `refuse before POST /ping${error}`),
  )
})
