/**
 * Sends AddPartitionsToTxn to transaction coordinators for partition leaders that received transactional records
 * (KIP-890; Kafka: AddPartitionsToTxnManager). Requests to one broker are batched, with one batch in flight at a time.
 * A later request of the same transactional id replaces a waiting request, unless the waiting request has a higher
 * producer epoch.
 *
 * The operation depends on the version of the Produce request. Older clients add the partition to the transaction
 * themselves, so the leader only verifies it. With newer clients (transaction version 2) the leader adds it.
 */
import { partitionForId } from '../../base/java-hash.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import { Future } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { TRANSACTION_TOPIC } from '../coordinator/internal-topics.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { AddPartitionsToTxnResponse } from '../protocol/generated/types.ts'
import { RpcClient } from '../rpc/rpc-client.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'

/** `verify` is for clients that do not know TRANSACTION_ABORTABLE, `verify-abortable` for clients that do. */
export type PartitionOperation = 'verify' | 'verify-abortable' | 'add'

export interface TransactionPartitions {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
  readonly operation: PartitionOperation
}

/** Error codes by partition name. A partition without an entry is in the transaction. */
export type PartitionErrors = ReadonlyMap<string, number>

interface WaitingRequest {
  readonly transaction: TransactionPartitions
  readonly errors: Future<PartitionErrors>
}

interface Node {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  /** By transactional id: requests for the next batch. */
  waiting: Map<string, WaitingRequest>
  /** True while `drain` sends batches to this node. */
  isInFlight: boolean
}

const RECONNECT_BACKOFF_MS = 50

export class AddPartitionsSender {
  private readonly env: Env
  private readonly image: MetadataImage
  private readonly server: ServerConfig
  private readonly client: RpcClient
  private readonly nodes = new Map<number, Node>()

  /** `server.replicaSocketTimeoutMs` is used as request.timeout.ms, which has the same default. */
  constructor(env: Env, o: { readonly image: MetadataImage; readonly server: ServerConfig }) {
    this.env = env
    this.image = o.image
    this.server = o.server
    this.client = new RpcClient(env, {
      clientId: `${env.node}-add-partitions-to-txn`,
      requestTimeoutMs: o.server.replicaSocketTimeoutMs,
      connectionSetupTimeoutMs: o.server.socketConnectionSetupTimeoutMs,
      maxInFlight: 1,
      reconnectBackoffMs: RECONNECT_BACKOFF_MS,
      reconnectBackoffMaxMs: RECONNECT_BACKOFF_MS,
    })
  }

  /** Sends the request to the transaction coordinator. The future never fails: its result contains the errors. */
  addOrVerify(transaction: TransactionPartitions): Future<PartitionErrors> {
    const node = this.coordinatorOf(transaction.transactionalId)
    if (node === undefined) return Future.completed(allFail(transaction, ErrorCode.COORDINATOR_NOT_AVAILABLE))
    const earlier = node.waiting.get(transaction.transactionalId)
    if (earlier !== undefined) {
      const { producerEpoch } = earlier.transaction
      if (producerEpoch > transaction.producerEpoch)
        return Future.completed(allFail(transaction, ErrorCode.INVALID_PRODUCER_EPOCH))
      // A request with the same epoch is a retry, so the waiting request gets a retriable error. A higher epoch fences
      // the waiting request.
      earlier.errors.complete(
        allFail(
          earlier.transaction,
          producerEpoch < transaction.producerEpoch ? ErrorCode.INVALID_PRODUCER_EPOCH : ErrorCode.NETWORK_EXCEPTION,
        ),
      )
    }
    const errors = new Future<PartitionErrors>()
    node.waiting.set(transaction.transactionalId, { transaction, errors })
    if (!node.isInFlight) {
      node.isInFlight = true
      this.env.spawn('add-partitions-to-txn', this.drain(node))
    }
    return errors
  }

  private coordinatorOf(transactionalId: string): Node | undefined {
    const topic = this.image.topicByName(TRANSACTION_TOPIC)
    const index = partitionForId(transactionalId, this.server.transactionStateLogNumPartitions)
    const broker = this.image.brokers.get(topic?.partitions.get(index)?.leader ?? -1)
    if (broker === undefined || broker.fenced) return undefined
    let node = this.nodes.get(broker.brokerId)
    if (node === undefined || node.host !== broker.host || node.port !== broker.port) {
      this.nodes.set(
        broker.brokerId,
        (node = {
          nodeId: broker.brokerId,
          host: broker.host,
          port: broker.port,
          waiting: new Map(),
          isInFlight: false,
        }),
      )
    }
    return node
  }

  private *drain(node: Node): Task<void> {
    while (node.waiting.size > 0) {
      yield* this.env.pause('add-partitions-send')
      const sent = node.waiting
      node.waiting = new Map()
      const transactions = [...sent.values()].map(({ transaction }) => ({
        transactionalId: transaction.transactionalId,
        producerId: transaction.producerId,
        producerEpoch: transaction.producerEpoch,
        verifyOnly: transaction.operation !== 'add',
        topics: byTopic(transaction.partitions),
      }))
      const result = yield* this.client.send(node.host, node.port, ApiKey.AddPartitionsToTxn, { transactions }).wait()
      for (const { transaction, errors } of sent.values()) errors.complete(errorsOf(transaction, result))
    }
    node.isInFlight = false
  }
}

function errorsOf(transaction: TransactionPartitions, result: RpcResult<AddPartitionsToTxnResponse>): PartitionErrors {
  if (!result.ok) {
    // The coordinator is too old to verify transactions. Append the records without verification, as older brokers do.
    return result.reason === 'unsupported-version' ? new Map() : allFail(transaction, ErrorCode.NETWORK_EXCEPTION)
  }
  const response = result.body
  if (response.errorCode !== ErrorCode.NONE) return allFail(transaction, response.errorCode)
  const own = response.resultsByTransaction.find(
    ({ transactionalId }) => transactionalId === transaction.transactionalId,
  )
  // Unreached: a coordinator responds for each transaction of the request.
  if (own === undefined) return allFail(transaction, ErrorCode.UNKNOWN_SERVER_ERROR)
  const errors = new Map<string, number>()
  for (const { name, resultsByPartition } of own.topicResults) {
    for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
      if (partitionErrorCode !== ErrorCode.NONE)
        errors.set(partitionName(name, partitionIndex), forProducer(partitionErrorCode, transaction.operation))
    }
  }
  return errors
}

/** Converts coordinator errors to the errors that producers expect in a Produce response. */
function forProducer(errorCode: number, operation: PartitionOperation): number {
  if (errorCode === ErrorCode.PRODUCER_FENCED) return ErrorCode.INVALID_PRODUCER_EPOCH
  if (errorCode === ErrorCode.TRANSACTION_ABORTABLE && operation === 'verify') return ErrorCode.INVALID_TXN_STATE
  return errorCode
}

function allFail(transaction: TransactionPartitions, errorCode: number): PartitionErrors {
  return new Map(transaction.partitions.map(({ topic, partition }) => [partitionName(topic, partition), errorCode]))
}

function byTopic(partitions: TransactionPartitions['partitions']): { name: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>()
  for (const { topic, partition } of partitions) {
    const indexes = topics.get(topic)
    if (indexes === undefined) topics.set(topic, [partition])
    else indexes.push(partition)
  }
  return [...topics].map(([name, indexes]) => ({ name, partitions: indexes }))
}
