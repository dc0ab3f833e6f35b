/**
 * DescribeShareGroupOffsets, AlterShareGroupOffsets, DeleteShareGroupOffsets, and the deletion of a share group's state
 * (GroupCoordinatorService). For a change, the group coordinator first records the plan, then the share coordinators
 * execute it, and finally the group coordinator records the result.
 */
import type { Future, Task } from '../../../base/task.ts'
import { assignmentOf, topicPartitionsOf } from '../../coordinator/group/consumer/assignment.ts'
import type { Assignment } from '../../coordinator/group/consumer/assignment.ts'
import { sharesInitialized } from '../../coordinator/group/share/heartbeat.ts'
import {
  beginAlteringOffsets,
  beginDeletingGroup,
  beginDeletingOffsets,
  offsetsDeleted,
} from '../../coordinator/group/share/share-offsets.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { DescribeShareGroupOffsetsRequest } from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

type RequestedGroup = DescribeShareGroupOffsetsRequest['groups'][number]

const NOT_KNOWN = -1

export function* handleDescribeShareGroupOffsets(
  context: BrokerContext,
  request: RpcRequest<'DescribeShareGroupOffsets'>,
): Task<void> {
  const groups: object[] = []
  for (const requested of request.body.groups) {
    try {
      groups.push({ groupId: requested.groupId, topics: yield* describeOffsets(context, requested) })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      groups.push({ groupId: requested.groupId, topics: [], errorCode: error.code, errorMessage: error.message })
    }
  }
  request.respond({ groups })
}

/** Describes the requested partitions, or all initialized partitions. @throws ApiError */
function* describeOffsets(context: BrokerContext, { groupId, topics }: RequestedGroup): Task<object[]> {
  const { image } = context
  const initialized =
    topics === null
      ? context.groups.readScope(groupId, scope => scope.state.shareGroup(groupId)?.initialized)
      : undefined
  const requested =
    topics?.map(({ topicName, partitions }) => ({ topicName, topicId: image.topicIds.get(topicName), partitions })) ??
    topicPartitionsOf(initialized ?? new Map()).flatMap(({ topicId, partitions }) =>
      image.topics.has(topicId) ? [{ topicName: image.topics.get(topicId)!.name, topicId, partitions }] : [],
    )
  // Kafka's persister refuses these requests with an exception that has no error code.
  const isRefused = (partitions: readonly number[]): boolean =>
    groupId === '' || partitions.length === 0 || partitions.some(partition => partition < 0)
  if (requested.some(({ topicId, partitions }) => topicId !== undefined && isRefused(partitions)))
    throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  // Sends all requests before it waits for the first response.
  const reading = requested.map(({ topicName, topicId, partitions }) => ({
    topicName,
    topicId,
    partitions: partitions.map(partition => ({
      partition,
      summary: topicId === undefined ? undefined : context.sharePersister.summarize({ groupId, topicId, partition }),
    })),
  }))
  const responses: object[] = []
  for (const { topicName, topicId, partitions } of reading) {
    const described: object[] = []
    for (const { partition, summary } of partitions)
      described.push({
        partitionIndex: partition,
        ...(yield* describePartition(context, topicName, partition, summary)),
      })
    responses.push({ topicName, topicId: topicId ?? ZERO_UUID, partitions: described })
  }
  return responses
}

/**
 * If the state is missing or cannot be read, start offset and lag are -1, without an error. If the end of the partition
 * cannot be read, the result is that error. The lag is returned only if the start offset and the number of completed
 * deliveries are known.
 */
function* describePartition(
  { latestOffsets }: BrokerContext,
  topic: string,
  partition: number,
  reading: ReturnType<BrokerContext['sharePersister']['summarize']> | undefined,
): Task<object> {
  const summary = reading === undefined ? undefined : yield* reading.wait()
  if (summary?.errorCode !== ErrorCode.NONE) return { startOffset: NOT_KNOWN, leaderEpoch: 0, lag: NOT_KNOWN }
  const { startOffset, leaderEpoch, deliveryCompleteCount } = summary
  if (startOffset === NOT_KNOWN || deliveryCompleteCount === NOT_KNOWN)
    return { startOffset, leaderEpoch, lag: NOT_KNOWN }
  const latest = yield* latestOffsets.find(topic, partition)
  return latest.errorCode === ErrorCode.NONE
    ? { startOffset, leaderEpoch, lag: latest.offset - startOffset - deliveryCompleteCount }
    : { errorCode: latest.errorCode }
}

export function* handleAlterShareGroupOffsets(
  context: BrokerContext,
  request: RpcRequest<'AlterShareGroupOffsets'>,
): Task<void> {
  const { body } = request
  const { groupId } = body
  try {
    if (groupId === '') throw new ApiError(ErrorCode.INVALID_GROUP_ID)
    const { topics, stateEpoch } = yield* context.groups
      .write(groupId, 'share-group-offsets-alter', scope => beginAlteringOffsets(scope, body))
      .wait()
    // Kafka's persister validates the whole request before it sends any part (DefaultStatePersister#initializeState).
    if (topics.some(({ topicId, partitions }) => topicId !== undefined && partitions.some(one => one.partition < 0)))
      throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
    const initializing = topics.map(({ topicName, topicId = ZERO_UUID, partitions }) => ({
      topicName,
      topicId,
      partitions: partitions.map(({ partition, startOffset, errorCode }) => ({
        partition,
        done:
          errorCode === ErrorCode.NONE
            ? context.sharePersister.initialize({ groupId, topicId, partition }, stateEpoch, startOffset)
            : errorCode,
      })),
    }))
    const responses: {
      topicName: string
      topicId: string
      partitions: { partitionIndex: number; errorCode: number }[]
    }[] = []
    for (const { topicName, topicId, partitions } of initializing) {
      const altered: { partitionIndex: number; errorCode: number }[] = []
      for (const { partition, done } of partitions)
        altered.push({ partitionIndex: partition, errorCode: typeof done === 'number' ? done : yield* done.wait() })
      responses.push({ topicName, topicId, partitions: altered })
    }
    const initialized = assignmentOf(
      responses.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions
          .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
          .map(({ partitionIndex }) => partitionIndex),
      })),
    )
    if (initialized.size > 0)
      yield* context.groups
        .write(groupId, 'share-partitions-initialized', scope => ({
          records: sharesInitialized(scope, groupId, initialized),
          response: undefined,
        }))
        .wait()
    request.respond({ errorCode: ErrorCode.NONE, responses })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    request.respond({ errorCode: error.code, errorMessage: error.message, responses: [] })
  }
}

export function* handleDeleteShareGroupOffsets(
  context: BrokerContext,
  request: RpcRequest<'DeleteShareGroupOffsets'>,
): Task<void> {
  const { groupId, topics } = request.body
  const { image } = context
  try {
    if (groupId === '') throw new ApiError(ErrorCode.INVALID_GROUP_ID)
    const { partitions, refused } = yield* context.groups
      .write(groupId, 'initiate-delete-share-group-offsets', scope =>
        beginDeletingOffsets(
          scope,
          groupId,
          topics.map(({ topicName }) => topicName),
        ),
      )
      .wait()
    const outcomes = yield* deleteStates(context, groupId, partitions)
    const resultsOf = (isDeleted: boolean): object[] =>
      [...outcomes]
        .filter(([, errorCode]) => (errorCode === ErrorCode.NONE) === isDeleted)
        .map(([topicId, errorCode]) => ({ topicName: image.topics.get(topicId)?.name ?? '', topicId, errorCode }))
    const deleted = [...outcomes].filter(([, errorCode]) => errorCode === ErrorCode.NONE).map(([topicId]) => topicId)
    if (deleted.length > 0)
      yield* context.groups
        .write(groupId, 'complete-delete-share-group-offsets', scope => ({
          records: offsetsDeleted(scope, groupId, deleted),
          response: undefined,
        }))
        .wait()
    request.respond({ errorCode: ErrorCode.NONE, responses: [...resultsOf(true), ...refused, ...resultsOf(false)] })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    request.respond({ errorCode: error.code, errorMessage: error.message, responses: [] })
  }
}

/**
 * Deletes the share coordinators' state of a share group, before the group coordinator deletes its own records. Returns
 * an error code; NONE also for groups of other types. @throws ApiError
 */
export function* deleteShareGroupStates(context: BrokerContext, groupId: string): Task<number> {
  const { partitions } = yield* context.groups
    .write(groupId, 'delete-share-groups', scope => beginDeletingGroup(scope, groupId))
    .wait()
  for (const errorCode of (yield* deleteStates(context, groupId, partitions)).values())
    if (errorCode !== ErrorCode.NONE) return errorCode
  return ErrorCode.NONE
}

/** By topic id: NONE, or the error of one of its partitions. */
function* deleteStates(
  { sharePersister }: BrokerContext,
  groupId: string,
  partitions: Assignment,
): Task<Map<string, number>> {
  // A refused AlterShareGroupOffsets may have recorded a negative partition (DefaultStatePersister#deleteState).
  if ([...partitions.values()].some(indexes => indexes.some(partition => partition < 0)))
    return new Map([...partitions.keys()].map(topicId => [topicId, ErrorCode.UNKNOWN_SERVER_ERROR]))
  const deletions: [topicId: string, done: Future<number>][] = []
  for (const [topicId, indexes] of partitions)
    for (const partition of indexes) deletions.push([topicId, sharePersister.delete({ groupId, topicId, partition })])
  const outcomes = new Map<string, number>()
  for (const [topicId, done] of deletions) {
    const errorCode = yield* done.wait()
    if (errorCode !== ErrorCode.NONE || !outcomes.has(topicId)) outcomes.set(topicId, errorCode)
  }
  return outcomes
}
