/**
 * Notes which topics and groups a service names in its requests to Kafka. `trial init` learns from them the names that
 * it cannot find in the source code.
 */
import { decodeSubscription } from '../../../kafka/protocol/consumer-protocol.ts'
import { ErrorCode } from '../../../kafka/protocol/errors.ts'
import { unlessMalformed } from '../../../kafka/wire/tap/decode.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'

/** This is plain data and not a class, because the config file may have loaded this package a second time. */
export interface RequestedTopics {
  /** The topics that the service subscribed to or fetched. */
  readonly reads: Set<string>
  readonly writes: Set<string>
  /** The topics in Metadata requests. If they do not exist and are not auto-created, a client gets no further. */
  readonly lookedUp: Set<string>
  /** The topics that did not exist when the service last looked them up, and that it has not created since. */
  readonly missing: Set<string>
  readonly groups: Set<string>
}

export const noRequestedTopics = (): RequestedTopics => ({
  reads: new Set(),
  writes: new Set(),
  lookedUp: new Set(),
  missing: new Set(),
  groups: new Set(),
})

/** @param topicOf returns the name for a topic id, which newer requests carry instead of the name */
export function noteTopics(
  { reads, writes, lookedUp, missing, groups }: RequestedTopics,
  topicOf: (id: string) => string | undefined,
): Subscriber {
  const add = (into: Set<string>, name: string | null | undefined, id?: string): void => {
    const known = name || (id === undefined ? undefined : topicOf(id))
    if (known) into.add(known)
  }
  return {
    metadata({ request, onResponse }) {
      request.topics?.forEach(({ name }) => add(lookedUp, name))
      onResponse(({ topics }) => {
        for (const { name, errorCode } of topics)
          if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) add(missing, name)
          else missing.delete(name ?? '')
      })
    },
    createTopics: ({ request }) => request.topics.forEach(({ name }) => missing.delete(name)),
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
