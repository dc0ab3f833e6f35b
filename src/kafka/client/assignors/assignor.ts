/**
 * How the leader of a classic group assigns partitions to members (ConsumerPartitionAssignor). Pure: the same members
 * and topics give the same assignment.
 *
 * Unlike Kafka, racks are ignored.
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'

export type RebalanceProtocol = 'eager' | 'cooperative'

export interface AssignableMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly topics: readonly string[]
  readonly userData: Uint8Array | null
  readonly ownedPartitions: readonly TopicPartition[]
  /** The generation in which the member owned these partitions; -1: none. */
  readonly generationId: number
}

/** Partitions of each member, by member id. */
export type GroupAssignment = Map<string, TopicPartition[]>

export interface Assignor {
  readonly name: string
  readonly protocols: readonly RebalanceProtocol[]
  /** Data for the group leader that a member adds to its subscription. */
  userData?(owned: readonly TopicPartition[], generationId: number): Uint8Array
  /** `partitionCounts`: topics without an entry do not exist. */
  assign(partitionCounts: ReadonlyMap<string, number>, members: readonly AssignableMember[]): GroupAssignment
}

/**
 * Static members come first, by instance id, so that a restart does not change their position (MemberInfo#compareTo).
 */
export function compareMembers(a: AssignableMember, b: AssignableMember): number {
  if (a.groupInstanceId !== null && b.groupInstanceId !== null) return compare(a.groupInstanceId, b.groupInstanceId)
  if (a.groupInstanceId !== null) return -1
  if (b.groupInstanceId !== null) return 1
  return compare(a.memberId, b.memberId)
}

export function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

export function emptyAssignment(members: readonly AssignableMember[]): GroupAssignment {
  return new Map(members.map(({ memberId }) => [memberId, []]))
}

/** Every existing partition of the subscribed topics, by topic and number. */
export function wantedPartitions(
  partitionCounts: ReadonlyMap<string, number>,
  members: readonly AssignableMember[],
): TopicPartition[] {
  const topics = [...new Set(members.flatMap(member => member.topics))].sort(compare)
  return topics.flatMap(topic =>
    Array.from({ length: partitionCounts.get(topic) ?? 0 }, (_, partition) => ({ topic, partition })),
  )
}
