/**
 * Tests that no simulated run stands for a trial that cannot be repeated: it would take a lost record for a late one.
 */
import { expect, it } from 'vitest'
import { SIMULATED } from '../../../src/backend/simulated/simulated-backend.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { defineWorkload } from '../../../src/index.ts'
import { ofScript } from '../../workloads/of-kind.ts'

it.each([true, false])('with a backend that is deterministic: %s, only that one runs again', async isDeterministic => {
  const seen: boolean[] = []
  const workload: Workload = {
    ...ofScript(defineWorkload({ name: 'idle', records: [1, 2], clients: { async idle() {} } })),
    async compare(trial, runs) {
      seen.push(trial.facts.isOnlyRun === true, (await runs.again({})) === trial)
      return {}
    },
  }
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, small: 'isolated-leader', chaosMs: 500 }, workload)
  await runTrial(plan, workload, { backend: { ...SIMULATED, isDeterministic }, checkers: ['black-box'] })
  expect(seen).toEqual([!isDeterministic, !isDeterministic])
})
