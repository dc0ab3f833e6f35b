/**
 * Topics and partitions that appear in ZooKeeper (KafkaController#processTopicChange, #processPartitionModifications),
 * and the controller's writes to the znodes of topics.
 */
import type { Task } from '../base/task.ts'
import { uuidFromDraws } from '../protocol/uuid.ts'
import { partitionsPath, topicPath, TOPICS_PATH } from '../zk-metadata/paths.ts'
import { type ReplicaAssignment, type TopicAssignment, TopicZNode } from '../zk-metadata/zk-data.ts'
import { orThrow } from '../zk-metadata/zookeeper-client.ts'
import { ANY_VERSION } from '../zookeeper/session.ts'
import { type Partition, replicasOf, type Topic } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { bringOnline, movePartitions } from './partition-state-machine.ts'
import { moveReplicas } from './replica-state-machine.ts'

export function* processTopicChange(controller: Controller): Task<void> {
  if (isActive(controller)) yield* onNewPartitionCreation(controller, yield* loadTopics(controller))
}

/** Brings the topics in memory up to date, and returns the partitions of the new ones. */
export function* loadTopics(controller: Controller): Task<Partition[]> {
  const { env, zk, context, observer } = controller
  const names = yield* zk.getChildren(TOPICS_PATH)
  const added = names.filter(name => !context.topics.has(name))
  for (const name of added)
    controller.watches.on('data-changed', topicPath(name), () => processPartitionModifications(controller, name))
  const assignments = yield* zk.getTopicAssignments(added)
  for (const name of context.topics.keys()) if (!names.includes(name)) context.removeTopic(name)
  const partitions: Partition[] = []
  for (const [name, assignment] of assignments) {
    let { topicId } = assignment
    if (topicId === undefined) {
      const draw = (part: number): number => env.draw('topic-id', `${name} ${context.epoch}`, part)
      topicId = uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
      yield* writeTopic(controller, name, { topicId, partitions: assignment.partitions })
    }
    const topic = context.addTopic(name, topicId)
    partitions.push(...addPartitions(controller, topic, assignment))
    observer.topicFound(topic)
  }
  return partitions
}

function addPartitions({ context, observer }: Controller, topic: Topic, { partitions }: TopicAssignment): Partition[] {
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
  if ([...stored.partitions.keys()].every(index => topic.partitions.has(index))) return
  if (!context.topicsToBeDeleted.has(name))
    return yield* onNewPartitionCreation(controller, addPartitions(controller, topic, stored))
  // Partitions that are added to a topic during its deletion are taken back.
  const started = yield* zk.getChildren(partitionsPath(name))
  const partitions = new Map([...assignmentsOf(topic)].filter(([index]) => started.includes(String(index))))
  yield* writeTopic(controller, name, { topicId: topic.id, partitions })
}

function* onNewPartitionCreation(controller: Controller, partitions: readonly Partition[]): Task<void> {
  const replicas = partitions.flatMap(partition => replicasOf(partition))
  movePartitions(controller, partitions, 'New')
  moveReplicas(controller, replicas, 'New')
  yield* bringOnline(controller, partitions, 'offline')
  moveReplicas(controller, replicas, 'Online')
}

function assignmentsOf(topic: Topic): Map<number, ReplicaAssignment> {
  return new Map([...topic.partitions].map(([index, { assignment }]) => [index, assignment]))
}

function* writeTopic({ zk }: Controller, name: string, topic: TopicAssignment): Task<void> {
  const path = topicPath(name)
  const [response] = yield* zk.fenced([{ op: 'setData', path, data: TopicZNode.encode(topic), version: ANY_VERSION }])
  orThrow(response!, path)
}

/** Writes the whole znode of the topic from memory, with this assignment for the partition. */
export function* storeAssignment(
  controller: Controller,
  partition: Partition,
  assignment: ReplicaAssignment,
): Task<void> {
  const partitions = assignmentsOf(controller.context.topics.get(partition.topic)!).set(partition.index, assignment)
  yield* writeTopic(controller, partition.topic, { topicId: partition.topicId, partitions })
  controller.observer.assigned(partition, assignment.replicas)
}
