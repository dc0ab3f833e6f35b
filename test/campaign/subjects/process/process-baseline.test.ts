/** What is learned from the experiments without faults. */
import { expect, it } from 'vitest'
import { processBaselineOf } from '../../../../src/campaign/subjects/process/process-baseline.ts'
import { RecordTracker } from '../../../../src/campaign/subjects/process/record-tracker.ts'

it('holds a write for the whole period of automatic commits, whenever the record came', () => {
  let now = 0
  const ways = new RecordTracker(() => now * 1_000)
  for (const [id, fetchedAt, committedAt] of [
    [1, 4_500, 5_000],
    [2, 8_000, 10_000],
  ] as const) {
    ways.add(id, 'orders')
    ways.noteOffset(id, 'orders-0', id)
    now = fetchedAt
    ways.addMessage(id, {
      point: 'after Fetch orders',
      kind: 'fetch',
      protocol: 'kafka',
      acks: undefined,
      host: 'client-3',
    })
    now = committedAt
    const offsets = [{ topic: 'orders', partition: 0, offset: id + 1 }]
    ways.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
  }
  expect(processBaselineOf(ways, [2], 0).commitMs).toBe(5_000)
})
