/** A service that swallows the error of a dependency loses a record, and its twin that tries again does not. */
import { expect, it } from 'vitest'
import { fits } from '../../../../src/base/schema.ts'
import type { ObservationOf, Observer } from '../../../../src/simulator/api/observation.ts'
import { defineService, type ServiceCall, type ServiceDefinition } from '../../../../src/index.ts'
import { type ActionOf, type Fault, faultSchema } from '../../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { sideEffectOfCall } from '../../../../src/service/side-effects.ts'
import { withoutFruitlessCalls } from '../../../../src/service/verdict/observation/call-effects.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { GUARD, LONG } from '../../../long.ts'

type Action = ActionOf<'sql-error' | 'http-error' | 'broker-error'>
const ENTRY = '../../programs/pusher.cjs'

function fault(kind: Action['kind'], operation: Action['operation'], error: Action['error'], delayUs?: number): Fault {
  const action = { kind, target: { role: 'subject', pick: 0 }, operation, error, once: true, durationUs: 0 } as const
  const when = { on: { kind: 'dependency-used', name: operation }, nth: 2, after: 0 } as const
  return { id: 0, when, action: delayUs === undefined ? action : { ...action, delayUs } }
}
const call = (error: Action['error'], delayUs?: number) => fault('http-error', 'call', error, delayUs)

const RESULTS: Record<string, string> = { fetch: 'host crm.test', http: 'host crm.test', sqlite: 'table bills' }

const pusher = (env: Record<string, string>, more: Partial<ServiceDefinition> = {}) =>
  defineService({
    name: 'pusher',
    entry: ENTRY,
    instances: 1,
    env: { KAFKA_BROKERS: '{kafka}', ...env },
    feeds: [{ name: 'orders', partitions: 1 }],
    ...(env['VIA'] === 'send' ? { writes: [{ name: 'bills', partitions: 1 }] } : {}),
    ...(env['VIA']! in RESULTS && !env['TARGET'] && { sinks: { [RESULTS[env['VIA']!]!]: {} } }),
    records: [5, 5],
    ...more,
  })

async function run(faults: readonly Fault[], env: Record<string, string>, more: Partial<ServiceDefinition> = {}) {
  const workload = pusher(env, more)
  const calm = generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
  // 600 s of this are for late work. The rest must not cover the timeout of fetch by chance.
  const timing = { ...calm.timing, settleUs: 750_000_000 }
  const failures: ObservationOf<'dependency-failed'>[] = []
  const observer: Observer = { observe: event => void (event.kind === 'dependency-failed' && failures.push(event)) }
  const { verdict, findings } = await runTrial({ ...calm, faults, timing }, workload, { observers: [observer] })
  expect(failures).toHaveLength(faults.length)
  return { verdict, findings, failures, anomalies: findings.map(({ anomaly }) => anomaly) }
}

it.each([
  ['fetch', call('503')],
  ['http', call('reset-before')],
  ['send', fault('broker-error', 'produce', 'MESSAGE_TOO_LARGE')],
  ['sqlite', fault('sql-error', 'sqlite-write', 'SQLITE_FULL')],
] as const)('finds a swallowed error of %s, and passes the twin', LONG, async (VIA, one) => {
  const { findings, failures } = await run([one], { VIA, SWALLOWS: 'yes' })
  expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { id: failures[0]!.ids[0]! } }])
  expect(await run([one], { VIA })).toMatchObject({ verdict: 'valid', findings: [] })
})

it('takes a record for a dead letter only if its topic has that role, whatever its name', GUARD, async () => {
  const tooLarge = fault('broker-error', 'produce', 'MESSAGE_TOO_LARGE')
  const parking = (role?: 'dead-letter' | 'bookkeeping') =>
    run([tooLarge], { VIA: 'send', PARKS: 'orders.dlq' }, role && { sinks: { 'topic orders.dlq': { role } } })
  expect((await parking()).verdict).toBe('unknown')
  expect((await parking('dead-letter')).verdict).toBe('valid')
  expect((await parking('bookkeeping')).anomalies).toEqual(['never-handled'])
})

it('counts a call that is reset after its effect, but not its repetition with the same key', LONG, async () => {
  expect((await run([call('reset-after')], { VIA: 'fetch' })).anomalies).toEqual(['handled-twice'])
  expect((await run([call('reset-after')], { VIA: 'fetch', KEY: 'yes' })).verdict).toBe('valid')
})

it('takes only the same PUT again for a repetition', () => {
  const keyOf = (method: string, body: string) =>
    sideEffectOfCall({ method, url: 'http://a/1', headers: {}, body }).idempotencyKey
  expect(keyOf('POST', 'a')).toBeUndefined()
  expect(new Set([keyOf('PUT', 'a'), keyOf('PUT', 'a'), keyOf('PUT', 'b')]).size).toBe(2)
})

it('takes a call between programs for a result only if no such call leads further', () => {
  const calls = [1_000_001, 1_000_002].map(id => ({ sink: 'POST http://crm/', text: `${id}`, isInternal: true }))
  const row = { sink: 'table contacts', text: '1000001' }
  expect(withoutFruitlessCalls(calls)).toEqual(calls)
  expect(withoutFruitlessCalls([...calls, row])).toEqual([calls[0], row])
})

it('waits for a late response and for the timeout of fetch, but not for a client without one', LONG, async () => {
  expect((await run([call('late', 40_000_000)], { VIA: 'http' }, { allowed: ['handled-twice'] })).verdict).toBe('valid')
  expect((await run([call('no-response')], { VIA: 'fetch' }, { allowed: ['handled-twice'] })).verdict).toBe('valid')
  expect((await run([call('no-response')], { VIA: 'http' })).anomalies).toEqual(['no-progress'])
})

it('stores nothing of a commit that a broker refuses', LONG, async () => {
  const refused = fault('broker-error', 'offset-commit', 'GROUP_AUTHORIZATION_FAILED')
  expect(new Set((await run([refused], { VIA: 'fetch' })).anomalies)).toEqual(new Set(['handled-twice']))
})

it('counts the calls that an own program accepts, and gives all calls to a check', LONG, async () => {
  const services = { crm: { entry: ENTRY, instances: 1, env: { VIA: 'serve', KAFKA_BROKERS: '{kafka}' } } }
  const env = { VIA: 'fetch', TARGET: 'http://crm/contacts' }
  expect((await run([], { ...env, SWALLOWS: 'yes' }, { services })).anomalies).toEqual(['never-handled'])
  let seen: readonly ServiceCall[] = []
  await run([call('429')], env, { services, check: ({ calls }) => ((seen = calls), []) })
  expect(seen.map(({ status }) => status)).toEqual([201, 429, 201, 503, 201, 201, 201])
  expect(seen[0]).toMatchObject({
    program: 'pusher',
    url: env.TARGET,
    isAccepted: true,
    json: { id: expect.any(Number) },
  })
})

it('draws valid errors of each dependency, and nothing else for their family', () => {
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: ['dependency'] as const }
  const workload = pusher({})
  const faults = Array.from({ length: 12 }, (_, seed) => generatePlan(`${seed}`, options, workload).faults).flat()
  expect(new Set(faults.map(({ action }) => action.kind))).toEqual(new Set(['sql-error', 'http-error', 'broker-error']))
  const exotic = generatePlan('x', { ...options, exotic: true }, workload)
  expect(exotic.faults.map(({ action }) => action.kind)).toContain('http-error')
  expect(faults.every(one => fits(faultSchema, one))).toBe(true)
  expect(fits(faultSchema, fault('http-error', 'call', 'deadlock'))).toBe(false)
})
