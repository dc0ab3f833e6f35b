/** Tests when the tracker considers the work on an input record or request to be finished. */
import { expect, it } from 'vitest'
import { ExpectedWrites } from '../../../src/trial/process/traffic/expected-writes.ts'
import { RecordTracker } from '../../../src/trial/process/traffic/record-tracker.ts'

it('a request whose record the service consumes itself is finished only when that record is committed', () => {
  let now = 1
  const tracker = new RecordTracker(
    () => now,
    () => 'accepted',
  )
  const state = () => [tracker.acknowledgedAt(7), tracker.isFinished(7), [...tracker.consumersOf(7)]]
  tracker.add(7, 'POST /bookings', { isRequest: true })
  tracker.addMessage(7, { point: 'after Request', kind: 'fetch', protocol: 'http', acks: undefined, host: 'client-3' })
  tracker.observe({ kind: 'service-responded', id: 7, status: 202, phase: 'accepted', source: null })
  expect(state()).toEqual([1, false, []])

  tracker.noteOffset(7, 'booked-0', 0)
  tracker.addMessage(7, { point: 'after Fetch', kind: 'fetch', protocol: 'kafka', acks: undefined, host: 'client-4' })
  expect(state()).toEqual([undefined, false, ['client-4']])

  now = 2
  const offsets = [{ topic: 'booked', partition: 0, offset: 1 }]
  tracker.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
  expect(state()).toEqual([2, true, ['client-4']])
})

it.each([
  [true, 2, false],
  [true, 0, true],
  [false, 2, true],
])(
  'if a cache combines writes (%s) and another record is written at time %i, a write is missing: %s',
  (combinesWrites, writtenAt, hasMissingWrite) => {
    let now = writtenAt
    const tracker = new RecordTracker(() => now)
    const message = { protocol: 'kafka', acks: -1, host: 'client-3' } as const
    for (const id of [7, 8]) tracker.add(id, 'bids')
    tracker.addMessage(7, { ...message, point: 'after Produce best', kind: 'write' })
    now = 1
    tracker.noteOffset(8, 'bids-0', 0)
    tracker.addMessage(8, { ...message, point: 'after Fetch bids', kind: 'fetch' })
    now = 3
    tracker.addMessage(8, { ...message, point: 'after OffsetCommit', kind: 'commit' })
    const offsets = [{ topic: 'bids', partition: 0, offset: 1 }]
    tracker.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
    expect(Object.assign(new ExpectedWrites(tracker, [7]), { combinesWrites }).hasMissingWrite(8)).toBe(hasMissingWrite)
  },
)
