/** Tests that runs outlast the lifetimes of records, offsets and tokens, and that hosts refuse old credentials. */
import { expect, it } from 'vitest'
import { EPOCH_MS, msToUs } from '../../../src/base/time.ts'
import { without } from '../../../src/base/without.ts'
import { planConditions } from '../../../src/plan/conditions/plan-conditions.ts'
import { DAY, HOUR, MINUTE } from '../../../src/plan/conditions/units.ts'
import { DEFAULT_GENERATE_OPTIONS, type TrialChoice } from '../../../src/plan/generate-options.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { ObtainedCredentials } from '../../../src/service/hosting/dependencies/obtained-credentials.ts'
import { Responses } from '../../../src/service/definition/feeds/responses.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { collector, EVENTS } from './collector.ts'
import { ofService } from '../../workloads/of-kind.ts'

const keptFor = (ms: number) => ({ feeds: [{ ...EVENTS, configs: { 'retention.ms': `${ms}` } }] })

function casesOf(options: Partial<ServiceOptions>, tokenLifetimesMs: readonly number[] = []) {
  const baseline = { points: [], tokenLifetimesMs }
  const plan = planConditions(ofService(collector('none', options)).facts, baseline, { runtime: 'entry', faults: [] })
  return { probes: plan.probes.map(one => one.conditions), required: plan.withinBounds.map(one => one.conditions) }
}

it.each<[string, Partial<ServiceOptions>, number[], object[]]>([
  ['a retention of a day', keptFor(DAY), [], [{ downtime: 2 * DAY }]],
  ['a retention just below that of offsets', keptFor(6 * DAY), [], [{ downtime: 6 * DAY + HOUR }]],
  ['a retention beyond the default maximum', keptFor(30 * DAY), [], [{ downtime: 31 * DAY }]],
  ['an endless retention', keptFor(-1), [], []],
  ['a token of an hour', {}, [HOUR], [{ idleTime: 61 * MINUTE }]],
  ['a token that the usual pause outlasts', {}, [5 * MINUTE], []],
])('the further probes for %s', (_, options, lifetimes, further) => {
  expect(casesOf(options, lifetimes).probes).toEqual([...casesOf({}).probes, ...further])
})

it('requires the shorter downtime only within a stated bound, and leaves it out with the condition', () => {
  const shorter = { downtime: 2 * DAY }
  expect(casesOf({ ...keptFor(DAY), conditions: { downtime: '8d' } }).required).toContainEqual(shorter)
  expect(casesOf(keptFor(DAY)).required).not.toContainEqual(shorter)
  expect(casesOf({ ...keptFor(DAY), conditions: { downtime: false } }).probes).not.toContainEqual(shorter)
})

const call = (url: string, authorization?: string) => ({
  method: 'POST',
  url,
  headers: authorization === undefined ? {} : { authorization },
  body: '',
})
const LOGIN = call('https://login.test/token')
const ISSUED = { body: '{"access_token":"abc","expires_in":30}' }

it.each([
  ['a token from a response', ISSUED, 'Bearer abc', true],
  ['the token that the default response lacks', undefined, 'Bearer undefined', true],
  ['a token from the settings', ISSUED, 'Bearer configured', false],
])('after a 401, %s stays refused until the next login, if the process can obtain it', (_, issued, header, stays) => {
  const credentials = new ObtainedCredentials()
  const use = call('https://api.test/events/1000001', header)
  for (const process of ['a', 'b']) credentials.got(process, LOGIN, issued, 0)
  credentials.revoke('a', use)
  const isRefused = (process: string, one = use) => credentials.isRefused(process, one, undefined)
  expect([isRefused('a'), isRefused('b'), isRefused('a', call('https://other.test/', header))]).toEqual([
    stays,
    false,
    false,
  ])
  credentials.got('a', LOGIN, issued, 1)
  expect(isRefused('a')).toBe(false)
})

it.each([
  ['its refresh token', 'Bearer def'],
  ['its old token', 'Bearer abc'],
])('a process may renew a token that is revoked and has expired, by presenting %s', (_, header) => {
  const credentials = new ObtainedCredentials()
  const use = call('https://api.test/events/1000001', 'Bearer abc')
  credentials.got('a', LOGIN, { body: '{"access_token":"abc","refresh_token":"def","expires_in":30}' }, 0)
  credentials.revoke('a', use)
  const calls = [use, call('https://api.test/refresh', header)]
  expect(calls.map(one => credentials.isRefused('a', one, msToUs(MINUTE)))).toEqual([true, false])
})

it('a token that the settings lack is accepted again after a 401, although an earlier call had no id', () => {
  const credentials = new ObtainedCredentials()
  const use = call('https://api.test/events/1000001', 'Bearer undefined')
  credentials.got('a', { ...call('https://chat.test/messages'), body: '{"text":"started"}' }, undefined, 0)
  credentials.revoke('a', use)
  expect(credentials.isRefused('a', use, undefined)).toBe(false)
})

it.each([
  ['as its token', ISSUED, { authorization: 'Bearer abc' }, 1],
  ['in another header', ISSUED, { 'idempotency-key': 'abc' }, 0],
  ['although the response lacks it', undefined, { authorization: 'Bearer undefined' }, 0],
])('an endpoint is a certain login only if the service sends its text back: %s', (_, issued, headers, count) => {
  const credentials = new ObtainedCredentials()
  credentials.got('a', LOGIN, issued, 0)
  credentials.isRefused('a', { ...call('https://api.test/events/1000001'), headers }, undefined)
  expect(credentials.issuers.size).toBe(count)
})

it('a login renews a token even if it carries the id of the record that needs it', () => {
  const credentials = new ObtainedCredentials()
  const use = call('https://api.test/events/1000001', 'Bearer abc')
  credentials.got('a', LOGIN, ISSUED, 0)
  credentials.revoke('a', use)
  credentials.got('a', { ...LOGIN, headers: { 'x-correlation-id': '1000001' } }, ISSUED, 1)
  expect(credentials.isRefused('a', use, undefined)).toBe(false)
})

it('a function in responses reads the clock of the simulated caller', () => {
  const responses = new Responses({ 'login.test': () => [Date.now(), new Date().getTime()] })
  const { body } = responses.to({ ...LOGIN, nowMs: EPOCH_MS }, new URL(LOGIN.url))!
  expect(JSON.parse(Buffer.from(body!).toString())).toEqual([EPOCH_MS, EPOCH_MS])
  expect(Date.now()).not.toBe(EPOCH_MS)
})

const planOf = (workload: Workload, choice: TrialChoice) =>
  planOfSeed('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: [], ...choice }, workload)

async function outcomeOf(workload: Workload, choice: TrialChoice): Promise<string> {
  const { verdict, findings } = await runTrial(await planOf(workload, choice), workload)
  return findings[0]?.anomaly ?? verdict
}

const REFUSED: TrialChoice = {
  scenario: [{ fault: 'refuse', point: 'before POST /events', response: { status: 401 } }],
}
const IDLE = { conditions: { idleTime: MINUTE } }

for (const [name, choice, tier] of [
  ['a 401', REFUSED, LONG],
  ['a pause beyond expires_in', IDLE, LONG],
] as const)
  it(`${name} stops a service that keeps its token, but not in an older plan`, tier, async () => {
    const faulty = collector('keeps-token')
    expect(await outcomeOf(faulty, choice)).toBe('no-progress')
    expect(await outcomeOf(collector('none'), choice)).toBe('valid')
    const older = without(await planOf(faulty, choice), ['refusesOldCredentials'])
    expect((await runTrial(older, faulty)).verdict).toBe('valid')
  })

it('a pause outlasts a token of an hour', LONG, async () => {
  const responses = { 'login.test': { access_token: 'first-token', expires_in: 3600 } }
  const choice = { conditions: { idleTime: 61 * MINUTE } }
  expect(await outcomeOf(collector('keeps-token', { responses }), choice)).toBe('no-progress')
})

it('a key from the settings is accepted again after a 401', LONG, async () => {
  expect(await outcomeOf(collector('keeps-token', { env: { API_KEY: 'configured' } }), REFUSED)).toBe('valid')
})
