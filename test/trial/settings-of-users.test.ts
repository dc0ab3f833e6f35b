/** Tests which settings shrinking names for a failure of a user's code. */
import { expect, it } from 'vitest'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { shrinkFailure } from '../../src/trial/shrink-failure.ts'
import { LONG } from '../long.ts'
import { billedOnce, billing, storedPlan } from '../reports/own-workloads.ts'

it('names the given setting, and not one whose default only keeps the fault from firing', LONG, async () => {
  const plan = storedPlan('billed-twice')
  const workload = billing('dups', 'after', billedOnce)
  const result = await runAttributed(plan, workload, { coverage: false })
  const failed = { plan, workload, result, finding: result.findings[0]! }
  const shrunk = await shrinkFailure(failed, { shrinkBudget: 24, settingsBudget: 22, coverage: false })
  expect(shrunk.plan.needs).toMatchObject({ settings: ['enable.idempotence'] })
  expect(shrunk.plan.needs!.isFragile).toBeUndefined()
})
