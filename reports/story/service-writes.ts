/** Finds the output records and HTTP calls of a service that contain the id of an input record. */
import { partitionName } from '../../src/base/partition-name.ts'
import { sinkName } from '../../src/base/sink-name.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { refusalOf } from '../trace/words/services.ts'
import type { PartitionOffset } from './find-subject.ts'
import { producerText } from './leader-appends.ts'
import { type Copy, copiesOf } from './stored-copies.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'

export interface ServiceWrite {
  readonly index: number
  readonly event: TimelineEvent
  /** Identifies the operation without its values. A write with the same `work` and source line is a repeat. */
  readonly work: string
  /** The sink as findings name it, such as `topic bills`, `table bills` or `POST https://example.com/bills/{id}`. */
  readonly place: string
  /** Returns the words after the host's name, such as `writes record 17 again: it is stored in bills-0 at offset 7`. */
  readonly text: (name: string, again: string) => string
  /** Whether the write took effect. */
  readonly isDone: boolean
  /** Whether the database responded that there was nothing to change. */
  readonly isUnchanged?: boolean
  /** The power failure that lost the write after its commit. */
  readonly loss?: Fact<'machine-crash-loss'> | undefined
}

interface Send extends Fact<'service-sent'> {
  /** The partitions to which the request sends a record with the id. */
  readonly places: readonly string[]
  /** The brokers' acknowledgements of the request. */
  readonly confirmed: readonly Fact<'service-stored'>[]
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
  const calls = factsOf('service-called', 'call', timeline, trace)
    .filter(({ data: { url, body, uncut = body, headers = [] } }) =>
      [url, uncut, ...headers].some(text => hasName(text, id)),
    )
    .map(({ index, event, data: { method, url, status = 200, isRefused } }): ServiceWrite => ({
      index,
      event,
      work: `${method} ${url.replace(/\?.*/s, '')}`,
      place: `${method} ${url.replace(/\?.*/s, '').replaceAll(id, '{id}')}`,
      text: (name, again) => `calls ${method} ${url} for ${name}${again}${refusalOf(status, isRefused)}`,
      isDone: refusalOf(status, isRefused) === '',
    }))
  const told = copies.filter(copy => copy.fate !== 'lost' || sends.some(send => hasConfirmed(send, copy)))
  const unstored = sends.filter(({ places }) => places.every(place => told.every(copy => copy.partition !== place)))
  return [
    ...told.flatMap(copy => storedBy(copy, told, sends)),
    ...unstored.slice(-1).map(unstoredWrite),
    ...calls,
  ].sort((a, b) => a.index - b.index)
}

function sendsWith(id: string, timeline: Timeline, trace: ColumnarTrace): Send[] {
  const stored = factsOf('service-stored', 'call', timeline, trace)
  return factsOf('service-sent', 'call', timeline, trace).flatMap(send => {
    const places = send.data.batches
      .filter(({ records }) => records.some(text => hasName(text, id)))
      .map(({ topic, partition }) => partitionName(topic, partition))
    if (places.length === 0) return []
    const confirmed = stored.filter(one => one.data.id === send.data.id && processOf(one) === processOf(send))
    return [{ ...send, places, confirmed }]
  })
}

const hasConfirmed = ({ event, confirmed }: Send, { partition, offset, time }: Copy): boolean =>
  event.time <= time &&
  confirmed.some(
    ({ event: answer, data }) =>
      answer.time >= time &&
      partitionName(data.topic, data.partition) === partition &&
      data.firstOffset <= offset &&
      data.lastOffset >= offset,
  )

const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

const FATES: Readonly<Record<Copy['fate'], (place: string) => string>> = {
  stored: place => `it is stored in ${place}`,
  lost: place => `it was stored in ${place}, and then lost`,
  aborted: place => `it is stored in ${place}, but its transaction is aborted`,
  open: place => `it is stored in ${place}, but its transaction is never committed`,
}

function storedBy(copy: Copy, all: readonly Copy[], sends: readonly Send[]): ServiceWrite[] {
  const { partition, offset, time, fate } = copy
  // Prefer a match by acknowledgement, because the requests of several processes may arrive out of order.
  const send =
    sends.find(one => hasConfirmed(one, copy)) ??
    sends.findLast(one => one.event.time <= time && one.places.includes(partition))
  if (send === undefined) return []
  const { index, event } = send
  const work = topicOf(partition)
  const producer = all.some(other => other !== copy && topicOf(other.partition) === work) ? producerText(copy) : ''
  const text = (name: string, again: string): string =>
    `writes ${name}${again}: ${FATES[fate](`${partition} at offset ${offset}${producer}`)}`
  return [{ index, event, work, place: sinkName('topic', work), text, isDone: fate === 'stored' }]
}

const unstoredWrite = ({ index, event, places }: Send): ServiceWrite => ({
  index,
  event,
  work: places.map(topicOf).join(' '),
  place: sinkName('topic', topicOf(places[0]!)),
  text: (name, again) => `sends ${name}${again} to ${places.join(', ')}, but no broker stores it`,
  isDone: false,
})
