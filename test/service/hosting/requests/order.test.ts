/** The order of requests in whole trials: an outbox whose later rows overtake a failed one, and its twin. */
import { expect, it } from 'vitest'
import { buildStory } from '../../../../reports/story/build-story.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../../reports/trace/timeline/build-timeline.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { damageIn } from '../../../../src/trial/users/damage-risks.ts'
import { sinkCountsOf } from '../../../../src/trial/users/sink-counts.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'

const OUTBOX = `CREATE TABLE outbox (id bigserial PRIMARY KEY, account text NOT NULL, body jsonb NOT NULL,
  sent boolean NOT NULL DEFAULT false, due timestamptz NOT NULL DEFAULT now())`
const samples = { file: '../../programs/account-change.json', ids: ['value.changeId'], shared: ['value.accountId'] }

const relay = (more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'relay',
    entry: '../../programs/outbox-relay.cjs',
    instances: 1,
    records: [12, 12],
    postgres: { migrations: OUTBOX },
    requests: [{ path: '/changes', samples }],
    writes: [{ name: 'account-changes' }],
    sinks: { 'topic account-changes': { delivery: 'at-least-once' } },
    ...more,
  })

it.each([[true], [['POST /other']]])('refuses ordered: %j for a service that only takes requests', ordered => {
  expect(() => relay({ ordered })).toThrow(
    expect.objectContaining({ code: 'config', hint: expect.stringContaining('POST /changes') }),
  )
})

it('takes overtaking in an outbox for a risk, and for a failure if `ordered` names the route', LONG, async () => {
  const workload = relay()
  const scenario = scenarioOf([{ fault: 'refuse', before: 'Produce account-changes', nth: 1 }])
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, workload: 'relay', scenario }, workload)
  const risky = await runTrial(plan, workload)
  expect([risky.verdict, damageIn(risky.results)]).toMatchObject([
    'valid',
    [{ limit: 'ordered', ordered: ['POST /changes'] }],
  ])

  const ordered = ['POST /changes']
  const trace = new ColumnarTrace()
  const { verdict, findings } = await runTrial(plan, relay({ ordered }), { trace })
  expect([verdict, findings[0]]).toMatchObject([
    'invalid',
    { anomaly: 'out-of-order', evidence: { request: 'POST /changes', place: 'topic account-changes' } },
  ])
  const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: [] })
  const steps = buildStory({ plan, finding: findings[0]!, timeline, trace, history: [] })
  const { id, later } = findings[0]!.evidence as { id: number; later: { id: number } }
  for (const one of [id, later.id])
    expect(steps.filter(({ text }) => text.includes(String(one))).length).toBeGreaterThan(2)

  const twin = await runTrial(plan, relay({ ordered, env: { HOLDS_BACK: '1' } }))
  expect([twin.verdict, damageIn(twin.results)]).toEqual(['valid', []])
  expect(sinkCountsOf(twin.results)!.orderedPairs).toBeGreaterThan(0)
})
