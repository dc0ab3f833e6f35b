/**
 * Deletes topics (TopicDeletionManager). A topic is gone when all its replicas have confirmed the deletion; a replica
 * that is offline, or a reassignment, holds that up for as long as it takes.
 */
import type { Task } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { configPath, DELETE_TOPICS_PATH, deleteTopicPath, topicPath } from '../metadata/paths.ts'
import { type ZkReplica, type ReplicaState, stateOf } from './controller-context.ts'
import { type Controller, isActive, type StopReplicaErrors } from './controller.ts'
import { movePartitions } from './partition-state-machine.ts'
import { moveReplicas, takeOffline } from './replica-state-machine.ts'
import { sendUpdateMetadata } from './request-batch.ts'

function isBeingReassigned({ context }: Controller, topic: string): boolean {
  return [...context.partitionsBeingReassigned].some(partition => partition.topic === topic)
}

function isOnline({ context }: Controller, { brokerId, partition }: ZkReplica): boolean {
  return context.isReplicaOnline(brokerId, partition)
}

function replicasIn({ context }: Controller, topic: string, state: ReplicaState): ZkReplica[] {
  return context.replicasOfTopic(topic).filter(replica => stateOf(replica) === state)
}

/** At a failover. */
export function* loadTopicDeletions(controller: Controller): Task<void> {
  const { context } = controller
  for (const topic of yield* controller.zk.getChildren(DELETE_TOPICS_PATH)) {
    context.topicsToBeDeleted.add(topic)
    const hasOfflineReplica = context.replicasOfTopic(topic).some(replica => !isOnline(controller, replica))
    if (hasOfflineReplica || isBeingReassigned(controller, topic)) markIneligibleForDeletion(controller, topic)
  }
}

export function* processTopicDeletion(controller: Controller): Task<void> {
  if (!isActive(controller)) return
  const { zk, context } = controller
  const marked = yield* zk.getChildren(DELETE_TOPICS_PATH)
  yield* zk.deleteAll(marked.filter(topic => !context.topics.has(topic)).map(deleteTopicPath))
  const topics = marked.filter(topic => context.topics.has(topic))
  if (topics.length === 0) return
  for (const topic of topics) checkInheritedMark(controller, topic)
  // As in Kafka, this comes too early for a topic that is not queued yet: its reassignment does not hold it up.
  for (const topic of topics) if (isBeingReassigned(controller, topic)) markIneligibleForDeletion(controller, topic)
  for (const topic of topics) context.topicsToBeDeleted.add(topic)
  yield* resumeDeletions(controller)
}

/** Kafka keeps the mark "ineligible" of a deleted topic, so it holds up the next topic of that name. */
function checkInheritedMark({ env, context }: Controller, topic: string): void {
  if (context.topicsToBeDeleted.has(topic) || !context.topicsIneligibleForDeletion.has(topic)) return
  if (env.fixes.has('deletion-stays-ineligible')) context.topicsIneligibleForDeletion.delete(topic)
  else env.observe({ kind: 'deletion-mark-inherited', topic })
}

/** Has no effect on a topic that is not queued for deletion. */
export function markIneligibleForDeletion({ context }: Controller, topic: string): void {
  if (context.topicsToBeDeleted.has(topic)) context.topicsIneligibleForDeletion.add(topic)
}

export function* resumeDeletionForTopics(controller: Controller, topics: readonly string[]): Task<void> {
  const { context } = controller
  const queued = topics.filter(topic => context.topicsToBeDeleted.has(topic))
  for (const topic of queued) context.topicsIneligibleForDeletion.delete(topic)
  if (queued.length > 0) yield* resumeDeletions(controller)
}

export function* failReplicaDeletion(controller: Controller, replicas: readonly ZkReplica[]): Task<void> {
  const failed = replicas.filter(({ partition }) => controller.context.isQueuedForDeletion(partition))
  if (failed.length === 0) return
  moveReplicas(controller, failed, 'DeletionIneligible')
  for (const { partition } of failed) markIneligibleForDeletion(controller, partition.topic)
  yield* resumeDeletions(controller)
}

export function* processDeletionResponse(
  controller: Controller,
  brokerId: number,
  requestError: number,
  results: StopReplicaErrors,
): Task<void> {
  if (!isActive(controller)) return
  const { context } = controller
  const failed: ZkReplica[] = []
  const deleted: ZkReplica[] = []
  for (const { topicName, partitionIndex, errorCode } of results) {
    const partition = context.partition(topicName, partitionIndex)
    if (partition === undefined || !context.isQueuedForDeletion(partition)) continue
    if (requestError === ErrorCode.NONE && errorCode === ErrorCode.NONE) deleted.push({ partition, brokerId })
    else failed.push({ partition, brokerId })
  }
  yield* failReplicaDeletion(controller, failed)
  if (failed.length === results.length) return
  moveReplicas(controller, deleted, 'DeletionSuccessful')
  yield* resumeDeletions(controller)
}

export function* resumeDeletions(controller: Controller): Task<void> {
  const { context } = controller
  const retried: ZkReplica[] = []
  const eligible: string[] = []
  for (const topic of context.topicsToBeDeleted) {
    const states = context.replicasOfTopic(topic).map(stateOf)
    if (states.every(state => state === 'DeletionSuccessful')) yield* completeDeletion(controller, topic)
    else if (!states.includes('DeletionStarted')) {
      retried.push(...replicasIn(controller, topic, 'DeletionIneligible'))
      if (!context.topicsIneligibleForDeletion.has(topic)) eligible.push(topic)
    }
  }
  yield* takeOffline(controller, retried)
  if (eligible.length > 0) yield* startDeletion(controller, eligible)
}

function* startDeletion(controller: Controller, topics: readonly string[]): Task<void> {
  const { context } = controller
  for (const topic of topics.filter(one => !context.topicsWithDeletionStarted.has(one))) {
    movePartitions(controller, context.partitionsOf(topic), 'Offline')
    movePartitions(controller, context.partitionsOf(topic), 'NonExistent')
    context.topicsWithDeletionStarted.add(topic)
    controller.observer.deletionStarted(context.topics.get(topic)!)
  }
  sendUpdateMetadata(
    controller,
    topics.flatMap(topic => context.partitionsOf(topic)),
  )
  const replicas = topics.flatMap(topic => context.replicasOfTopic(topic))
  const dead = replicas.filter(replica => !isOnline(controller, replica))
  const pending = replicas.filter(replica => isOnline(controller, replica) && stateOf(replica) !== 'DeletionSuccessful')
  moveReplicas(controller, dead, 'DeletionIneligible')
  yield* takeOffline(controller, pending)
  moveReplicas(controller, pending, 'DeletionStarted')
  for (const { partition } of dead) markIneligibleForDeletion(controller, partition.topic)
}

function* completeDeletion(controller: Controller, topic: string): Task<void> {
  const { zk } = controller
  controller.watches.remove(topicPath(topic))
  moveReplicas(controller, replicasIn(controller, topic, 'DeletionSuccessful'), 'NonExistent')
  yield* zk.deleteTree(topicPath(topic))
  yield* zk.deleteAll([configPath('topics', topic)])
  yield* zk.deleteAll([deleteTopicPath(topic)])
  controller.context.removeTopic(topic)
}
