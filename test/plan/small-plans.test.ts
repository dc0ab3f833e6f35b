/** Tests that the plans in which witnesses are searched for are small, and differ from seed to seed. */
import { expect, it } from 'vitest'
import { GUARANTEE_ROWS } from '../../src/campaign/guarantee-rows.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { findWorkload } from '../../workloads/index.ts'

it.each(GUARANTEE_ROWS)('$id has small plans', row => {
  const { workload = DEFAULT_GENERATE_OPTIONS.workload, profile, search } = row
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload, profile, ...search }
  const plans = ['a', 'b', 'c', 'd'].map(seed => generatePlan(seed, options, findWorkload(workload)!))
  for (const { faults, buggify, cluster, choices } of plans) {
    expect(faults.length).toBeLessThanOrEqual(3)
    expect(cluster.servers).toHaveLength(4)
    expect({ buggify, choices }).toMatchObject({ buggify: [], choices: { delay: 0, break: 0 } })
  }
  expect(new Set(plans.map(({ faults, operations }) => JSON.stringify([faults, operations]))).size).toBe(plans.length)
})
