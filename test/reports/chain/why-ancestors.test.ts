/** In generated failures of the cluster, of services and of suites, "Why" lists only causal ancestors of a step. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { trialSeed } from '../../../src/plan/seed-random.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'
import { billedOnce, billing } from '../own-workloads.ts'
import { service } from '../planted-mistakes.ts'
import { ancestorsIn } from './trace-ancestors.ts'

const COUNTER = defineService({
  name: 'counter',
  entry: '../../service/programs/local-counter.cjs',
  writes: [{ name: 'additions', partitions: 1 }],
  generator: fc.constantFrom<{ f: string; value?: number }>({ f: 'read' }, { f: 'add', value: 1 }),
  checkers: [{ name: 'linearizable', model: 'counter' }],
})

const mistaken = (key: string): Workload =>
  service({ instances: 2, feeds: [{ name: 'orders', key: () => key, value: id => JSON.stringify({ orderId: id }) }] })

const SUBJECTS: readonly (readonly [string, Workload, Partial<GenerateOptions>])[] = [
  ['the cluster with acks=1', findWorkload('produce-consume')!, { profile: 'acks-1' }],
  ['a pipeline of the cluster', findWorkload('copy-idempotent')!, { profile: 'safe' }],
  ['a register of the cluster', findWorkload('register-local-reads')!, {}],
  ['a script', billing('billing', 'after', billedOnce), {}],
  ['a service', mistaken('defers'), {}],
  ['a suite', COUNTER, {}],
]

/** At most this many trials are run for each failure. */
const TRIALS = 30

async function* failures(workload: Workload, given: Partial<GenerateOptions>, count: number) {
  const options: GenerateOptions = {
    ...DEFAULT_GENERATE_OPTIONS,
    workload: workload.name,
    faultRate: 'high',
    operations: 20,
    chaosMs: 8_000,
    ...given,
  }
  let found = 0
  for (let index = 0; found < count; index++) {
    expect(index, 'trials until enough have failed').toBeLessThan(TRIALS * count)
    const plan = generatePlan(trialSeed(`why${process.env['TEST_SEED'] ?? ''}`, index), options, workload)
    const run = await traceRun({ plan, token: undefined, choose: findings => findings[0] }, workload)
    if (run.story.length === 0) continue
    found++
    yield run
  }
}

/** Returns how many steps "Why" lists in all. */
function expectOnlyAncestors(run: TracedRun): number {
  const steps = run.model.verdict.whatHappened
  const ancestorsOf = ancestorsIn(run)
  const told = [run.plan.seed, ...steps.map(({ time, text }, index) => `${index + 1}. ${time} ${text}`)].join('\n')
  const causes = steps.map(({ why }) => why!)
  return steps.reduce((count, _, index) => {
    const listed = whyChain(causes, index + 1).numbers.slice(1)
    const ancestors = ancestorsOf(index + 1)
    expect(
      listed.filter(number => !ancestors.includes(number)),
      `"Why" of step ${index + 1} in ${told}`,
    ).toEqual([])
    return count + listed.length
  }, 0)
}

const FAILURES = 20

it.each(SUBJECTS)('in failures of %s, "Why" lists only ancestors', LONG, async (_, workload, options) => {
  let listed = 0
  for await (const run of failures(workload, options, FAILURES)) listed += expectOnlyAncestors(run)
  expect(listed).toBeGreaterThanOrEqual(FAILURES)
})
