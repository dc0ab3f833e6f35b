/** Writes that only a refusal or a broken record causes get faults, and each kind of broken record gets a run. */
import { readFileSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import type { CampaignRequest } from '../../../src/campaign/campaign-request.ts'
import { distinctRisks } from '../../../src/campaign/campaign-risks.ts'
import { withRiskReports } from '../../../src/campaign/reports/risk-reports.ts'
import type { CampaignOutput } from '../../../src/campaign/subjects/core/output.ts'
import { emptyTotals } from '../../../src/campaign/subjects/totals.ts'
import { conditionTotalsOf } from '../../../src/plan/conditions/condition-totals.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { kindOfValue } from '../../../src/config/feeding.ts'
import { byBrokenKinds } from '../../../src/plan/conditions/broken-kinds.ts'
import { conditionsOf, conditionsText } from '../../../src/plan/conditions/named-conditions.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { createTrialRunner } from '../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { ProbeRuns } from '../../../src/campaign/subjects/simulation/probe-runs.ts'
import { LONG } from '../../long.ts'
import { reportOf } from '../../reports/planted-mistakes.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { applyConditions } from '../../../src/plan/conditions/apply-conditions.ts'
import { withBrokenValues } from '../../../src/service/definition/feeds/broken-records.ts'
import { ofService, ofSimulated } from '../../workloads/of-kind.ts'

afterAll(removeFolders)

const FEED = { name: 'orders', value: (id: number) => ({ id }) }
const RESULT = { 'host shop.test': {} }
const SINKS = { ...RESULT, 'topic retry': { role: 'bookkeeping' }, 'topic dead': { role: 'dead-letter' } } as const

const retrier = (MISTAKE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'retrier',
    entry: '../programs/retrier.cjs',
    feeds: [FEED],
    records: [4, 4],
    instances: 1,
    variants: false,
    sinks: SINKS,
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE },
    ...more,
  })

/** The first trial of this sweep has a kill, and the second refuses the call. */
async function trial(index: number, workload: ReturnType<typeof retrier>) {
  const generate = { ...DEFAULT_GENERATE_OPTIONS, families: [], experiments: ['kill', 'refuse'] as const }
  const options = { generate, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
  const run = await createTrialRunner(options, [workload], { onFailure: async () => false, onExecution() {} })
  return run({ index, seed: 'a', workload: workload.name })
}

it.each([
  ['retry', 1, {}],
  ['dead', 0, { brokenRecords: ['not-json'] }],
] as const)('finds a send to the topic %s that is not awaited', LONG, async (topic, index, more) => {
  const kill = `kill before Produce ${topic}`
  const refuse = `refuse before Produce ${topic}`
  expect(await trial(index, retrier('none', more))).toMatchObject({
    verdict: 'valid',
    conditions: { risks: [], errorPaths: { [kill]: '', [refuse]: '' } },
  })
  const faulty = retrier(`unawaited ${topic}`, more)
  const { failure, choice } = await trial(index, faulty)
  expect(failure?.finding.anomaly).toBe('never-handled')
  expect(choice?.scenario?.at(-1)).toEqual({ fault: 'kill', point: `before Produce ${topic}` })
  expect((await reportOf(failure!.plan, faulty)).causes).toMatchObject([{ code: 'write-not-awaited' }])
})

it('finds a lost dead letter of a slow service, which reads the broken records after the faults', LONG, async () => {
  const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'retrier' }
  const options = { generate, shrinkBudget: 0, verifyEvery: 0 }
  const runs = new ProbeRuns('a', options, ofSimulated(retrier('unawaited dead')), { checkOptions: options })
  const choice = { scenario: [], conditions: { brokenRecords: 1, latency: 1_000 } }
  const { result } = await runs.simulate({ choice, draw: 0 })
  const point = 'before Produce dead'
  expect(result.results.flatMap(({ sentWrites = [] }) => sentWrites)).toContainEqual({ point })
  const { anomalies } = await runs.run({ choice: { ...choice, scenario: [{ fault: 'refuse', point }] }, draw: 0 })
  expect(anomalies).toEqual(['never-handled'])
})

it('reports only a risk, with its story, if the definition does not name the sink', LONG, async () => {
  const workload = retrier('unawaited retry', { sinks: RESULT })
  const { verdict, conditions } = await trial(1, workload)
  expect([verdict, conditions?.risks[0]?.anomaly]).toEqual(['valid', 'never-handled'])
  const found = {
    failures: [],
    workloads: { retrier: { ...emptyTotals(), conditions: conditionTotalsOf(conditions!) } },
  }
  const request = { writesReports: true, workloads: [workload], out: emptyFolder() } as unknown as CampaignRequest
  const output = { warn: (sentence: string) => expect.unreachable(sentence) } as unknown as CampaignOutput
  const [risk] = distinctRisks({ ...found, ...(await withRiskReports(found, request, output)) })
  expect(risk!.inProduction).toMatch(
    /^In production, it can happen as in this run.* had these faults: .* may not need all/,
  )
  expect(risk!.story!.join()).toContain('sends record')
  expect(readFileSync(risk!.report!, 'utf8')).toContain('data-outcome="risk"')
})

it.each([
  ['plain', {}, [undefined]],
  ['compacted', { configs: { 'cleanup.policy': 'compact' } }, [['tombstone'], ['empty']]],
  ['captured', { value: (id: number) => ({ payload: { op: 'c', after: { id } } }) }, [['tombstone'], ['empty']]],
] as const)('lists the kinds of broken record that fail in %s input', async (_, feed, expected) => {
  const { input } = ofService(retrier('none', { feeds: [{ ...FEED, ...feed }] })).facts
  const risk = { choice: { conditions: { brokenRecords: 1 } }, draw: 0, anomaly: 'no-progress' }
  const risks = await byBrokenKinds(risk, input, async ({ choice }) => ({
    anomalies: ['empty', 'tombstone'].includes(kindOfValue(choice.conditions!.brokenRecords!)!) ? ['no-progress'] : [],
  }))
  expect(risks.map(({ brokenKinds }) => brokenKinds)).toEqual(expected)
  for (const { choice } of risks) expect(conditionsOf(conditionsText(choice.conditions!))).toEqual(choice.conditions)
})

it.each(['brokenRecords', 'brokenRecords=other-shape'])('sends every other shape with %s', text => {
  const workload = ofService(retrier('none'))
  const plan = generatePlan(
    'a',
    { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, conditions: conditionsOf(text) },
    workload,
  )
  const { operations } = applyConditions(plan, workload.facts)
  const payload = withBrokenValues(() => '{"id":1}', operations)
  const values = operations.map(({ id }) => String(Buffer.from(payload(id, null, 0) ?? '')))
  expect(values).toEqual(expect.arrayContaining(['{}', '[]', '42', 'null']))
})
