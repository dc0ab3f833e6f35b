/**
 * Settings of share groups (KIP-932) with Kafka's defaults. A plan has only those that differ.
 *
 * Unlike in Kafka, `shareAutoOffsetReset` and `shareIsolationLevel` apply to all groups without a setting of their own.
 */
import type { Millis } from '../base/time.ts'
import type { ServerConfig } from './cluster.ts'

export interface ShareSettings {
  /** How long a member holds an acquired record (group.share.record.lock.duration.ms). */
  readonly groupShareRecordLockDurationMs: Millis
  /** Maximum number of deliveries before a record is archived (group.share.delivery.count.limit). */
  readonly groupShareDeliveryCountLimit: number
  /** Maximum number of records in flight in a share-partition (group.share.partition.max.record.locks). */
  readonly groupSharePartitionMaxRecordLocks: number
  readonly groupShareMaxSize: number
  readonly groupShareSessionTimeoutMs: Millis
  readonly groupShareHeartbeatIntervalMs: Millis
  /** Maximum number of share sessions of a broker (group.share.max.share.sessions). */
  readonly groupShareMaxShareSessions: number
  /** share.auto.offset.reset of all groups. */
  readonly shareAutoOffsetReset: 'earliest' | 'latest' | `by_duration:${string}`
  /** share.isolation.level of all groups. */
  readonly shareIsolationLevel: 'read_uncommitted' | 'read_committed'
  readonly shareCoordinatorStateTopicNumPartitions: number
  readonly shareCoordinatorStateTopicReplicationFactor: number
  readonly shareCoordinatorStateTopicMinIsr: number
  readonly shareCoordinatorStateTopicSegmentBytes: number
  readonly shareCoordinatorSnapshotUpdateRecordsPerSnapshot: number
  readonly shareCoordinatorWriteTimeoutMs: Millis
}

export const DEFAULT_SHARE_SETTINGS: ShareSettings = Object.freeze({
  groupShareRecordLockDurationMs: 30_000,
  groupShareDeliveryCountLimit: 5,
  groupSharePartitionMaxRecordLocks: 2_000,
  groupShareMaxSize: 200,
  groupShareSessionTimeoutMs: 45_000,
  groupShareHeartbeatIntervalMs: 5_000,
  groupShareMaxShareSessions: 2_000,
  shareAutoOffsetReset: 'latest',
  shareIsolationLevel: 'read_uncommitted',
  shareCoordinatorStateTopicNumPartitions: 50,
  shareCoordinatorStateTopicReplicationFactor: 3,
  shareCoordinatorStateTopicMinIsr: 2,
  shareCoordinatorStateTopicSegmentBytes: 104_857_600,
  shareCoordinatorSnapshotUpdateRecordsPerSnapshot: 500,
  shareCoordinatorWriteTimeoutMs: 5_000,
})

export function shareSettings(server: ServerConfig): ShareSettings {
  return server.share === undefined ? DEFAULT_SHARE_SETTINGS : { ...DEFAULT_SHARE_SETTINGS, ...server.share }
}
