/**
 * WriteTxnMarkers (KafkaApis#handleWriteTxnMarkersRequest): ends transactions in partitions that this broker leads.
 * Sent by a transaction coordinator, or by an admin client that aborts a hanging transaction. The response is sent when
 * all markers are committed or have failed, or after a timeout.
 *
 * The group coordinator writes the markers for `__consumer_offsets`, see GroupCoordinator#completeTransaction.
 */
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import { GROUP_TOPIC } from '../../coordinator/internal-topics.ts'
import { dropsLateMarker } from '../../coordinator/late-requests.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { WriteTxnMarkersRequestWritableTxnMarker } from '../../protocol/generated/types.ts'
import { buildEndTxnMarker } from '../../protocol/records/control-records.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { commitCheck } from '../commit-check.ts'
import { DelayedProduce, pendingAppend } from '../delayed-produce.ts'
import type { PendingAppend } from '../delayed-produce.ts'
import type { Partition } from '../replication/partition.ts'
import { cutShort } from '../../../simulator/api/force.ts'

type Marker = WriteTxnMarkersRequestWritableTxnMarker

interface Outcome {
  readonly producerId: number
  readonly topic: string
  readonly index: number
  errorCode: number
  /**
   * The appended marker, with the result of its commit. undefined if the append failed, and for `__consumer_offsets`.
   */
  readonly pending?: PendingAppend
  readonly partition?: Partition
  readonly highWatermarkAdvanced?: boolean
  /** The error code of the group coordinator; only for `__consumer_offsets`. */
  readonly completion?: Future<number>
}

export function* handleWriteTxnMarkers(context: BrokerContext, request: RpcRequest<'WriteTxnMarkers'>): Task<void> {
  const { markers } = request.body
  const { env } = context
  const outcomes: Outcome[] = []
  let hasFailed = false
  for (const marker of markers) {
    yield* env.pause('write-marker')
    hasFailed = failsRequest(context, marker)
    if (hasFailed) break
    for (const { name, partitionIndexes } of marker.topics) {
      for (const index of partitionIndexes) outcomes.push(writeOne(context, marker, name, index, request.sendOrder))
    }
  }
  yield* env.pause('markers-written')
  const written = outcomes.filter(outcome => outcome.pending !== undefined)
  const committed = new Future<void>()
  const operation = new DelayedProduce(
    written.map(({ pending }) => pending!),
    () => committed.complete(),
  )
  context.delayedProduce.completeElseWatch(
    operation,
    written.map(({ partition }) => partition!.key),
    // Kafka waits for request.timeout.ms, which has the same default as replica.socket.timeout.ms.
    cutShort(env, 'replication-timeout', 'WriteTxnMarkers', context.cluster.server.replicaSocketTimeoutMs),
  )
  for (const { partition, highWatermarkAdvanced } of written) {
    if (highWatermarkAdvanced === true) context.delayedProduce.checkAndComplete(partition!.key)
    context.delayedFetch.checkAndComplete(partition!.key)
  }
  if (hasFailed) return request.respond({ markers: byProducer(markers.flatMap(failedOutcomes)) })
  yield* committed.wait()
  for (const outcome of outcomes) {
    if (outcome.pending !== undefined) outcome.errorCode = outcome.pending.errorCode
    if (outcome.completion !== undefined) outcome.errorCode = fromGroupCoordinator(yield* outcome.completion.wait())
  }
  request.respond({ markers: byProducer(outcomes) })
}

/**
 * Kafka cannot build a marker without a producer id or epoch, and then fails the whole request. It builds markers only
 * for partitions that it hosts, and leaves those of `__consumer_offsets` to the group coordinator.
 */
function failsRequest(context: BrokerContext, { producerId, producerEpoch, topics }: Marker): boolean {
  if (producerId !== -1 && producerEpoch !== -1) return false
  return topics.some(({ name, partitionIndexes }) => {
    const topicId = context.image.topicIds.get(name)
    if (name === GROUP_TOPIC || topicId === undefined) return false
    return partitionIndexes.some(index => context.replicas.find(topicId, index) !== undefined)
  })
}

function failedOutcomes({ producerId, topics }: Marker): Outcome[] {
  return topics.flatMap(({ name: topic, partitionIndexes }) =>
    partitionIndexes.map(index => ({ producerId, topic, index, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR })),
  )
}

function writeOne(context: BrokerContext, marker: Marker, topic: string, index: number, sendOrder: number): Outcome {
  const { producerId, producerEpoch, coordinatorEpoch, transactionResult: commit, transactionVersion } = marker
  const named = { producerId, topic, index }
  try {
    if (dropsLateMarker(context.env, [`${producerId} ${coordinatorEpoch} ${index}`, 'marker', topic], sendOrder))
      throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    if (topic === GROUP_TOPIC) {
      const ended = { producerId, producerEpoch, coordinatorEpoch, commit, transactionVersion }
      const completion = context.groups.completeTransaction(index, ended)
      return { ...named, errorCode: ErrorCode.NONE, completion }
    }
    const partition = hostedHere(context, topic, index)
    const bytes = buildEndTxnMarker({
      commit,
      timestamp: context.env.wallClock(),
      producerId,
      producerEpoch,
      coordinatorEpoch,
    })
    // -1: acks=all, so the leader rejects the marker if its ISR is below min.insync.replicas.
    const { info, highWatermarkAdvanced } = partition.appendAsLeader(bytes, -1, 'coordinator', { transactionVersion })
    const pending = pendingAppend(info.lastOffset + 1, commitCheck(context, partition, info.lastOffset, 'marker'))
    return { ...named, errorCode: ErrorCode.NONE, pending, partition, highWatermarkAdvanced }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.code === ErrorCode.INVALID_PRODUCER_EPOCH || error.code === ErrorCode.TRANSACTION_COORDINATOR_FENCED)
      context.env.observe({ kind: 'mark', name: 'marker-refused' })
    return { ...named, errorCode: error.code }
  }
}

/**
 * Returns this broker's replica.
 * @throws ApiError UNKNOWN_TOPIC_OR_PARTITION if there is none, even if the partition exists in the metadata
 */
function hostedHere(context: BrokerContext, topic: string, index: number): Partition {
  try {
    return context.replicas.requireNamed(topic, index)
  } catch {
    throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  }
}

/**
 * Converts group coordinator errors to the errors of partition leaders, which transaction coordinators expect.
 */
function fromGroupCoordinator(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER
    default:
      return errorCode
  }
}

function byProducer(outcomes: readonly Outcome[]): object[] {
  const producers = new Map<number, Map<string, { partitionIndex: number; errorCode: number }[]>>()
  for (const { producerId, topic, index, errorCode } of outcomes) {
    let topics = producers.get(producerId)
    if (topics === undefined) producers.set(producerId, (topics = new Map()))
    const partitions = topics.get(topic)
    if (partitions === undefined) topics.set(topic, [{ partitionIndex: index, errorCode }])
    else partitions.push({ partitionIndex: index, errorCode })
  }
  return [...producers].map(([producerId, topics]) => ({
    producerId,
    topics: [...topics].map(([name, partitions]) => ({ name, partitions })),
  }))
}
