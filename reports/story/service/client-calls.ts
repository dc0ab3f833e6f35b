/** Lists the calls with which a service controls its consumer, and the commits that brokers have confirmed. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { attemptsIn } from './attempts.ts'
import type { ServiceRun } from './service-run.ts'
import type { PartitionOffset } from '../find-subject.ts'
import type { ServiceCommit } from './service-commits.ts'
import { type EventOfProcess, type TracedEvent, isSameProcess, observedEvents } from '../observed-events.ts'

type FetchCall = TracedEvent<'service-controls-fetch'>

/** Returns the service's calls of pause(), resume() and seek(). */
export const fetchControlCalls = ({ timeline, trace }: ServiceRun): readonly FetchCall[] =>
  observedEvents('service-controls-fetch', 'call', timeline, trace)

/** A client that is told to stop may take this long, and get errors meanwhile. */
export const SHUTDOWN_US = 20_000_000

/** Returns the calls of disconnect() after which a process has gone on: it made a request, or did not end. */
export function earlyDisconnects({ timeline, trace }: ServiceRun): TracedEvent<'service-disconnects'>[] {
  const stops = observedEvents('process-stopped', 'stopped', timeline, trace)
  const requests = attemptsIn(timeline, trace)
  return observedEvents('service-disconnects', 'call', timeline, trace).filter(
    call =>
      (stops.find(stop => isSameProcess(stop, call))?.event.time ?? timeline.end) - call.event.time >= SHUTDOWN_US ||
      requests.some(one => one.index > call.index && isSameProcess(one, call)),
  )
}

/** Whether this is a pause of which the process resumes no partition afterwards. */
export function isNeverResumed(pause: FetchCall, run: ServiceRun): boolean {
  const isResume = ({ data: { call, groupId, topic }, ...other }: FetchCall): boolean =>
    call === 'resume' &&
    other.index > pause.index &&
    isSameProcess(other, pause) &&
    groupId === pause.data.groupId &&
    topic === pause.data.topic
  return pause.data.call === 'pause' && !fetchControlCalls(run).some(isResume)
}

/**
 * Returns whether the call affects a partition such as `orders-0`. A call without partitions affects its whole topic.
 */
export const appliesTo = ({ data: { topic, partitions } }: FetchCall, name: string): boolean =>
  partitions?.some(partition => partitionName(topic, partition) === name) ??
  name.slice(0, name.lastIndexOf('-')) === topic

/** Returns the store that put a record into a commit after `read`, unless that commit had offsets of its own. */
export function storeFor(
  commit: ServiceCommit,
  read: EventOfProcess,
  record: PartitionOffset,
  { timeline, trace }: ServiceRun,
): EventOfProcess | undefined {
  const isOfCommit = (one: EventOfProcess & { readonly data: { readonly groupId: string } }): boolean =>
    one.index < commit.index && one.data.groupId === commit.data.groupId && isSameProcess(one, commit)
  const store = observedEvents('service-stores-offset', 'call', timeline, trace).find(
    one =>
      one.index > read.index &&
      isOfCommit(one) &&
      partitionName(one.data.topic, one.data.partition) === record.partition &&
      one.data.offset > record.offset,
  )
  const isOfStored = observedEvents('service-commits-stored', 'call', timeline, trace).some(
    call => isOfCommit(call) && call.index > (store?.index ?? Infinity),
  )
  return isOfStored || (commit.data.source === null && commit.data.transactionalId === null) ? store : undefined
}

/** Returns the commits that brokers have confirmed, with one entry for each partition. */
export const confirmedCommits = ({ timeline, trace }: ServiceRun) =>
  observedEvents('client-committed', 'committed-offset', timeline, trace).flatMap(
    ({ data: { groupId, offsets }, ...processEvent }) =>
      offsets.map(({ topic, partition, offset }) => ({
        ...processEvent,
        groupId,
        offset,
        partition: partitionName(topic, partition),
      })),
  )
