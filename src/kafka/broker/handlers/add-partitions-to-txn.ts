/**
 * AddPartitionsToTxn (KafkaApis#handleAddPartitionsToTxnRequest). Up to version 3, a client sends one transaction. From
 * version 4 on, partition leaders send several transactions, to verify or to add partitions (KIP-890). One unknown
 * partition rejects its whole transaction.
 *
 * AddOffsetsToTxn adds the partition that stores a group's offsets in the same way.
 */
import { partitionForId } from '../../../base/java-hash.ts'
import { partitionName, type TopicPartition } from '../../../base/names/partition-name.ts'
import { Future, all } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import { GROUP_TOPIC } from '../../coordinator/internal-topics.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { AddPartitionsToTxnRequestAddPartitionsToTxnTransaction } from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

const BATCHED_VERSION = 4
const PRODUCER_FENCED_VERSION = 2
/** The transaction.version with which partition leaders add the partitions. */
const ADDED_BY_LEADER = 2
/** The transaction.version with which clients add the partitions themselves; the coordinator treats 0 and 1 alike. */
const ADDED_BY_CLIENT = 0

type Transaction = AddPartitionsToTxnRequestAddPartitionsToTxnTransaction

interface Result {
  readonly transactionalId: string
  readonly topicResults: readonly {
    readonly name: string
    readonly resultsByPartition: readonly { readonly partitionIndex: number; readonly partitionErrorCode: number }[]
  }[]
}

export function* handleAddPartitionsToTxn(
  context: BrokerContext,
  request: RpcRequest<'AddPartitionsToTxn'>,
): Task<void> {
  const { body } = request
  const { apiVersion } = request
  yield* context.env.pause('add-partitions')
  if (apiVersion < BATCHED_VERSION) {
    const { topicResults } = yield* addOne(
      context,
      {
        transactionalId: body.v3AndBelowTransactionalId,
        producerId: body.v3AndBelowProducerId,
        producerEpoch: body.v3AndBelowProducerEpoch,
        verifyOnly: false,
        topics: body.v3AndBelowTopics,
      },
      request,
    )
    request.respond({ resultsByTopicV3AndBelow: topicResults })
    return
  }
  const results = body.transactions.map(transaction => {
    const result = new Future<Result>()
    context.env.spawn(
      'add-partitions',
      (function* (): Task<void> {
        result.complete(yield* addOne(context, transaction, request))
      })(),
    )
    return result
  })
  request.respond({ errorCode: ErrorCode.NONE, resultsByTransaction: yield* all(results) })
}

function* addOne(
  context: BrokerContext,
  transaction: Transaction,
  request: RpcRequest<'AddPartitionsToTxn'>,
): Task<Result> {
  const { apiVersion } = request
  const { transactionalId, producerId, producerEpoch, verifyOnly } = transaction
  const partitions = new Map<string, TopicPartition>()
  const unknown = new Set<string>()
  for (const { name: topic, partitions: indexes } of transaction.topics) {
    for (const partition of indexes) {
      const name = partitionName(topic, partition)
      partitions.set(name, { topic, partition })
      if (context.image.topicByName(topic)?.partitions.has(partition) !== true) unknown.add(name)
    }
  }
  if (unknown.size > 0)
    return resultOf(withDistinctPartitions(transaction), name =>
      unknown.has(name) ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.OPERATION_NOT_ATTEMPTED,
    )
  const { transactions } = context
  if (verifyOnly) {
    const errors = transactions.verifyPartitions(transactionalId, { producerId, producerEpoch }, partitions)
    // An error of the transaction itself applies to all its partitions. Otherwise each partition has its own result:
    // NONE, or TRANSACTION_ABORTABLE if it is not in the transaction.
    // `TransactionStates#confirmed` returns the error that it is given. Only with the fix deposed-coordinator-answers,
    // and if this broker is no longer the coordinator, it returns NOT_COORDINATOR, which applies to all partitions.
    const [first = ErrorCode.NONE] = errors.values()
    const confirmed = yield* transactions.states.confirmed(transactionalId, first)
    return resultOf(withDistinctPartitions(transaction), name =>
      confirmed === first ? (errors.get(name) ?? ErrorCode.NONE) : confirmed,
    )
  }
  const [clientVersion, sender] = apiVersion < BATCHED_VERSION ? [ADDED_BY_CLIENT, request] : [ADDED_BY_LEADER]
  const errorCode = yield* transactions.states.confirmed(
    transactionalId,
    yield* transactions.addPartitions(
      transactionalId,
      { producerId, producerEpoch },
      partitions,
      clientVersion,
      sender,
    ),
  )
  return resultOf(transaction, () => forVersion(errorCode, apiVersion))
}

export function* handleAddOffsetsToTxn(context: BrokerContext, request: RpcRequest<'AddOffsetsToTxn'>): Task<void> {
  const { transactionalId, producerId, producerEpoch, groupId } = request.body
  yield* context.env.pause('add-offsets')
  const partition = partitionForId(groupId, context.cluster.server.offsetsTopicNumPartitions)
  const partitions = new Map([[partitionName(GROUP_TOPIC, partition), { topic: GROUP_TOPIC, partition }]])
  const { transactions } = context
  const errorCode = yield* transactions.states.confirmed(
    transactionalId,
    yield* transactions.addPartitions(
      transactionalId,
      { producerId, producerEpoch },
      partitions,
      ADDED_BY_CLIENT,
      request,
    ),
  )
  request.respond({ errorCode: forVersion(errorCode, request.apiVersion) })
}

/** Kafka builds some results from a map: they have each partition once, and no topic without partitions. */
function withDistinctPartitions(transaction: Transaction): Transaction {
  const distinct = new Map<string, Set<number>>()
  for (const { name, partitions } of transaction.topics)
    for (const partition of partitions) distinct.set(name, (distinct.get(name) ?? new Set<number>()).add(partition))
  return { ...transaction, topics: [...distinct].map(([name, partitions]) => ({ name, partitions: [...partitions] })) }
}

function resultOf({ transactionalId, topics }: Transaction, errorOf: (name: string) => number): Result {
  return {
    transactionalId,
    topicResults: topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map(partitionIndex => ({
        partitionIndex,
        partitionErrorCode: errorOf(partitionName(name, partitionIndex)),
      })),
    })),
  }
}

/** Replaces PRODUCER_FENCED for requests below `fencedVersion`, because such clients do not know this error. */
export function forVersion(errorCode: number, apiVersion: number, fencedVersion = PRODUCER_FENCED_VERSION): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && apiVersion < fencedVersion
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode
}
