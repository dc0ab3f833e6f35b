/**
 * Prepares records for an append by a leader: copies them and sets the offsets, the leader epoch and, depending on the
 * topic configuration, the timestamp (LogValidator#assignOffsetsNonCompressed and similar methods). The caller's bytes
 * are not changed.
 */
import { copyBytes } from '../../base/bytes.ts'
import type { TopicConfig } from '../../config/topic.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import {
  batchSizeOf,
  lastOffsetDeltaOf,
  stampCreateTime,
  stampLogAppendTime,
  stampOffsets,
  timestampTypeOf,
} from '../protocol/records/record-batch.ts'
import { validateClientRecords, validateOwnRecords } from './append-validation.ts'
import { readBatchHeader } from './batch-header.ts'
import type { BatchHeader } from './batch-header.ts'
import type { AppendOrigin } from './producers/producer-append.ts'

export interface StampedRecords {
  readonly bytes: Uint8Array
  readonly headers: readonly BatchHeader[]
  /** -1 when the records keep their own timestamps. */
  readonly logAppendTime: number
}

/**
 * Returns undefined when there are no records.
 * @throws ApiError MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, INVALID_RECORD, INVALID_TIMESTAMP, RECORD_LIST_TOO_LARGE
 */
export function stampForAppend(
  records: Uint8Array,
  origin: AppendOrigin,
  to: { readonly endOffset: number; readonly leaderEpoch: number; readonly config: TopicConfig; readonly now: number },
): StampedRecords | undefined {
  const { config, now } = to
  const accepted = origin === 'client' ? validateClientRecords(records, config, now) : records
  // A Produce request holds exactly one batch per partition.
  const positions = origin === 'client' ? [0] : validateOwnRecords(records, config)
  const last = positions.at(-1)
  if (last === undefined) return undefined
  const bytes = copyBytes(accepted, 0, last + batchSizeOf(accepted, last))
  const logAppendTime = config.messageTimestampType === 'LogAppendTime' && origin !== 'raft' ? now : -1
  let nextOffset = to.endOffset
  for (const at of positions) {
    stampOffsets(bytes, at, nextOffset, to.leaderEpoch)
    if (logAppendTime >= 0) stampLogAppendTime(bytes, at, logAppendTime)
    // The topic decides the timestamp type, whatever the producer has set.
    else if (origin === 'client' && timestampTypeOf(bytes, at) === 'LogAppendTime') stampCreateTime(bytes, at)
    nextOffset += lastOffsetDeltaOf(bytes, at) + 1
  }
  // A plan may configure segments of the metadata log that are smaller than a batch, which Kafka forbids. Such a batch
  // gets its own segment.
  if (bytes.length > config.segmentBytes && origin !== 'raft') {
    throw new ApiError(ErrorCode.RECORD_LIST_TOO_LARGE, `${bytes.length} bytes, segments of ${config.segmentBytes}`)
  }
  return { bytes, headers: positions.map(at => readBatchHeader(bytes, at)), logAppendTime }
}
