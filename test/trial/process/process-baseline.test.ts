/** Tests what the baseline, a run without faults, learns about the timing of a service. */
import { expect, it } from 'vitest'
import { processBaselineOf } from '../../../src/trial/process/traffic/process-baseline.ts'
import { RecordTracker } from '../../../src/trial/process/traffic/record-tracker.ts'

it('the baseline measures the whole auto-commit interval, even if a record arrives in the middle of it', () => {
  let now = 0
  const tracker = new RecordTracker(() => now * 1_000)
  for (const [id, fetchedAt, committedAt] of [
    [1, 4_500, 5_000],
    [2, 8_000, 10_000],
  ] as const) {
    tracker.add(id, 'orders')
    tracker.noteOffset(id, 'orders-0', id)
    now = fetchedAt
    tracker.addMessage(id, {
      point: 'after Fetch orders',
      kind: 'fetch',
      protocol: 'kafka',
      acks: undefined,
      host: 'client-3',
    })
    now = committedAt
    const offsets = [{ topic: 'orders', partition: 0, offset: id + 1 }]
    tracker.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
  }
  expect(processBaselineOf(tracker, [2], 0).commitMs).toBe(5_000)
})
