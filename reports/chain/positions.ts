/** Finds the records of a chain that a reader's process never got, and where that process began to read instead. */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { msToUs } from '../../src/base/time.ts'
import type { PartitionOffset } from '../story/find-subject.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from '../story/observed-events.ts'
import { isInProcessOf } from './chain.ts'
import { type Effect, effectsOf, type Fetch } from './effects.ts'
import { isStoredFor, recordsOf, type Trail } from './trails.ts'

/** A process began to read a partition after a record of the chain. */
export interface LateStart extends EventOfProcess {
  readonly record: PartitionOffset
  /** The send that appended the record. */
  readonly write: Effect
  readonly offset: number
  /** Whether the consumer chose the end of the log, rather than an offset that its group had committed. */
  readonly isAtEnd: boolean
}

export const fetchesOf = (reader: Trail, partition: string, run: ServiceRun): Fetch[] =>
  effectsOf(run).filter(
    (one): one is Fetch => one.kind === 'fetch' && one.partition === partition && isInProcessOf(reader, one),
  )

/** A client drops the records that arrive after it has lost their partition. */
export const isDiscarded = (fetch: Fetch, { timeline, trace }: ServiceRun): boolean =>
  (observedEvents('client-rebalance', 'group', timeline, trace).findLast(
    one => one.index < fetch.index && isSameProcess(one, fetch) && one.event.about.includes(fetch.partition),
  )?.data.change ?? 'assigned') !== 'assigned'

/** A client that has been expelled learns it within this time after a fetch, from the heartbeat before its handler. */
const HEARTBEAT_US = msToUs(100)

/** Whether the process learned right after this fetch that it had lost the partition, and had not tried to commit. */
function isLostAtOnce(fetch: Fetch, { timeline, trace }: ServiceRun): boolean {
  const isNext = (one: EventOfProcess): boolean => one.index > fetch.index && isSameProcess(one, fetch)
  const next = observedEvents('client-rebalance', 'group', timeline, trace).find(
    one => isNext(one) && one.event.about.includes(fetch.partition),
  )
  if (next?.data.change !== 'lost' || next.event.time - fetch.event.time > HEARTBEAT_US) return false
  return !observedEvents('service-commits', 'call', timeline, trace).some(
    one => isNext(one) && one.index < next.index && one.data.groupId === next.data.groupId,
  )
}

/** The records that the trail has in a log at the end, each with its send. */
export const storedRecords = (trail: Trail) =>
  trail.links.flatMap(link =>
    link.effect.kind === 'send' && link.effect.outcome === 'done'
      ? recordsOf(link, trail).map(record => ({ record, write: link.effect }))
      : [],
  )

/** Returns undefined if the reader's process has got all records of `writer` in the partitions that it reads. */
export function lateStartOf(reader: Trail, writer: Trail, run: ServiceRun): LateStart | undefined {
  if (reader !== writer && isStoredFor([reader], writer.links)) return undefined
  const { timeline, trace } = run
  const { until } = reader.origin.operation!
  const starts = [
    ...observedEvents('client-position-reset', 'polled', timeline, trace)
      .filter(({ data }) => data.reason === 'initial')
      .map(({ data, ...observed }) => ({
        ...observed,
        partition: partitionName(data.topic, data.partition),
        offset: data.to,
        line: data.source,
      })),
    ...observedEvents('service-begins-at-end', 'note', timeline, trace).map(({ data, ...observed }) => ({
      ...observed,
      ...data,
      line: undefined,
    })),
  ].filter(one => isInProcessOf(reader, one) && one.index < until)
  for (const { record, write } of storedRecords(writer)) {
    const fetches = fetchesOf(reader, record.partition, run).filter(({ index }) => index < until)
    const reset = starts.find(({ partition, offset }) => partition === record.partition && offset > record.offset)
    const isDropped = (fetch: Fetch) => isDiscarded(fetch, run) || (reset !== undefined && isLostAtOnce(fetch, run))
    if (fetches.some(fetch => fetch.hasBrought(record) && !isDropped(fetch))) continue
    if (reset !== undefined) {
      // The client looks up the end by itself. If its subscription is not known, the line that runs it is shown.
      const source = reset.line ?? fetchesOf(reader, record.partition, run)[0]?.event.source ?? reset.event.source
      return { ...reset, event: { ...reset.event, source }, record, write, isAtEnd: true }
    }
    const next = fetches.find(({ firstOffset }) => firstOffset > record.offset)
    if (next !== undefined) return { ...next, record, write, offset: next.firstOffset, isAtEnd: false }
  }
  return undefined
}
