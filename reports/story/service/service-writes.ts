/**
 * Finds the output records and HTTP calls of a service that contain the id of an input record. `service-queries.ts` does
 * the same for database statements.
 */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { sinkName } from '../../../src/base/names/sink-name.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import { refusalOf } from '../../trace/words/services.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type StoredCopy, copiesOf } from '../cluster/stored-copies.ts'
import { type TracedEvent, observedEvents, processOf } from '../observed-events.ts'

export interface ServiceWrite {
  /** The index of the write's event in the timeline. */
  readonly index: number
  readonly event: TimelineEvent
  /** The attempt without its values. A write with the same template and source line is a repeat. */
  readonly template: string
  /** The sink as findings name it, such as `topic bills`, `table bills` or `POST https://example.com/bills/{id}`. */
  readonly sink: string
  /** Whether the write took effect. */
  readonly isDone: boolean
  /** Whether the database responded that there was nothing to change. */
  readonly isUnchanged?: boolean
}

interface Send extends TracedEvent<'service-sent'> {
  /** The partitions to which the request sends a record with the id. */
  readonly partitions: readonly string[]
  /** The brokers' acknowledgements of the request. */
  readonly confirmed: readonly TracedEvent<'service-stored'>[]
}

/** Returns the writes in chronological order. Retries that store the record only once count as one write. */
export function writesFor(
  id: string,
  record: PartitionOffset,
  timeline: Timeline,
  trace: ColumnarTrace,
): ServiceWrite[] {
  const sends = sendsWith(id, timeline, trace)
  const copies = sends.length === 0 ? [] : copiesOf(id, record, timeline)
  const calls = observedEvents('service-called', 'call', timeline, trace)
    .filter(({ data: { url, body, uncut = body, headers = [] } }) =>
      [url, uncut, ...headers].some(text => hasName(text, id)),
    )
    .map(({ index, event, data: { method, url, status = 200, isRefused } }): ServiceWrite => ({
      index,
      event,
      template: `${method} ${url.replace(/\?.*/s, '')}`,
      sink: `${method} ${url.replace(/\?.*/s, '').replaceAll(id, '{id}')}`,
      isDone: refusalOf(status, isRefused) === '',
    }))
  // A copy that was lost before its acknowledgement is left out, because a retry may have replaced it.
  const shownCopies = copies.filter(copy => copy.outcome !== 'lost' || sends.some(send => hasConfirmed(send, copy)))
  const unstored = sends.filter(({ partitions }) =>
    partitions.every(partition => shownCopies.every(copy => copy.partition !== partition)),
  )
  return [
    ...shownCopies.flatMap(copy => writeOfCopy(copy, sends)),
    ...unstored.slice(-1).map(unstoredWrite),
    ...calls,
  ].sort((a, b) => a.index - b.index)
}

function sendsWith(id: string, timeline: Timeline, trace: ColumnarTrace): Send[] {
  const stored = observedEvents('service-stored', 'call', timeline, trace)
  return observedEvents('service-sent', 'call', timeline, trace).flatMap(send => {
    const partitions = send.data.batches
      .filter(({ records }) => records.some(text => hasName(text, id)))
      .map(({ topic, partition }) => partitionName(topic, partition))
    if (partitions.length === 0) return []
    const confirmed = stored.filter(
      acknowledgement => acknowledgement.data.id === send.data.id && processOf(acknowledgement) === processOf(send),
    )
    return [{ ...send, partitions, confirmed }]
  })
}

/** Returns whether a broker acknowledged the send with the offset of this copy. */
const hasConfirmed = ({ event, confirmed }: Send, { partition, offset, time }: StoredCopy): boolean =>
  event.time <= time &&
  confirmed.some(
    ({ event: acknowledgement, data }) =>
      acknowledgement.time >= time &&
      partitionName(data.topic, data.partition) === partition &&
      data.firstOffset <= offset &&
      data.lastOffset >= offset,
  )

const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

function writeOfCopy(copy: StoredCopy, sends: readonly Send[]): ServiceWrite[] {
  const { partition, time, outcome } = copy
  // Prefer a match by acknowledgement, because the requests of several processes may arrive out of order.
  const send =
    sends.find(request => hasConfirmed(request, copy)) ??
    sends.findLast(request => request.event.time <= time && request.partitions.includes(partition))
  if (send === undefined) return []
  const { index, event } = send
  const topic = topicOf(partition)
  return [{ index, event, template: topic, sink: sinkName('topic', topic), isDone: outcome === 'stored' }]
}

const unstoredWrite = ({ index, event, partitions }: Send): ServiceWrite => ({
  index,
  event,
  template: partitions.map(topicOf).join(' '),
  sink: sinkName('topic', topicOf(partitions[0]!)),
  isDone: false,
})
