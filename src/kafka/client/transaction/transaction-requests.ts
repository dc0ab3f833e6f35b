/**
 * Builds the requests of a transactional producer and interprets their responses (the TxnRequestHandlers of
 * TransactionManager). The class `Transactions` carries out the verdicts.
 *
 * The request version selects the protocol (TV1 or TV2: transaction.version 1 or 2). TV1 uses EndTxn up to 4,
 * TxnOffsetCommit up to 4 and AddPartitionsToTxn up to 3 (later versions are for brokers, which batch). EndTxn 5 and
 * TxnOffsetCommit 5 are TV2 (KIP-890).
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ApiKey, type ApiName, type KeyOf, type RequestOf, type ResponseOf } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { Draft } from '../../protocol/codec.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import { coordinatorsOf, findCoordinatorRequest } from '../coordinator-lookup.ts'
import type { CoordinatorKey } from '../coordinator-lookup.ts'
import type { GroupMetadata, OffsetToCommit } from '../group/group-metadata.ts'
import { PendingOutcome } from './transaction-outcome.ts'

/** What follows from a response. `rediscover`: the coordinator has moved; find it and retry. */
export type ResponseAction =
  | { readonly is: 'done' | 'retry' | 'rediscover' }
  | { readonly is: 'abort' | 'abort-and-bump' | 'fatal'; readonly error: string }

/**
 * The order of sending: the end of a transaction waits for all other requests, except the epoch bump, which follows it.
 */
export const Priority = {
  FindCoordinator: 0,
  InitProducerId: 1,
  AddPartitionsOrOffsets: 2,
  EndTxn: 3,
  EpochBump: 4,
} as const

export interface TransactionRequest<Api extends ApiName = ApiName> {
  readonly apiKey: KeyOf<Api>
  readonly priority: number
  /** Newest version to use; absent: the newest that client and broker support. */
  readonly version?: number
  /** Coordinator that gets the request; undefined: any broker. */
  readonly coordinator: CoordinatorKey | undefined
  readonly outcome: PendingOutcome
  readonly body: Draft<RequestOf<KeyOf<Api>>>
  /** Interprets a response. It also runs the callbacks (`on...`) of the function below that built the request. */
  actionFor(response: ResponseOf<KeyOf<Api>>): ResponseAction
  /** A success does not complete the call: a second request takes over the outcome. */
  readonly continues?: true
  /** Absent: retry.backoff.ms. */
  retryBackoffMs?: number
  /** Runs before each attempt. */
  onSend?: () => void
  isRetry: boolean
  /** An attempt may have succeeded although no response confirmed it. */
  mayHaveHappened: boolean
}

export interface ProducerIdentity {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

const DONE: ResponseAction = { is: 'done' }
const RETRY: ResponseAction = { is: 'retry' }
const REDISCOVER: ResponseAction = { is: 'rediscover' }
const LAST_TV1_END_TXN = 4
const LAST_TV1_OFFSET_COMMIT = 4
const ADD_PARTITIONS_VERSION = 3
/**
 * The first AddPartitionsToTxn of a transaction is retried after this short backoff while the coordinator completes the
 * previous transaction (KAFKA-5482).
 */
const CONCURRENT_BACKOFF_MS = 20

/**
 * Retriable errors of EndTxn that prove that this attempt wrote nothing. NOT_COORDINATOR is no such error: a
 * coordinator may return it after an append.
 */
const REFUSED_BEFORE_APPEND: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
])

function verdictOf(errorCode: number): ResponseAction {
  switch (errorCode) {
    case ErrorCode.NONE:
      return DONE
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return REDISCOVER
    case ErrorCode.INVALID_PRODUCER_EPOCH:
    case ErrorCode.PRODUCER_FENCED:
      return { is: 'fatal', error: 'PRODUCER_FENCED' }
    // Unreached: no simulated broker returns this error.
    case ErrorCode.UNKNOWN_PRODUCER_ID:
      return { is: 'abort-and-bump', error: errorName(errorCode) }
    case ErrorCode.TRANSACTION_ABORTABLE:
    case ErrorCode.GROUP_AUTHORIZATION_FAILED:
      return { is: 'abort', error: errorName(errorCode) }
    default:
      return isRetriable(errorCode) ? RETRY : { is: 'fatal', error: errorName(errorCode) }
  }
}

const fresh = { isRetry: false, mayHaveHappened: false } as const
const coordinatorOf = ({ transactionalId }: ProducerIdentity): CoordinatorKey => ({
  type: 'transaction',
  key: transactionalId,
})

export function findCoordinator(
  wanted: CoordinatorKey,
  onFound: (node: BrokerNode) => void,
): TransactionRequest<'FindCoordinator'> {
  return {
    ...fresh,
    apiKey: ApiKey.FindCoordinator,
    priority: Priority.FindCoordinator,
    coordinator: undefined,
    outcome: new PendingOutcome(),
    body: findCoordinatorRequest(wanted.type, [wanted.key]),
    actionFor(response) {
      const [found] = coordinatorsOf(response, [wanted.key])
      // Unreached: a broker responds for each key of the request.
      if (found === undefined) return { is: 'fatal', error: 'UNKNOWN_SERVER_ERROR' }
      if (found.errorCode === ErrorCode.NONE) onFound(found.node)
      // Any broker can look up a coordinator. Even after NOT_COORDINATOR the lookup is therefore only retried.
      return isRetriable(found.errorCode) ? RETRY : verdictOf(found.errorCode)
    },
  }
}

/**
 * With a producer id: bumps its epoch after the end of a transaction. Without: starts a session. `onBusy` runs after
 * the error CONCURRENT_TRANSACTIONS: the coordinator is still ending the previous transaction of the transactional id.
 */
export function initProducerId(
  producer: ProducerIdentity,
  transactionTimeoutMs: number,
  isEpochBump: boolean,
  onId: (producerId: number, producerEpoch: number) => void,
  onBusy: () => void,
): TransactionRequest<'InitProducerId'> {
  const { transactionalId, producerId, producerEpoch } = producer
  return {
    ...fresh,
    apiKey: ApiKey.InitProducerId,
    priority: isEpochBump ? Priority.EpochBump : Priority.InitProducerId,
    coordinator: coordinatorOf(producer),
    outcome: new PendingOutcome(),
    body: { transactionalId, transactionTimeoutMs, producerId, producerEpoch },
    actionFor(response) {
      if (response.errorCode === ErrorCode.NONE) onId(response.producerId, response.producerEpoch)
      else if (response.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS) onBusy()
      return verdictOf(response.errorCode)
    },
  }
}

/**
 * TV1. An error about the whole transaction decides at once; errors of single partitions make the transaction abort.
 * `isFirst`: the transaction has no partition yet. `onResponse` runs after every response without an error about the
 * whole transaction, `onAdded` only if all partitions were added.
 */
export function addPartitionsToTxn(
  producer: ProducerIdentity,
  partitions: readonly { readonly topic: string; readonly partition: number }[],
  isFirst: () => boolean,
  onAdded: (names: readonly string[]) => void,
  onResponse: () => void,
): TransactionRequest<'AddPartitionsToTxn'> {
  const topics = new Map<string, { name: string; partitions: number[] }>()
  for (const { topic, partition } of partitions) {
    const entry = topics.get(topic)
    if (entry === undefined) topics.set(topic, { name: topic, partitions: [partition] })
    else entry.partitions.push(partition)
  }
  const request: TransactionRequest<'AddPartitionsToTxn'> = {
    ...fresh,
    apiKey: ApiKey.AddPartitionsToTxn,
    priority: Priority.AddPartitionsOrOffsets,
    version: ADD_PARTITIONS_VERSION,
    coordinator: coordinatorOf(producer),
    outcome: new PendingOutcome(),
    body: {
      v3AndBelowTransactionalId: producer.transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [...topics.values()],
    },
    actionFor(response) {
      delete request.retryBackoffMs
      let failure: string | undefined
      const added: string[] = []
      for (const { name, resultsByPartition } of response.resultsByTopicV3AndBelow) {
        for (const { partitionIndex, partitionErrorCode: errorCode } of resultsByPartition) {
          added.push(partitionName(name, partitionIndex))
          if (errorCode === ErrorCode.NONE) continue
          if (isOfOnePartition(errorCode)) {
            failure ??= errorName(errorCode)
            continue
          }
          if (errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && isFirst())
            request.retryBackoffMs = CONCURRENT_BACKOFF_MS
          return verdictOf(errorCode)
        }
      }
      onResponse()
      if (failure !== undefined) return { is: 'abort', error: failure }
      onAdded(added)
      return DONE
    },
  }
  return request
}

/** True for errors of a single partition: all for which AddPartitionsToTxnHandler has no case of its own. */
function isOfOnePartition(errorCode: number): boolean {
  const verdict = verdictOf(errorCode)
  return (
    verdict.is === 'fatal' &&
    errorCode !== ErrorCode.INVALID_PRODUCER_EPOCH &&
    errorCode !== ErrorCode.PRODUCER_FENCED &&
    errorCode !== ErrorCode.INVALID_TXN_STATE &&
    errorCode !== ErrorCode.INVALID_PRODUCER_ID_MAPPING &&
    errorCode !== ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  )
}

/** TV1. On success a TxnOffsetCommit with the same outcome follows. */
export function addOffsetsToTxn(
  producer: ProducerIdentity,
  groupId: string,
  onAdded: () => void,
): TransactionRequest<'AddOffsetsToTxn'> {
  return {
    ...fresh,
    apiKey: ApiKey.AddOffsetsToTxn,
    priority: Priority.AddPartitionsOrOffsets,
    coordinator: coordinatorOf(producer),
    outcome: new PendingOutcome(),
    continues: true,
    body: { ...producer, groupId },
    actionFor(response) {
      if (response.errorCode === ErrorCode.NONE) onAdded()
      return verdictOf(response.errorCode)
    },
  }
}

/**
 * Done when every partition has succeeded; a retry sends all partitions again. `outcome`: under TV1 the outcome of the
 * AddOffsetsToTxn before this request.
 */
export function txnOffsetCommit(
  producer: ProducerIdentity,
  group: GroupMetadata,
  offsets: readonly OffsetToCommit[],
  isV2: boolean,
  outcome = new PendingOutcome(),
): TransactionRequest<'TxnOffsetCommit'> {
  const topics = new Map<string, { name: string; partitions: object[] }>()
  const left = new Set<string>()
  for (const { topic, partition, offset, leaderEpoch = -1, metadata = '' } of offsets) {
    left.add(partitionName(topic, partition))
    const entry = {
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata,
    }
    const known = topics.get(topic)
    if (known === undefined) topics.set(topic, { name: topic, partitions: [entry] })
    else known.partitions.push(entry)
  }
  return {
    ...fresh,
    apiKey: ApiKey.TxnOffsetCommit,
    priority: Priority.AddPartitionsOrOffsets,
    ...(isV2 ? {} : { version: LAST_TV1_OFFSET_COMMIT }),
    coordinator: { type: 'group', key: group.groupId },
    outcome,
    body: { ...producer, ...group, topics: [...topics.values()] },
    actionFor(response) {
      let moved = false
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, errorCode } of partitions) {
          if (errorCode === ErrorCode.NONE) left.delete(partitionName(name, partitionIndex))
          else if (errorCode === ErrorCode.REQUEST_TIMED_OUT) moved = true
          else if (
            errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
            errorCode === ErrorCode.ILLEGAL_GENERATION ||
            errorCode === ErrorCode.FENCED_INSTANCE_ID
          ) {
            return { is: 'abort', error: errorName(errorCode) }
          } else {
            const verdict = verdictOf(errorCode)
            if (verdict.is === 'rediscover') moved = true
            else if (verdict.is !== 'retry')
              // 'abort-and-bump' stands for UNKNOWN_PRODUCER_ID, which TxnOffsetCommitHandler does not expect.
              return verdict.is === 'abort-and-bump' ? { is: 'fatal', error: errorName(errorCode) } : verdict
          }
        }
      }
      return moved ? REDISCOVER : left.size === 0 ? DONE : RETRY
    },
  }
}

/** `onEnd` gets the id and epoch of the next transaction; -1 under TV1. */
export function endTxn(
  producer: ProducerIdentity,
  committed: boolean,
  isV2: boolean,
  onEnd: (producerId: number, producerEpoch: number) => void,
): TransactionRequest<'EndTxn'> {
  const request: TransactionRequest<'EndTxn'> = {
    ...fresh,
    apiKey: ApiKey.EndTxn,
    priority: Priority.EndTxn,
    ...(isV2 ? {} : { version: LAST_TV1_END_TXN }),
    coordinator: coordinatorOf(producer),
    outcome: new PendingOutcome(),
    body: { ...producer, committed },
    actionFor(response) {
      const { errorCode } = response
      if (errorCode === ErrorCode.NONE) onEnd(response.producerId, response.producerEpoch)
      const verdict = verdictOf(errorCode)
      const isUncertain =
        verdict.is === 'retry' || verdict.is === 'rediscover' || errorCode === ErrorCode.UNKNOWN_SERVER_ERROR
      if (isUncertain && !REFUSED_BEFORE_APPEND.has(errorCode)) request.mayHaveHappened = true
      return verdict
    },
  }
  return request
}
