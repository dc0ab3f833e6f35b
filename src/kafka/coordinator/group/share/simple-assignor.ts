/**
 * The assignor of share groups (Kafka: SimpleAssignor). Each partition gets a reader, each member gets a partition, and
 * as few members as possible share a partition. If subscriptions differ, each topic is assigned separately.
 *
 * Unlike Kafka's assignor, it ignores the current assignment, so more partitions may move. This is safe at any time: a
 * partition may have several readers, so a new reader need not wait until another member revokes the partition.
 */
import { assignmentOf } from '../consumer/assignment.ts'
import type { Assignment, TopicPartitions } from '../consumer/assignment.ts'

export interface ShareSubscriber {
  readonly memberId: string
  /** Sorted ids of subscribed topics that have partitions to assign. */
  readonly topicIds: readonly string[]
}

/** `members` are in order of joining. */
export function assignShares(members: readonly ShareSubscriber[], partitions: Assignment): Map<string, Assignment> {
  const given = new Map<string, TopicPartitions[]>(members.map(({ memberId }) => [memberId, []]))
  // Gives partitions to readers in turn. The shorter list begins again until the longer list is used up.
  const hand = (
    readers: readonly ShareSubscriber[],
    all: readonly (readonly [topicId: string, partition: number])[],
  ): void => {
    if (readers.length === 0 || all.length === 0) return
    for (let turn = 0; turn < Math.max(readers.length, all.length); turn++) {
      const [topicId, partition] = all[turn % all.length]!
      given.get(readers[turn % readers.length]!.memberId)!.push({ topicId, partitions: [partition] })
    }
  }
  const first = members[0]
  const isHomogeneous =
    first !== undefined && members.every(({ topicIds }) => topicIds.join() === first.topicIds.join())
  if (isHomogeneous)
    hand(
      members,
      first.topicIds.flatMap(topicId => partitionsOf(partitions, topicId)),
    )
  else
    for (const topicId of partitions.keys())
      hand(
        members.filter(({ topicIds }) => topicIds.includes(topicId)),
        partitionsOf(partitions, topicId),
      )
  return new Map([...given].map(([memberId, topics]) => [memberId, assignmentOf(topics)]))
}

function partitionsOf(partitions: Assignment, topicId: string): (readonly [string, number])[] {
  return (partitions.get(topicId) ?? []).map(partition => [topicId, partition] as const)
}
