/** Builds the records of share-partition states (ShareCoordinatorRecordHelpers). */
import { coordinatorRecord } from '../coordinator-record.ts'
import type { CoordinatorRecord } from '../coordinator-record.ts'
import type { SharePartitionId } from './share-partition-key.ts'
import type { SharePartitionState } from './share-state.ts'
import type { StateBatch } from './state-batches.ts'

export type ShareStateSnapshot = Omit<SharePartitionState, 'updates' | 'highestStateEpoch' | 'highestLeaderEpoch'>

export function snapshotRecord(
  { groupId, topicId, partition }: SharePartitionId,
  { batches, ...state }: ShareStateSnapshot,
  nowMs: number,
): CoordinatorRecord {
  return coordinatorRecord(
    'ShareSnapshot',
    { groupId, topicId, partition },
    { ...state, createTimestamp: nowMs, writeTimestamp: nowMs, stateBatches: plain(batches) },
  )
}

export function snapshotTombstone({ groupId, topicId, partition }: SharePartitionId): CoordinatorRecord {
  return coordinatorRecord('ShareSnapshot', { groupId, topicId, partition }, null)
}

export function updateRecord(
  { groupId, topicId, partition }: SharePartitionId,
  { batches, snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount }: Omit<ShareStateSnapshot, 'stateEpoch'>,
): CoordinatorRecord {
  return coordinatorRecord(
    'ShareUpdate',
    { groupId, topicId, partition },
    { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches: plain(batches) },
  )
}

/** Copies of the batches with only the fields that the record stores. */
function plain(batches: readonly StateBatch[]): StateBatch[] {
  return batches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) => ({
    firstOffset,
    lastOffset,
    deliveryState,
    deliveryCount,
  }))
}
