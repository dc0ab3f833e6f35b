/** Tests that every forced choice changes the run, and that none breaks a guarantee. */
import { describe, expect, it } from 'vitest'
import { BUGGIFY_SITES, type BuggifySite } from '../../src/config/buggify.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { NIGHTLY, oneIn } from '../long.ts'

const QUIET: Plan = {
  ...readPlanFile('test/corpus/corruption-outside-crc.trial.json').plan,
  faults: [],
  beyondBudget: false,
}
/** These choices need a scheduler that interrupts tasks. */
const INTERLEAVED: Plan = {
  ...QUIET,
  interleaving: { kind: 'random', probability: 0.05, depth: 0 },
  choices: { mode: 'drawn', delay: 0, delayMaxUs: 1, break: 0, tornWrite: 0 },
}
/** Need many epoch bumps or a new controller; tested with the producer's idempotent state, and with the channel. */
const ELSEWHERE: readonly BuggifySite[] = ['few-epochs', 'cached-controller']

describe('a forced choice', () => {
  const plain = runPlan(QUIET, produceConsume, {})

  oneIn(4, NIGHTLY).each(BUGGIFY_SITES.map(({ id }) => id as BuggifySite).filter(id => !ELSEWHERE.includes(id)))(
    '%s',
    site => {
      const isOfScheduler = site === 'stalled-threads'
      const result = runPlan({ ...(isOfScheduler ? INTERLEAVED : QUIET), buggify: [site] }, produceConsume, {})
      expect([result.verdict, result.drained]).toEqual(['valid', true])
      expect(result.digests.events).not.toBe(
        (isOfScheduler ? runPlan(INTERLEAVED, produceConsume, {}) : plain).digests.events,
      )
    },
  )

  it('that is not made costs nothing', () => {
    expect(runPlan({ ...QUIET, buggify: [] }, produceConsume, {}).digests).toEqual(plain.digests)
  })
})
