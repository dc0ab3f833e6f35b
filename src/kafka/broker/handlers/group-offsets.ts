/**
 * OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete (KafkaApis). This file returns the errors for topics that
 * the broker does not know; the group coordinator handles the others. Newer request versions identify topics by id
 * (KIP-848).
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Future, Task } from '../../../base/task.ts'
import { recordWithoutEffect } from '../../coordinator/coordinator-record.ts'
import { coordinatorError } from '../../coordinator/coordinator-errors.ts'
import type { GroupScope } from '../../coordinator/group/group-shard.ts'
import { commitOffsets, commitTransactionalOffsets } from '../../coordinator/group/offsets/commit.ts'
import { fetchOffsets, fetchStableOffsetsAtOnce } from '../../coordinator/group/offsets/fetch.ts'
import { deleteOffsets } from '../../coordinator/group/offsets/remove.ts'
import { GROUP_TOPIC } from '../../coordinator/internal-topics.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  OffsetFetchRequestOffsetFetchRequestGroup,
  OffsetFetchResponseOffsetFetchResponseGroup,
} from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { PartitionOperation } from '../add-partitions-sender.ts'
import { namedTopic } from '../broker-context.ts'
import type { BrokerContext } from '../broker-context.ts'
import { verifyTransaction } from '../verify-transaction.ts'
import { senderOf } from './group-membership.ts'

/** OffsetCommit and OffsetFetch: since this version requests contain topic ids instead of names. */
const TOPIC_IDS_VERSION = 10
/**
 * TxnOffsetCommit: since version 4 clients know TRANSACTION_ABORTABLE; since version 5 the broker adds the partition to
 * the transaction (KIP-890).
 */
const ABORTABLE_VERSION = 4
const ADD_PARTITION_VERSION = 5
const NO_SEQUENCE = -1
/** OffsetFetch: since this version a request contains several groups (KIP-709). */
const BATCHED_FETCH_VERSION = 8
/** OffsetFetch: since this version the response has an error code for the whole request. */
const FETCH_ERROR_VERSION = 2

interface RequestedTopic<P> {
  readonly name: string
  readonly topicId?: string
  readonly partitions: readonly P[]
}

interface Divided<T> {
  /** Existing topics, with id and name, and without partitions that do not exist. */
  readonly existing: T[]
  readonly rejected: { name: string; topicId: string; partitions: { partitionIndex: number; errorCode: number }[] }[]
}

export function* handleOffsetCommit(context: BrokerContext, request: RpcRequest<'OffsetCommit'>): Task<void> {
  const { body } = request
  // The offset is stored with the id that the name has now, even if the client read an earlier topic of this name.
  const topics =
    request.apiVersion >= TOPIC_IDS_VERSION
      ? body.topics
      : body.topics.map(topic => ({ ...topic, topicId: context.image.topicIds.get(topic.name) ?? ZERO_UUID }))
  const { existing, rejected } = divide(context, topics, request.apiVersion)
  if (existing.length === 0 && body.topics.length > 0) return request.respond({ topics: rejected })
  const written = context.groups.write(body.groupId, 'commit-offset', scope =>
    commitOffsets(scope, senderOf(request), { ...body, topics: existing }),
  )
  const { groupId, memberId } = body
  yield* respondToCommit(context, request, written, { existing, rejected, groupId, memberId, producerId: -1 })
}

export function* handleTxnOffsetCommit(context: BrokerContext, request: RpcRequest<'TxnOffsetCommit'>): Task<void> {
  const { body } = request
  const { existing, rejected } = divide(context, body.topics, request.apiVersion)
  if (body.groupId === '')
    return request.respond({ topics: body.topics.map(topic => withError(topic, ErrorCode.INVALID_GROUP_ID)) })
  if (existing.length === 0) return request.respond({ topics: rejected })
  const { groupId, memberId, producerId, producerEpoch, transactionalId } = body
  const partition = context.groups.runtime.partitionFor(groupId)
  const operation = operationOf(request.apiVersion)
  const verdicts = yield* verifyTransaction(context, {
    transactionalId,
    producerId,
    producerEpoch,
    operation,
    batches: [{ topic: GROUP_TOPIC, partition, sequence: NO_SEQUENCE }],
  })
  const verdict = verdicts.get(partitionName(GROUP_TOPIC, partition))
  if (verdict !== undefined && verdict.errorCode !== ErrorCode.NONE) {
    return request.respond({
      topics: mergeTopics([
        ...existing.map(topic => withError(topic, verificationError(verdict.errorCode))),
        ...rejected,
      ]),
    })
  }
  const written = context.groups.write(
    groupId,
    'txn-commit-offset',
    scope => commitTransactionalOffsets(scope, senderOf(request), { ...body, topics: existing }),
    { producer: { producerId, producerEpoch }, guard: verdict?.guard },
  )
  yield* respondToCommit(context, request, written, { existing, rejected, groupId, memberId, producerId })
}

/** AddPartitionsToTxnManager#txnOffsetCommitRequestVersionToTransactionSupportedOperation */
function operationOf(apiVersion: number): PartitionOperation {
  return apiVersion >= ADD_PARTITION_VERSION ? 'add' : apiVersion >= ABORTABLE_VERSION ? 'verify-abortable' : 'verify'
}

/** Older clients retry after coordinator errors, but not after NETWORK_EXCEPTION. */
function verificationError(errorCode: number): number {
  return errorCode === ErrorCode.NETWORK_EXCEPTION
    ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    : coordinatorError(errorCode)
}

interface Committing extends Divided<
  RequestedTopic<{ readonly partitionIndex: number; readonly committedOffset: number }>
> {
  readonly groupId: string
  readonly memberId: string
  readonly producerId: number
}

function* respondToCommit(
  context: BrokerContext,
  request: RpcRequest<'OffsetCommit' | 'TxnOffsetCommit'>,
  written: Future<{ readonly topics?: readonly object[] }>,
  commit: Committing,
): Task<void> {
  const { existing, rejected, groupId, memberId, producerId } = commit
  let topics: readonly object[]
  try {
    topics = (yield* written.wait()).topics ?? []
    const offsets = existing.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, committedOffset }) => ({
        topic: name,
        partition: partitionIndex,
        offset: committedOffset,
      })),
    )
    context.env.observe({ kind: 'offset-committed', groupId, memberId, producerId, offsets })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    topics = existing.map(topic => withError(topic, error.code))
  }
  request.respond({ topics: mergeTopics([...topics, ...rejected] as Divided<never>['rejected']) })
}

/**
 * Merges results of the same topic: some of its partitions may be rejected here, and others committed by the
 * coordinator.
 */
function mergeTopics(topics: Divided<never>['rejected']): Divided<never>['rejected'] {
  const byTopic = new Map<string, Divided<never>['rejected'][number]>()
  for (const topic of topics) {
    const key = `${topic.topicId} ${topic.name}`
    const existing = byTopic.get(key)
    byTopic.set(
      key,
      existing === undefined ? topic : { ...existing, partitions: [...existing.partitions, ...topic.partitions] },
    )
  }
  return [...byTopic.values()]
}

/** Separates the partitions in this broker's metadata from those that do not exist there. */
function divide<P extends { readonly partitionIndex: number }, T extends RequestedTopic<P>>(
  context: BrokerContext,
  topics: readonly T[],
  apiVersion: number,
): Divided<T> {
  const existing: T[] = []
  const rejected: Divided<T>['rejected'] = []
  for (const topic of topics) {
    const image = namedTopic(context.image, topic.topicId ?? ZERO_UUID, topic.name)
    if (image === undefined) {
      const isById = topic.topicId !== undefined && topic.topicId !== ZERO_UUID && apiVersion >= TOPIC_IDS_VERSION
      rejected.push(withError(topic, isById ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
      continue
    }
    const missing = topic.partitions.filter(({ partitionIndex }) => !image.partitions.has(partitionIndex))
    if (missing.length > 0)
      rejected.push(withError({ ...topic, partitions: missing }, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
    const partitions = topic.partitions.filter(({ partitionIndex }) => image.partitions.has(partitionIndex))
    if (partitions.length > 0) existing.push({ ...topic, name: image.name, partitions })
  }
  return { existing, rejected }
}

function withError(
  { name, topicId = ZERO_UUID, partitions }: RequestedTopic<{ readonly partitionIndex: number }>,
  errorCode: number,
): Divided<never>['rejected'][number] {
  return { name, topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) }
}

// ---- fetch ----

export function* handleOffsetFetch(context: BrokerContext, request: RpcRequest<'OffsetFetch'>): Task<void> {
  const { body } = request
  if (request.apiVersion >= BATCHED_FETCH_VERSION) {
    const fetches = body.groups.map(group =>
      fetchGroup(
        context,
        { ...group, topics: topicsToFetch(context, group.topics) },
        body.requireStable,
        request.apiVersion,
      ),
    )
    const groups = []
    for (const fetch of fetches) groups.push(yield* fetch())
    return request.respond({ groups })
  }
  const topics = topicsToFetch(
    context,
    body.topics?.map(({ name, partitionIndexes }) => ({ name, topicId: ZERO_UUID, partitionIndexes })) ?? null,
  )
  const response = yield* fetchGroup(
    context,
    { groupId: body.groupId, memberId: null, memberEpoch: -1, topics },
    body.requireStable,
    request.apiVersion,
  )()
  if (response.errorCode !== ErrorCode.NONE && request.apiVersion < FETCH_ERROR_VERSION) {
    if (!context.controlPlane.release.repeatsGroupErrorInPartitions) return request.respond({ topics: [] })
    const partitions = (indexes: readonly number[]): object[] =>
      indexes.map(partitionIndex => ({
        partitionIndex,
        committedOffset: -1,
        metadata: '',
        errorCode: response.errorCode,
      }))
    return request.respond({
      topics: (topics ?? []).map(({ name, partitionIndexes }) => ({ name, partitions: partitions(partitionIndexes) })),
    })
  }
  request.respond({ topics: response.topics, errorCode: response.errorCode })
}

type FetchedTopics = OffsetFetchRequestOffsetFetchRequestGroup['topics']

function topicsToFetch({ controlPlane }: BrokerContext, topics: FetchedTopics): FetchedTopics {
  if (topics === null || !controlPlane.release.fetchesOffsetsByPartition) return topics
  const merged = new Map<string, Set<number>>()
  for (const { name, partitionIndexes } of topics)
    for (const index of partitionIndexes) merged.set(name, (merged.get(name) ?? new Set<number>()).add(index))
  return [...merged].map(([name, indexes]) => ({ name, topicId: ZERO_UUID, partitionIndexes: [...indexes] }))
}

/**
 * Fetches the offsets of one group. A request may name several groups, and their latest states are read at the same
 * time: this function starts the read, and the returned task waits for its result. If the committed state is sufficient
 * (see `readLatest`), nothing is started, and the task reads that state.
 */
function fetchGroup(
  context: BrokerContext,
  group: OffsetFetchRequestOffsetFetchRequestGroup,
  requireStable: boolean,
  apiVersion: number,
): () => Task<OffsetFetchResponseOffsetFetchResponseGroup> {
  const { groupId } = group
  const isById = apiVersion >= TOPIC_IDS_VERSION
  const unknown = isById ? (group.topics ?? []).filter(({ topicId }) => !context.image.topics.has(topicId)) : []
  const topics =
    group.topics
      ?.filter(topic => !unknown.includes(topic))
      .map(topic => (isById ? { ...topic, name: context.image.topics.get(topic.topicId)!.name } : topic)) ?? null
  const rejected = unknown.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map(partitionIndex => ({
      partitionIndex,
      committedOffset: -1,
      committedLeaderEpoch: -1,
      metadata: '',
      errorCode: ErrorCode.UNKNOWN_TOPIC_ID,
    })),
  }))
  const fetchLatest = ({ state }: GroupScope): OffsetFetchResponseOffsetFetchResponseGroup =>
    fetchOffsets(state, { ...group, topics }, requireStable)
  const stable = readLatest(context, groupId, requireStable, fetchLatest)
  return function* () {
    try {
      const response =
        stable === undefined
          ? context.groups.readScope(groupId, ({ shard, state }) =>
              requireStable
                ? fetchStableOffsetsAtOnce(shard.committed(), state, { ...group, topics })
                : fetchOffsets(shard.committed(), { ...group, topics }, false),
            )
          : yield* stable.wait()
      const named = isById ? withTopicIds(context, response.topics) : response.topics
      return { ...response, topics: [...named, ...rejected] }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // Consumers before 3.9 do not retry after COORDINATOR_NOT_AVAILABLE, but they do after NOT_COORDINATOR.
      return {
        groupId,
        topics: [],
        errorCode:
          requireStable && error.code === ErrorCode.COORDINATOR_NOT_AVAILABLE ? ErrorCode.NOT_COORDINATOR : error.code,
      }
    }
  }
}

/** Leaves out topics that no longer exist: the response could not name them. */
function withTopicIds<T extends { readonly name: string; readonly topicId: string }>(
  { image }: BrokerContext,
  topics: readonly T[],
): T[] {
  return topics.flatMap(topic => {
    const topicId = topic.topicId === ZERO_UUID ? image.topicIds.get(topic.name) : topic.topicId
    return topicId === undefined ? [] : [{ ...topic, topicId }]
  })
}

/**
 * Reads the latest state if the response must be stable; undefined: the committed state is sufficient. Only the latest
 * state contains open transactions, and the records behind that state must be committed before the response is sent.
 *
 * In Kafka, a coordinator may respond although another broker has already replaced it. With `--fix
 * deposed-coordinator-answers`, which corrects this, every response waits until one more record is committed.
 */
function readLatest<T>(
  { env, groups, controlPlane }: BrokerContext,
  groupId: string,
  requireStable: boolean,
  read: (scope: GroupScope) => T,
): Future<T> | undefined {
  if (env.fixes.has('deposed-coordinator-answers'))
    return groups.write(groupId, 'fetch-offsets', scope => ({
      records: [recordWithoutEffect(groupId)],
      response: read(scope),
    }))
  return requireStable && controlPlane.release.waitsForStableOffsets
    ? groups.readLatest(groupId, 'fetch-offsets', read)
    : undefined
}

export function* handleOffsetDelete(context: BrokerContext, request: RpcRequest<'OffsetDelete'>): Task<void> {
  const { body } = request
  const { existing, rejected } = divide(context, body.topics, request.apiVersion)
  if (body.groupId === '') return request.respond({ errorCode: ErrorCode.INVALID_GROUP_ID })
  try {
    const response = yield* context.groups
      .write(body.groupId, 'delete-offsets', scope => deleteOffsets(scope, { ...body, topics: existing }))
      .wait()
    request.respond({
      errorCode: ErrorCode.NONE,
      topics: mergeTopics([...(response.topics ?? []), ...rejected] as Divided<never>['rejected']),
    })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    request.respond({ errorCode: error.code })
  }
}
