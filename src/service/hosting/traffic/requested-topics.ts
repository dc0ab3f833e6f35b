/**
 * Notes which topics and groups a service names in its requests to Kafka. `trial init` learns from them the names that
 * it cannot find in the source code.
 */
import { decodeSubscription } from '../../../kafka/protocol/consumer-protocol.ts'
import { unlessMalformed } from '../../../kafka/wire/tap/decode.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'

/** This is plain data and not a class, because the config file may have loaded this package a second time. */
export interface RequestedTopics {
  /** The topics that the service subscribed to or fetched. */
  readonly reads: Set<string>
  readonly writes: Set<string>
  /** The topics in Metadata requests. If they do not exist and are not auto-created, a client gets no further. */
  readonly lookedUp: Set<string>
  readonly groups: Set<string>
}

export const noRequestedTopics = (): RequestedTopics => ({
  reads: new Set(),
  writes: new Set(),
  lookedUp: new Set(),
  groups: new Set(),
})

/** @param topicOf returns the name for a topic id, which newer requests carry instead of the name */
export function noteTopics(
  { reads, writes, lookedUp, groups }: RequestedTopics,
  topicOf: (id: string) => string | undefined,
): Subscriber {
  const add = (into: Set<string>, name: string | null | undefined, id?: string): void => {
    const known = name || (id === undefined ? undefined : topicOf(id))
    if (known) into.add(known)
  }
  return {
    metadata: ({ request }) => request.topics?.forEach(({ name }) => add(lookedUp, name)),
    fetch: ({ request }) => request.topics.forEach(({ topic, topicId }) => add(reads, topic, topicId)),
    produce: ({ request }) => request.topicData.forEach(({ name, topicId }) => add(writes, name, topicId)),
    joinGroup({ request: { groupId, protocols } }) {
      add(groups, groupId)
      for (const { metadata } of protocols)
        for (const topic of unlessMalformed(() => decodeSubscription(metadata))?.topics ?? []) add(reads, topic)
    },
    consumerGroupHeartbeat({ request: { groupId, subscribedTopicNames } }) {
      add(groups, groupId)
      for (const topic of subscribedTopicNames ?? []) add(reads, topic)
    },
  }
}
