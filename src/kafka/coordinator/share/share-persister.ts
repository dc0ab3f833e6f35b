/**
 * Access to the share coordinator for group coordinators and partition leaders (Kafka: Persister,
 * DefaultStatePersister). Futures never fail: each result is an error code or contains one.
 */
import { Future } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ReadState, StateToWrite } from './share-operations.ts'
import type { SharePartitionId } from './share-partition-key.ts'

/** With an error code, the other fields have no meaning. */
export interface ReadResult extends ReadState {
  readonly errorCode: number
}

export interface SummaryResult {
  readonly errorCode: number
  readonly leaderEpoch: number
  readonly startOffset: number
  readonly deliveryCompleteCount: number
}

export interface SharePersister {
  /** `startOffset` -1: the leader of the partition determines it later. */
  initialize(id: SharePartitionId, stateEpoch: number, startOffset: number): Future<number>
  read(id: SharePartitionId, leaderEpoch: number): Future<ReadResult>
  write(id: SharePartitionId, state: StateToWrite): Future<number>
  delete(id: SharePartitionId): Future<number>
  summarize(id: SharePartitionId): Future<SummaryResult>
}

/** For a cluster without a share coordinator. */
export const NO_PERSISTER: Pick<SharePersister, 'initialize'> = {
  initialize: () => Future.completed(ErrorCode.COORDINATOR_NOT_AVAILABLE),
}
