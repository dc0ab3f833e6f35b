/**
 * AlterPartitionReassignments and ListPartitionReassignments (KIP-455; Kafka:
 * ReplicationControlManager#alterPartitionReassignment, #listPartitionReassignments). At the start, `replicas` becomes
 * the target replicas and those to remove. The reassignment completes at once if the ISR allows it, otherwise with a
 * later change of the ISR (see `completeReassignment`). Null replicas cancel a reassignment.
 *
 * A reassignment on top of one in progress replaces the lists of replicas to add and to remove only where it has some
 * of its own. So a request for the original replicas leaves the new ones in both lists, and cannot complete
 * (KAFKA-19975).
 */
import type { PartitionImage } from '../metadata/metadata-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from '../protocol/generated/types.ts'
import type { ControllerState, LocatedPartition } from './controller-state.ts'
import { DecisionDraft } from './decision.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { checkManualAssignment } from './partition-assignment.ts'
import type { PartitionTarget } from './partition-change-builder.ts'
import { planReassignment } from './partition-reassignment.ts'
import { changePartition, isUncleanEnabled } from './partition-updates.ts'

export function alterPartitionReassignments(
  state: ControllerState,
  context: ControllerContext,
  request: AlterPartitionReassignmentsRequest,
): Decision<AlterPartitionReassignmentsResponse> {
  const { allowReplicationFactorChange } = request
  const draft = new DecisionDraft()
  const reassign = (topicName: string, index: number, replicas: readonly number[] | null): void => {
    const located = findPartition(state, topicName, index)
    const target =
      replicas === null
        ? cancellation(state, context, located)
        : reassignment(state, located.partition, replicas, allowReplicationFactorChange)
    const change = changePartition(state, context, located, target)
    if (change !== undefined) draft.addPartitionChange(located, change)
    for (const name of marksOf(located.partition, replicas === null ? undefined : target))
      draft.observations.push({ kind: 'mark', name })
  }
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, replicas }) => {
      try {
        reassign(name, partitionIndex, replicas)
        return { partitionIndex, errorCode: ErrorCode.NONE, errorMessage: null }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return { partitionIndex, errorCode: error.code, errorMessage: error.message }
      }
    }),
  }))
  return draft.decide({
    throttleTimeMs: 0,
    allowReplicationFactorChange,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    responses,
  })
}

/**
 * Returns all ongoing reassignments, or only those of the requested partitions. Other partitions are omitted, even
 * unknown partitions.
 */
export function listPartitionReassignments(
  state: ControllerState,
  request: ListPartitionReassignmentsRequest,
): Decision<ListPartitionReassignmentsResponse> {
  const topics: ListPartitionReassignmentsResponse['topics'] = []
  const requested =
    request.topics === null
      ? [...state.image.topics.values()].map(({ name, partitions }) => ({
          name,
          partitionIndexes: [...partitions.keys()],
        }))
      : request.topics
  for (const { name, partitionIndexes } of requested) {
    const partitions = partitionIndexes.flatMap(partitionIndex => {
      const partition = state.image.topicByName(name)?.partitions.get(partitionIndex)
      if (partition === undefined || !isReassigning(partition)) return []
      return [
        {
          partitionIndex,
          replicas: [...partition.replicas],
          addingReplicas: [...partition.addingReplicas],
          removingReplicas: [...partition.removingReplicas],
        },
      ]
    })
    if (partitions.length > 0) topics.push({ name, partitions })
  }
  return { records: [], response: { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, topics } }
}

function isReassigning({ addingReplicas, removingReplicas }: PartitionImage): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** The coverage marks of an accepted request. `target` is undefined for a cancellation. */
function marksOf(partition: PartitionImage, target: PartitionTarget | undefined): string[] {
  if (target === undefined) return ['reassignment-cancelled']
  if (!isReassigning(partition)) return []
  const isStuck = target.adding?.some(replica => target.removing?.includes(replica)) === true
  return isStuck ? ['reassignment-on-top', 'reassignment-adds-and-removes'] : ['reassignment-on-top']
}

/** @throws ApiError UNKNOWN_TOPIC_OR_PARTITION */
function findPartition(state: ControllerState, topicName: string, index: number): LocatedPartition {
  const topic = state.image.topicByName(topicName)
  const partition = topic?.partitions.get(index)
  if (topic === undefined || partition === undefined) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  return { topic, index, partition }
}

/** @throws ApiError for replicas that the partition cannot have */
function reassignment(
  state: ControllerState,
  partition: PartitionImage,
  replicas: readonly number[],
  allowReplicationFactorChange: boolean,
): PartitionTarget {
  // `undefined`: any number of replicas. It is checked below, against the replicas that the partition is to keep.
  checkManualAssignment(state, replicas, undefined)
  const kept = partition.replicas.filter(replica => !partition.removingReplicas.includes(replica))
  if (!allowReplicationFactorChange && replicas.length !== kept.length) {
    throw new ApiError(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      `The replication factor would change from ${kept.length} to ${replicas.length}, which was not allowed.`,
    )
  }
  const planned = planReassignment(partition.replicas, replicas)
  return {
    replicas: planned.replicas,
    adding: planned.adding.length > 0 ? planned.adding : partition.addingReplicas,
    removing: planned.removing.length > 0 ? planned.removing : partition.removingReplicas,
    // As in Kafka, no unclean election, whatever the topic allows.
    election: 'online',
  }
}

/** Restores the replicas from before the reassignment (PartitionReassignmentRevert). */
function cancellation(
  state: ControllerState,
  context: ControllerContext,
  { topic, partition }: LocatedPartition,
): PartitionTarget {
  if (!isReassigning(partition)) throw new ApiError(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS)
  const stays = (replica: number): boolean => !partition.addingReplicas.includes(replica)
  const isr = partition.isr.filter(stays)
  const replicas = partition.replicas.filter(stays)
  if (isr.length > 0) return { isr, replicas, adding: [], removing: [] }
  if (replicas.length === 0) throw new ApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, 'No original replica is left.')
  if (!isUncleanEnabled(state, context, topic.name)) {
    throw new ApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, 'Reverting would require an unclean leader election.')
  }
  // No original replica is in sync. The first of them becomes the ISR, and records that it lacks are lost.
  return { isr: replicas.slice(0, 1), replicas, adding: [], removing: [] }
}
