/** Builds a produce request from drained batches, and holds what its response is matched with. */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ProduceRequest } from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { ProducerBatch } from './producer-batch.ts'

export interface SentBatches {
  readonly request: Draft<ProduceRequest>
  /** By partition name. */
  readonly batches: ReadonlyMap<string, ProducerBatch>
  /** Topic names by the topic ids of the request. */
  readonly names: ReadonlyMap<string, string>
}

/** Result of one batch (ProduceResponse.PartitionResponse). */
export interface PartitionResponse {
  readonly errorCode: number
  readonly baseOffset: number
  readonly logAppendTime: number
  readonly logStartOffset: number
  readonly topicId: string
}

/** For a batch without a partition response from the broker. */
export function partitionResponseOf(errorCode: ErrorCode): PartitionResponse {
  return { errorCode, baseOffset: -1, logAppendTime: -1, logStartOffset: -1, topicId: ZERO_UUID }
}

/** Builds the request and closes the batches: they take no more records. */
export function produceRequest(
  config: ProducerConfig,
  metadata: ClusterMetadata,
  drained: readonly ProducerBatch[],
): SentBatches {
  const batches = new Map<string, ProducerBatch>()
  const names = new Map<string, string>()
  const topics = new Map<
    string,
    { name: string; topicId: string; partitionData: { index: number; records: Uint8Array }[] }
  >()
  for (const batch of drained) {
    const { topic, partition } = batch
    batches.set(partitionName(topic, partition), batch)
    let data = topics.get(topic)
    if (data === undefined) {
      data = { name: topic, topicId: metadata.topicId(topic), partitionData: [] }
      topics.set(topic, data)
      names.set(data.topicId, topic)
    }
    batch.requestedTopicId = data.topicId
    data.partitionData.push({ index: partition, records: batch.close() })
  }
  const request: Draft<ProduceRequest> = {
    transactionalId: config.transactionalId,
    acks: config.acks,
    timeoutMs: config.requestTimeoutMs,
    topicData: [...topics.values()],
  }
  return { request, batches, names }
}
