/** Tests that a violation that only monitors see is followed to a plan that fails for clients. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { FAULT_FAMILIES } from '../../../src/nemesis/fault.ts'
import { type Consequence, CONSEQUENCES } from '../../../src/plan/follow-up/consequences.ts'
import { followUpPlan } from '../../../src/plan/follow-up/follow-up-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { isFaultOfDefects } from '../../../src/campaign/subjects/simulation/detect.ts'
import { isDue, paceAfter } from '../../../src/trial/follow/follow-pace.ts'
import { boundsOf, violationsOf } from '../../../src/trial/follow/follow-violation.ts'
import { leadsOf } from '../../../src/trial/follow/leads.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { guaranteeConfigOf } from '../../../src/backend/plan-guarantees.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { UNHARMED } from './unharmed-plan.ts'
import { LONG } from '../../long.ts'

const BOUNDS = boundsOf(DEFAULT_GENERATE_OPTIONS)
const FOLLOW = { shrinkBudget: 0, followWithin: BOUNDS }
const result = runPlan(UNHARMED, produceConsume)
const { beganAt, struck } = result.faultPhase!
const { violation, lead } = leadsOf(violationsOf(result), UNHARMED, beganAt)[0]!
const past = { plan: UNHARMED, struck }

describe('a trial that fails only by a monitor', () => {
  it('is reported by a follow-up that fails for clients, and only with the defect', LONG, async () => {
    const { failure, followUps } = await checkPlan(UNHARMED, produceConsume, { ...FOLLOW, shrinkBudget: 4 })
    expect(followUps).toBe(1)
    expect(failure).toMatchObject({
      finding: { checker: 'kafka-log' },
      followed: { checker: 'candidate-completeness' },
    })
    expect(await isFaultOfDefects(failure!.plan, ['black-box'])).toBe(true)
  })

  it.each([
    ['it repeats an earlier failure', { mayShrink: async () => false }],
    ['only monitors check', { checkers: ['invariants'] }],
    ['the campaign is interrupted', { isInterrupted: () => true }],
  ])('is not followed if %s', LONG, async (_, options) => {
    const { failure, followUps } = await checkPlan(UNHARMED, produceConsume, { ...FOLLOW, ...options })
    expect([failure?.finding.checker, failure?.followed, followUps]).toEqual(['candidate-completeness', undefined, 0])
  })

  it('stays the failure if no follow-up harms clients', LONG, async () => {
    const followWithin = { ...BOUNDS, families: [] }
    const { failure, followUps } = await checkPlan(UNHARMED, produceConsume, { ...FOLLOW, followWithin })
    expect([failure?.plan, failure?.followed, followUps]).toEqual([UNHARMED, undefined, 1])
  })
})

describe('monitors as guides', () => {
  const guided = { ...FOLLOW, checkers: ['black-box'] }

  it('lead to a failure for clients without checking the trial', async () => {
    const checked = await checkPlan(UNHARMED, produceConsume, { ...guided, pace: {} })
    expect([checked.result.verdict, checked.failure?.finding.checker]).toEqual(['valid', 'kafka-log'])
  })

  it('do not run without a pace, and are not followed out of turn', async () => {
    for (const options of [guided, { ...guided, pace: { 'candidate-completeness': 1_000_000_007 } }])
      expect(await checkPlan(UNHARMED, produceConsume, options)).toMatchObject({ failure: undefined, followUps: 0 })
  })

  it('are followed less often for an anomaly that most trials have', () => {
    const pace = paceAfter(Array.from({ length: 64 }, (_, index) => (index === 9 ? ['common', 'rare'] : ['common'])))
    const seeds = Array.from({ length: 1_600 }, (_, index) => `seed-${index}`)
    const followed = (anomaly: string): number => seeds.filter(seed => isDue(pace, anomaly, seed)).length
    expect([followed('rare'), followed('unseen')]).toEqual([1_600, 1_600])
    expect(followed('common')).toBeGreaterThan(70)
    expect(followed('common')).toBeLessThan(130)
  })
})

describe('a follow-up', () => {
  const all = Object.keys(CONSEQUENCES) as Consequence[]

  // The others need a third broker, or three controllers.
  const fitting = all.filter(one => !one.startsWith('keep-away') && one !== 'change-controller')

  it.each(fitting)('%s repeats the violation and owes the same', consequence => {
    const plan = followUpPlan(past, lead, consequence, BOUNDS)
    expect(guaranteeConfigOf(plan!)).toEqual(guaranteeConfigOf(UNHARMED))
    expect(runPlan(plan!, produceConsume).findings).toContainEqual(violation)
  })

  it('drops the faults that have not fired at the violation', () => {
    const late = { ...UNHARMED.faults[0]!, id: 50, when: { at: lead.atUs + 1 } }
    const plan = { ...UNHARMED, faults: [...UNHARMED.faults, late] }
    const followUp = followUpPlan({ plan, struck: [...struck, [50, late.when.at]] }, lead, 'carry-on', BOUNDS)
    expect(followUp!.faults.map(({ id }) => id)).toEqual(UNHARMED.faults.map(({ id }) => id))
  })

  it('keeps to the allowed families and to a fixed length of the fault phase', () => {
    const plans = all.flatMap(one => followUpPlan(past, lead, one, { families: ['crash'], isTimeFixed: true }) ?? [])
    const added = plans.flatMap(({ faults }) => faults.slice(UNHARMED.faults.length))
    expect(added.length).toBeGreaterThan(0)
    expect(FAULT_FAMILIES.crash).toEqual(expect.arrayContaining(added.map(({ action }) => action.kind)))
    for (const { timing } of plans) expect(timing).toEqual(UNHARMED.timing)
  })

  it('keeps a broker away only if each partition can do without it', () => {
    const keptAway = (minIsr: number): Plan | undefined => {
      const topics = UNHARMED.topics.map(topic => ({ ...topic, configs: { 'min.insync.replicas': String(minIsr) } }))
      return followUpPlan({ plan: { ...UNHARMED, topics }, struck }, lead, 'keep-away', BOUNDS)
    }
    expect(keptAway(1)!.faults.at(-1)).toMatchObject({ permanent: true, action: { target: { host: lead.host } } })
    expect(keptAway(2)).toBeUndefined()
  })
})
