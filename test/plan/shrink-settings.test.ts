/** Shrinks the settings of plans whose failure is a condition on the plan, so that no trial has to run. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import type { GivenSettings } from '../../src/config/given-settings.ts'
import { kindOfNeeds } from '../../src/config/needs.ts'
import { changedSettingsOf } from '../../src/config/settings/plan-settings.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { needsOf } from '../../src/plan/needs.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { timeScaleOf } from '../../src/plan/proportions.ts'
import { type SettingsOutcome, ShrinkingSettings, withDefaults } from '../../src/plan/shrink/shrink-settings.ts'
import { packPlan, unpackPlan } from '../../src/stored/tokens/pack-plan.ts'
import { planProblem } from '../../src/stored/plans/plan-problems.ts'
import { findWorkload } from '../../workloads/index.ts'

const planOf = (seed: string, options: Partial<GenerateOptions>): Plan =>
  generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, ...options }, findWorkload(options.workload ?? 'produce-consume')!)
const SMALL = planOf('a', { profile: 'acks-1', small: 'isolated-leader', operations: 2 })
const namesIn = (plan: Plan): string[] => [...new Set(changedSettingsOf(plan).map(({ name }) => name))]
const has = (plan: Plan, name: string): boolean => namesIn(plan).includes(name)
const outlastsSession = ({ faults: [fault], cluster }: Plan): boolean =>
  'durationUs' in fault!.action && fault!.action.durationUs > 1_000 * cluster.server.brokerSessionTimeoutMs

async function shrunk(plan: Plan, fails: (plan: Plan) => boolean | SettingsOutcome, given?: GivenSettings, runs = 200) {
  const outcomeOf = (outcome: boolean | SettingsOutcome): SettingsOutcome =>
    outcome === true ? 'same' : outcome || 'gone'
  const settings = new ShrinkingSettings(plan, {
    outcomeOf: async candidate => (runs-- > 0 ? outcomeOf(fails(candidate)) : undefined),
    given,
    hasOwnTimers: false,
  })
  await settings.shrink()
  const needs = await settings.needs()
  return { ...settings.plan, ...(needs && { needs: { ...needs, anomaly: 'unseen' } }) }
}

describe('shrinking', () => {
  it('leaves the one setting that is needed, and makes a fault outlast the default session', async () => {
    const plan = await shrunk(SMALL, one => has(one, 'acks') && outlastsSession(one))
    expect(namesIn(plan)).toEqual(['acks'])
    expect(needsOf(plan, 'unseen')).toEqual({
      settings: [{ name: 'acks', value: '1', standard: 'all' }],
      actions: ['create-topic', 'alter-config'],
    })
    expect(needsOf(plan, 'duplicate')).toBeUndefined()
    expect(outlastsSession(plan)).toBe(true)
    expect(plan.timing.settleUs).toBeGreaterThan(120_000_000)
    expect(planProblem(plan)).toBeUndefined()
    expect(unpackPlan(packPlan(plan))).toEqual({ ...plan, swarm: [] })
  })

  it('switches idempotence on again once acks=all allows it', async () => {
    expect(namesIn(await shrunk(SMALL, () => true))).toEqual([])
  })

  it('does not name a setting without which the anomaly is only allowed', async () => {
    const plan = await shrunk(SMALL, one => has(one, 'acks') || 'allowed')
    expect([namesIn(plan), plan.needs!.settings]).toEqual([['acks'], []])
  })

  it('tests a given setting, but keeps it', async () => {
    const plan = await shrunk(SMALL, one => has(one, 'acks'), { server: { logSegmentBytes: 65_536 } })
    expect([namesIn(plan), plan.needs!.settings]).toEqual([['log.segment.bytes', 'acks'], ['acks']])
  })

  it('names a given setting that another given one hides', async () => {
    const given = { clients: Object.fromEntries(SMALL.clients.map(({ host }) => [host, { acks: 1 }])) }
    const lacksIdempotence = ({ clients }: Plan): boolean =>
      clients.some(client => client.kind === 'producer' && client.config.enableIdempotence === false)
    const plan = await shrunk(SMALL, lacksIdempotence, given)
    expect(needsOf(plan, 'unseen')!.settings).toEqual([
      { name: 'enable.idempotence', value: 'false', standard: 'true' },
    ])
  })

  it('calls an expiry below the delivery timeout a misconfiguration', async () => {
    const server = { ...SMALL.cluster.server, producerIdExpirationMs: 319 }
    const plan = await shrunk({ ...SMALL, cluster: { ...SMALL.cluster, server } }, one =>
      has(one, 'producer.id.expiration.ms'),
    )
    expect(needsOf(plan, 'unseen')!.settings).toEqual([
      { name: 'producer.id.expiration.ms', value: '319', standard: '86400000' },
    ])
    expect(kindOfNeeds(needsOf(plan, 'unseen')!)).toBe('misconfiguration')
  })

  it('claims no need for a plan that fails with only one timing', async () => {
    const plan = await shrunk(SMALL, one => one.redraw === undefined && has(one, 'acks'))
    expect(plan.needs).toMatchObject({ settings: ['acks'], isFragile: true })
    expect(kindOfNeeds(needsOf(plan, 'unseen')!)).toBe('open')
  })

  it('does not claim that the defaults suffice if the run with them decides nothing', async () => {
    expect(kindOfNeeds(needsOf(await shrunk(SMALL, one => has(one, 'acks') || 'unknown'), 'unseen')!)).toBe('open')
  })

  it('claims nothing when its budget ends', async () => {
    expect((await shrunk(SMALL, one => has(one, 'acks'), undefined, 3)).needs).toBeUndefined()
  })
})

describe.each(['produce-consume', 'copy-exactly-once', 'share-queue'])('a plan of %s', workload => {
  const seeds = Array.from({ length: 12 }, (_, seed) => String(seed))

  it('is still a legal plan with all defaults', () => {
    for (const plan of seeds.map(seed => planOf(seed, { workload }))) {
      const once = withDefaults(plan, namesIn(plan))
      const twice = withDefaults(once, namesIn(once))
      expect([namesIn(twice), planProblem(twice)]).toEqual([[], undefined])
    }
  })

  it("has no timeout below Kafka's proportions, but only if that is asked for", () => {
    const tooShort = (inProportion: boolean): string[] =>
      seeds.flatMap(seed => {
        const plan = planOf(seed, { workload, profile: 'safe', inProportion })
        const least = (standard: unknown): number => Math.floor(timeScaleOf(plan.cluster) * Number(standard))
        return changedSettingsOf(plan).flatMap(one =>
          one.isShortened && Number(one.value) < least(one.standard) ? one.name : [],
        )
      })
    expect(tooShort(true)).toEqual([])
    expect(tooShort(false)).toContain('request.timeout.ms')
  })
})
