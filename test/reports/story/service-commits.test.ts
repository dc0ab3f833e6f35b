/** Tests which offset commit a story attributes to a read of a record. */
import { expect, it } from 'vitest'
import type { PartitionOffset } from '../../../reports/story/find-subject.ts'
import { commitAfter } from '../../../reports/story/service/service-commits.ts'
import { observedEvents } from '../../../reports/story/observed-events.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from './service-trace.ts'

it('commitAfter does not attribute the confirmation of a later commit to a rejected one', () => {
  const request = 'commit offsets for group billing'
  const offsets = [{ topic: 'orders', partition: 0, offset: 9 }]
  const { trace } = new ServiceTrace()
    .read(1_000_000, 'client-3', 4)
    .commit(1_100_000, 'client-3', 5, null)
    .observe(1_200_000, 'client-3', { kind: 'service-refused', request, error: 'NOT_COORDINATOR', source: null })
    .read(2_000_000, 'client-3', 4)
    .commit(2_100_000, 'client-3', 9, null)
    .observe(2_200_000, 'client-3', {
      kind: 'client-committed',
      groupId: 'billing',
      memberId: 'm',
      generationId: 2,
      offsets,
    })
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const [first, second] = observedEvents('client-polled', 'polled', timeline, trace)
  const record = { partition: 'orders-0', offset: 4 } as PartitionOffset
  expect(commitAfter(first!, record, timeline, trace, second!.index)).toMatchObject({
    offset: 5,
    isConfirmed: false,
    error: 'NOT_COORDINATOR',
  })
  expect(commitAfter(second!, record, timeline, trace)).toMatchObject({ offset: 9, isConfirmed: true })
})
