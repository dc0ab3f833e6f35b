/** Tests deploys of a service with pending work: signals, the grace period, successors, and what the story tells. */
import { describe, expect, it } from 'vitest'
import { buildStory } from '../../reports/story/build-story.ts'
import type { Observation } from '../../src/simulator/api/observation.ts'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import type { Workload } from '../../workloads/contract.ts'
import { LONG } from '../long.ts'

const FIRST = 'client-3'
const SPARE = 'client-4'
const DEPLOY: FaultAction = { kind: 'deploy', target: { host: FIRST }, gapUs: 700_000 }
const SCALE_UP: FaultAction = { kind: 'scale-up', target: { host: SPARE } }
const SCALE_DOWN: FaultAction = { kind: 'scale-down', target: { host: FIRST } }
const WATCHED = ['process-started', 'process-stopped', 'service-signalled']

const service = (moods: string, given: Partial<ServiceDefinition> = {}): Workload =>
  defineService({
    name: 'alarms',
    entry: './programs/alarms.cjs',
    env: { MOODS: moods },
    instances: 1,
    scales: true,
    feeds: [{ name: 'alarms', partitions: 1 }],
    records: [2, 2],
    ...given,
  })

/** The faults come one after the other, 0.1 s after the first fetch: its records are committed and still pending. */
function planOf(workload: Workload, actions: readonly FaultAction[]): Plan {
  const plan = baselinePlan(workload, 2)
  const run = { at: 0, f: 'run', script: 'alarms', deployment: 'running' } as const
  const sends = plan.operations.filter(({ f }) => f === 'send').map(send => ({ ...send, at: 0 }))
  return {
    ...plan,
    clients: [...plan.clients, { ...plan.clients.at(-1)!, host: SPARE }],
    operations: [{ ...run, id: 10, client: FIRST }, { ...run, id: 11, client: SPARE, isSpare: true }, ...sends],
    faults: actions.map((action, id) => ({
      id,
      when: { on: { kind: 'service-fetched' }, nth: 1, after: 100_000 + 1_000 * id },
      action,
    })),
    timing: { ...plan.timing, chaosUs: 8_000_000 },
  }
}

async function tried(workload: Workload, actions: readonly FaultAction[], trace?: ColumnarTrace) {
  const seen: { readonly host: string; readonly event: Observation; readonly time: number }[] = []
  const observe = (event: Observation, host: string, _: number, time: number): void => {
    if ([FIRST, SPARE].includes(host) && WATCHED.includes(event.kind)) seen.push({ host, event, time })
  }
  const plan = planOf(workload, actions)
  const result = await runTrial(plan, workload, { observers: [{ observe }], ...(trace && { trace }) })
  const steps = seen.map(({ host, event }) => `${host} ${'signal' in event ? event.signal : event.kind.slice(8)}`)
  return { plan, result, seen, steps, anomalies: [...new Set(result.findings.map(({ anomaly }) => anomaly))] }
}

it('lets a service finish its pending work, and then starts its successor', LONG, async () => {
  const { result, seen, steps } = await tried(service(''), [DEPLOY])
  expect(result.verdict).toBe('valid')
  expect(steps).toEqual(['started', 'SIGTERM', 'stopped', 'started', 'stopped'].map(step => `${FIRST} ${step}`))
  expect(seen[2]!.time - seen[1]!.time).toBeGreaterThan(1_800_000)
  expect(seen[3]!.time - seen[2]!.time).toBe(700_000)
})

describe('a deploy', LONG, () => {
  it('finds the pending work that a service drops, and tells its timer and its exit', async () => {
    const trace = new ColumnarTrace()
    const { plan, result, anomalies } = await tried(service('drops'), [DEPLOY], trace)
    expect(anomalies).toEqual(['never-handled'])
    const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: result.faults })
    const story = buildStory({ plan, finding: result.findings[0], timeline, trace, history: result.history })
    const signal = story.findIndex(({ text }) => text.includes('SIGTERM'))
    const end = story.findIndex(({ source }) => source === 'programs/alarms.cjs:30')
    expect(signal).toBeGreaterThan(0)
    expect(end).toBeGreaterThan(signal)
    expect(story[end]!.text).toContain('programs/alarms.cjs:16')
  })

  it('ends a process without a listener at once', async () => {
    const { anomalies, seen } = await tried(service('no-listener'), [DEPLOY])
    expect(anomalies).toEqual(['never-handled'])
    expect(seen[1]!.event).toMatchObject({ signal: 'SIGTERM', hasListener: false })
    expect(seen[2]).toMatchObject({ event: { kind: 'process-stopped' }, time: seen[1]!.time })
  })

  it('kills a process at the end of its grace period, and starts a successor whatever `restart` says', async () => {
    const { anomalies, seen, steps } = await tried(service('', { gracePeriodMs: 1_000, restart: 'never' }), [DEPLOY])
    expect(anomalies).toEqual(['never-handled'])
    expect(steps.slice(1, 5)).toEqual(['SIGTERM', 'SIGKILL', 'stopped', 'started'].map(step => `${FIRST} ${step}`))
    expect(seen[3]!.time - seen[1]!.time).toBe(1_000_000)
  })

  it('with surge starts the successor first, and the old machine stays down', async () => {
    const { result, steps } = await tried(service(''), [SCALE_UP, SCALE_DOWN])
    expect(result.verdict).toBe('valid')
    expect(steps).toEqual([
      `${FIRST} started`,
      `${SPARE} started`,
      `${FIRST} SIGTERM`,
      `${FIRST} stopped`,
      `${SPARE} stopped`,
    ])
  })

  it('brings back an instance that has left files, when the faults are over', async () => {
    const { result, steps } = await tried(service('saves'), [SCALE_UP, SCALE_DOWN])
    expect(result.verdict).toBe('valid')
    expect(steps.filter(step => step === `${FIRST} started`)).toHaveLength(2)
  })

  it('removes neither the last instance, nor signals a process twice, nor a broker', async () => {
    const { result, steps } = await tried(service(''), [
      SCALE_DOWN,
      DEPLOY,
      DEPLOY,
      { ...DEPLOY, target: { host: 'broker-1' } },
    ])
    expect(result.faults.map(({ id }) => id)).toEqual([1])
    expect(steps.filter(step => step.endsWith('SIGTERM'))).toHaveLength(1)
  })
})
