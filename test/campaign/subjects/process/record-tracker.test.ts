/** A request whose record the service consumes itself is acknowledged twice: by the response, and by a commit. */
import { expect, it } from 'vitest'
import { Expectations } from '../../../../src/campaign/subjects/process/expectations.ts'
import { RecordTracker } from '../../../../src/campaign/subjects/process/record-tracker.ts'

it('takes neither the response for the commit of a record, nor for the end of the work', () => {
  let now = 1
  const tracker = new RecordTracker(
    () => now,
    () => 'accepted',
  )
  const state = () => [tracker.acknowledgedAt(7), tracker.isFinal(7), [...tracker.consumersOf(7)]]
  tracker.add(7, 'POST /bookings', { isRequest: true })
  tracker.pass(7, { point: 'after Request', kind: 'fetch', protocol: 'http', acks: undefined, host: 'client-3' })
  tracker.observe({ kind: 'service-responded', id: 7, status: 202, phase: 'accepted', source: null })
  expect(state()).toEqual([1, false, []])

  tracker.liesAt(7, 'booked-0', 0)
  tracker.pass(7, { point: 'after Fetch', kind: 'fetch', protocol: 'kafka', acks: undefined, host: 'client-4' })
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
])('waits for no write that a cache (%s) has combined with one at time %i', (combinesWrites, writtenAt, isLacking) => {
  let now = writtenAt
  const tracker = new RecordTracker(() => now)
  const message = { protocol: 'kafka', acks: -1, host: 'client-3' } as const
  for (const id of [7, 8]) tracker.add(id, 'bids')
  tracker.pass(7, { ...message, point: 'after Produce best', kind: 'write' })
  now = 1
  tracker.liesAt(8, 'bids-0', 0)
  tracker.pass(8, { ...message, point: 'after Fetch bids', kind: 'fetch' })
  now = 3
  tracker.pass(8, { ...message, point: 'after OffsetCommit', kind: 'commit' })
  const offsets = [{ topic: 'bids', partition: 0, offset: 1 }]
  tracker.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
  expect(Object.assign(new Expectations(tracker, [7]), { combinesWrites }).isLacking(8)).toBe(isLacking)
})
