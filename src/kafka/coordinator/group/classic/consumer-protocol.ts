/**
 * Reads the parts of the consumer protocol that the coordinator needs: the topics in a member's subscription, and the
 * partitions in its assignment (for observers only). Everything else is opaque to the coordinator.
 *
 * Skips the version number, and reads only the fields of version 0, with which every version begins (Kafka:
 * ClassicGroup#computeSubscribedTopics).
 */
import { partitionName } from '../../../../base/names/partition-name.ts'
import { compiledMessage } from '../../../protocol/codec.ts'
import type { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from '../../../protocol/generated/types.ts'
import { DecodeError, Reader } from '../../../protocol/wire.ts'

/** Returns undefined when a subscription cannot be decoded. */
export function subscribedTopicsOf(subscriptions: readonly Uint8Array[]): ReadonlySet<string> | undefined {
  const topics = new Set<string>()
  try {
    for (const bytes of subscriptions) {
      const reader = new Reader(bytes)
      reader.int16()
      const subscription = compiledMessage('ConsumerProtocolSubscription', 0).decode(
        reader,
      ) as ConsumerProtocolSubscription
      for (const topic of subscription.topics) topics.add(topic)
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return undefined
  }
  return topics
}

/** Partitions as `topic-index`; empty when the assignment cannot be decoded. */
export function assignedPartitionsOf(assignment: Uint8Array): string[] {
  if (assignment.length === 0) return []
  try {
    const reader = new Reader(assignment)
    reader.int16()
    const { assignedPartitions } = compiledMessage('ConsumerProtocolAssignment', 0).decode(
      reader,
    ) as ConsumerProtocolAssignment
    return assignedPartitions.flatMap(({ topic, partitions }) => partitions.map(index => partitionName(topic, index)))
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return []
  }
}
