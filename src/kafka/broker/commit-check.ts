/** Decides when an append with acks=all is settled, for records and for transaction markers (DelayedProduce). */
import { ErrorCode } from '../protocol/errors.ts'
import type { BrokerContext } from './broker-context.ts'
import type { Partition } from './replication/partition.ts'

/**
 * To be called right after the append, whose last record is at `offset`. The returned function gives the error code of
 * the append, or undefined while it is pending.
 */
export function commitCheck(
  { env, replicas }: BrokerContext,
  { topicId, topic, partition, log }: Partition,
  offset: number,
  appended: 'records' | 'marker',
): () => number | undefined {
  const epoch = log.epochAt(offset)
  const isMarker = appended === 'marker'
  return () => {
    // While the request waits in the purgatory, the partition may leave this broker or be replaced by another object.
    const current = replicas.find(topicId, partition)
    if (current === undefined) return isMarker ? ErrorCode.NOT_LEADER_OR_FOLLOWER : replicas.absence(topicId, partition)
    const errorCode = current.checkEnoughReplicasReachOffset(offset + 1)
    if (errorCode !== ErrorCode.NONE || epoch === undefined) return errorCode
    if ((current.log.epochAt(offset) ?? epoch) === epoch) return errorCode
    // Known issue truncated-append-acknowledged: Kafka does not ask whose record is at that offset now.
    if (env.fixes.has('truncated-append-acknowledged')) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const where = { topic, topicId, partition, offset }
    env.observe({ kind: 'truncated-append-acknowledged', ...where, ...(isMarker && { isMarker }) })
    return errorCode
  }
}
