/** Tests the cost of adding records whose key must hash to a certain partition. */
import { Script } from 'node:vm'
import { afterEach, expect, it, vi } from 'vitest'
import { AddedRecords } from '../../src/plan/conditions/added-records.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { asService } from '../../workloads/kinds.ts'

afterEach(() => void vi.restoreAllMocks())

it('starts one timeout, which costs a thread, for a whole search that finds no key', () => {
  const key = vi.fn(() => 'one')
  const feeds = [{ name: 'orders', partitions: 2, key, value: (id: number) => ({ id }) }]
  const service = defineService({ name: 'orders', entry: '../service/programs/operations.mjs', feeds })
  const records = new AddedRecords(baselinePlan(service, 3), asService(service)!.facts)
  const model = records.given[0]!
  const other = 1 - records.partitionOf(model)!
  const timeouts = vi.spyOn(Script.prototype, 'runInContext')
  key.mockClear()
  records.inPartition(model, other)
  expect(key.mock.calls.length).toBeGreaterThan(50)
  // The second is for the record that takes the place of the wanted one.
  expect(timeouts).toHaveBeenCalledTimes(2)
})
