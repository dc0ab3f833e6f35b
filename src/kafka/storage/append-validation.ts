/**
 * Validates batches before they are appended (UnifiedLog#analyzeAndValidateRecords, LogValidator, and for producers
 * ProduceRequest#validateRecords). Records are decoded only if the batch is or will be compressed, or if its header
 * does not show that all keys and timestamps are valid.
 */
import { COMPRESSION_TYPES, targetCompression } from '../../base/compression-type.ts'
import { isCompacted, type TopicConfig } from '../../config/topic.ts'
import { ApiError } from '../protocol/api-error.ts'
import { CompressionError } from '../protocol/compression/compress.ts'
import { ErrorCode } from '../protocol/errors.ts'
import {
  baseOffsetOf,
  baseSequenceOf,
  batchPositions,
  batchSizeOf,
  compressionOf,
  isControlOf,
  isValidBatch,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  type LogRecord,
  magicOf,
  MAGIC,
  maxTimestampOf,
  producerIdOf,
  readRecords,
  rebuildBatch,
  recordCountOf,
  SMALLEST_BATCH,
  timestampTypeOf,
} from '../protocol/records/record-batch.ts'
import { DecodeError } from '../protocol/wire.ts'
import { NO_PRODUCER_ID } from './batch-header.ts'
import { RecordValidationError } from './record-validation-error.ts'

const NO_TIMESTAMP = -1
/** Where the length field of a batch ends (Records.LOG_OVERHEAD). */
const LENGTH_END = 12
const WITHOUT_KEY = 'Compacted topic cannot accept message without key'

/**
 * Validates the records of a Produce request, which must be exactly one v2 batch. Returns the bytes to store: the same
 * bytes, or a rebuilt batch when the topic uses another compression or the offsets in a compressed batch have gaps.
 * @throws ApiError INVALID_RECORD, MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, INVALID_TIMESTAMP, UNKNOWN_SERVER_ERROR for
 * records that cannot be decompressed
 */
export function validateClientRecords(bytes: Uint8Array, config: TopicConfig, now: number): Uint8Array {
  const positions = batchPositions(bytes)
  if (positions.length !== 1)
    throw invalid(`a produce request holds exactly one batch a partition, not ${positions.length}`)
  if (magicOf(bytes, 0) !== MAGIC) throw invalid(`magic ${magicOf(bytes, 0)}`)
  if (baseOffsetOf(bytes, 0) !== 0) throw invalid(`base offset ${baseOffsetOf(bytes, 0)} of a new batch`)
  const size = batchSizeOf(bytes, 0)
  if (size > config.maxMessageBytes) {
    throw new ApiError(ErrorCode.MESSAGE_TOO_LARGE, `${size} bytes, at most ${config.maxMessageBytes}`)
  }
  checkIntact(bytes, 0)
  const count = recordCountOf(bytes, 0)
  if (count <= 0 || count !== lastOffsetDeltaOf(bytes, 0) + 1)
    throw invalid(`${count} records, last offset delta ${lastOffsetDeltaOf(bytes, 0)}`)
  if (isControlOf(bytes, 0)) throw invalid('clients may not write control records')
  if (producerIdOf(bytes, 0) !== NO_PRODUCER_ID && baseSequenceOf(bytes, 0) < 0)
    throw invalid('a producer id without sequence')
  const source = COMPRESSION_TYPES[compressionOf(bytes, 0)]
  const target = source === undefined ? undefined : targetCompression(config.compressionType, source)
  if (source === 'none' && target === 'none' && !mayHaveInvalidRecords(bytes, config, now)) return bytes
  const records = readOrRefuse(bytes)
  validateEachRecord(records, timestampTypeOf(bytes, 0) === 'LogAppendTime', config, now)
  if (source === target && (source === 'none' || records.every((record, index) => record.offset === index)))
    return bytes
  const rebuilt = rebuildBatch(bytes, 0, records, target!)
  if (rebuilt.length > config.maxMessageBytes) {
    throw new ApiError(
      ErrorCode.MESSAGE_TOO_LARGE,
      `${rebuilt.length} bytes as ${target}, at most ${config.maxMessageBytes}`,
    )
  }
  return rebuilt
}

/** False if the batch header shows that `validateEachRecord` would find nothing. */
function mayHaveInvalidRecords(bytes: Uint8Array, config: TopicConfig, now: number): boolean {
  if (isCompacted(config) || timestampTypeOf(bytes, 0) === 'LogAppendTime') return true
  return (
    config.messageTimestampType === 'CreateTime' &&
    (maxTimestampOf(bytes, 0) - now > config.messageTimestampAfterMaxMs ||
      config.messageTimestampBeforeMaxMs < Number.MAX_SAFE_INTEGER)
  )
}

/** Names the first fault of every record. One invalid timestamp decides the error code of the batch. */
function validateEachRecord(
  records: readonly LogRecord[],
  claimsLogAppendTime: boolean,
  config: TopicConfig,
  now: number,
): void {
  const first = now - config.messageTimestampBeforeMaxMs
  const last = now + config.messageTimestampAfterMaxMs
  const timestampProblem = (timestamp: number, index: number): string | undefined => {
    if (config.messageTimestampType !== 'CreateTime' || timestamp === NO_TIMESTAMP)
      return claimsLogAppendTime ? 'A producer must not set the timestamp type to LogAppendTime' : undefined
    if (timestamp >= first && timestamp <= last) return undefined
    return (
      `Timestamp ${timestamp} of message with offset ${index} is out of range. ` +
      `The timestamp should be within [${first}, ${last}]`
    )
  }
  const errors = records.flatMap(({ key, timestamp }, batchIndex) => {
    const batchIndexErrorMessage =
      key === null && isCompacted(config) ? WITHOUT_KEY : timestampProblem(timestamp, batchIndex)
    return batchIndexErrorMessage === undefined ? [] : [{ batchIndex, batchIndexErrorMessage }]
  })
  if (errors.length === 0) return
  if (errors.every(error => error.batchIndexErrorMessage === WITHOUT_KEY))
    throw new RecordValidationError(ErrorCode.INVALID_RECORD, 'compacted topics need keys', errors)
  const latest = records.reduce((most, { timestamp }) => Math.max(most, timestamp), NO_TIMESTAMP)
  const message = latest > last ? `${latest} is too far beyond ${now}` : 'a record has an invalid timestamp'
  throw new RecordValidationError(ErrorCode.INVALID_TIMESTAMP, message, errors)
}

function readOrRefuse(bytes: Uint8Array): LogRecord[] {
  try {
    return readRecords(bytes, 0)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    // For an invalid compressed stream, Kafka's iterator throws a KafkaException, which has no specific error code.
    throw error instanceof CompressionError
      ? new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR, error.message)
      : invalid(error.message)
  }
}

/**
 * Validates batches appended by a coordinator or the raft leader; returns their positions.
 * @throws ApiError MESSAGE_TOO_LARGE, CORRUPT_MESSAGE
 */
export function validateOwnRecords(bytes: Uint8Array, config: TopicConfig): number[] {
  const positions = batchPositions(bytes)
  for (const at of positions) {
    if (batchSizeOf(bytes, at) > config.maxMessageBytes) {
      throw new ApiError(
        ErrorCode.MESSAGE_TOO_LARGE,
        `${batchSizeOf(bytes, at)} bytes, at most ${config.maxMessageBytes}`,
      )
    }
    checkIntact(bytes, at)
  }
  return positions
}

/**
 * Validates fetched batches; returns the positions of the batches that the follower may append. Stops at the first
 * batch with an epoch above `maxEpoch`: after a leader change, the response to an older fetch may contain such batches
 * (KAFKA-18723).
 * @throws ApiError CORRUPT_MESSAGE, INVALID_RECORD when offsets do not increase
 */
export function validateReplicatedRecords(bytes: Uint8Array, maxEpoch: number): number[] {
  const whole = batchPositions(bytes)
  checkNextLength(bytes, whole.at(-1))
  const positions: number[] = []
  let lastOffset = -1
  for (const at of whole) {
    if (leaderEpochOf(bytes, at) > maxEpoch) break
    checkIntact(bytes, at)
    if (lastOffsetOf(bytes, at) <= lastOffset) throw invalid(`offset ${lastOffsetOf(bytes, at)} after ${lastOffset}`)
    lastOffset = lastOffsetOf(bytes, at)
    positions.push(at)
  }
  return positions
}

/**
 * Kafka iterates over all batches before it appends any, even over those that it skips, and throws at a length that is
 * too small (ByteBufferLogInputStream#nextBatchSize). `last`: the position of the last whole batch.
 */
function checkNextLength(bytes: Uint8Array, last: number | undefined): void {
  const at = last === undefined ? 0 : last + batchSizeOf(bytes, last)
  if (at + LENGTH_END <= bytes.length && batchSizeOf(bytes, at) < SMALLEST_BATCH)
    throw new ApiError(ErrorCode.CORRUPT_MESSAGE, `the length of the batch at byte ${at} is too small`)
}

function checkIntact(bytes: Uint8Array, at: number): void {
  if (!isValidBatch(bytes, at)) throw new ApiError(ErrorCode.CORRUPT_MESSAGE, `batch at byte ${at}`)
}

function invalid(message: string): ApiError {
  return new ApiError(ErrorCode.INVALID_RECORD, message)
}
