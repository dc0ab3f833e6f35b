/** The response of `refuse`: in scenarios, in the sweep and in probes. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { isExperimentToken } from '../../../../src/base/names/token-form.ts'
import { defineService, type ServiceOptions } from '../../../../src/index.ts'
import { RiskSearch } from '../../../../src/plan/conditions/risk-search.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { type Experiment, experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { responseProbes } from '../../../../src/plan/sweep/response-probes.ts'
import { pointOfName, scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { isListed, uncalledHosts, withFailureResponses } from '../../../../src/service/definition/failure-responses.ts'
import { experimentToken, readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed, surveyPoints, wasInjected } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { LONG } from '../../../long.ts'
import { RunList } from '../../../../src/plan/conditions/run-list.ts'
import { ofService } from '../../../workloads/of-kind.ts'

const REFUSAL = 'refuse before POST /post'
const listing = (...responses: readonly unknown[]) =>
  ({ failureResponses: { 'chat.example.com': responses } }) as Partial<ServiceOptions>

const poster = (MODE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'chat',
    entry: fileURLToPath(new URL('../../programs/chat-poster.cjs', import.meta.url)),
    env: { MODE, CHAT_URL: 'http://chat.example.com/post', BROKERS: '{kafka}' },
    feeds: [{ name: 'orders' }],
    records: [6, 6],
    outageMs: 2_000,
    sinks: { 'host chat.example.com': {} },
    ...more,
  })

async function anomaliesOf(workload: Workload, scenario: Experiment) {
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario }, workload)
  const result = await runTrial(plan, workload)
  expect(wasInjected(plan, result)).toBe(true)
  expect(result.verdict).not.toBe('unknown')
  return [...new Set(result.findings.map(({ anomaly }) => anomaly))]
}

it.each([undefined, { ok: false }, { error: 'wait  until noon, then try with "x"' }, '', '<p>\n', '{ "a": 1 }'])(
  'the body %j survives the text and the token of a scenario',
  body => {
    const response = { status: 403, ...(body !== undefined && { body }) }
    const scenario = scenarioOf([
      { fault: 'refuse', before: 'POST /post', response },
      { fault: 'kill', before: 'OffsetCommit' },
    ])
    expect(scenarioOf(experimentText(scenario))).toEqual(scenario)
    const token = experimentToken({ workload: 'chat', anomaly: 'never-handled', instances: 1, experiments: [scenario] })
    expect([isExperimentToken(token), readExperimentToken(token).experiments]).toEqual([true, [scenario]])
  },
)

it.each([
  ...['99', 'x', '200', '200 {ok}', '204 {}'].map(response => `${REFUSAL} with ${response}`),
  'kill before POST /post with 401',
  'refuse before OffsetCommit with 401',
])('the scenario %s is rejected', text => {
  expect(() => scenarioOf(text)).toThrow(expect.objectContaining({ code: 'usage' }))
})

it.each<object>([
  { failureResponses: [] },
  { failureResponses: { 'http://chat.example.com': [] } },
  { failureResponses: { chat: { status: 401 } } },
  ...[401, { status: '401' }, { status: 200 }, { status: 401, json: {} }, { status: 401, body() {} }].map(one =>
    listing(one),
  ),
])('a definition with %j is rejected', fields => {
  expect(() => poster('', fields)).toThrow(expect.objectContaining({ code: 'config' }))
})

it('probes each outside endpoint once with each status that its host does not list', () => {
  const call = (name: string, scope: string) => ({ ...pointOfName(`before ${name}`), scope })
  const points = [
    call('POST /a', 'https://a'),
    call('POST /a #2', 'https://a'),
    call('GET /b', 'http://[SECRET]'),
    { ...call('POST /c', 'http://c'), isInternal: true as const },
  ]
  const definition = { failureResponses: { 'a:443': [{ status: 401 }], 'a:80': [{ status: 500 }] } }
  const probes = responseProbes(withFailureResponses(points, definition))
  expect(probes.map(({ host, refusal }) => `${host} ${refusal.response!.status}`)).toEqual(['a 500', '* 401', '* 500'])
  expect(uncalledHosts(definition, ['https://a'])).toEqual(['a:80'])
})

it('treats the usual refusal as listed for every host', () => {
  expect([503, 429, 500].map(status => isListed({}, 'https://a', { status }))).toEqual([true, true, false])
})

describe('a simulated service', LONG, () => {
  it.each([
    ['trusts-status', ['never-handled']],
    ['correct', []],
  ])('in the mode %s has %j at a listed 200', async (mode, anomalies) => {
    const workload = poster(mode, listing({ status: 200, body: { ok: false } }))
    const { firstTier } = planSweep((await surveyPoints(workload)).points, { faults: ['refuse'], seed: '' })
    const added = firstTier.filter(([aimed]) => aimed!.response)
    expect(added.map(experimentText)).toEqual([`${REFUSAL} with 200 {"ok":false}`])
    expect(await anomaliesOf(workload, added[0]!)).toEqual(anomalies)
  })

  it.each([
    ['drops-429', ['never-handled']],
    ['correct', []],
  ])('in the mode %s has %j at a 429, which the sweep tries unasked', async (mode, anomalies) => {
    const workload = poster(mode)
    const { singles } = planSweep((await surveyPoints(workload)).points, { faults: ['refuse'], seed: '' })
    const added = singles.filter(([aimed]) => aimed!.response)
    expect(added.map(experimentText)).toEqual([`${REFUSAL} with 429`])
    expect(await anomaliesOf(workload, added[0]!)).toEqual(anomalies)
  })

  it('has a risk if it drops a record at 401', async () => {
    const workload = ofService(poster('drops-401'))
    const list = new RunList(workload.facts.conditions)
    const search = new RiskSearch(list, async ({ choice }) => ({
      anomalies: await anomaliesOf(workload, choice.scenario!),
    }))
    for (const probe of responseProbes((await surveyPoints(workload)).points)) await search.probeResponse(probe)
    const require = "failureResponses: { 'chat.example.com': [{ status: 401 }] }"
    expect([list.first('failure'), search.risks]).toMatchObject([undefined, [{ anomaly: 'never-handled', require }]])
  })

  it('exceeds its limit of dead letters only at a listed response', async () => {
    const sinks = { 'host chat.example.com': {}, 'topic dlq': { role: 'dead-letter' } } as const
    const limited = { sinks, limits: { deadLetters: 0 } } as const
    const at401 = (more: object) =>
      anomaliesOf(poster('dead-letters', { ...limited, ...more }), scenarioOf(`${REFUSAL} with 401`))
    expect([await at401({}), await at401(listing({ status: 401 }))]).toEqual([[], ['limit-exceeded']])
  })
})
