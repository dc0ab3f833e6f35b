/**
 * Produce (KafkaApis#handleProduceRequest, ReplicaManager#handleProduceAppend). Appends the batch of every partition to
 * its leader's log. With acks=1 the broker responds after the append; with acks=all when the records are committed or
 * the timeout expires; with acks=0 not at all. Transactional records are first verified with the transaction
 * coordinator.
 *
 * At each `env.pause` other threads of the broker may run first, as in Kafka. So the high watermark may advance between
 * the append and the parking of the request, and the purgatory checks the request before it parks it. Other requests
 * may also run between the append and the completion of parked fetches.
 */
import type { Task } from '../../../base/task.ts'
import { COMPRESSION_TYPES } from '../../../base/compression-type.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Millis } from '../../../base/time.ts'
import { isInternalTopic } from '../../coordinator/internal-topics.ts'
import { dropsLateRecords } from '../../coordinator/late-requests.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { frameSize } from '../../protocol/frame-codec.ts'
import type { ProduceRequest } from '../../protocol/generated/types.ts'
import {
  baseSequenceOf,
  batchPositions,
  compressionOf,
  HEADER_SIZE,
  isTransactionalOf,
  MAGIC,
  magicOf,
  producerEpochOf,
  producerIdOf,
} from '../../protocol/records/record-batch.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { RecordValidationError } from '../../storage/record-validation-error.ts'
import type { VerificationGuard } from '../../storage/producers/verification.ts'
import type { PartitionOperation } from '../add-partitions-sender.ts'
import { isExact, namedTopic, nodeEndpoints } from '../broker-context.ts'
import type { BrokerContext } from '../broker-context.ts'
import { commitCheck } from '../commit-check.ts'
import { DelayedProduce, pendingAppend } from '../delayed-produce.ts'
import type { PendingAppend } from '../delayed-produce.ts'
import type { Partition } from '../replication/partition.ts'
import { NOTHING_TO_VERIFY, produceError, verifyForProduce } from '../verify-transaction.ts'
import type { TransactionalBatches, Verdicts } from '../verify-transaction.ts'
import { cutShort } from '../../../simulator/api/force.ts'

/** Size of a frame's length field, which is not part of the request size. */
const LENGTH_SIZE = 4
/**
 * Produce: since these versions requests contain topic ids instead of names, error responses name the current leader
 * (KIP-951), batches may be compressed with zstd, and clients know TRANSACTION_ABORTABLE.
 */
const TOPIC_IDS_VERSION = 13
const LEADER_DISCOVERY_VERSION = 10
const ZSTD_VERSION = 7
const ABORTABLE_VERSION = 11
/** Since this version (transaction.version 2) the leader adds the partition to the transaction. */
const ADD_PARTITION_VERSION = 12
/** The only client id that may write to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client'
/** After any other error of an append, the response contains the log start offset (ReplicaManager#appendToLocalLog). */
const WITHOUT_LOG_START: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
])

interface Outcome {
  readonly topicId: string
  readonly name: string
  readonly index: number
  readonly partition: Partition | undefined
  readonly highWatermarkAdvanced: boolean
  readonly baseOffset: number
  readonly logAppendTimeMs: number
  readonly logStartOffset: number
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly recordErrors?: RecordValidationError['recordErrors']
  pending: PendingAppend | undefined
}

export function* handleProduce(context: BrokerContext, request: RpcRequest<'Produce'>): Task<void> {
  const { body } = request
  const { env } = context
  yield* env.pause('produce')
  const transaction = transactionOf(context, body, request.apiVersion)
  const verdicts = typeof transaction === 'object' ? yield* verifyForProduce(context, transaction) : NOTHING_TO_VERIFY
  if (typeof transaction === 'object' && dropsLateRecords(env, transaction.transactionalId, request))
    return request.close()
  const outcomes = appendAll(context, request, typeof transaction === 'number' ? transaction : ErrorCode.NONE, verdicts)
  yield* env.pause('produce-appended')
  const appends: PendingAppend[] = []
  const keys: string[] = []
  for (const { pending, partition } of outcomes) {
    if (pending === undefined) continue
    appends.push(pending)
    keys.push(partition!.key)
  }
  if (appends.length > 0)
    context.delayedProduce.completeElseWatch(
      new DelayedProduce(appends, () => respond(context, request, outcomes)),
      keys,
      cutShort(env, 'replication-timeout', 'Produce', body.timeoutMs),
    )
  else respond(context, request, outcomes)
  yield* env.pause('produce-wake-others')
  for (const { partition, highWatermarkAdvanced } of outcomes) {
    if (partition === undefined) continue
    if (highWatermarkAdvanced) context.delayedProduce.checkAndComplete(partition.key)
    // Followers fetch the new records even if the high watermark did not advance.
    context.delayedFetch.checkAndComplete(partition.key)
  }
}

/**
 * Returns the transaction of the records, undefined if they are not transactional, or an error code that rejects all
 * records.
 */
function transactionOf(
  context: BrokerContext,
  body: ProduceRequest,
  apiVersion: number,
): TransactionalBatches | number | undefined {
  const batches: { topic: string; partition: number; sequence: number }[] = []
  let producerId = -1
  let producerEpoch = -1
  let isTransactional = false
  for (const topic of body.topicData) {
    const topicImage = namedTopic(context.image, topic.topicId, topic.name)
    for (const { index, records } of topic.partitionData) {
      if (records === null || records.length < HEADER_SIZE || !isTransactionalOf(records, 0)) continue
      if (isTransactional && (producerId !== producerIdOf(records, 0) || producerEpoch !== producerEpochOf(records, 0)))
        return ErrorCode.INVALID_PRODUCER_ID_MAPPING
      isTransactional = true
      producerId = producerIdOf(records, 0)
      producerEpoch = producerEpochOf(records, 0)
      if (topicImage !== undefined)
        batches.push({ topic: topicImage.name, partition: index, sequence: baseSequenceOf(records, 0) })
    }
  }
  if (!isTransactional) return undefined
  // As in Kafka, a request without a transactional id is not authorized to write transactional records.
  if (body.transactionalId === null) return ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  return {
    transactionalId: body.transactionalId,
    producerId,
    producerEpoch,
    operation: operationOf(apiVersion),
    batches,
  }
}

function operationOf(apiVersion: number): PartitionOperation {
  if (apiVersion >= ADD_PARTITION_VERSION) return 'add'
  return apiVersion >= ABORTABLE_VERSION ? 'verify-abortable' : 'verify'
}

function appendAll(
  context: BrokerContext,
  request: RpcRequest<'Produce'>,
  transactionError: number,
  verdicts: Verdicts,
): Outcome[] {
  const { apiVersion, clientId } = request
  const { body } = request
  const outcomes: Outcome[] = []
  for (const topic of body.topicData) {
    const topicImage = namedTopic(context.image, topic.topicId, topic.name)
    for (const { index, records } of topic.partitionData) {
      const topicId = topicImage?.id ?? topic.topicId
      const name = topicImage?.name ?? topic.name
      const verdict = verdicts.get(partitionName(name, index))
      let partition: Partition | undefined
      try {
        if (transactionError !== ErrorCode.NONE) throw new ApiError(transactionError)
        if (topicImage === undefined && apiVersion >= TOPIC_IDS_VERSION) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_ID)
        if (topicImage?.partitions.has(index) !== true) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        checkSingleBatch(records, apiVersion)
        if (verdict !== undefined && verdict.errorCode !== ErrorCode.NONE)
          throw new ApiError(produceError(verdict.errorCode, operationOf(apiVersion)))
        if (body.acks !== 0 && body.acks !== 1 && body.acks !== -1) throw new ApiError(ErrorCode.INVALID_REQUIRED_ACKS)
        if (isInternalTopic(name) && clientId !== ADMIN_CLIENT_ID)
          throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `${name} is an internal topic`)
        const hostedId = context.controlPlane.replicaTopicId(topicImage, index, apiVersion < TOPIC_IDS_VERSION)!
        partition = context.replicas.require(hostedId, index, -1, ErrorCode.UNKNOWN_TOPIC_ID)
        outcomes.push(appendOne(context, partition, records, body.acks, verdict?.guard))
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        outcomes.push({
          topicId,
          name,
          index,
          partition: undefined,
          highWatermarkAdvanced: false,
          baseOffset: -1,
          logAppendTimeMs: -1,
          logStartOffset:
            partition === undefined || WITHOUT_LOG_START.has(error.code) ? -1 : partition.log.logStartOffset,
          errorCode: error.code,
          errorMessage: error.message,
          ...(error instanceof RecordValidationError && isExact(context)
            ? { errorMessage: error.batchMessage, recordErrors: error.recordErrors }
            : {}),
          pending: undefined,
        })
      }
    }
  }
  return outcomes
}

/**
 * What a broker checks before it looks for the leader's log (ProduceRequest#validateRecords). Unlike Kafka, which never
 * responds to null records, it takes them for an empty list of batches.
 */
function checkSingleBatch(records: Uint8Array | null, apiVersion: number): asserts records is Uint8Array {
  const count = records === null ? 0 : batchPositions(records).length
  if (records === null || count === 0 || magicOf(records, 0) !== MAGIC) throw new ApiError(ErrorCode.INVALID_RECORD)
  if (apiVersion < ZSTD_VERSION && compressionOf(records, 0) === COMPRESSION_TYPES.indexOf('zstd'))
    throw new ApiError(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE)
  if (count > 1) throw new ApiError(ErrorCode.INVALID_RECORD)
}

function appendOne(
  context: BrokerContext,
  partition: Partition,
  records: Uint8Array,
  acks: number,
  guard: VerificationGuard | undefined,
): Outcome {
  const { info, highWatermarkAdvanced } = partition.appendAsLeader(records, acks, 'client', { guard })
  const requiredOffset = info.lastOffset + 1
  const { topicId, topic: name, partition: index } = partition
  const check = commitCheck(context, partition, info.lastOffset, 'records')
  return {
    topicId,
    name,
    index,
    partition,
    highWatermarkAdvanced,
    baseOffset: info.firstOffset,
    logAppendTimeMs: info.logAppendTime,
    logStartOffset: partition.log.logStartOffset,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    pending: acks === -1 ? pendingAppend(requiredOffset, check) : undefined,
  }
}

/**
 * Counts the request size against the quota when the response is sent, even if the records were rejected
 * (KafkaApis#handleProduceRequest).
 */
function throttleTimeOf({ produceQuotas }: BrokerContext, { apiKey, apiVersion, clientId, body }: RpcRequest): Millis {
  return produceQuotas.isEnabled
    ? produceQuotas.throttleTimeMs(
        clientId,
        frameSize({ apiKey, apiVersion, isResponse: false, clientId, body }) - LENGTH_SIZE,
      )
    : 0
}

function respond(context: BrokerContext, request: RpcRequest<'Produce'>, outcomes: readonly Outcome[]): void {
  const { acks } = request.body
  const throttleTimeMs = throttleTimeOf(context, request)
  if (throttleTimeMs > 0) context.env.observe({ kind: 'mark', name: 'produce-throttled' })
  if (acks === 0) {
    // With acks=0 there is no response. Closing the connection is the only way to make the client refresh its metadata.
    if (outcomes.some(outcome => outcome.errorCode !== ErrorCode.NONE)) request.close()
    else request.noResponse(throttleTimeMs)
    return
  }
  const leaders: number[] = []
  const topics: { name: string; topicId: string; partitionResponses: object[] }[] = []
  for (const outcome of outcomes) {
    const { topicId, name, index } = outcome
    const errorCode = outcome.pending?.errorCode ?? outcome.errorCode
    let topic = topics.findLast(one => one.topicId === topicId && one.name === name)
    if (topic === undefined) topics.push((topic = { name, topicId, partitionResponses: [] }))
    const isElsewhere = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER && request.apiVersion >= LEADER_DISCOVERY_VERSION
    const leader = isElsewhere ? context.controlPlane.currentLeader(topicId, index) : undefined
    if (leader !== undefined) leaders.push(leader.leaderId)
    topic.partitionResponses.push({
      index,
      errorCode,
      baseOffset: outcome.baseOffset,
      logAppendTimeMs: outcome.logAppendTimeMs,
      logStartOffset: outcome.logStartOffset,
      recordErrors: outcome.recordErrors,
      errorMessage: errorCode === ErrorCode.NONE ? null : outcome.errorMessage,
      currentLeader: leader,
    })
  }
  request.respond(
    { responses: topics, nodeEndpoints: nodeEndpoints(context.image, leaders), throttleTimeMs },
    throttleTimeMs,
  )
}
