/**
 * The state of a KIP-848 group, built from its records (Kafka: ConsumerGroup, ModernGroup).
 *
 *   group epoch       increases when a member joins, leaves or changes its subscription, and when the metadata of a
 *                     subscribed topic changes
 *   assignment epoch  group epoch that the target assignment was computed for
 *   member epoch      assignment epoch that a member has reached; increases only after the required revocations
 *
 * Invariant: a partition has at most one owner. A member stays the owner until it has released the partition.
 * `partitionEpoch` returns the owner's member epoch.
 *
 * Decisions keep this invariant, but the replay of a compacted log can break it temporarily. Compaction may remove the
 * record that ended the old ownership before it removes the record that began it. Therefore the later record wins
 * (KAFKA-19862). Unlike Kafka, it also wins with an equal or lower member epoch, where Kafka's load of the log fails.
 */
import { isReconciledTo } from './consumer-member.ts'
import type { ConsumerMember } from './consumer-member.ts'
import type { Assignment } from './assignment.ts'
import { NO_PARTITIONS } from './assignment.ts'
import { Subscriptions } from './subscriptions.ts'

export interface ResolvedRegex {
  readonly topics: readonly string[]
  /** Metadata offset at which the pattern was resolved. */
  readonly version: number
  readonly timestampMs: number
}

export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable'

/** Member epoch 0 means joining, so even a member that is assigned nothing needs a higher one. */
const FIRST_EPOCH = 1

export class ConsumerGroup {
  readonly kind = 'consumer'
  readonly groupId: string
  groupEpoch = FIRST_EPOCH
  /** Hash of the subscribed topics' metadata at the group epoch (see TopicHashes). */
  metadataHash = 0
  assignmentEpoch = FIRST_EPOCH
  assignmentTimestampMs = 0
  /** In order of joining. */
  readonly members = new Map<string, ConsumerMember>()
  /** Member id by instance id. */
  readonly staticMembers = new Map<string, string>()
  /** Target assignment by member id. */
  readonly targets = new Map<string, Assignment>()
  /** By pattern. */
  readonly regexes = new Map<string, ResolvedRegex>()
  readonly subscriptions = new Subscriptions()
  /** The owner of each partition and the owner's member epoch, by `topicId-partition`. */
  private readonly owners = new Map<string, { readonly memberId: string; readonly epoch: number }>()

  constructor(groupId: string) {
    this.groupId = groupId
  }

  get state(): ConsumerGroupState {
    if (this.members.size === 0) return 'Empty'
    if (this.groupEpoch > this.assignmentEpoch) return 'Assigning'
    for (const member of this.members.values()) if (!isReconciledTo(member, this.assignmentEpoch)) return 'Reconciling'
    return 'Stable'
  }

  get isEmpty(): boolean {
    return this.members.size === 0
  }

  staticMember(instanceId: string): ConsumerMember | undefined {
    const memberId = this.staticMembers.get(instanceId)
    return memberId === undefined ? undefined : this.members.get(memberId)
  }

  target(memberId: string): Assignment {
    return this.targets.get(memberId) ?? NO_PARTITIONS
  }

  /** Member epoch of the partition's owner, or -1 when the partition is free. */
  partitionEpoch(topicId: string, partition: number): number {
    return this.owners.get(`${topicId}-${partition}`)?.epoch ?? -1
  }

  /** Topics that the members subscribe to by name or by pattern. `change` works as in `Subscriptions.with`. */
  subscribedTopics(change?: Parameters<Subscriptions['with']>[0]): Set<string> {
    const { names, patterns } = this.subscriptions.with(change)
    return withResolved(names, patterns, this.regexes)
  }

  // ---- replay of records ----

  put(member: ConsumerMember): void {
    const old = this.members.get(member.memberId)
    if (old !== undefined) this.release(old)
    this.members.set(member.memberId, member)
    this.hold(member)
    this.subscriptions.add(member)
    if (member.instanceId !== null) this.staticMembers.set(member.instanceId, member.memberId)
  }

  remove(memberId: string): void {
    const member = this.members.get(memberId)
    if (member === undefined) return
    this.members.delete(memberId)
    this.release(member)
    // After a replacement, the instance id belongs to another member id.
    if (member.instanceId !== null && this.staticMembers.get(member.instanceId) === memberId)
      this.staticMembers.delete(member.instanceId)
  }

  private hold(member: ConsumerMember): void {
    for (const owned of [member.assigned, member.pendingRevocation]) {
      for (const [topicId, partitions] of owned) {
        for (const partition of partitions.keys()) {
          const key = `${topicId}-${partition}`
          this.owners.set(key, { memberId: member.memberId, epoch: member.memberEpoch })
        }
      }
    }
  }

  private release(member: ConsumerMember): void {
    this.subscriptions.remove(member)
    for (const owned of [member.assigned, member.pendingRevocation]) {
      for (const [topicId, partitions] of owned) {
        for (const partition of partitions.keys()) {
          const key = `${topicId}-${partition}`
          if (this.owners.get(key)?.memberId === member.memberId) this.owners.delete(key)
        }
      }
    }
  }
}

/** Adds the topics that the patterns match. */
export function withResolved(
  names: readonly string[],
  patterns: ReadonlySet<string>,
  regexes: ReadonlyMap<string, ResolvedRegex>,
): Set<string> {
  const topics = new Set(names)
  for (const pattern of patterns) for (const topic of regexes.get(pattern)?.topics ?? []) topics.add(topic)
  return topics
}
