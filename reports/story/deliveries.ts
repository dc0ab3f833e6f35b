/** Lists each delivery of a record or HTTP request to a service's process, with the start and end of its processing. */
import { groupBy } from '../../src/base/group-by.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { PartitionOffset } from './find-subject.ts'
import { isHarness } from './relevant-events.ts'
import { type TracedEvent, observedEvents, idsIn, isSameProcess, processOf } from './observed-events.ts'
import type { ObservedRun } from './operation-log.ts'

export interface ServiceInput {
  readonly id: string
  /** A name such as `record 1000017` or `request 1000017`. */
  readonly name: string
}

/** The period during which one process was handling a record or a request. */
export interface InputDelivery {
  readonly input: ServiceInput
  /** The record's partition and offset, or undefined for an HTTP request. */
  readonly record: PartitionOffset | undefined
  /** The input's own id, followed by all ids in its contents. */
  readonly ids: readonly string[]
  /** Identifies the topic and the consuming program, because a downstream program may get a record with the same id. */
  readonly route: string
  readonly start: TracedEvent<'client-polled'> | TracedEvent<'service-requested'>
  /** The index of the event that ends the delivery: its commit, its response, or a redelivery to the same process. */
  readonly endIndex: number
  /** The previous delivery of this id on the same route. */
  readonly previous: InputDelivery | undefined
}

type Start = Pick<InputDelivery, 'record' | 'ids' | 'start'> & { readonly id: string; readonly source: string }

/** Returns the deliveries in chronological order. */
export function deliveriesIn(run: ObservedRun): InputDelivery[] {
  const { timeline, trace, programs } = run
  const starts = startsIn(run)
  const byId = groupBy(starts, ({ id }) => id)
  const commits = groupBy(observedEvents('service-commits', 'call', timeline, trace), processOf)
  const responses = groupBy(observedEvents('service-responded', 'call', timeline, trace), ({ data }) => String(data.id))
  const writers = new Map<string, ServiceInput>()
  const latest = new Map<string, InputDelivery>()
  return starts.map(({ id, source, record, ids, start }) => {
    const isLater = (one: Start['start'] | TracedEvent<'service-responded'>) =>
      one.index > start.index && isSameProcess(one, start)
    const isPassed = (at: { topic: string; partition: number; offset: number }): boolean =>
      at.offset > record!.offset && partitionName(at.topic, at.partition) === record!.partition
    const end = record
      ? commits.get(processOf(start))?.find(({ index, data }) => index > start.index && data.offsets.some(isPassed))
      : responses.get(id)?.find(isLater)
    const again = byId.get(id)!.find(one => one.source === source && isLater(one.start))
    const writer = writers.get(id) ?? { id, name: `${record ? 'record' : 'request'} ${id}` }
    const route = `${source} ${programs?.get(start.event.host) ?? ''}`
    const until = Math.min(end?.index ?? Infinity, again?.start.index ?? Infinity)
    const delivery = {
      input: writer,
      record,
      ids,
      route,
      start,
      endIndex: until,
      previous: latest.get(`${id} ${route}`),
    }
    writers.set(id, writer)
    latest.set(`${id} ${route}`, delivery)
    return delivery
  })
}

function startsIn({ timeline, trace, inputs = [] }: ObservedRun): Start[] {
  const sent = new Map(inputs.map(({ id, record: place }) => [`${place?.partition} ${place?.offset}`, String(id)]))
  const records = observedEvents('client-polled', 'polled', timeline, trace)
    .filter(({ data, event }) => data.isFetched === true && !isHarness(event.host))
    .flatMap(start =>
      start.data.partitions.flatMap(({ topic, partition: number, firstOffset, lastOffset }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth): Start[] => {
          const record = { partition: partitionName(topic, number), offset: firstOffset + nth }
          const carried = idsIn(timeline.partitions[record.partition]?.records[record.offset] ?? '')
          // A record's own id is its largest, because ids increase and a record can refer only to earlier ones.
          const id = sent.get(`${record.partition} ${record.offset}`) ?? carried.toSorted().at(-1)
          return id === undefined ? [] : [{ id, source: topic, record, ids: [id, ...carried], start }]
        }).flat(),
      ),
    )
  const requests = observedEvents('service-requested', 'call', timeline, trace).map((start): Start => {
    const { id, path, body, headers = [] } = start.data
    const ids = [String(id), ...idsIn([path, body, ...headers].join(' '))]
    return { id: String(id), source: '', record: undefined, ids, start }
  })
  return [...records, ...requests].sort((a, b) => a.start.index - b.start.index)
}
