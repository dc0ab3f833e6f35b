/** Tests a service in operation: committed offsets, new groups, late work, unchecked feeds, and a failed start. */
import { describe, expect, it } from 'vitest'
import type { CampaignOptions } from '../../src/campaign/subjects/simulation/options.ts'
import { runCampaign } from '../../src/campaign/subjects/simulation/simulated-subject.ts'
import { provesNothing } from '../../src/campaign/subjects/totals.ts'
import type { Deployment } from '../../src/config/workload.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import type { TrialResult } from '../../src/trial/trial-result.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { sinkCountsOf } from '../../src/trial/users/sink-counts.ts'
import type { Workload } from '../../workloads/contract.ts'
import { GUARD, LONG } from '../long.ts'

const VISITS = { name: 'visits', partitions: 1 }

function service(moods: string, given: Partial<ServiceDefinition> = {}): Workload {
  const { feeds = [VISITS] } = given
  const env = { MOODS: moods, TOPICS: feeds.map(({ name }) => name).join(' ') }
  return defineService({
    name: 'reminders',
    entry: './programs/reminders.cjs',
    instances: 1,
    records: [4, 4],
    ...given,
    sinks: { ...(!moods.includes('idle') && { 'POST http://mail.example/remind': {} }), ...given.sinks },
    feeds,
    env,
  })
}

/** The process is killed after its first fetch. The records are sent 3 s after the start: while it is down, or before. */
function crashPlan(workload: Workload, deployment: Deployment, crashAt = 2_000_000): Plan {
  const plan = baselinePlan(workload, 4)
  const host = plan.operations.find(({ f }) => f === 'run')!.client
  const operations = plan.operations.map(({ id, client, ...operation }) =>
    operation.f === 'run'
      ? { id, client, at: 0, f: operation.f, script: operation.script, deployment }
      : { id, client, ...operation, at: 3_000_000 },
  )
  const action = { kind: 'crash', machine: false, target: { host }, durationUs: 2_000_000 } as const
  return {
    ...plan,
    operations,
    faults: [{ id: 0, when: { at: crashAt }, action }],
    timing: { ...plan.timing, chaosUs: 7_000_000 },
  }
}

const crashed = (workload: Workload, deployment: Deployment, crashAt?: number): Promise<TrialResult> =>
  runTrial(crashPlan(workload, deployment, crashAt), workload)
const calm = (workload: Workload): Promise<TrialResult> => runTrial(baselinePlan(workload, 4), workload)
const found = ({ findings }: TrialResult) => [...new Set(findings.map(({ anomaly, status }) => `${anomaly} ${status}`))]

function campaign(workload: Workload, given: Partial<CampaignOptions> = {}) {
  const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }
  const fixed = { shrinkBudget: 0, verifyEvery: 0, baseSeed: 'x', jobs: 1, timeMs: 0, maxFailures: 0, onResult() {} }
  return runCampaign({ ...fixed, generate, ownWorkloads: [workload], trials: 5, ...given })
}

describe('a service that begins at the end of a topic', LONG, () => {
  it('loses nothing if its group has run before', async () => {
    const result = await crashed(service(''), 'running')
    expect(result.verdict).toBe('valid')
    expect(sinkCountsOf(result.results)?.places).toMatchObject([{ reached: 4 }])
  })

  it('skips records at its first deployment, which `never-handled` allows too', async () => {
    const result = await crashed(service(''), 'first')
    expect(found(result)).toEqual(['skipped-by-new-group bad'])
    expect(result.findings[0]!.evidence).toMatchObject({ topic: 'visits', partition: 0, offset: 0, beganAt: 4 })
    const allowed = await crashed(service('', { allowed: ['never-handled'] }), 'first')
    expect(found(allowed)).toEqual(['skipped-by-new-group allowed'])
  })

  it('gets no offsets for a group that it makes up at a restart', async () => {
    expect(found(await crashed(service('random-group'), 'running'))).toEqual(['skipped-by-new-group bad'])
  })
})

describe('late work', LONG, () => {
  it('is awaited, but a heartbeat is not', async () => {
    // The heartbeat has the time, so its calls differ between any two runs.
    const sinks = { 'POST http://mail.example/alive': { allowed: ['wrong-state'] } } as const
    const { verdict, results, virtualUs } = await calm(service('late heartbeat', { sinks }))
    expect(verdict).toBe('valid')
    expect(sinkCountsOf(results)?.places).toMatchObject([{ reached: 4 }])
    expect(virtualUs).toBeLessThan(250_000_000)
  })

  it('is lost with the process, even if no side effect is left at all', async () => {
    expect(found(await crashed(service('late'), 'running', 4_000_000))).toEqual(['never-handled bad'])
  })
})

it('needs no side effect of a feed that is not checked, and says so', LONG, async () => {
  const { verdict, results } = await calm(service('', { feeds: [VISITS, { name: 'views', checked: false }] }))
  expect(verdict).toBe('valid')
  expect(sinkCountsOf(results)?.unchecked).toEqual(['views'])
})

it('ends a campaign after one trial if the service cannot start, and names the line', LONG, async () => {
  const reasons: unknown[] = []
  const totals = await campaign(service('throws'), { onResult: ({ reason }) => reasons.push(reason) })
  expect(totals).toMatchObject({ trials: 1, unknown: 1 })
  expect(reasons[0]).toMatch(/ended [34] times.*no settings \(programs\/reminders\.cjs:5\)/)
})

it('proves nothing by a campaign without any side effect, whatever its own check says', GUARD, async () => {
  const totals = await campaign(service('idle', { defaultCheck: false, check: () => [] }), { trials: 1 })
  expect(totals.valid).toBe(1)
  expect(provesNothing(totals)).toBe(true)
})
