/**
 * The partitions of a consumer, assigned by the application or by its group (the assignment half of
 * SubscriptionState). Partitions in both the old and the new assignment keep their position and buffered records.
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { OffsetToCommit } from './group-metadata.ts'
import { FetchState } from '../fetch-state.ts'
import { nameOf } from '../topic-partition.ts'

export class AssignedPartitions {
  readonly states = new Map<string, FetchState>()
  private readonly onChange: () => void
  private readonly awaitsCommitted: boolean
  private subscribed: readonly string[] | undefined = undefined

  /**
   * `awaitsCommitted`: new partitions begin at the group's committed offset. `onChange`: runs after each new
   * assignment.
   */
  constructor(awaitsCommitted: boolean, onChange: () => void) {
    this.awaitsCommitted = awaitsCommitted
    this.onChange = onChange
  }

  get partitions(): readonly TopicPartition[] {
    return [...this.states.values()].map(({ topic, partition }) => ({ topic, partition }))
  }

  replace(partitions: readonly TopicPartition[]): void {
    const before = new Map(this.states)
    this.states.clear()
    for (const partition of partitions) {
      const key = nameOf(partition)
      this.states.set(
        key,
        before.get(key) ?? new FetchState(partition.topic, partition.partition, this.awaitsCommitted),
      )
    }
    this.restrictTo(this.subscribed)
    this.onChange()
  }

  /** Polls return records of these topics only, whatever is assigned; undefined: of all topics. */
  restrictTo(topics: readonly string[] | undefined): void {
    this.subscribed = topics
    for (const state of this.states.values()) state.isUnsubscribed = topics?.includes(state.topic) === false
  }

  /** The partitions stay assigned, but polls return no more of their records. */
  markPendingRevocation(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) {
      const state = this.states.get(nameOf(partition))
      if (state !== undefined) state.isPendingRevocation = true
    }
  }

  /** What a commit without explicit offsets covers: the position of every partition with a valid position. */
  allConsumed(): OffsetToCommit[] {
    const offsets: OffsetToCommit[] = []
    for (const { topic, partition, hasValidPosition, position } of this.states.values()) {
      if (hasValidPosition)
        offsets.push({ topic, partition, offset: position!.offset, leaderEpoch: position!.offsetEpoch })
    }
    return offsets
  }
}
