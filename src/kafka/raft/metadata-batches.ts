/** Batches of the metadata log: decoded for the raft listeners, and reported as observations of the trial. */
import { BatchColumns } from '../../simulator/api/batch-columns.ts'
import type { Env } from '../../simulator/api/env.ts'
import { decodeMetadataRecord, type MetadataRecord } from '../protocol/metadata-records.ts'
import {
  baseOffsetOf,
  baseTimestampOf,
  batchPositions,
  batchSizeOf,
  crcOf,
  lastOffsetOf,
  leaderEpochOf,
  readRecords,
} from '../protocol/records/record-batch.ts'
import type { SnapshotId } from './snapshot-content.ts'

/**
 * A committed batch of metadata records, as listeners receive it. Control batches are not passed to listeners.
 */
export interface RaftMetadataBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly epoch: number
  readonly timestamp: number
  readonly sizeInBytes: number
  readonly records: readonly MetadataRecord[]
}

/** The state in a snapshot, as listeners receive it. */
export interface RaftMetadataSnapshot extends SnapshotId {
  readonly lastContainedLogTimestamp: number
  readonly records: readonly MetadataRecord[]
}

/** Decodes the batch at byte `at`, which must not be a control batch. */
export function decodeMetadataBatch(bytes: Uint8Array, at: number): RaftMetadataBatch {
  return {
    baseOffset: baseOffsetOf(bytes, at),
    lastOffset: lastOffsetOf(bytes, at),
    epoch: leaderEpochOf(bytes, at),
    timestamp: baseTimestampOf(bytes, at),
    sizeInBytes: batchSizeOf(bytes, at),
    records: readRecords(bytes, at).map(record => decodeMetadataRecord(record.value ?? new Uint8Array(0))),
  }
}

export function observeAppended(env: Env, bytes: Uint8Array, asLeader: boolean): void {
  for (const at of batchPositions(bytes)) {
    env.observe({
      kind: 'raft-append',
      baseOffset: baseOffsetOf(bytes, at),
      lastOffset: lastOffsetOf(bytes, at),
      epoch: leaderEpochOf(bytes, at),
      crc: crcOf(bytes, at),
      asLeader,
    })
  }
}

/** `chunks`: the log that was found at the start, in pieces of whole batches. */
export function observeRecovered(env: Env, endOffset: number, chunks: Iterable<Uint8Array>): void {
  const batches = new BatchColumns()
  for (const bytes of chunks) {
    for (const at of batchPositions(bytes))
      batches.push({
        baseOffset: baseOffsetOf(bytes, at),
        lastOffset: lastOffsetOf(bytes, at),
        leaderEpoch: leaderEpochOf(bytes, at),
        crc: crcOf(bytes, at),
      })
  }
  env.observe({ kind: 'raft-recovered', endOffset, batches })
}
