/**
 * Topics and partitions that appear in ZooKeeper (KafkaController#processTopicChange, #processPartitionModifications),
 * and the controller's writes to the znodes of topics.
 */
import type { Task } from '../../../base/task.ts'
import { uuidFromDraws } from '../../protocol/uuid.ts'
import { partitionsPath, topicPath, TOPICS_PATH } from '../metadata/paths.ts'
import { type ReplicaAssignment, type TopicAssignment, TopicZNode } from '../metadata/zk-data.ts'
import { orThrow, type ZkResponse } from '../metadata/zookeeper-client.ts'
import { ANY_VERSION } from '../ensemble/session.ts'
import { type ZkPartition, replicasOf, type Topic } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { bringOnline, movePartitions } from './partition-state-machine.ts'
import { moveReplicas } from './replica-state-machine.ts'

export function* processTopicChange(controller: Controller): Task<void> {
  if (isActive(controller)) yield* onNewPartitionCreation(controller, yield* loadTopics(controller))
}

/** Brings the topics in memory up to date, and returns the partitions of the new ones. */
export function* loadTopics(controller: Controller): Task<ZkPartition[]> {
  const { env, zk, context, observer } = controller
  const names = yield* zk.getChildren(TOPICS_PATH)
  const added = names.filter(name => !context.topics.has(name))
  for (const name of added)
    controller.watches.on('data-changed', topicPath(name), () => processPartitionModifications(controller, name))
  const assignments = yield* zk.getTopicAssignments(added)
  for (const name of context.topics.keys()) if (!names.includes(name)) context.removeTopic(name)
  const partitions: ZkPartition[] = []
  for (const [name, assignment] of assignments) {
    let { topicId, version } = assignment
    if (topicId === undefined) {
      const draw = (part: number): number => env.draw('topic-id', `${name} ${context.epoch}`, part)
      topicId = uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
      version = versionOf(yield* writeTopic(controller, name, { topicId, partitions: assignment.partitions }), name)
    }
    const topic = context.addTopic(name, topicId, version)
    partitions.push(...addPartitions(controller, topic, assignment))
    observer.topicFound(topic)
  }
  return partitions
}

function addPartitions(
  { context, observer }: Controller,
  topic: Topic,
  { partitions }: TopicAssignment,
): ZkPartition[] {
  const added = context.addPartitions(topic, partitions)
  for (const partition of added) observer.assigned(partition, partition.assignment.replicas)
  return added
}

function* processPartitionModifications(controller: Controller, name: string): Task<void> {
  if (!isActive(controller)) return
  const { zk, context } = controller
  const stored = (yield* zk.getTopicAssignments([name])).get(name)
  const topic = context.topics.get(name)
  if (stored === undefined || topic === undefined) return
  topic.zkVersion = stored.version
  if ([...stored.partitions.keys()].every(index => topic.partitions.has(index))) return
  if (!context.topicsToBeDeleted.has(name))
    return yield* onNewPartitionCreation(controller, addPartitions(controller, topic, stored))
  // Partitions that are added to a topic during its deletion are taken back.
  const started = yield* zk.getChildren(partitionsPath(name))
  const partitions = new Map([...assignmentsOf(topic)].filter(([index]) => started.includes(String(index))))
  topic.zkVersion = versionOf(yield* writeTopic(controller, name, { topicId: topic.id, partitions }), name)
}

function* onNewPartitionCreation(controller: Controller, partitions: readonly ZkPartition[]): Task<void> {
  const replicas = partitions.flatMap(partition => replicasOf(partition))
  movePartitions(controller, partitions, 'New')
  moveReplicas(controller, replicas, 'New')
  yield* bringOnline(controller, partitions, 'offline')
  moveReplicas(controller, replicas, 'Online')
}

function assignmentsOf(topic: Topic): Map<number, ReplicaAssignment> {
  return new Map([...topic.partitions].map(([index, { assignment }]) => [index, assignment]))
}

function* writeTopic(
  { zk }: Controller,
  name: string,
  topic: TopicAssignment,
  version = ANY_VERSION,
): Task<ZkResponse> {
  return (yield* zk.fenced([{ op: 'setData', path: topicPath(name), data: TopicZNode.encode(topic), version }]))[0]!
}

function versionOf(response: ZkResponse, name: string): number {
  return orThrow(response, topicPath(name)).stat!.version
}

/**
 * Writes the whole znode of the topic from memory, with this assignment for the partition.
 *
 * Known issue unconditional-znode-write: Kafka writes at any version, and so removes partitions that were added since
 * it last read the znode. With the fix, it keeps them.
 */
export function* storeAssignment(
  controller: Controller,
  partition: ZkPartition,
  assignment: ReplicaAssignment,
): Task<void> {
  const { env, zk, context } = controller
  const topic = context.topics.get(partition.topic)!
  const { name, id: topicId } = topic
  const own = assignmentsOf(topic).set(partition.index, assignment)
  for (;;) {
    const began = env.now()
    const isFixed = env.fixes.has('unconditional-znode-write')
    const stored = isFixed ? (yield* zk.getTopicAssignments([name])).get(name) : undefined
    const partitions = new Map([...(stored?.partitions ?? []), ...own])
    const response = yield* writeTopic(controller, name, { topicId, partitions }, stored?.version)
    if (response.code === 'BADVERSION') continue
    const version = versionOf(response, name)
    if (!isFixed && !response.wasRepeated && version > topic.zkVersion + 1)
      env.observe({ kind: 'zk-update-overwritten', path: topicPath(name), topic: name, ageUs: env.now() - began })
    topic.zkVersion = version
    return controller.observer.assigned(partition, assignment.replicas)
  }
}
