/**
 * The state of a share group, built from its records (KIP-932; Kafka: ShareGroup, ShareGroupMember).
 *
 *   group epoch       increases when a member joins, leaves or changes its subscription, when the metadata of a
 *                     subscribed topic changes, and when a heartbeat finds initialized partitions unassigned
 *   assignment epoch  group epoch that the target assignment was computed for
 *   member epoch      assignment epoch that the member has received. No revocation is needed first, because several
 *                     members may read the same partition.
 *
 * A partition can be assigned only when the share coordinator stores its state. Until then it is `initializing`,
 * afterwards `initialized`.
 */
import type { ShareGroupStatePartitionMetadataValue } from '../../../protocol/generated/types.ts'
import { assignmentOf, NO_PARTITIONS } from '../consumer/assignment.ts'
import type { Assignment } from '../consumer/assignment.ts'

/** A member as its records describe it. Immutable. */
export interface ShareMember {
  readonly memberId: string
  readonly memberEpoch: number
  readonly previousMemberEpoch: number
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  /** Sorted. */
  readonly subscribedTopicNames: readonly string[]
  readonly assigned: Assignment
}

export type ShareGroupState = 'Empty' | 'Stable'

export function newShareMember(memberId: string): ShareMember {
  return {
    memberId,
    memberEpoch: 0,
    previousMemberEpoch: -1,
    rackId: null,
    clientId: '',
    clientHost: '',
    subscribedTopicNames: [],
    assigned: NO_PARTITIONS,
  }
}

export class ShareGroup {
  readonly kind = 'share'
  readonly groupId: string
  groupEpoch = 1
  metadataHash = 0
  assignmentEpoch = 1
  /** In order of joining. */
  readonly members = new Map<string, ShareMember>()
  /** Target assignment by member id. */
  readonly targets = new Map<string, Assignment>()
  initializing: Assignment = NO_PARTITIONS
  initialized: Assignment = NO_PARTITIONS
  /** Ids of topics with share states that are being deleted. */
  deleting: ReadonlySet<string> = new Set()

  constructor(groupId: string) {
    this.groupId = groupId
  }

  get state(): ShareGroupState {
    return this.isEmpty ? 'Empty' : 'Stable'
  }

  get isEmpty(): boolean {
    return this.members.size === 0
  }

  target(memberId: string): Assignment {
    return this.targets.get(memberId) ?? NO_PARTITIONS
  }

  subscribedTopics(): Set<string> {
    const names = new Set<string>()
    for (const { subscribedTopicNames } of this.members.values())
      for (const name of subscribedTopicNames) names.add(name)
    return names
  }

  /** The share coordinator may store states for this group. */
  get hasStates(): boolean {
    return this.initializing.size + this.initialized.size + this.deleting.size > 0
  }

  setPartitions(value: ShareGroupStatePartitionMetadataValue | null): void {
    this.initializing = value === null ? NO_PARTITIONS : assignmentOf(value.initializingTopics)
    this.initialized = value === null ? NO_PARTITIONS : assignmentOf(value.initializedTopics)
    this.deleting = new Set(value?.deletingTopics.map(({ topicId }) => topicId))
  }
}
