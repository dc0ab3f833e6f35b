/**
 * The identity that commits offsets, and the offsets: shared by group consumers, transactional producers and admins.
 */

/**
 * A consumer's current membership (ConsumerGroupMetadata). The group coordinator uses it to fence zombies (KIP-447).
 */
export interface GroupMetadata {
  readonly groupId: string
  /** Generation or member epoch; -1 without a membership. */
  readonly generationId: number
  /** Empty without a membership. */
  readonly memberId: string
  readonly groupInstanceId: string | null
}

export interface OffsetToCommit {
  readonly topic: string
  readonly partition: number
  /** Offset of the next record to read. */
  readonly offset: number
  /** Leader epoch of the last record read; absent or -1: not known. */
  readonly leaderEpoch?: number
  readonly metadata?: string
}
