/**
 * Admin calls about transactions (KIP-664, KafkaAdminClient#listTransactions, #describeTransactions,
 * #describeProducers, #abortTransaction, #fenceProducers). Coordinators list the transactions that they coordinate,
 * leaders list the open transactions of a partition, and `abort` ends a hanging transaction that no coordinator
 * knows.
 */
import { partitionName, type TopicPartition } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import type { AdminConfig } from '../../../config/client.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { AdminCall, AdminCaller, AdminResult } from './admin-call.ts'
import { coordinatorNotReady, retryOn } from './admin-retries.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import { CoordinatorLocations } from './coordinator-locations.ts'
import { byTopic, nameOf } from '../topic-partition.ts'

export interface ListedTransaction {
  readonly transactionalId: string
  readonly producerId: number
  /** Kafka's names: Ongoing, PrepareCommit, CompleteAbort, ... */
  readonly state: string
}

export interface TransactionDescription extends ListedTransaction {
  readonly producerEpoch: number
  readonly timeoutMs: number
  /** Milliseconds; -1: none is open. */
  readonly startTimeMs: number
  readonly partitions: readonly TopicPartition[]
}

export interface ActiveProducer {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
  readonly lastTimestamp: number
  readonly coordinatorEpoch: number
  /** First offset of its open transaction; -1: none. */
  readonly currentTransactionStartOffset: number
}

/** One open transaction on one partition, with the values from `describeProducers`. */
export interface TransactionToAbort extends TopicPartition {
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
}

export interface FencedProducer {
  readonly producerId: number
  readonly producerEpoch: number
}

export class TransactionAdmin {
  private readonly config: AdminConfig
  private readonly metadata: ClusterMetadata
  private readonly caller: AdminCaller
  /** Finds coordinators. In the calls of `routing`, each item is a transactional id, which is also its name and key. */
  private readonly coordinators: CoordinatorLocations

  constructor(config: AdminConfig, rpc: BrokerRpc, metadata: ClusterMetadata, caller: AdminCaller) {
    this.config = config
    this.metadata = metadata
    this.caller = caller
    this.coordinators = new CoordinatorLocations('transaction', rpc, metadata)
  }

  /** The transactions that each of these brokers coordinates. */
  *list(brokerIds: readonly number[]): Task<AdminResult<readonly ListedTransaction[]>[]> {
    const call: AdminCall<'ListTransactions', number, readonly ListedTransaction[]> = {
      apiKey: ApiKey.ListTransactions,
      isChange: false,
      retries: retryOn(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS),
      nameOf: String,
      node: id => this.metadata.node(id),
      request: () => ({ stateFilters: [], producerIdFilters: [], durationFilter: -1, transactionalIdPattern: null }),
      *itemResults({ errorCode, transactionStates }, [id]) {
        yield {
          name: String(id),
          errorCode,
          value: transactionStates.map(({ transactionalId, producerId, transactionState }) => ({
            transactionalId,
            producerId,
            state: transactionState,
          })),
        }
      },
    }
    return yield* this.caller.run(call, brokerIds)
  }

  *describe(transactionalIds: readonly string[]): Task<AdminResult<TransactionDescription>[]> {
    const call: AdminCall<'DescribeTransactions', string, TransactionDescription> = {
      ...this.coordinators.routing<string>(
        id => id,
        id => id,
      ),
      apiKey: ApiKey.DescribeTransactions,
      isChange: false,
      retries: coordinatorNotReady(),
      request: ids => ({ transactionalIds: ids }),
      *itemResults({ transactionStates }) {
        for (const {
          errorCode,
          transactionalId,
          transactionState,
          producerId,
          producerEpoch,
          transactionTimeoutMs,
          transactionStartTimeMs,
          topics,
        } of transactionStates) {
          yield {
            name: transactionalId,
            errorCode,
            value: {
              transactionalId,
              producerId,
              producerEpoch,
              state: transactionState,
              timeoutMs: transactionTimeoutMs,
              startTimeMs: transactionStartTimeMs,
              partitions: topics.flatMap(({ topic, partitions }) =>
                partitions.map(partition => ({ topic, partition })),
              ),
            },
          }
        }
      },
    }
    return yield* this.caller.run(call, transactionalIds)
  }

  /** Producers with state at the leader of each partition. */
  *describeProducers(partitions: readonly TopicPartition[]): Task<AdminResult<readonly ActiveProducer[]>[]> {
    for (const { topic } of partitions) this.metadata.add(topic)
    const call: AdminCall<'DescribeProducers', TopicPartition, readonly ActiveProducer[]> = {
      apiKey: ApiKey.DescribeProducers,
      isChange: false,
      retries: retryOn(ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
      nameOf,
      node: ({ topic, partition }) => this.metadata.leader(topic, partition).node,
      request: items => ({
        topics: byTopic(items, ({ partition }) => partition).map(([name, partitionIndexes]) => ({
          name,
          partitionIndexes,
        })),
      }),
      *itemResults({ topics }) {
        for (const topic of topics) {
          for (const { partitionIndex, errorCode, activeProducers } of topic.partitions) {
            yield {
              name: partitionName(topic.name, partitionIndex),
              errorCode,
              value: activeProducers.map(({ currentTxnStartOffset, ...rest }) => ({
                ...rest,
                currentTransactionStartOffset: currentTxnStartOffset,
              })),
            }
          }
        }
      },
    }
    return yield* this.caller.run(call, partitions)
  }

  /** Writes an abort marker at the leader without the coordinator, to end hanging transactions. */
  *abort(transactions: readonly TransactionToAbort[]): Task<AdminResult[]> {
    const results: AdminResult[] = []
    for (const transaction of transactions) {
      const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = transaction
      this.metadata.add(topic)
      const call: AdminCall<'WriteTxnMarkers', TransactionToAbort, null> = {
        apiKey: ApiKey.WriteTxnMarkers,
        isChange: true,
        retries: retryOn(
          ErrorCode.NOT_LEADER_OR_FOLLOWER,
          ErrorCode.REPLICA_NOT_AVAILABLE,
          ErrorCode.BROKER_NOT_AVAILABLE,
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        ),
        nameOf,
        node: () => this.metadata.leader(topic, partition).node,
        request: () => ({
          markers: [
            {
              producerId,
              producerEpoch,
              coordinatorEpoch,
              // Abort.
              transactionResult: false,
              topics: [{ name: topic, partitionIndexes: [partition] }],
            },
          ],
        }),
        *itemResults({ markers }) {
          for (const { topics } of markers) {
            for (const { name, partitions } of topics) {
              for (const { partitionIndex, errorCode } of partitions)
                yield { name: partitionName(name, partitionIndex), errorCode, value: null }
            }
          }
        },
      }
      results.push((yield* this.caller.run(call, [transaction]))[0]!)
    }
    return results
  }

  /** Bumps the epoch of each id, which fences its current producer and aborts its open transaction. */
  *fenceProducers(transactionalIds: readonly string[]): Task<AdminResult<FencedProducer>[]> {
    const results: AdminResult<FencedProducer>[] = []
    for (const transactionalId of transactionalIds) {
      const call: AdminCall<'InitProducerId', string, FencedProducer> = {
        ...this.coordinators.routing<string>(
          id => id,
          id => id,
        ),
        apiKey: ApiKey.InitProducerId,
        isChange: true,
        retries: coordinatorNotReady(ErrorCode.CONCURRENT_TRANSACTIONS),
        request: () => ({
          transactionalId,
          // Only fences: no transaction will use this timeout, but the request needs a valid value.
          transactionTimeoutMs: this.config.requestTimeoutMs,
          producerId: -1,
          producerEpoch: -1,
        }),
        *itemResults({ errorCode, producerId, producerEpoch }) {
          yield { name: transactionalId, errorCode, value: { producerId, producerEpoch } }
        },
      }
      results.push((yield* this.caller.run(call, [transactionalId]))[0]!)
    }
    return results
  }
}
