/**
 * Removes records from a batch, as the log cleaner does (MemoryRecords#filterTo). Base offset, last offset, base
 * sequence, producer and epoch are kept, and so is the codec unless no record remains. Offsets, and the producer state
 * that a broker builds when it loads the log, therefore do not change.
 */
import { COMPRESSION_TYPES } from '../../../base/compression-type.ts'
import {
  baseOffsetOf,
  baseSequenceOf,
  buildBatch,
  compressionOf,
  isControlOf,
  isTransactionalOf,
  lastOffsetDeltaOf,
  leaderEpochOf,
  type LogRecord,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  timestampTypeOf,
} from './record-batch.ts'

/**
 * `records`: the remaining records of the batch. If empty, only the header is kept. `deleteHorizon`: undefined if the
 * batch has none (KIP-534); a batch without records never gets one.
 */
export function thinBatch(
  b: Uint8Array,
  p: number,
  records: readonly LogRecord[],
  deleteHorizon: number | undefined,
): Uint8Array {
  const baseOffset = baseOffsetOf(b, p)
  return buildBatch({
    baseOffset,
    partitionLeaderEpoch: leaderEpochOf(b, p),
    timestampType: timestampTypeOf(b, p),
    isTransactional: isTransactionalOf(b, p),
    isControl: isControlOf(b, p),
    producerId: producerIdOf(b, p),
    producerEpoch: producerEpochOf(b, p),
    baseSequence: baseSequenceOf(b, p),
    compression: records.length === 0 ? 'none' : (COMPRESSION_TYPES[compressionOf(b, p)] ?? 'none'),
    records,
    thinned: {
      offsetDeltas: records.map(({ offset }) => offset - baseOffset),
      lastOffsetDelta: lastOffsetDeltaOf(b, p),
      deleteHorizon: records.length === 0 ? undefined : deleteHorizon,
      maxTimestamp: maxTimestampOf(b, p),
    },
  })
}
