/**
 * Operations on the state of a single share-partition (ShareCoordinatorShard#initializeState,
 * #readStateAndMaybeUpdateLeaderEpoch, #writeState, #deleteState, #readStateSummary).
 *
 * Two epochs fence old writes. Leader epoch of the topic partition: a read with a newer epoch comes from the new
 * leader. The epoch is recorded, so later writes of the previous leader are rejected. State epoch: the group epoch in
 * which the state was initialized, or in which an administrator last reset the start offset. Writes with an older state
 * epoch are rejected.
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { CoordinatorRecord } from '../coordinator-record.ts'
import { sharePartitionKey } from './share-partition-key.ts'
import type { SharePartitionId } from './share-partition-key.ts'
import { snapshotRecord, snapshotTombstone, updateRecord } from './share-records.ts'
import type { SharePartitionState, ShareState } from './share-state.ts'
import { combineBatches } from './state-batches.ts'
import type { StateBatch } from './state-batches.ts'

export interface ReadState {
  readonly stateEpoch: number
  readonly startOffset: number
  readonly batches: readonly StateBatch[]
}

export interface StateToWrite {
  /** -1: not checked. */
  readonly stateEpoch: number
  /** -1: not checked. */
  readonly leaderEpoch: number
  /** -1: unchanged. */
  readonly startOffset: number
  /** Number of offsets with completed delivery, from the start offset on (KIP-1226); -1: unknown. */
  readonly deliveryCompleteCount: number
  readonly batches: readonly StateBatch[]
}

export interface Decided<T> {
  readonly records: readonly CoordinatorRecord[]
  readonly response: T
}

/** Context of the operations. */
export interface ShareContext {
  readonly state: ShareState
  readonly nowMs: number
  /** Number of updates after which a snapshot is written (share.coordinator.snapshot.update.records.per.snapshot). */
  readonly updatesPerSnapshot: number
}

/**
 * Resets the state to `startOffset`.
 * @throws ApiError FENCED_STATE_EPOCH
 */
export function initializeState(
  { state, nowMs }: ShareContext,
  id: SharePartitionId,
  stateEpoch: number,
  startOffset: number,
): Decided<undefined> {
  const current = state.partitions.get(sharePartitionKey(id))
  if (current !== undefined && stateEpoch !== -1 && stateEpoch < current.highestStateEpoch)
    throw new ApiError(ErrorCode.FENCED_STATE_EPOCH)
  const next = {
    snapshotEpoch: nextSnapshot(current),
    stateEpoch,
    leaderEpoch: -1,
    startOffset,
    // With a start offset, the lag is known from now on.
    deliveryCompleteCount: startOffset === -1 ? -1 : 0,
    batches: [],
  }
  return { records: [snapshotRecord(id, next, nowMs)], response: undefined }
}

/**
 * True for a second copy of the group coordinator's request, after a leader has written to the state. Only an
 * administrator's request contains a start offset.
 */
export function isLateInitialization(
  state: ShareState,
  id: SharePartitionId,
  stateEpoch: number,
  startOffset: number,
): boolean {
  const current = state.partitions.get(sharePartitionKey(id))
  return current?.stateEpoch === stateEpoch && startOffset === -1 && current.startOffset !== -1
}

/** @throws ApiError FENCED_LEADER_EPOCH, INVALID_REQUEST */
export function readState({ state }: ShareContext, id: SharePartitionId, leaderEpoch: number): Decided<ReadState> {
  const current = initialized(state, id)
  if (leaderEpoch !== -1 && leaderEpoch < current.highestLeaderEpoch) throw new ApiError(ErrorCode.FENCED_LEADER_EPOCH)
  const { snapshotEpoch, stateEpoch, startOffset, deliveryCompleteCount, batches } = current
  const records =
    leaderEpoch > current.highestLeaderEpoch
      ? [updateRecord(id, { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, batches: [] })]
      : []
  return { records, response: { stateEpoch, startOffset, batches } }
}

/** @throws ApiError FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST */
export function writeState(
  { state, nowMs, updatesPerSnapshot }: ShareContext,
  id: SharePartitionId,
  write: StateToWrite,
): Decided<undefined> {
  const current = initialized(state, id)
  if (write.leaderEpoch !== -1 && write.leaderEpoch < current.highestLeaderEpoch)
    throw new ApiError(ErrorCode.FENCED_LEADER_EPOCH)
  if (write.stateEpoch !== -1 && write.stateEpoch < current.highestStateEpoch)
    throw new ApiError(ErrorCode.FENCED_STATE_EPOCH)
  const { startOffset, deliveryCompleteCount } = write
  // Only a read raises the leader epoch, and only an initialization sets the state epoch (KAFKA-19456).
  const { leaderEpoch, stateEpoch } = current
  if (current.updates < updatesPerSnapshot) {
    return {
      records: [
        updateRecord(id, {
          snapshotEpoch: current.snapshotEpoch,
          leaderEpoch,
          startOffset,
          deliveryCompleteCount,
          batches: combineBatches(write.batches, startOffset),
        }),
      ],
      response: undefined,
    }
  }
  const start = startOffset === -1 ? current.startOffset : startOffset
  const next = {
    snapshotEpoch: nextSnapshot(current),
    stateEpoch,
    leaderEpoch,
    startOffset: start,
    deliveryCompleteCount,
    batches: combineBatches([...current.batches, ...write.batches], start),
  }
  return { records: [snapshotRecord(id, next, nowMs)], response: undefined }
}

export function deleteState({ state }: ShareContext, id: SharePartitionId): Decided<undefined> {
  return { records: state.partitions.has(sharePartitionKey(id)) ? [snapshotTombstone(id)] : [], response: undefined }
}

/**
 * `state` must contain only what is committed. `startOffset` and `deliveryCompleteCount` are -1 if the share-partition
 * has no state.
 */
export function summarize(
  state: ShareState,
  id: SharePartitionId,
): Pick<SharePartitionState, 'stateEpoch' | 'startOffset' | 'leaderEpoch' | 'deliveryCompleteCount'> {
  const current = state.partitions.get(sharePartitionKey(id))
  if (current === undefined) return { stateEpoch: 0, startOffset: -1, leaderEpoch: 0, deliveryCompleteCount: -1 }
  return { ...current, leaderEpoch: Math.max(0, current.leaderEpoch) }
}

function initialized(state: ShareState, id: SharePartitionId): SharePartitionState {
  const current = state.partitions.get(sharePartitionKey(id))
  if (current === undefined)
    throw new ApiError(ErrorCode.INVALID_REQUEST, `The state of ${sharePartitionKey(id)} has not been initialized.`)
  return current
}

function nextSnapshot(current: SharePartitionState | undefined): number {
  return current === undefined ? 0 : current.snapshotEpoch + 1
}
