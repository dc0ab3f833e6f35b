/** What the active controller has in memory (ControllerContext). Only its event thread changes it. */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { RegisteredBroker } from '../metadata/kafka-zk-client.ts'
import type { PartitionState as LeaderAndIsr, ReplicaAssignment } from '../metadata/zk-data.ts'

export type { LeaderAndIsr }

export const NO_LEADER = -1
export const RECOVERED = 0
export const RECOVERING = 1

export type PartitionLifecycle = 'NonExistent' | 'New' | 'Online' | 'Offline'

export type ReplicaState =
  | 'NonExistent'
  | 'New'
  | 'Online'
  | 'Offline'
  | 'DeletionStarted'
  | 'DeletionSuccessful'
  | 'DeletionIneligible'

export interface Topic {
  readonly name: string
  readonly id: string
  readonly partitions: Map<number, ZkPartition>
  /** Of the topic's znode when it was last read or written. Kafka does not keep it. */
  zkVersion: number
}

export class ZkPartition {
  readonly topic: string
  readonly topicId: string
  readonly index: number
  readonly name: string
  assignment: ReplicaAssignment
  /** The `state` znode as last read or written; undefined while the controller knows of none. */
  leadership: LeaderAndIsr | undefined = undefined
  state: PartitionLifecycle = 'NonExistent'
  readonly replicaStates = new Map<number, ReplicaState>()

  constructor(topic: Topic, index: number, assignment: ReplicaAssignment) {
    this.topic = topic.name
    this.topicId = topic.id
    this.index = index
    this.name = partitionName(topic.name, index)
    this.assignment = assignment
  }

  /** How observations name the partition. */
  get place(): { topicId: string; topic: string; partition: number } {
    return { topicId: this.topicId, topic: this.topic, partition: this.index }
  }
}

export interface ZkReplica {
  readonly partition: ZkPartition
  readonly brokerId: number
}

export function replicasOf(partition: ZkPartition, brokerIds = partition.assignment.replicas): ZkReplica[] {
  return brokerIds.map(brokerId => ({ partition, brokerId }))
}

export function stateOf({ partition, brokerId }: ZkReplica): ReplicaState {
  return partition.replicaStates.get(brokerId) ?? 'NonExistent'
}

export class ZkControllerContext {
  epoch = 0
  /** The version of /controller_epoch that this controller wrote. Its writes are fenced by it. */
  epochZkVersion = 0
  /** Registered brokers, also those that are shutting down. */
  readonly brokers = new Map<number, RegisteredBroker>()
  readonly shuttingDown = new Set<number>()
  /** By broker: names of the partitions for which it has returned KAFKA_STORAGE_ERROR. */
  readonly replicasOnOfflineDirs = new Map<number, Set<string>>()
  readonly topics = new Map<string, Topic>()
  readonly topicsById = new Map<string, Topic>()
  readonly partitionsBeingReassigned = new Set<ZkPartition>()
  readonly topicsToBeDeleted = new Set<string>()
  readonly topicsWithDeletionStarted = new Set<string>()
  readonly topicsIneligibleForDeletion = new Set<string>()

  isLiveBroker(id: number): boolean {
    return this.brokers.has(id) && !this.shuttingDown.has(id)
  }

  isReplicaOnline(id: number, partition: ZkPartition, includeShuttingDown = false): boolean {
    const isUp = includeShuttingDown ? this.brokers.has(id) : this.isLiveBroker(id)
    return isUp && this.replicasOnOfflineDirs.get(id)?.has(partition.name) !== true
  }

  onlineReplicas(partition: ZkPartition): number[] {
    return partition.assignment.replicas.filter(id => this.isReplicaOnline(id, partition))
  }

  isQueuedForDeletion({ topic }: ZkPartition): boolean {
    return this.topicsToBeDeleted.has(topic)
  }

  partition(topic: string, index: number): ZkPartition | undefined {
    return this.topics.get(topic)?.partitions.get(index)
  }

  partitionsOf(topic: string): ZkPartition[] {
    return [...(this.topics.get(topic)?.partitions.values() ?? [])]
  }

  allPartitions(): ZkPartition[] {
    return [...this.topics.values()].flatMap(topic => [...topic.partitions.values()])
  }

  replicasOfTopic(topic: string): ZkReplica[] {
    return this.partitionsOf(topic).flatMap(partition => replicasOf(partition))
  }

  replicasOnBrokers(brokerIds: readonly number[]): ZkReplica[] {
    const partitions = this.allPartitions()
    return brokerIds.flatMap(brokerId =>
      partitions.filter(one => one.assignment.replicas.includes(brokerId)).map(partition => ({ partition, brokerId })),
    )
  }

  addTopic(name: string, id: string, zkVersion: number): Topic {
    const topic = { name, id, partitions: new Map<number, ZkPartition>(), zkVersion }
    this.topics.set(name, topic)
    this.topicsById.set(id, topic)
    return topic
  }

  /** Adds the partitions that the topic lacks, and returns them. */
  addPartitions(topic: Topic, assignments: ReadonlyMap<number, ReplicaAssignment>): ZkPartition[] {
    const added = [...assignments]
      .filter(([index]) => !topic.partitions.has(index))
      .map(([index, assignment]) => new ZkPartition(topic, index, assignment))
    for (const partition of added) topic.partitions.set(partition.index, partition)
    return added
  }

  removeTopic(name: string): void {
    for (const partition of this.partitionsOf(name)) this.partitionsBeingReassigned.delete(partition)
    this.topicsToBeDeleted.delete(name)
    this.topicsWithDeletionStarted.delete(name)
    this.topicsById.delete(this.topics.get(name)?.id ?? '')
    this.topics.delete(name)
  }

  reset(): void {
    this.epoch = 0
    this.epochZkVersion = 0
    this.brokers.clear()
    this.shuttingDown.clear()
    this.replicasOnOfflineDirs.clear()
    this.topics.clear()
    this.topicsById.clear()
    this.partitionsBeingReassigned.clear()
    this.topicsToBeDeleted.clear()
    this.topicsWithDeletionStarted.clear()
    this.topicsIneligibleForDeletion.clear()
  }
}

/** In the order in which the keys first occur. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): [K, T[]][] {
  const groups = new Map<K, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return [...groups]
}
