/** Tests the faults that are aimed at users' services. */
import { describe, expect, it } from 'vitest'
import type { WorkloadDraft, WorkloadShape } from '../../../src/config/workload.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { FaultKind } from '../../../src/nemesis/fault.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

const PLAIN = findWorkload('produce-consume')!
const SERVICES = ['client-1', 'client-2']
const WORDS = 'faults between steps of a service'

/** Plans of a workload that says that these clients run services. */
function plansWith(
  services: readonly string[],
  count: number,
  { database, ...given }: Partial<GenerateOptions> & { readonly database?: string } = {},
): readonly Plan[] {
  const own = database === undefined ? { services } : { services, database }
  const workload = {
    kind: PLAIN.kind,
    name: 'services',
    draw: (shape: WorkloadShape) => PLAIN.draw(shape).map((draft): WorkloadDraft => ({ ...draft, ...own })),
  }
  return Array.from({ length: count }, (_, index) =>
    generatePlan(`services-${index}`, { ...DEFAULT_GENERATE_OPTIONS, ...given }, workload),
  )
}

describe('faults aimed at services', () => {
  it('stop them at the requests with which they write or commit', LONG, () => {
    const plans = plansWith(SERVICES, 200)
    const stops = plans.filter(({ faults }) =>
      faults.some(
        ({ when, action }) =>
          'on' in when &&
          when.on.kind === 'request-sent' &&
          (when.on.apiKey === ApiKey.OffsetCommit ||
            (when.on.apiKey === ApiKey.Produce && SERVICES.includes(when.on.host ?? ''))) &&
          (action.kind === 'crash' || action.kind === 'pause') &&
          'role' in action.target &&
          action.target.role === 'subject',
      ),
    )
    expect(stops.length).toBeGreaterThan(160)
    for (const { swarm } of plans) expect(swarm).toContain(WORDS)
  })

  it('mostly come with few other faults, and follow only earlier ones', LONG, () => {
    const plans = plansWith(SERVICES, 200)
    const few = plans.filter(({ faults }) => faults.length <= 8)
    expect(few.length).toBeGreaterThan(100)
    expect(few.length).toBeLessThan(200)
    for (const { faults } of plans) {
      const ids = faults.map(({ id }) => id)
      expect(new Set(ids).size).toBe(ids.length)
      for (const { id, when } of faults)
        if ('on' in when && when.since !== undefined) expect(when.since).toBeLessThan(id)
    }
  })

  it('hit a database before and after its commits are durable', LONG, () => {
    const phases = plansWith(SERVICES, 100, { database: 'postgres' }).flatMap(({ faults }) =>
      faults.flatMap(({ when, action }) =>
        'on' in when &&
        when.on.kind === 'database-commit' &&
        action.kind === 'crash' &&
        'host' in action.target &&
        action.target.host === 'postgres'
          ? [when.on.phase]
          : [],
      ),
    )
    expect(phases.length).toBeGreaterThan(20)
    expect(new Set(phases)).toEqual(new Set(['begun', 'durable']))
  })

  it('let some stand still beyond their session, within a longer phase with faults', LONG, () => {
    const longPauses = (plans: readonly Plan[]) =>
      plans.flatMap(({ faults, timing }) =>
        faults.flatMap(({ when, action }) =>
          action.kind === 'pause' && action.durationUs > 30_000_000 && 'on' in when
            ? [{ on: when.on.kind, target: action.target, leftUs: timing.chaosUs - action.durationUs }]
            : [],
        ),
      )
    const pauses = longPauses(plansWith(SERVICES, 150, { database: 'postgres' }))
    expect(pauses.length).toBeGreaterThan(8)
    for (const { leftUs } of pauses) expect(leftUs).toBeGreaterThanOrEqual(2_500_000)
    expect(pauses.find(({ on }) => on === 'database-commit')?.target).toMatchObject({ role: 'other-end' })
    const fixed = plansWith(SERVICES, 60, { chaosMs: 5_000 })
    expect(longPauses(fixed)).toEqual([])
    for (const { timing } of fixed) expect(timing.chaosUs).toBe(5_000_000)
  })

  it('leave no words about faults that had to make room for them', LONG, () => {
    const kinds: Readonly<Record<string, FaultKind>> = {
      'rolling change': 'rolling-restart',
      'rolling upgrade': 'rolling-restart',
      'client quotas': 'alter-client-quota',
      'configurations change': 'alter-config',
    }
    let described = 0
    for (const { faults, swarm } of plansWith(SERVICES, 200)) {
      for (const [word, kind] of Object.entries(kinds)) {
        if (!swarm.includes(word)) continue
        described++
        expect(faults.map(({ action }) => action.kind)).toContain(kind)
      }
    }
    expect(described).toBeGreaterThan(10)
  })

  it('keep to the families that may fire', LONG, () => {
    for (const { swarm } of plansWith(SERVICES, 60, { families: ['clock', 'disk'] })) expect(swarm).not.toContain(WORDS)
  })

  it('leave plans without services as they are', LONG, () => {
    for (const [index, plan] of plansWith([], 30).entries()) {
      const { name: _, ...workload } = PLAIN
      const own = generatePlan(`services-${index}`, DEFAULT_GENERATE_OPTIONS, {
        kind: workload.kind,
        name: 'services',
        draw: shape => workload.draw(shape),
      })
      expect(plan).toEqual(own)
      expect(plan.swarm).not.toContain(WORDS)
    }
  })
})
