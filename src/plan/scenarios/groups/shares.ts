/**
 * Generates the settings of share groups (KIP-932): the lock duration, the delivery limit, the number of records in
 * flight, and how often their state is written as a snapshot.
 */
import fc, { type Random } from 'fast-check'
import type { ShareSettings } from '../../../config/share.ts'
import { drawOne } from '../../seed-random.ts'

export function drawShares(
  random: Random,
  { brokers, scaled }: { readonly brokers: number; readonly scaled: (ms: number) => number },
): Partial<ShareSettings> {
  const drawn = drawOne(
    fc.record({
      groupShareRecordLockDurationMs: fc.constantFrom(500, 900, 1_500).map(scaled),
      groupShareDeliveryCountLimit: fc.constantFrom(3, 5, 5),
      groupSharePartitionMaxRecordLocks: fc.constantFrom(6, 40, 2_000),
      shareIsolationLevel: fc.constantFrom(
        'read_uncommitted' as const,
        'read_uncommitted' as const,
        'read_committed' as const,
      ),
      shareCoordinatorSnapshotUpdateRecordsPerSnapshot: fc.constantFrom(2, 10, 500),
    }),
    random,
  )
  return {
    ...drawn,
    groupShareSessionTimeoutMs: scaled(1_100),
    groupShareHeartbeatIntervalMs: scaled(150),
    // The group must also get records that were written before it began.
    shareAutoOffsetReset: 'earliest',
    shareCoordinatorStateTopicNumPartitions: 2,
    shareCoordinatorStateTopicReplicationFactor: Math.min(3, brokers),
    shareCoordinatorStateTopicMinIsr: Math.min(2, brokers),
    shareCoordinatorStateTopicSegmentBytes: 2_000,
    shareCoordinatorWriteTimeoutMs: scaled(700),
  }
}
