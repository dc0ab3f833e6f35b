/**
 * Decodes one partition's part of a share fetch response, and the results of acknowledgements (ShareCompletedFetch).
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { FetchResponsePartitionData, ShareFetchResponsePartitionData } from '../../protocol/generated/types.ts'
import { batchPositions, lastOffsetOf } from '../../protocol/records/record-batch.ts'
import { CompletedFetch, CorruptBatchError } from '../completed-fetch.ts'
import type { ConsumerRecord } from '../completed-fetch.ts'
import type { Acknowledgement, AcknowledgeOutcome, ShareRecord } from './share-record.ts'
import type { SentAcknowledgements, SharedPartition } from './share-session.ts'

export interface Fetched {
  readonly records: readonly ShareRecord[]
  /** Acquired offsets without a record. */
  readonly gaps: readonly number[]
  /** Acquired offsets from the first unreadable batch on. */
  readonly unreadable: readonly { readonly firstOffset: number; readonly lastOffset: number }[]
}

const ALL = Number.MAX_SAFE_INTEGER

/**
 * Returns the acquired records only; the response has whole batches, with other records too. `askedInPoll`: see
 * ShareRecord.
 */
export function recordsOf(
  { topic, topicId, partition }: SharedPartition,
  data: ShareFetchResponsePartitionData,
  nodeId: number,
  o: { readonly checkCrcs: boolean; readonly askedInPoll: number },
): Fetched {
  const first = data.acquiredRecords[0]!.firstOffset
  const fetch = new CompletedFetch(
    { topic, key: partitionName(topic, partition), fetchOffset: first },
    topicId,
    {
      partitionIndex: partition,
      records: data.records,
      abortedTransactions: null,
    } as unknown as FetchResponsePartitionData,
    // Under read_committed, the leader has already left aborted records out of `acquiredRecords`.
    { nodeId, checkCrcs: o.checkCrcs, readCommitted: false },
  )
  const read = new Map<number, ConsumerRecord>()
  let brokenAt = ALL
  try {
    for (;;) {
      const taken = fetch.take(ALL)
      if (taken.length === 0) break
      for (const record of taken) read.set(record.offset, record)
    }
  } catch (error) {
    if (!(error instanceof CorruptBatchError)) throw error
    brokenAt = fetch.nextFetchOffset
  }
  const records: ShareRecord[] = []
  const gaps: number[] = []
  const unreadable: { firstOffset: number; lastOffset: number }[] = []
  for (const { firstOffset, lastOffset, deliveryCount } of data.acquiredRecords) {
    for (let offset = firstOffset; offset <= lastOffset && offset < brokenAt; offset++) {
      const record = read.get(offset)
      if (record === undefined) gaps.push(offset)
      else records.push({ ...record, deliveryCount, askedInPoll: o.askedInPoll })
    }
    if (lastOffset >= brokenAt) unreadable.push({ firstOffset: Math.max(firstOffset, brokenAt), lastOffset })
  }
  return { records, gaps, unreadable }
}

/** The offsets of those `records` that are the last of them in a batch of `batches`. */
export function batchEnds(batches: Uint8Array, records: readonly ShareRecord[]): Set<number> {
  const ends = new Set<number>()
  let next = 0
  for (const at of batchPositions(batches)) {
    while (next < records.length && records[next]!.offset <= lastOffsetOf(batches, at)) next++
    if (next > 0) ends.add(records[next - 1]!.offset)
  }
  return ends
}

/** Outcomes for the application, without gaps; empty when only gaps were acknowledged. */
export function outcomesOf(
  { of: { topic, partition }, types, isRepeated }: SentAcknowledgements,
  errorCode: number,
): AcknowledgeOutcome[] {
  const acknowledged = [...types].filter((one): one is [number, Acknowledgement] => one[1] !== 'gap')
  if (acknowledged.length === 0) return []
  return [
    {
      topic,
      partition,
      acknowledged,
      error: errorCode === ErrorCode.NONE ? undefined : errorName(errorCode),
      // With these errors the leader has rejected the acknowledgement without any effect.
      definite:
        isRepeated !== true &&
        (errorCode === ErrorCode.INVALID_RECORD_STATE || errorCode === ErrorCode.INVALID_REQUEST),
    },
  ]
}
