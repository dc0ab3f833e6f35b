/** Tests that every forced choice changes the run, and that none breaks a guarantee. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { BUGGIFY_SITES, type BuggifySite } from '../../../src/config/buggify.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { LONG } from '../../long.ts'
import { INTERMITTENT_SITE_IDS, isIntermittentSite } from '../../../src/config/intermittent-sites.ts'
import { describeChoice } from '../../../src/plan/shrink/describe-choice.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { drawnPlans } from '../../plan/fixture.ts'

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
const PERMANENT = BUGGIFY_SITES.map(({ id }) => id as BuggifySite).filter(id => !isIntermittentSite(id))

describe('a forced choice', () => {
  const plain = runPlan(QUIET, produceConsume, {})

  it.each(PERMANENT.filter(id => !ELSEWHERE.includes(id)))('%s', site => {
    const isOfScheduler = site === 'stalled-threads'
    const result = runPlan({ ...(isOfScheduler ? INTERLEAVED : QUIET), buggify: [site] }, produceConsume, {})
    expect([result.verdict, result.drained]).toEqual(['valid', true])
    expect(result.digests.events).not.toBe(
      (isOfScheduler ? runPlan(INTERLEAVED, produceConsume, {}) : plain).digests.events,
    )
  })

  it('that is not made costs nothing', () => {
    expect(runPlan({ ...QUIET, buggify: [] }, produceConsume, {}).digests).toEqual(plain.digests)
  })
})

describe('intermittent sites', () => {
  it('do nothing in a trial without faults', () => {
    const { choicesFired } = runPlan({ ...INTERLEAVED, buggify: INTERMITTENT_SITE_IDS }, produceConsume, {})
    expect(choicesFired.filter(({ key }) => key.startsWith('force:'))).toEqual([])
  })

  it('are all enabled by default plans, and by no plan of a profile', () => {
    const sitesOf = (plans: Plan[]) => new Set(plans.flatMap(({ buggify = [] }) => buggify.filter(isIntermittentSite)))
    expect(sitesOf(drawnPlans(130))).toEqual(new Set(INTERMITTENT_SITE_IDS))
    expect(sitesOf(drawnPlans(14, { profile: 'safe' }))).toEqual(new Set())
  })

  it('all act, are named in the words of a story, and repeat their actions from a list', LONG, () => {
    const needs: Partial<Record<BuggifySite, (plan: Plan) => boolean>> = {
      'voter-change-timeout': ({ swarm }) => swarm.includes('voters change'),
      'slow-replica-move': ({ faults }) => faults.some(({ action }) => action.kind === 'move-replica'),
      'share-state-retries': ({ workload }) => workload === 'share-queue',
      'slow-rebalance': ({ workload }) => workload === 'rebalance',
    }
    const idle = new Set<BuggifySite>(INTERMITTENT_SITE_IDS)
    for (const [index, drawn] of drawnPlans(130).entries()) {
      if (![...idle].some(site => needs[site]?.(drawn) ?? true)) continue
      const plan = { ...drawn, buggify: INTERMITTENT_SITE_IDS }
      const workload = findWorkload(drawn.workload)!
      const { choicesFired: fired, digests } = runPlan(plan, workload, { coverage: false })
      const texts = fired.map(describeChoice)
      for (const site of idle) if (texts.some(text => text.includes(site))) idle.delete(site)
      if (index < 2)
        expect(runPlan({ ...plan, choices: { mode: 'explicit', fired } }, workload).digests.history).toBe(
          digests.history,
        )
    }
    expect([...idle]).toEqual([])
  })
})
