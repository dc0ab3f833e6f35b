/** Tests the plans in which state expires: they reach the expiry, stay valid, and show clients the defects there. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { readPlanFile } from '../../../../src/stored/plans/plan-file.ts'
import { expiryOf } from '../../../../src/backend/plan-guarantees.ts'
import { runAttributed } from '../../../../src/trial/attribution/attribute-findings.ts'
import { findWorkload } from '../../../../workloads/index.ts'
import { LONG } from '../../../long.ts'

const CALM: Partial<GenerateOptions> = { profile: 'acks-all-min-2', families: [], chaosMs: 3_000 }

/** The first plans of a workload that have this word. */
function* plansWith(name: string, word: string, options = CALM): Generator<Plan> {
  for (let index = 0; index < 100; index++) {
    const plan = generatePlan(`expiry-${index}`, { ...DEFAULT_GENERATE_OPTIONS, ...options }, findWorkload(name)!)
    if (plan.swarm.includes(word) && plan.swarm.includes('close-up')) yield plan
  }
}

const run = (plan: Plan) => runAttributed(plan, findWorkload(plan.workload)!, { checkers: ['black-box'] })

describe('plans with expiry', () => {
  it.each([
    ['offsets', 'offsets expire', 'offsets-expired'],
    ['bank', 'transactional ids expire', 'transactional-id-expired'],
    ['idempotent', 'producer ids expire', 'producer-expired'],
    ['bank', 'internal topics compacted', 'transaction-log-compacted'],
  ])('%s: %s, and the trial is valid', LONG, async (name, word, mark) => {
    const [plan] = plansWith(name, word)
    const { verdict, marks } = await run(plan!)
    expect([verdict, marks[mark]]).toEqual(['valid', expect.any(Number)])
  })

  it('are not drawn while clocks fail', LONG, () => {
    const plans = [...plansWith('offsets', 'close-up', { profile: 'acks-all-min-2', families: ['clock'] })]
    const failing = plans.filter(({ faults }) => faults.length > 0)
    expect(failing.length).toBeGreaterThan(15)
    expect(failing.filter(plan => Object.keys(expiryOf(plan)).length > 0)).toEqual([])
  })

  it.each(['kafka-9144-marker-is-no-activity', 'kafka-5829-no-snapshot-left'])('show clients %s', LONG, async name => {
    const { plan } = readPlanFile(`test/corpus/${name}.trial.json`)
    const { findings } = await run(plan)
    expect(findings.find(({ status }) => status === 'bad')?.anomaly).toBe('forgotten-producer')
    expect((await run({ ...plan, defects: [] })).verdict).toBe('valid')
  })
})
