/** Values of another shape parse without an error, so a service that only guards `JSON.parse` meets them later. */
import { expect, it } from 'vitest'
import type { PlanOperation } from '../../../../src/config/workload.ts'
import { withBrokenValues } from '../../../../src/service/definition/feeds/broken-records.ts'

it('sends null among the values of another shape', () => {
  const sends = Array.from({ length: 12 }, (_, id) => ({ f: 'send', id, broken: 'other-shape' }) as PlanOperation)
  const payload = withBrokenValues(() => '{"id":1}', sends)
  const values = sends.map(({ id }): unknown => JSON.parse(Buffer.from(payload(id, null, 0)!).toString()))
  expect(values).toEqual(expect.arrayContaining([null, {}, [], 42, 'text']))
})
