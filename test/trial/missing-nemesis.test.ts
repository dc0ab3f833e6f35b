/** A plan that asks for a user's nemesis has no other faults, so it must not pass without one. */
import { expect, it } from 'vitest'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { runPlan } from '../../src/trial/run-plan.ts'

it('refuses a plan with a nemesis for a built-in workload', () => {
  const workload = BUILT_IN_WORKLOADS[0]!
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
  expect(() => runPlan({ ...plan, nemesis: { families: [], millisecondUs: 1_000 } }, workload)).toThrow(
    'has no nemesis',
  )
})
