/** The order of a key, judged from given side effects. */
import { expect, it } from 'vitest'
import { ROW_WRITES } from '../../../src/service/row-writes.ts'
import { type Trace, TRACES } from '../../../src/service/traces.ts'
import { checkKeyOrder } from '../../../src/service/verdict/key-order.ts'
import { DRAINED_LOG, type DrainedLog } from '../../../workloads/user/scripts/finished-trial.ts'

/** Records 1 to 3 have one key, and 4 has another. @returns each overtaken record with the one that overtook it */
function reordered(traces: readonly Trace[], upserts: readonly number[] = []) {
  const outside = new Map<string, unknown>()
  const records = { 'steps-0': [1, 2, 3, 4].map(id => ({ id, offset: id, key: id < 4 ? 'a' : 'b' })) }
  DRAINED_LOG.set(outside, { records } as unknown as DrainedLog)
  TRACES.set(outside, [...traces])
  for (const id of upserts)
    ROW_WRITES.of(outside).committed.push({
      table: 'parcels',
      ids: new Set([1_000_000 + id]),
      transactionIds: new Set([1_000_000 + id]),
      hasChanged: true,
      overwrites: true,
      time: 0,
    })
  const { findings } = checkKeyOrder({ feeds: [{ name: 'steps' }], ordered: true }, outside)
  return findings.map(({ records: both }) => both!.map(record => record!.offset))
}

const calls = (...ids: number[]): Trace[] => ids.map(id => ({ place: 'POST http://a', text: `100000${id}` }))
const sent = (id: number, partition: number): Trace => ({
  place: 'topic out',
  name: `out-${partition} at offset 0`,
  text: `100000${id}`,
})
const row = (id: number): Trace => ({ place: 'table parcels', text: `100000${id}`, row: {} })

it('takes a redelivery, or another key that comes first, for no reordering', () => {
  expect(reordered(calls(4, 1, 2, 3, 2, 3))).toEqual([])
  expect(reordered(calls(1, 3, 2, 3))).toEqual([[2, 3]])
})

it('compares records only within a partition', () => {
  expect(reordered([sent(2, 0), sent(1, 1)])).toEqual([])
  expect(reordered([sent(2, 0), sent(1, 0)])).toEqual([[1, 2]])
  expect(reordered([sent(2, 0), sent(1, 0), sent(1, 1)])).toEqual([])
})

it('demands that the last record of an upsert stays', () => {
  expect(reordered([row(3)], [1, 2, 3, 2, 3])).toEqual([])
  expect(reordered([row(2)], [1, 2, 3, 2])).toEqual([[2, 3]])
})
