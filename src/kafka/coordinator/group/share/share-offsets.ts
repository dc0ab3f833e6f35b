/**
 * Admin operations on the offsets of share groups (GroupCoordinatorShard#sharePartitionDeleteRequests,
 * #initiateDeleteShareGroupOffsets, #completeDeleteShareGroupOffsets, GroupMetadataManager#alterShareGroupOffsets).
 * They require a group without members.
 *
 * The share coordinator stores the states, so each change has two steps with one record each: the planned change, then
 * its completion. If the coordinator fails in between, only the first record exists. The next request of the same kind
 * then repeats the change.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { AlterShareGroupOffsetsRequest } from '../../../protocol/generated/types.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-runtime.ts'
import { assignmentOf, NO_PARTITIONS, topicPartitionsOf } from '../consumer/assignment.ts'
import type { Assignment, TopicPartitions } from '../consumer/assignment.ts'
import type { GroupScope } from '../group-shard.ts'
import { ShareGroup } from './share-group.ts'
import { partitionsRecord } from './share-records.ts'

/** Share-partitions with states that must be deleted. */
export interface ToDelete {
  readonly partitions: Assignment
}

/**
 * Begins to delete all states of a group. Returns no partitions for an unknown group or a group of another type.
 * @throws ApiError NON_EMPTY_GROUP
 */
export function beginDeletingGroup(scope: GroupScope, groupId: string): CoordinatorResult<ToDelete> {
  const group = scope.state.shareGroup(groupId)
  if (group === undefined) return { records: [], response: { partitions: NO_PARTITIONS } }
  requireEmpty(group)
  const partitions = assignmentOf([
    ...topicPartitionsOf(group.initialized),
    ...topicPartitionsOf(group.initializing),
    ...[...group.deleting].map(topicId => allOf(scope, topicId)),
  ])
  if (partitions.size === 0) return { records: [], response: { partitions } }
  const deleting = new Set(partitions.keys())
  return {
    records: [
      partitionsRecord(scope.image, groupId, { initializing: NO_PARTITIONS, initialized: NO_PARTITIONS, deleting }),
    ],
    response: { partitions },
  }
}

/** A topic that the request cannot be applied to, with the reason. */
interface RefusedTopic {
  readonly topicName: string
  readonly errorCode: number
  readonly errorMessage: string | null
}

export interface DeletingOffsets extends ToDelete {
  readonly refused: readonly RefusedTopic[]
}

/** @throws ApiError GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP */
export function beginDeletingOffsets(
  scope: GroupScope,
  groupId: string,
  topicNames: readonly string[],
): CoordinatorResult<DeletingOffsets> {
  const group = requireShareGroup(scope, groupId)
  requireEmpty(group)
  const refused: RefusedTopic[] = []
  const found: TopicPartitions[] = []
  // For a group that has no states return no errors, not even for topics that do not exist.
  if (!group.hasStates) return { records: [], response: { partitions: NO_PARTITIONS, refused } }
  for (const topicName of topicNames) {
    const topicId = scope.image.topicIds.get(topicName)
    const initialized = topicId === undefined ? undefined : group.initialized.get(topicId)
    if (topicId === undefined)
      refused.push({ topicName, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null })
    else if (initialized !== undefined) found.push({ topicId, partitions: initialized })
    // An earlier deletion may not have been completed.
    else if (group.deleting.has(topicId)) found.push(allOf(scope, topicId))
    else
      refused.push({
        topicName,
        errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        errorMessage: 'There is no offset information to delete.',
      })
  }
  const partitions = assignmentOf(found)
  const initialized = assignmentOf(
    topicPartitionsOf(group.initialized).filter(({ topicId }) => !partitions.has(topicId)),
  )
  const deleting = new Set([...group.deleting, ...partitions.keys()])
  return {
    records: [partitionsRecord(scope.image, groupId, { initializing: group.initializing, initialized, deleting })],
    response: { partitions, refused },
  }
}

/** Records that the states of these topics have been deleted. */
export function offsetsDeleted(scope: GroupScope, groupId: string, topicIds: readonly string[]): CoordinatorRecord[] {
  const group = scope.state.shareGroup(groupId)
  if (group === undefined) return []
  const deleting = new Set([...group.deleting].filter(topicId => !topicIds.includes(topicId)))
  return [
    partitionsRecord(scope.image, groupId, {
      initializing: group.initializing,
      initialized: group.initialized,
      deleting,
    }),
  ]
}

interface AlteredTopic {
  readonly topicName: string
  /** Undefined: there is no topic with this name. */
  readonly topicId: string | undefined
  readonly partitions: readonly {
    readonly partition: number
    readonly startOffset: number
    readonly errorCode: number
  }[]
}

export interface Altering {
  readonly topics: readonly AlteredTopic[]
  /** Epoch of the new states. It fences writes that were decided on the old states. */
  readonly stateEpoch: number
}

/**
 * Creates the group if necessary.
 * @throws ApiError GROUP_ID_NOT_FOUND for a group of another type, NON_EMPTY_GROUP
 */
export function beginAlteringOffsets(
  scope: GroupScope,
  { groupId, topics }: AlterShareGroupOffsetsRequest,
): CoordinatorResult<Altering> {
  const group = scope.classic.isTaken(groupId) ? requireShareGroup(scope, groupId) : new ShareGroup(groupId)
  requireEmpty(group)
  const altered = topics.map(({ topicName, partitions }): AlteredTopic => {
    const topic = scope.image.topicByName(topicName)
    return {
      topicName,
      topicId: topic?.id,
      partitions: partitions.map(({ partitionIndex, startOffset }) => ({
        partition: partitionIndex,
        startOffset,
        // Kafka checks only the upper bound here: a negative partition is recorded, and the persister refuses it.
        errorCode:
          topic !== undefined && partitionIndex < topic.partitions.size
            ? ErrorCode.NONE
            : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      })),
    }
  })
  const response = { topics: altered, stateEpoch: group.groupEpoch }
  const good = altered.flatMap(({ topicId, partitions }) =>
    topicId === undefined
      ? []
      : [
          {
            topicId,
            partitions: partitions
              .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
              .map(({ partition }) => partition),
          },
        ],
  )
  const initializing = assignmentOf([...topicPartitionsOf(group.initializing), ...good])
  const deleting = new Set([...group.deleting].filter(topicId => !initializing.has(topicId)))
  return {
    records: [partitionsRecord(scope.image, groupId, { initializing, initialized: group.initialized, deleting })],
    response,
  }
}

function requireShareGroup(scope: GroupScope, groupId: string): ShareGroup {
  const group = scope.state.shareGroup(groupId)
  if (group === undefined) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
  return group
}

function requireEmpty(group: ShareGroup): void {
  if (!group.isEmpty) throw new ApiError(ErrorCode.NON_EMPTY_GROUP, `Group ${group.groupId} is not empty.`)
}

function allOf(scope: GroupScope, topicId: string): TopicPartitions {
  return { topicId, partitions: [...(scope.image.topics.get(topicId)?.partitions.keys() ?? [])] }
}
