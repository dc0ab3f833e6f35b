/** Whole trials of a service with Redis, with plans made by hand. */
import { describe, expect, it } from 'vitest'
import type { ObservationOf, Observer } from '../../../../src/simulator/api/observation.ts'
import { DRAIN_HOST } from '../../../../src/backend/reserved-hosts.ts'
import { defineService, type ServiceOptions } from '../../../../src/index.ts'
import type { Fault } from '../../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { runControl, runTrial } from '../../../../src/trial/run-plan.ts'
import { GUARD, LONG } from '../../../long.ts'
import { ofService } from '../../../workloads/of-kind.ts'
import type { ServiceTypes } from '../../../../src/service/hosting/service-state.ts'

const FEED = { name: 'orders', partitions: 1, value: (id: number) => ({ id }) }

function claimer(MODE: string, more: Partial<ServiceOptions> = {}) {
  const entry = '../../programs/claimer.cjs'
  const base = { name: 'claimer', entry, instances: 1, env: { MODE }, feeds: [FEED], records: [3, 3] } as const
  const reports = ['claims', 'queues'].includes(MODE) && { sinks: { 'host reports.test': {} } }
  const workload = ofService(defineService({ ...base, redis: true, ...reports, ...more }))
  return { workload, plan: generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload) }
}

const LOST_RESPONSE: Fault = {
  id: 0,
  when: { on: { kind: 'dependency-used', name: 'store-write' }, nth: 2, after: 0 },
  action: {
    kind: 'store-error',
    target: { role: 'subject', pick: 0 },
    operation: 'store-write',
    error: 'response-lost',
    once: true,
    durationUs: 0,
  },
}

describe('a service with Redis', LONG, () => {
  it('loses the record whose claim has no response: the claim is no side effect', async () => {
    const { workload, plan } = claimer('claims')
    const failures: ObservationOf<'dependency-failed'>[] = []
    const observer: Observer = { observe: event => void (event.kind === 'dependency-failed' && failures.push(event)) }
    const { findings } = await runTrial({ ...plan, faults: [LOST_RESPONSE] }, workload, { observers: [observer] })
    expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { id: failures[0]!.ids[0]! } }])
  })

  it('gets no verdict if it would swallow a refusal, or if the server dies', GUARD, async () => {
    const swallows = claimer('swallows')
    const hosts = new Set<string>()
    const starts: Observer = { observe: (_event, node) => void hosts.add(String(node)) }
    const refused = runControl(swallows.plan, swallows.workload, { observers: [starts] })
    await expect(refused).rejects.toMatchObject({ code: 'config' })
    expect([hosts.has('client-1'), hosts.has(DRAIN_HOST)]).toEqual([true, false])
    const { workload, plan } = claimer('claims')
    const { server } = (await runControl<ServiceTypes>(plan, workload)).runState.stores.get('redis')!.host
    const killer: Observer = { observe: ({ kind }) => void (kind === 'database-commit' && server.stop()) }
    await expect(runTrial(plan, workload, { observers: [killer] })).rejects.toMatchObject({ code: 'internal' })
    expect((await runTrial(plan, workload)).verdict).toBe('valid')
  })

  it('begins each trial with its migrations and seeds, which a check can query', async () => {
    const seen: unknown[] = []
    const { workload, plan } = claimer('counts', {
      redis: { migrations: 'SET shop "open now"\nINCR starts' },
      feeds: [{ ...FEED, seed: id => ({ [`stock:${id}`]: { left: 5 } }) }],
      defaultCheck: false,
      check(trial) {
        const left = (trial.redis('KEYS', 'stock:*') as string[]).map(key => trial.redis('HGET', key, 'left'))
        seen.push([trial.redis('GET', 'shop'), trial.redis('INCR', 'starts'), left])
        return []
      },
    })
    for (const _ of [1, 2]) await runTrial(plan, workload)
    expect(seen).toEqual(Array(2).fill(['open now', 2, ['4', '4', '4']]))
  })

  it('has handled a record whose result a later one of its key has overwritten', async () => {
    const more = { redis: { results: ['latest'] }, feeds: [{ ...FEED, key: () => 'one' }], ordered: true }
    const { workload, plan } = claimer('overwrites', more)
    expect((await runTrial(plan, workload)).verdict).toBe('valid')
  })

  it('is given the time for a job that waits for its next attempt', async () => {
    const { workload, plan } = claimer('queues')
    expect((await runTrial(plan, workload)).verdict).toBe('valid')
  })

  it('has the version of its server in the plan, and a replay names another', () => {
    const { workload, plan } = claimer('claims')
    const older = plan.operations.map(one => (one.client === 'redis' ? { ...one, version: 'Redis 1.2.3' } : one))
    expect(workload.differences(plan.operations)).toEqual([])
    expect(workload.differences(older)).toEqual([expect.stringMatching(/Redis 1\.2\.3.*(?:Redis|Valkey) \d/)])
  })
})
