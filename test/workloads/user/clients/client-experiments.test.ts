/** The sweep of clients leaves the outcome of a write unknown, and steps the clocks that they read. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { campaignRequestOf } from '../../../../src/campaign/request/campaign-settings.ts'
import { defineWorkload } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed, surveyPoints, wasInjected } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'

const writer = (now: () => number, operations: number) =>
  defineWorkload({
    name: 'writer',
    writes: [{ name: 'log', partitions: 1 }],
    concurrency: 1,
    operations: [operations, operations],
    generator: fc.constant({ f: 'append' }),
    client(context) {
      const producer = context.producer({ deliveryTimeoutMs: 15_000 })
      return () => producer.send({ topic: 'log', value: 'x' }).then(now)
    },
    check: ({ log, history }) =>
      log['log-0']!.length === history.filter(({ f, type }) => f === 'append' && type === 'ok').length,
  })

async function run(scenario: string, operations: number) {
  const workload = writer(() => Date.now(), operations)
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, scenario: scenarioOf(scenario) }, workload)
  const result = await runTrial(plan, workload)
  expect(wasInjected(plan, result)).toBe(true)
  return result
}

it.each([
  [() => Date.now(), ['isolate after Produce log', 'skew-clock before Produce log', 'skew-clock after Produce log']],
  [() => performance.now(), ['isolate after Produce log']],
])('steps only a wall clock that is read (%#)', async (now, expected) => {
  const { points } = await surveyPoints(writer(now, 2))
  expect(planSweep(points, { faults: ['isolate', 'skew-clock'], seed: 'a' }).singles.map(experimentText)).toEqual(
    expected,
  )
})

it('isolates a client beyond its own timeout, after its write has taken effect', LONG, async () => {
  expect(await run('isolate after Produce log', 2)).toMatchObject({
    verdict: 'invalid',
    stats: { append: { info: 1 } },
  })
})

it('sets the clock both back and ahead', LONG, async () => {
  const { history } = await run('skew-clock after Produce log', 40)
  const done = history.filter(({ f, type }) => f === 'append' && type === 'ok')
  const offsets = done.map(({ value, time }) => Number(value) - time / 1000)
  const steps = offsets.slice(1).map((ms, at) => Math.round((ms - offsets[at]!) / 1000))
  expect(steps).toEqual(expect.arrayContaining([-60, 60]))
})

it.each([
  ['network,isolate', ['isolate']],
  ['isolate, skew-clock', ['isolate', 'skew-clock']],
])('--faults %s names faults that real processes lack', (faults, experiments) => {
  const workload = defineWorkload({ name: 'idle', clients: { async idle() {} }, check: () => true })
  const reports = { out: '', unknown: 'fail', report: false, trace: 'off' }
  const flags = { ...reports, faults, seeds: '1', maxFailures: '1', shrink: false, shrinkBudget: '0' }
  const subject = { workloads: [workload], areNamed: true, configFile: undefined, hasDefaultSeeds: true }
  expect(campaignRequestOf(flags, { ...subject, hasTypedFaults: true }).generate.experiments).toEqual(experiments)
})
