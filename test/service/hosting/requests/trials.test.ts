/** Tests trials of a service that takes requests: planted mistakes with their twins, and what `check` and stories get. */
import { describe, expect, it } from 'vitest'
import type { Fault } from '../../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { RESPONDED } from '../../../../src/plan/service/request-kills.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { addSinkCounts, sinkCountsOf, sinkLines } from '../../../../src/trial/users/sink-counts.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import { GUARD, LONG } from '../../../long.ts'

const service = (MODE: string, more: Partial<ServiceOptions> = {}): Workload =>
  defineService({
    name: 'tickets',
    entry: '../../programs/tickets.cjs',
    env: { MODE },
    instances: 1,
    requests: [{ path: '/tickets', port: 8080, body: id => ({ ticketId: id, seat: 7 }) }],
    writes: [{ name: 'tickets', partitions: 1 }],
    records: [3, 3],
    ...more,
  })
const TABLE = {
  postgres: { migrations: 'CREATE TABLE tickets (id int, sent boolean)' },
  sinks: { 'table tickets': {} },
}

/** Three requests, two seconds apart; the first is due before the service listens. */
function planOf(workload: Workload, faults: readonly Fault[] = []): Plan {
  const plan = baselinePlan(workload, 3)
  let count = 0
  const operations = plan.operations.map(one => (one.f === 'request' ? { ...one, at: 2_000_000 * count++ } : one))
  return { ...plan, operations, faults }
}

const killed = (on: typeof RESPONDED, role: 'subject' | 'other-end'): Fault => ({
  id: 0,
  when: { on, nth: 2, after: 0 },
  action: { kind: 'crash', machine: false, target: { role, pick: 0 }, durationUs: 100_000 },
})
const AFTER_RESPONSE = killed(RESPONDED, 'subject')
const AFTER_COMMIT = killed({ kind: 'database-commit', phase: 'durable' }, 'other-end')

const run = (workload: Workload, ...faults: readonly Fault[]) => runTrial(planOf(workload, faults), workload)

it('finds a row without its record although there was no response, and waits for an outbox', LONG, async () => {
  const { findings } = await run(service('dual', TABLE), AFTER_COMMIT)
  const evidence = { status: null, reached: ['table tickets'], missed: ['topic tickets'] }
  expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence }])
  const { verdict, history } = await run(service('outbox', TABLE), AFTER_COMMIT)
  expect(history.filter(({ f, type }) => f === 'request' && type === 'info')).toHaveLength(1)
  expect(verdict).toBe('valid')
})

it('requires a topic that the service also reads, although the definition does not name it', LONG, async () => {
  const reading = (MODE: string) =>
    service(MODE, { ...TABLE, env: { MODE, BOOKINGS: 'ignored', SOURCE: 'tickets' }, writes: [{ name: 'refunds' }] })
  const { findings } = await run(reading('dual'), AFTER_COMMIT)
  expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { missed: ['topic tickets'] } }])
})

it('finds the port beside that of metrics, and gives `check` the responses', async () => {
  let seen: readonly SentRequest[] = []
  const requests = [{ path: '/tickets', body: (id: number) => ({ ticketId: id, seat: 7 }) }]
  const { verdict, results } = await run(
    service('awaited', { requests, defaultCheck: false, check: trial => ((seen = trial.requests), []) }),
  )
  expect(seen.map(({ response }) => [response?.status, response?.body])).toEqual([
    [404, ''],
    [202, 'booked'],
    [202, 'booked'],
  ])
  expect(JSON.parse(seen[1]!.body)).toEqual({ ticketId: seen[1]!.id, seat: 7 })
  expect(sinkLines(sinkCountsOf(results)!)[0]).toContain('2 of 2 requests')
  expect(sinkCountsOf(results)!.steps).toEqual({ refused: 1, 'own-check': 2 })
  expect(verdict).toBe('valid')
})

it('takes the response of the port for metrics for no refusal', LONG, async () => {
  const requests = [{ path: '/tickets', body: (id: number) => ({ ticketId: id, seat: 7 }) }]
  expect((await run(service('awaited', { requests }))).verdict).toBe('valid')
})

it('takes a first response at the right port for a refusal', LONG, async () => {
  const first = FIRST_ID + planOf(service('awaited')).operations.find(({ f }) => f === 'request')!.id
  const body = (id: number) => ({ ticketId: id, seat: id === first ? undefined : 7 })
  const { verdict, results } = await run(service('awaited', { requests: [{ path: '/tickets', port: 8080, body }] }))
  expect([verdict, JSON.stringify(results)]).toEqual(['unknown', expect.stringContaining('[400]')])
})

describe('a service with feeds and requests', LONG, () => {
  const both = (MODE: string, BOOKINGS: string): Workload =>
    service(MODE, { env: { MODE, BOOKINGS }, feeds: [{ name: 'bookings', partitions: 1, value: String }] })

  /** Records and requests alternate, a second apart. */
  function runBoth(workload: Workload, ...faults: readonly Fault[]) {
    const plan = baselinePlan(workload, 6)
    const next = { send: 4_000_000, request: 5_000_000 }
    const operations = plan.operations
      .map(one => (one.f === 'send' || one.f === 'request' ? { ...one, at: (next[one.f] += 2_000_000) } : one))
      .sort((a, b) => a.at - b.at)
    return runTrial({ ...plan, operations, faults, timing: { ...plan.timing, chaosUs: 18_000_000 } }, workload)
  }

  it('passes, and has both counted', async () => {
    const { verdict, history, results } = await runBoth(both('awaited', 'awaited'), AFTER_RESPONSE)
    const [records, requests] = ['send', 'request'].map(
      kind => history.filter(({ f, type }) => f === kind && type === 'ok').length,
    ) as [number, number]
    expect(Math.min(records, requests)).toBeGreaterThan(1)
    const counts = sinkCountsOf(results)!
    const all = records + requests
    expect(counts).toMatchObject({ records: all, requests, places: [{ place: 'topic tickets', reached: all }] })
    expect(addSinkCounts(counts, counts)).toMatchObject({ records: 2 * all, requests: 2 * requests })
    expect(sinkLines(counts)[0]).toContain(`of ${all} records and requests`)
    expect(verdict).toBe('valid')
  })
})

it('is unknown, with the last response, if no request is accepted', GUARD, async () => {
  const { verdict, results } = await run(service('awaited', { requests: [{ path: '/tickets', port: 8080 }] }))
  expect(verdict).toBe('unknown')
  expect(results.find(({ checker }) => checker === 'tickets')).toMatchObject({
    isHopeless: true,
    reason: expect.stringContaining('400: which seat?'),
  })
})

it('draws kills after responses', () => {
  const workload = service('hasty')
  const plans = Array.from({ length: 10 }, (_, seed) => generatePlan(`r${seed}`, DEFAULT_GENERATE_OPTIONS, workload))
  const aimed = plans.filter(({ faults }) => faults.some(({ when }) => 'on' in when && when.on.kind === RESPONDED.kind))
  expect(aimed.length).toBeGreaterThan(4)
})

it.each<[string, unknown]>([
  ['has as path', { path: 'tickets' }],
  ['without the id', { path: '/tickets', body: () => ({}) }],
  ['has service', { path: '/tickets', service: 'other' }],
  ['cannot carry', { path: '/tickets', headers: { token: 'a\r\nb' } }],
  ["unknown field 'value'", { path: '/tickets', value: () => 1 }],
  ['no database', { path: '/tickets', seed: (id: number) => ({ seats: { id } }) }],
])('refuses a request: %s', (words, request) => {
  expect(() => service('awaited', { requests: [request as never] })).toThrow(words)
})
