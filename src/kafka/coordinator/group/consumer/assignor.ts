/** Input and output of the assignors on the broker (Kafka: ConsumerGroupPartitionAssignor, GroupSpec). */
import type { Assignment } from './assignment.ts'

export interface AssignedMember {
  readonly memberId: string
  readonly instanceId: string | null
  /** Sorted ids of the existing topics that the member subscribes to. */
  readonly topicIds: readonly string[]
  /** The member's previous target assignment. */
  readonly current: Assignment
}

export interface ServerAssignor {
  readonly name: string
  /** Assigns each partition of a subscribed topic to one of its subscribers. `members` are in order of joining. */
  assign(members: readonly AssignedMember[], partitionCounts: ReadonlyMap<string, number>): Map<string, Assignment>
}

/** Whether all members subscribe to the same topics. */
export function isHomogeneous(members: readonly AssignedMember[]): boolean {
  const first = members[0]
  return (
    first === undefined ||
    members.every(
      ({ topicIds }) =>
        topicIds.length === first.topicIds.length && topicIds.every((id, i) => id === first.topicIds[i]),
    )
  )
}
