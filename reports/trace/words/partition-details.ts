/** What requests and responses say about each partition: offsets, records, epochs and ISRs. */
import type { Fields } from '../../../src/base/kinds.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type {
  AlterPartitionRequestPartitionData,
  FetchRequestFetchPartition,
  FetchResponsePartitionData,
  ListOffsetsRequestListOffsetsPartition,
  OffsetForLeaderEpochRequestOffsetForLeaderPartition,
  OffsetForLeaderEpochResponseEpochEndOffset,
  ProduceRequestPartitionProduceData,
  ShareAcknowledgeRequestAcknowledgePartition,
  ShareFetchResponsePartitionData,
  VoteRequestPartitionData,
} from '../../../src/kafka/protocol/generated/types.ts'
import {
  baseOffsetOf,
  baseSequenceOf,
  batchPositions,
  lastOffsetOf,
  recordCountOf,
} from '../../../src/kafka/protocol/records/record-batch.ts'
import type { Names } from './event-words.ts'
import { count, hosts, offsets } from './phrases.ts'

type Detail = (fields: never, names: Names) => string

/** What a ListOffsets request wants with one of the special timestamps. */
const TIMESTAMPS: Readonly<Record<number, string>> = {
  [-1]: 'its end',
  [-2]: 'its beginning',
  [-3]: 'its newest record',
}
/** By AcknowledgeType. Type 0, a gap without a record, has no words. */
const ACKNOWLEDGED = ['', 'processed', 'released', 'rejected', 'kept for longer'] as const

const REQUESTS: Readonly<Record<number, Detail>> = {
  [ApiKey.Produce]: ({ records }: ProduceRequestPartitionProduceData) => {
    if (records === null) return 'no records'
    const batches = batchPositions(records)
    const sequence = batches.length === 0 ? -1 : baseSequenceOf(records, batches[0]!)
    const number = batches.reduce((sum, at) => sum + recordCountOf(records, at), 0)
    return `${count(number, 'record')}${sequence < 0 ? '' : ` from sequence ${sequence} on`}`
  },
  [ApiKey.Fetch]: ({ fetchOffset }: FetchRequestFetchPartition) => `from offset ${fetchOffset} on`,
  [ApiKey.ListOffsets]: ({ timestamp }: ListOffsetsRequestListOffsetsPartition) =>
    TIMESTAMPS[timestamp] ?? 'the offset for a timestamp',
  [ApiKey.OffsetForLeaderEpoch]: ({ leaderEpoch }: OffsetForLeaderEpochRequestOffsetForLeaderPartition) =>
    `the end of epoch ${leaderEpoch}`,
  [ApiKey.OffsetCommit]: committedOffset,
  [ApiKey.TxnOffsetCommit]: committedOffset,
  [ApiKey.DeleteRecords]: ({ offset }: { readonly offset: number }) =>
    offset < 0 ? 'all records' : `records below offset ${offset}`,
  [ApiKey.AlterPartition]: ({ newIsr, newIsrWithEpochs }: AlterPartitionRequestPartitionData, names) =>
    `ISR ${hosts(newIsrWithEpochs.length > 0 ? newIsrWithEpochs.map(({ brokerId }) => brokerId) : newIsr, names)}`,
  [ApiKey.Vote]: ({ replicaId, replicaEpoch, preVote }: VoteRequestPartitionData, names) =>
    `${preVote ? 'would you elect' : 'elect'} ${names.host(replicaId)} in epoch ${replicaEpoch}${preVote ? '?' : ''}`,
  [ApiKey.ShareAcknowledge]: acknowledged,
  [ApiKey.ShareFetch]: acknowledged,
}

const RESPONSES: Readonly<Record<number, Detail>> = {
  [ApiKey.Produce]: ({ baseOffset }: { readonly baseOffset: number }) =>
    baseOffset < 0 ? '' : `at offset ${baseOffset}`,
  [ApiKey.Fetch]: ({ records, divergingEpoch }: FetchResponsePartitionData) => {
    if (divergingEpoch.endOffset >= 0)
      return `the log differs after epoch ${divergingEpoch.epoch}, which ends at ${divergingEpoch.endOffset}`
    return recordsOf(records)
  },
  [ApiKey.ListOffsets]: ({ offset }: { readonly offset: number }) => (offset < 0 ? 'no offset' : `offset ${offset}`),
  [ApiKey.OffsetForLeaderEpoch]: ({ leaderEpoch, endOffset }: OffsetForLeaderEpochResponseEpochEndOffset) =>
    endOffset < 0 ? 'an unknown epoch' : `epoch ${leaderEpoch} ends at ${endOffset}`,
  [ApiKey.OffsetFetch]: committedOffset,
  [ApiKey.Vote]: ({ voteGranted }: { readonly voteGranted: boolean }) => (voteGranted ? 'yes' : 'no'),
  [ApiKey.ShareFetch]: ({ acquiredRecords }: ShareFetchResponsePartitionData) =>
    acquiredRecords.map(({ firstOffset, lastOffset }) => offsets(firstOffset, lastOffset)).join(', '),
}

/** What the message says about one partition; empty if that is not worth telling. */
export function partitionDetail(apiKey: number, isResponse: boolean, fields: Fields, names: Names): string {
  const detail = (isResponse ? RESPONSES : REQUESTS)[apiKey]
  return detail === undefined || Object.keys(fields).length === 0 ? '' : detail(fields as never, names)
}

function committedOffset({ committedOffset: offset }: { readonly committedOffset: number }): string {
  return offset < 0 ? 'nothing committed' : `offset ${offset}`
}

function acknowledged({ acknowledgementBatches }: ShareAcknowledgeRequestAcknowledgePartition): string {
  return acknowledgementBatches
    .map(({ firstOffset, lastOffset, acknowledgeTypes }) => {
      const types = [...new Set(acknowledgeTypes.map(type => ACKNOWLEDGED[type] ?? '').filter(text => text !== ''))]
      return `${offsets(firstOffset, lastOffset)}${types.length === 0 ? '' : ` ${types.join(' or ')}`}`
    })
    .join(', ')
}

function recordsOf(records: Uint8Array | null): string {
  const batches = records === null ? [] : batchPositions(records)
  return records === null || batches.length === 0
    ? ''
    : offsets(baseOffsetOf(records, batches[0]!), lastOffsetOf(records, batches.at(-1)!))
}
