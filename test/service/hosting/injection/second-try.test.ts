/** The fault of an experiment fires also where its point comes seldom, in a second try if necessary. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../../src/plan/generate-options.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { atFirstOccurrence } from '../../../../src/plan/sweep/scenario-plan.ts'
import type { SeededFailure } from '../../../../src/replay/run-store/report-failure.ts'
import { planOfOrigin } from '../../../../src/replay/plan-of-origin.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { createTrialRunner } from '../../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { secondTryOf } from '../../../../src/campaign/subjects/simulation/second-try.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed, wasInjected } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { LONG } from '../../../long.ts'

const SEEDS = ['a', 'b', 'c', 'd', 'e', 'f']
const KILL = scenarioOf('kill before OffsetCommit')

const plansOf = async (workload: Workload, more: Partial<GenerateOptions>): Promise<Plan[]> => {
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, ...more }
  const plans = []
  for (const seed of SEEDS) plans.push(await planOfSeed(seed, options, workload))
  return plans
}

it('kills a service that writes by a timer at its first batch, which loses committed records', LONG, async () => {
  const [faulty, fixed] = ['commits-first', ''].map(MISTAKE =>
    defineService({
      name: 'metrics',
      entry: '../../programs/buffered-commit.cjs',
      env: { MISTAKE },
      feeds: [{ name: 'samples' }],
      postgres: { migrations: 'CREATE TABLE samples (id int PRIMARY KEY)' },
    }),
  )
  const scenario = scenarioOf('kill before postgres INSERT samples')
  const plans = await plansOf(faulty!, { scenario, conditions: { fullBatches: 5 } })
  for (const { faults } of plans) expect(faults[0]!.when).toMatchObject({ nth: 1 })
  const [plan] = plans as [Plan]
  const { findings } = await runTrial(plan, faulty!)
  expect([...new Set(findings.map(({ anomaly }) => anomaly))]).toEqual(['never-handled'])
  const twin = await runTrial(plan, fixed!)
  expect([twin.verdict, wasInjected(plan, twin)]).toEqual(['valid', true])
})

describe('a fault that waits for a record that never comes', LONG, () => {
  const mailer = defineService({
    name: 'mailer',
    entry: '../../programs/mailer.cjs',
    env: { MISTAKE: 'repeats', MAIL_URL: 'http://mail.example.com' },
    feeds: [{ name: 'orders' }],
    sinks: { 'host mail.example.com': {} },
  })

  it.each([
    ['the sweep', { families: [], experiments: ['kill'] }],
    ['a scenario', { scenario: KILL }],
  ] as const)('hits the first record in the same trial of %s, whose seed and plan replay that run', async (_, more) => {
    const plans = await plansOf(mailer, { scenario: KILL, operations: 1 })
    const missing = plans.find(plan => atFirstOccurrence(KILL, plan) !== undefined)!
    expect(wasInjected(missing, await runTrial(missing, mailer))).toBe(false)
    const generate = { ...DEFAULT_GENERATE_OPTIONS, operations: 1, ...more }
    const run = await createTrialRunner({ generate, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }, [mailer])
    const { failure, experiment } = await run({ index: 0, seed: missing.seed, workload: 'mailer' })
    const { finding, origin, plan } = failure as SeededFailure
    expect([finding.anomaly, experiment?.isInjected]).toEqual(['handled-twice', 'scenario' in more ? undefined : true])
    expect(origin).toMatchObject({ seed: missing.seed, options: { scenario: [{ nth: 1 }] } })
    const bySeed = await runTrial(await planOfOrigin(origin!, mailer), mailer)
    const byPlan = await runTrial(plan, mailer)
    expect([bySeed.verdict, bySeed.digests]).toEqual(['invalid', byPlan.digests])
  })
})

describe('a second try', () => {
  const planAt = (nth: number) => ({ faults: [{ when: { on: { kind: 'injection-point' }, nth } }] }) as unknown as Plan
  const experiment = { faults: KILL, points: [], sweep: [] }
  const choice = { conditions: { jitter: 5 }, variant: 'entities' }

  it('of the sweep keeps its input, loses its conditions, and is the last', () => {
    const second = secondTryOf({ seed: 'a', experiment, choice }, DEFAULT_GENERATE_OPTIONS, planAt(3))!
    expect([second.experiment!.faults[0]!.nth, second.choice]).toEqual([1, { variant: 'entities' }])
    expect(secondTryOf(second, DEFAULT_GENERATE_OPTIONS, planAt(1))).toBeUndefined()
  })

  it('keeps the conditions that its trial is to test', () => {
    const first = { seed: 'a', choice: { ...choice, scenario: KILL } }
    const { choice: second } = secondTryOf(first, DEFAULT_GENERATE_OPTIONS, planAt(2))!
    expect(second).toMatchObject({ ...choice, scenario: [{ nth: 1 }] })
  })

  it('moves neither random faults nor an occurrence that the user has named', () => {
    const scenario = scenarioOf([{ fault: 'kill', before: 'OffsetCommit', nth: 3 }])
    for (const generate of [DEFAULT_GENERATE_OPTIONS, { ...DEFAULT_GENERATE_OPTIONS, scenario }])
      expect(secondTryOf({ seed: 'a', choice }, generate, planAt(3))).toBeUndefined()
  })
})
