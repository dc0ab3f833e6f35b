/** Lists each delivery of a record or HTTP request to a service's process, with the start and end of its processing. */
import { groupBy } from '../../../src/base/group-by.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { isHarness } from '../host-names.ts'
import { type TracedEvent, observedEvents, idsIn, isSameProcess, processOf } from '../observed-events.ts'
import type { ObservedRun } from './attempt-log.ts'

/** A record or an HTTP request that a service has received. All its deliveries share one such object. */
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
  readonly topicAndProgram: string
  /** The fetch or the HTTP request with which the process received the input. */
  readonly start: TracedEvent<'client-polled'> | TracedEvent<'service-requested'>
  /**
   * The index of the event that ends the delivery: its commit, its response, or a redelivery to the same process. It is
   * Infinity if there is none.
   */
  readonly endIndex: number
  /** The previous delivery of this id from the same topic to the same program. */
  readonly previousDelivery: InputDelivery | undefined
}

/** The beginning of a delivery. `sourceTopic` is the record's topic, or empty for an HTTP request. */
type DeliveryStart = Pick<InputDelivery, 'record' | 'ids' | 'start'> & {
  readonly id: string
  readonly sourceTopic: string
}

/** Returns the deliveries in chronological order. */
export function deliveriesIn(run: ObservedRun): InputDelivery[] {
  const { timeline, trace, programs } = run
  const starts = startsIn(run)
  const byId = groupBy(starts, ({ id }) => id)
  const commits = groupBy(observedEvents('service-commits', 'call', timeline, trace), processOf)
  const responses = groupBy(observedEvents('service-responded', 'call', timeline, trace), ({ data }) => String(data.id))
  const inputs = new Map<string, ServiceInput>()
  const latest = new Map<string, InputDelivery>()
  return starts.map(({ id, sourceTopic, record, ids, start }) => {
    const isLater = (other: DeliveryStart['start'] | TracedEvent<'service-responded'>) =>
      other.index > start.index && isSameProcess(other, start)
    const isPastRecord = (commit: { topic: string; partition: number; offset: number }): boolean =>
      commit.offset > record!.offset && partitionName(commit.topic, commit.partition) === record!.partition
    const end = record
      ? commits.get(processOf(start))?.find(({ index, data }) => index > start.index && data.offsets.some(isPastRecord))
      : responses.get(id)?.find(isLater)
    const redelivery = byId.get(id)!.find(other => other.sourceTopic === sourceTopic && isLater(other.start))
    const input = inputs.get(id) ?? { id, name: `${record ? 'record' : 'request'} ${id}` }
    const topicAndProgram = `${sourceTopic} ${programs?.get(start.event.host) ?? ''}`
    const endIndex = Math.min(end?.index ?? Infinity, redelivery?.start.index ?? Infinity)
    const delivery = {
      input,
      record,
      ids,
      topicAndProgram,
      start,
      endIndex,
      previousDelivery: latest.get(`${id} ${topicAndProgram}`),
    }
    inputs.set(id, input)
    latest.set(`${id} ${topicAndProgram}`, delivery)
    return delivery
  })
}

function startsIn({ timeline, trace, inputs = [] }: ObservedRun): DeliveryStart[] {
  const idByOffset = new Map(inputs.map(({ id, record }) => [`${record?.partition} ${record?.offset}`, String(id)]))
  const records = observedEvents('client-polled', 'polled', timeline, trace)
    .filter(({ data, event }) => data.isFetched === true && !isHarness(event.host))
    .flatMap(start =>
      start.data.partitions.flatMap(({ topic, partition: number, firstOffset, lastOffset }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth): DeliveryStart[] => {
          const record = { partition: partitionName(topic, number), offset: firstOffset + nth }
          const containedIds = idsIn(timeline.partitions[record.partition]?.records[record.offset] ?? '')
          // A record's own id is its largest, because ids increase and a record can refer only to earlier ones.
          const id = idByOffset.get(`${record.partition} ${record.offset}`) ?? containedIds.toSorted().at(-1)
          return id === undefined ? [] : [{ id, sourceTopic: topic, record, ids: [id, ...containedIds], start }]
        }).flat(),
      ),
    )
  const requests = observedEvents('service-requested', 'call', timeline, trace).map((start): DeliveryStart => {
    const { id, path, body, headers = [] } = start.data
    const ids = [String(id), ...idsIn([path, body, ...headers].join(' '))]
    return { id: String(id), sourceTopic: '', record: undefined, ids, start }
  })
  return [...records, ...requests].sort((a, b) => a.start.index - b.start.index)
}
