/**
 * Names for topics that are deleted and created again under the same name. The history names such a topic with its
 * topic id, `orders@<topic id>-0`, to keep the incarnations apart. The drain, the last phase of a trial, records which
 * topic id exists at the end. Checkers check only that incarnation, because the others were deleted with all their
 * records.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { SendResult } from '../../src/kafka/client/producer/send-result.ts'
import type { MetadataMode } from '../../src/config/cluster.ts'
import type { PlanOperation } from '../../src/config/workload.ts'

export function recreatedTopics(operations: readonly PlanOperation[]): ReadonlySet<string> {
  return new Set(operations.flatMap(operation => (operation.f === 'recreate-topic' ? [operation.topic] : [])))
}

/** `topic-partition` in histories. */
export function logName(
  recreated: ReadonlySet<string>,
  { topic, topicId, partition }: { readonly topic: string; readonly topicId: string; readonly partition: number },
): string {
  return partitionName(recreated.has(topic) ? `${topic}@${topicId}` : topic, partition)
}

/**
 * The log that has acknowledged a record. A Produce response of Kafka 3.9 has no topic id. But in ZooKeeper mode a name
 * is free only when all replicas have deleted their logs, so no incarnation older than the one that the producer knew
 * can have responded. If that one is the last, it has the record.
 */
export function acknowledgedLogName(
  { recreated, metadata }: { readonly recreated: ReadonlySet<string>; readonly metadata?: MetadataMode | undefined },
  result: Extract<SendResult, { readonly ok: true }>,
): string {
  const topicId = metadata === 'zookeeper' ? result.requestedTopicId : undefined
  return logName(recreated, topicId === undefined ? result : { ...result, topicId })
}
