/**
 * Start offset of a new share group in a partition (SharePartition#startOffsetDuringInitialization). It is persisted
 * only with the first decision; until then each new leader determines it again.
 */
import { resetDurationMs } from '../../../config/settings/group-configs.ts'
import type { ShareSettings } from '../../../config/share.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { Partition } from '../replication/partition.ts'
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP, offsetForTimestamp } from '../replication/partition-reads.ts'

/** @throws ApiError OFFSET_NOT_AVAILABLE */
export function firstOffset(partition: Partition, { shareAutoOffsetReset: reset }: ShareSettings): number {
  const durationMs = resetDurationMs(reset)
  const standard = reset === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP
  const timestamp = durationMs === undefined ? standard : Math.max(0, partition.host.env.wallClock() - durationMs)
  // -1: no leader epoch to compare; true: only as leader.
  const { offset } = offsetForTimestamp(partition, timestamp, -1, 'high-watermark', true)
  if (offset < 0) throw new ApiError(ErrorCode.OFFSET_NOT_AVAILABLE)
  return offset
}
