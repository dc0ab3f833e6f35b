/** A request whose record the service consumes itself is acknowledged twice: by the response, and by a commit. */
import { expect, it } from 'vitest'
import { RecordTracker } from '../../../src/subjects/process/record-tracker.ts'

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
