/** Tests the input of the reference run that gets all records at once. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { commitOrder } from '../../../../src/service/verdict/baseline/commit-order.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { LONG } from '../../../long.ts'
import { SimulatedReferences } from '../../../../src/service/references/simulated-references.ts'

it('waits until all records that it sends at once are acknowledged', LONG, async () => {
  const references = vi.spyOn(SimulatedReferences.prototype, 'of')
  onTestFinished(() => references.mockRestore())
  const workload = defineService({
    name: 'relay',
    entry: '../../programs/old-client.cjs',
    instances: 1,
    feeds: [{ name: 'orders' }],
    writes: [{ name: 'shipments' }],
  })
  await runTrial(baselinePlan(workload, 12), workload)
  const [{ steps, writes }] = references.mock.calls[0]!
  const { serial } = references.mock.results[0]!.value
  // The cache must not take one for the other.
  const patient = await serial(commitOrder(steps, writes), 'patient')
  const atOnce = await serial(commitOrder(steps, writes), 'at-once')
  expect(atOnce === patient).toBe(false)
  expect(steps.length).toBeGreaterThan(1)
  expect(atOnce.steps).toMatchObject(steps.map(() => ({ isAcknowledged: true })))
})
