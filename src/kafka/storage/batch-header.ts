/**
 * The batch fields that a log needs, read once when the batch is appended or replayed. Searches for a position read
 * single fields in place instead (see the readers in src/kafka/protocol/records).
 */
import { DAMAGED } from '../../simulator/api/batch-columns.ts'
import type { BatchSummary } from '../../simulator/api/observation.ts'
import { ControlType, controlTypeOf, markerCoordinatorEpoch } from '../protocol/records/control-records.ts'
import {
  attributesOf,
  baseOffsetOf,
  baseSequenceOf,
  batchSizeOf,
  crcOf,
  isControlOf,
  isTransactionalOf,
  isValidBatch,
  lastOffsetOf,
  lastSequenceOf,
  leaderEpochOf,
  type LogRecord,
  magicOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  readRecords,
  recordCountOf,
} from '../protocol/records/record-batch.ts'
import { DecodeError } from '../protocol/wire.ts'
import type { EndMarker } from './producers/producer-append.ts'
import type { ProducerBatchFields } from './producers/producer-entry.ts'

export const NO_PRODUCER_ID = -1

/** Passed to observers without conversion, because it contains all fields of BatchSummary. */
export interface BatchHeader extends ProducerBatchFields, BatchSummary {
  /** First byte of the batch in the bytes from which the header was read. */
  readonly position: number
  readonly sizeInBytes: number
  readonly leaderEpoch: number
  readonly magic: number
  readonly crc: number
  readonly attributes: number
  readonly recordCount: number
  readonly isControl: boolean
}

/** Reads the header of a complete batch. */
export function readBatchHeader(bytes: Uint8Array, at: number): BatchHeader {
  return {
    position: at,
    sizeInBytes: batchSizeOf(bytes, at),
    baseOffset: baseOffsetOf(bytes, at),
    lastOffset: lastOffsetOf(bytes, at),
    leaderEpoch: leaderEpochOf(bytes, at),
    magic: magicOf(bytes, at),
    crc: crcOf(bytes, at),
    attributes: attributesOf(bytes, at),
    maxTimestamp: maxTimestampOf(bytes, at),
    producerId: producerIdOf(bytes, at),
    producerEpoch: producerEpochOf(bytes, at),
    baseSequence: baseSequenceOf(bytes, at),
    lastSequence: lastSequenceOf(bytes, at),
    recordCount: recordCountOf(bytes, at),
    isTransactional: isTransactionalOf(bytes, at),
    isControl: isControlOf(bytes, at),
  }
}

/** Reads the header for observers, with `DAMAGED` as the CRC if the batch fails its CRC. */
export function inspectBatch(bytes: Uint8Array, at: number): BatchHeader {
  const header = readBatchHeader(bytes, at)
  return isValidBatch(bytes, at) ? header : { ...header, crc: DAMAGED }
}

/** Reads the records for observers; returns none if the disk has corrupted the batch. */
export function inspectRecords(bytes: Uint8Array, at: number): readonly LogRecord[] {
  try {
    return readRecords(bytes, at)
  } catch (error) {
    if (error instanceof DecodeError) return []
    throw error
  }
}

/** Returns the end-of-transaction marker in a control batch; undefined for other control records. */
export function endMarkerOf(bytes: Uint8Array, header: BatchHeader): EndMarker | undefined {
  const type = controlTypeOf(bytes, header.position)
  if (type !== ControlType.ABORT && type !== ControlType.COMMIT) return undefined
  return {
    isAbort: type === ControlType.ABORT,
    coordinatorEpoch: markerCoordinatorEpoch(bytes, header.position),
    timestamp: header.maxTimestamp,
  }
}
