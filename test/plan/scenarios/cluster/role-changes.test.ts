/** Preludes in which roles change hands quickly: which plans have them, what they reach, and what they find. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import type { GenerateOptions } from '../../../../src/plan/generate-options.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { runPlan } from '../../../../src/trial/run-plan.ts'
import { findWorkload } from '../../../../workloads/index.ts'
import { drawn } from '../../fixture.ts'

const endOf = ({ faults }: Plan) => faults.find(({ isMoment }) => isMoment === true)

/** Plans are drawn only as far as a test asks for them. */
const cache = new Map<string, Plan>()
function* plansWith(word: string, count: number, workload = 'produce-consume'): Generator<Plan> {
  for (let index = 0, found = 0; found < count && index < 2_000; index++) {
    const key = `${workload} ${index}`
    if (!cache.has(key)) cache.set(key, drawn(index, { workload }))
    if (!cache.get(key)!.swarm.includes(word)) continue
    found++
    yield cache.get(key)!
  }
}

function some(plans: Iterable<Plan>, holds: (plan: Plan) => boolean): boolean {
  for (const plan of plans) if (holds(plan)) return true
  return false
}

const run = (plan: Plan, checkers = ['all']) => runPlan(plan, findWorkload(plan.workload)!, { checkers })

describe('a prelude', () => {
  it('comes before the other faults and the planned writes', () => {
    const plans = [...plansWith('a late request to shut down', 2)]
    expect(plans).toHaveLength(2)
    for (const plan of plans) {
      const { at } = endOf(plan)!.when as { readonly at: number }
      const chain = plan.faults.findIndex(({ action }) => action.kind === 'hold-message')
      expect(at).toBeGreaterThan(0)
      for (const { when } of plan.faults.slice(0, chain))
        expect('at' in when ? when.at >= at : when.since !== undefined).toBe(true)
      expect(plan.operations.filter(operation => operation.f === 'send' && operation.at < at)).toEqual([])
    }
  })

  it('keeps to the options', () => {
    const preludes = (options: Partial<GenerateOptions>): Plan[] =>
      Array.from({ length: 25 }, (_, index) => drawn(index, options)).filter(endOf)
    expect([preludes({ faultRate: 'low' }), preludes({ families: ['network', 'crash'] })]).toEqual([[], []])
    expect(new Set(preludes({ chaosMs: 2_000 }).map(({ timing }) => timing.chaosUs))).toEqual(new Set([2_000_000]))
  })

  it.each([
    ['leader', 'produce-consume'],
    ['coordinator', 'transactions'],
    ['controller', 'produce-consume'],
  ])('delivers an answer after a %s has returned', (role, workload) => {
    const plans = plansWith(`a late response of a ${role}`, 12, workload)
    expect(some(plans, plan => `late-answer-after-${role}-returned` in run(plan).marks)).toBe(true)
  })

  it.each([
    ['a late request to shut down', 'KIP-380'],
    ['a quick succession of leaders', 'KIP-320'],
    ['a quick succession of controllers', 'KAFKA-12619'],
    ['an unconfirmed change of the ISR', 'KIP-497'],
    ['lost acknowledgements', 'KAFKA-5494'],
  ] as const)('with %s shows clients %s', (word, defect) => {
    const isFound = (plan: Plan): boolean =>
      run({ ...plan, defects: [defect] }, ['black-box']).verdict === 'invalid' && run(plan).verdict === 'valid'
    expect(some(plansWith(word, 40), isFound)).toBe(true)
  })
})
