/**
 * The state built from the records of one partition of `__share_group_state` (ShareCoordinatorShard#replay): for each
 * share-partition the last snapshot with its later updates. Only records change it.
 *
 *   ShareSnapshot   the complete state; each snapshot increases the snapshot epoch; a null value deletes the state
 *   ShareUpdate     start offset, leader epoch and changed batches; refers to the snapshot with its snapshot epoch
 *
 * An update needs its snapshot and all earlier updates, so the topic is not compacted.
 */
import { invariant } from '../../../base/assert.ts'
import { mixString } from '../../../base/random.ts'
import type { CoordinatorRecord, CoordinatorRecordValue } from '../coordinator-record.ts'
import type { RecordPosition } from '../load-state.ts'
import type { CoordinatorState } from '../runtime/shard.ts'
import { sharePartitionKey } from './share-partition-key.ts'
import { combineBatches } from './state-batches.ts'
import type { StateBatch } from './state-batches.ts'

export interface SharePartitionState {
  readonly snapshotEpoch: number
  readonly stateEpoch: number
  /** -1 after an initialization. Unlike Kafka, which stores 0, so the first read in leader epoch 0 writes a record. */
  readonly leaderEpoch: number
  /** The epochs that fence requests. An initialization does not lower them. */
  readonly highestStateEpoch: number
  readonly highestLeaderEpoch: number
  /** -1: not determined yet. */
  readonly startOffset: number
  /** Number of offsets with a completed delivery, from the start offset on (KIP-1226); -1: unknown. */
  readonly deliveryCompleteCount: number
  readonly batches: readonly StateBatch[]
  /** Number of updates since the snapshot. */
  readonly updates: number
}

export class ShareState implements CoordinatorState {
  readonly partitions = new Map<string, SharePartitionState>()
  private sum = 0

  /**
   * Digest of the whole state. Equal states have equal digests, whatever their history. It is a sum with one hash for
   * each share-partition, so that a record changes only one part of it.
   */
  get digest(): number {
    return this.sum >>> 0
  }

  replay(record: CoordinatorRecord, _at: RecordPosition): void {
    invariant(
      record.type === 'ShareSnapshot' || record.type === 'ShareUpdate',
      `${record.type} has no place among the states of share-partitions`,
    )
    const key = sharePartitionKey(record.key)
    const before = this.line(key)
    if (record.value === null) this.partitions.delete(key)
    else if (record.type === 'ShareSnapshot')
      this.partitions.set(key, fromSnapshot(record.value, this.partitions.get(key)))
    else this.update(key, record.value)
    this.sum = (this.sum - mixString(0, before) + mixString(0, this.line(key))) | 0
  }

  replayEndTransaction(): void {
    // Share states are never written in transactions.
  }

  /** As text in a fixed order, for comparing two states. */
  describe(): string[] {
    return [...this.partitions.keys()].map(key => this.line(key)).sort()
  }

  private update(key: string, value: CoordinatorRecordValue<'ShareUpdate'>): void {
    const current = this.partitions.get(key)
    // The share-partition was deleted before this update.
    if (current === undefined) return
    const startOffset = value.startOffset === -1 ? current.startOffset : value.startOffset
    this.partitions.set(key, {
      ...current,
      startOffset,
      leaderEpoch: value.leaderEpoch === -1 ? current.leaderEpoch : Math.max(current.leaderEpoch, value.leaderEpoch),
      highestLeaderEpoch: Math.max(current.highestLeaderEpoch, value.leaderEpoch),
      deliveryCompleteCount: value.deliveryCompleteCount,
      batches: combineBatches([...current.batches, ...value.stateBatches], startOffset),
      updates: current.updates + 1,
    })
  }

  private line(key: string): string {
    const current = this.partitions.get(key)
    if (current === undefined) return ''
    const { highestStateEpoch: stateEpoch, highestLeaderEpoch: leaderEpoch, startOffset, batches } = current
    return `${key} epochs ${stateEpoch} ${leaderEpoch} start ${startOffset} ${batches.map(batch => `${batch.firstOffset}-${batch.lastOffset}:${batch.deliveryState}x${batch.deliveryCount}`).join(' ')}`
  }
}

function fromSnapshot(
  {
    snapshotEpoch,
    stateEpoch,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount,
    stateBatches,
  }: CoordinatorRecordValue<'ShareSnapshot'>,
  before: SharePartitionState | undefined,
): SharePartitionState {
  return {
    snapshotEpoch,
    stateEpoch,
    leaderEpoch,
    highestStateEpoch: Math.max(stateEpoch, before?.highestStateEpoch ?? -1),
    highestLeaderEpoch: Math.max(leaderEpoch, before?.highestLeaderEpoch ?? -1),
    startOffset,
    deliveryCompleteCount,
    batches: combineBatches(stateBatches, startOffset),
    updates: 0,
  }
}
