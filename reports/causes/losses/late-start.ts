/** Detects a consumer that skipped an uncommitted record because it started at a later offset. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { containsRecord } from '../../story/find-subject.ts'
import { commitAfter } from '../../story/service/service-commits.ts'
import { isHarness } from '../../story/host-names.ts'
import { observedEvents } from '../../story/observed-events.ts'
import { claim } from '../proofs.ts'
import type { FoundCause, DetectorContext } from '../detector.ts'

/** Lists the times when a process of the service started to read this partition without using a committed offset. */
function startsIn(partition: string, { timeline, trace }: DetectorContext) {
  const unasked = observedEvents('service-begins-at-end', 'note', timeline, trace)
    .filter(({ data }) => data.partition === partition)
    .map(fact => ({ ...fact, beganAt: fact.data.offset, why: 'without asking for the committed offset' }))
  const resets = observedEvents('client-position-reset', 'polled', timeline, trace)
    .filter(({ data }) => data.reason === 'initial' && partitionName(data.topic, data.partition) === partition)
    .map(fact => ({ ...fact, beganAt: fact.data.to, why: 'because its group had no committed offset' }))
  return [...unasked, ...resets].filter(({ event }) => !isHarness(event.host))
}

export function lateStart(
  record: { id: number; partition: string; offset: number },
  context: DetectorContext,
): FoundCause[] {
  const { id, partition, offset } = record
  const { reads, timeline, trace } = context
  const starts = startsIn(partition, context)
  const own = reads.filter(read => containsRecord(read, record))
  const start = starts.find(({ beganAt, index }) => beganAt > offset && own.every(read => read.index < index))
  if (start === undefined || own.some(read => commitAfter(read, record, timeline, trace) !== undefined)) return []
  // One program may follow the end of a topic on purpose, while another one has lost the record.
  const hasOtherReader = reads.some(
    ({ data, event }) =>
      data.partitions.some(one => partitionName(one.topic, one.partition) === partition) &&
      !starts.some(other => other.event.host === event.host),
  )
  if (hasOtherReader) return []
  const { beganAt, why, event } = start
  const text = `${context.nameOf(event.host)} began to read ${partition} at offset ${beganAt}, after record ${id}, ${why}.`
  return [claim(causeOf('begins-at-end', text, { id, partition, offset, beganAt }, event.source), start)]
}
