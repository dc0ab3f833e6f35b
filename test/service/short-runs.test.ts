/** A campaign saves runs and waits. These faulty services show that it still finds what the savings could hide. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { experimentText } from '../../src/plan/sweep/experiment.ts'
import { EXPERIMENT_FAULTS } from '../../src/plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../src/plan/sweep/plan-sweep.ts'
import { scenarioOf } from '../../src/plan/sweep/scenario.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import { FIRST_ID } from '../../src/service/side-effects.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { planOfSeed, surveyPoints } from '../../src/trial/users/scenario-trial.ts'
import { runTrials } from '../../src/api/vitest/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { LONG } from '../long.ts'

const receipts = (MISTAKE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'receipts',
    entry: './programs/receipts.cjs',
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE },
    feeds: [{ name: 'orders', value: id => ({ id }) }],
    instances: 1,
    sinks: { 'POST http://mail.example/receipts': {} },
    ...more,
  })

/** The baseline has only the first four orders, and none of them is a gift. Conditions add further orders. */
const WITH_GIFTS: Partial<ServiceOptions> = {
  feeds: [{ name: 'orders', value: id => ({ id, isGift: id > FIRST_ID + 5 }) }],
  records: [4, 4],
}

const planOf = (workload: Workload, more: Partial<GenerateOptions>, seed = 'a'): Promise<Plan> =>
  planOfSeed(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, ...more }, workload)

async function anomaliesOf(plan: Plan, workload: Workload): Promise<readonly string[]> {
  const { findings } = await runTrial(plan, workload)
  return [...new Set(findings.map(({ anomaly }) => anomaly))]
}

it('a trial waits for the next tick of a timer that has written a result', LONG, async () => {
  const workload = receipts('keeps-retries')
  const plan = await planOf(workload, { scenario: scenarioOf('refuse before POST /receipts'), operations: 4 })
  expect(await anomaliesOf(plan, workload)).toEqual(['handled-twice'])
})

it('short reference runs wait for a timer that the baseline does not have', LONG, async () => {
  const workload = receipts('digest-in-memory', WITH_GIFTS)
  expect(await anomaliesOf(await planOf(workload, { operations: 12 }, 'c'), workload)).toEqual(['never-handled'])
  const scenario = [{ fault: 'deploy', point: 'before POST /receipts', nth: 10 }] as const
  const experiment = await planOf(workload, { operations: 12, scenario })
  expect([experiment.hasShortReferences, await anomaliesOf(experiment, workload)]).toEqual([true, ['never-handled']])
})

it.each([
  ['full-after-restart', {}],
  ['digest-in-memory', WITH_GIFTS],
])('a default campaign finds the mistake %s', LONG, async (mistake, more) => {
  const campaign = runTrials({ workload: receipts(mistake, more), seed: 'a', shrink: false, report: 'never' })
  await expect(campaign).rejects.toThrow(/never-handled/)
})

describe('a sweep without the experiments that others cover', () => {
  it.each([
    ['repeats-on-other-connection', 'cut before postgres UPDATE totals'],
    ['reads-without-lock', 'pause before postgres UPDATE totals'],
  ])('finds the mistake %s with %s', LONG, async (MISTAKE, text) => {
    const workload = defineService({
      name: 'transfers',
      entry: './programs/transfers.cjs',
      env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}', MISTAKE },
      feeds: [{ name: 'payments', value: id => ({ id }) }],
      postgres: {
        migrations: `CREATE TABLE inbox (id int PRIMARY KEY);
          CREATE TABLE totals (id int PRIMARY KEY, n int, last int); INSERT INTO totals VALUES (1, 0, 0)`,
      },
      sinks: { 'table inbox': {}, 'table totals': { ignore: ['last'] } },
      records: [8, 8],
    })
    const { points, aims } = await surveyPoints(workload)
    const { singles, pruned } = planSweep(points, { faults: EXPERIMENT_FAULTS, seed: 'a', prunes: { aims } })
    expect(pruned.map(experimentText)).toContain('kill before postgres UPDATE totals')
    const scenario = singles.find(one => experimentText(one) === text)!
    expect(await anomaliesOf(await planOf(workload, { scenario }), workload)).toEqual(['wrong-state'])
  })
})
