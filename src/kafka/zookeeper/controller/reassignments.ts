/**
 * Moves the replicas of a partition (KafkaController#onPartitionReassignment). The topic's znode is written first and
 * last, so that the next controller can resume at any point.
 */
import type { Task } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { REASSIGN_PARTITIONS_PATH } from '../metadata/paths.ts'
import { ReassignPartitionsZNode, type ReplicaAssignment, replicaAssignment } from '../metadata/zk-data.ts'
import { orThrow } from '../metadata/zookeeper-client.ts'
import { ANY_VERSION } from '../ensemble/session.ts'
import {
  isBeingReassigned,
  isSameAssignment,
  isSameList,
  originReplicas,
  reassignTo,
  targetReplicas,
  without,
} from './assignment.ts'
import { type ZkPartition, replicasOf } from './controller-context.ts'
import { create } from './controller-zk-client.ts'
import { type Controller, isActive } from './controller.ts'
import {
  caughtUnlessMoved,
  NO_SUCH_PARTITION,
  type PartitionOutcome,
  outcome,
  StateChangeFailedError,
} from './errors.ts'
import { bringOnline } from './partition-state-machine.ts'
import { moveReplicas, takeOffline } from './replica-state-machine.ts'
import { RequestBatch, sendUpdateMetadata } from './request-batch.ts'
import { inNewEpoch, readStates, writeStates } from './state-znodes.ts'
import { markIneligibleForDeletion, resumeDeletionForTopics } from './topic-deletion.ts'
import { storeAssignment } from './topics.ts'

type Listed = ReturnType<typeof ReassignPartitionsZNode.decode>[number]

/** Starts, replaces or cancels a reassignment. @throws ControllerMovedError */
export function* triggerReassignment(
  controller: Controller,
  partition: ZkPartition | undefined,
  target: readonly number[],
): Task<PartitionOutcome> {
  if (partition === undefined || controller.context.isQueuedForDeletion(partition)) return NO_SUCH_PARTITION
  try {
    yield* onPartitionReassignment(controller, partition, reassignTo(partition.assignment, target))
    return outcome(ErrorCode.NONE)
  } catch (error) {
    caughtUnlessMoved(error)
    return outcome(ErrorCode.UNKNOWN_SERVER_ERROR)
  }
}

export function* resumeReassignments(controller: Controller, isDue: (partition: ZkPartition) => boolean): Task<void> {
  for (const partition of controller.context.partitionsBeingReassigned)
    if (isDue(partition)) yield* onPartitionReassignment(controller, partition, partition.assignment)
}

/** Call when the partition's ISR has changed. */
export function* maybeCompleteReassignment(controller: Controller, partition: ZkPartition): Task<void> {
  if (!controller.context.partitionsBeingReassigned.has(partition)) return
  if (yield* isComplete(controller, partition))
    yield* onPartitionReassignment(controller, partition, partition.assignment)
}

function* onPartitionReassignment(
  controller: Controller,
  partition: ZkPartition,
  reassignment: ReplicaAssignment,
): Task<void> {
  const { context } = controller
  markIneligibleForDeletion(controller, partition.topic)
  const current = partition.assignment
  if (!isSameAssignment(current, reassignment)) {
    yield* storeAssignment(controller, partition, reassignment)
    partition.assignment = reassignment
    yield* stopRemovedReplicas(controller, partition, without(current.replicas, reassignment.replicas))
  }
  context.partitionsBeingReassigned.add(partition)
  const adding = replicasOf(partition, reassignment.addingReplicas)
  if (!(yield* isComplete(controller, partition))) {
    yield* raiseLeaderEpoch(controller, partition)
    for (const replica of adding) moveReplicas(controller, [replica], 'New')
    return
  }
  moveReplicas(controller, adding, 'Online')
  const target = targetReplicas(reassignment)
  partition.assignment = replicaAssignment(target)
  const leader = partition.leadership?.leader
  if (leader === undefined) throw new StateChangeFailedError(`${partition.name} has no state`)
  if (target.includes(leader) && context.isReplicaOnline(leader, partition))
    yield* raiseLeaderEpoch(controller, partition)
  else yield* bringOnline(controller, [partition], 'reassignment')
  yield* stopRemovedReplicas(controller, partition, reassignment.removingReplicas)
  yield* storeAssignment(controller, partition, partition.assignment)
  yield* removeFromZkReassignment(controller, one => isAbout(one, partition) && isSameList(one.replicas, target))
  context.partitionsBeingReassigned.delete(partition)
  sendUpdateMetadata(controller, [partition])
  yield* resumeDeletionForTopics(controller, [partition.topic])
}

function* isComplete(controller: Controller, partition: ZkPartition): Task<boolean> {
  if (!isBeingReassigned(partition.assignment)) return true
  const state = (yield* readStates(controller, [partition])).get(partition)
  return state !== undefined && targetReplicas(partition.assignment).every(id => state.isr.includes(id))
}

/** The controller does not wait for their responses. */
function* stopRemovedReplicas(controller: Controller, partition: ZkPartition, ids: readonly number[]): Task<void> {
  const replicas = replicasOf(partition, ids)
  yield* takeOffline(controller, replicas)
  for (const state of ['DeletionStarted', 'DeletionSuccessful', 'NonExistent'] as const)
    moveReplicas(controller, replicas, state)
}

/** Brokers take a new assignment only with a new leader epoch (KafkaController#updateLeaderEpochAndSendRequest). */
function* raiseLeaderEpoch(controller: Controller, partition: ZkPartition): Task<void> {
  for (;;) {
    const before = (yield* readStates(controller, [partition])).get(partition)
    if (before === undefined || before.controllerEpoch > controller.context.epoch)
      throw new StateChangeFailedError(`${partition.name} has no state, or one of a newer controller`)
    const { states, errors } = yield* writeStates(controller, [inNewEpoch(partition, before, {})])
    if (errors.has(partition)) throw errors.get(partition)!
    const state = states.get(partition)
    if (state === undefined) continue
    if (!controller.env.defects.has('KAFKA-9212')) partition.leadership = state
    const batch = new RequestBatch(controller)
    batch.addLeaderAndIsr(originReplicas(partition.assignment), partition, state, false)
    batch.addLeaderAndIsr(partition.assignment.addingReplicas, partition, state, true)
    return batch.send()
  }
}

export function isAbout(listed: Listed, partition: ZkPartition): boolean {
  return listed.topic === partition.topic && listed.partition === partition.index
}

/** /admin/reassign_partitions, which tools used before KIP-455. Returns the partitions that it has started. */
export function* processZkReassignment(controller: Controller): Task<ZkPartition[]> {
  const { zk, context } = controller
  if (!isActive(controller) || !(yield* zk.pathExists(REASSIGN_PARTITIONS_PATH))) return []
  const started: ZkPartition[] = []
  const listed = ReassignPartitionsZNode.decode((yield* zk.getData(REASSIGN_PARTITIONS_PATH))?.data)
  for (const { topic, partition: index, replicas } of listed) {
    const partition = context.partition(topic, index)
    const { errorCode } = yield* triggerReassignment(controller, partition, replicas)
    if (errorCode === ErrorCode.NONE) started.push(partition!)
  }
  if (started.length < listed.length)
    yield* removeFromZkReassignment(controller, one => !started.some(partition => isAbout(one, partition)))
  return started
}

export function* onZkReassignment(controller: Controller): Task<void> {
  yield* processZkReassignment(controller)
}

export function* removeFromZkReassignment(controller: Controller, isRemoved: (one: Listed) => boolean): Task<void> {
  const { zk } = controller
  const path = REASSIGN_PARTITIONS_PATH
  if (!(yield* zk.pathExists(path))) return
  const kept = ReassignPartitionsZNode.decode((yield* zk.getData(path))?.data).filter(one => !isRemoved(one))
  if (kept.length === 0) {
    yield* zk.deleteAll([path])
    // Its handler sets the watch again.
    return controller.events.put(() => onZkReassignment(controller))
  }
  const data = ReassignPartitionsZNode.encode(kept)
  const [set] = yield* zk.fenced([{ op: 'setData', path, data, version: ANY_VERSION }])
  orThrow(set!.code === 'NONODE' ? (yield* zk.fenced([create(path, data)]))[0]! : set!, path)
}
