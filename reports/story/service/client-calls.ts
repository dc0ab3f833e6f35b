/** Lists the calls with which a service controls its consumer, and the commits that brokers have confirmed. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { ServiceRun } from './service-run.ts'
import { type TracedEvent, observedEvents } from '../observed-events.ts'

type FetchCall = TracedEvent<'service-controls-fetch'>

/** Returns the service's calls of pause(), resume() and seek(). */
export const fetchControlCalls = ({ timeline, trace }: ServiceRun): readonly FetchCall[] =>
  observedEvents('service-controls-fetch', 'call', timeline, trace)

/**
 * Returns whether the call affects a partition such as `orders-0`. A call without partitions affects its whole topic.
 */
export const appliesTo = ({ data: { topic, partitions } }: FetchCall, name: string): boolean =>
  partitions?.some(partition => partitionName(topic, partition) === name) ??
  name.slice(0, name.lastIndexOf('-')) === topic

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
