/**
 * Kafka's metadata as ZooKeeper has committed it. The monitors trust this and not the controller's memory, which may
 * lack a write whose response was lost. They parse the znodes themselves, so that they share no error with the cluster.
 */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'
import { type ObservedWrite, WriteHistory, type Znode } from './write-history.ts'

/** One version of the `state` znode of a partition. */
export interface StateZnodeVersion extends Replica {
  readonly leader: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly isr: readonly number[]
  readonly controllerEpoch: number
  readonly write: ObservedWrite
}

export interface ObservedTopic {
  readonly topicId: string
  /** By partition. */
  readonly replicas: { readonly [partition: string]: readonly number[] }
}

export interface StateZnodeChange {
  readonly state: StateZnodeVersion
  readonly previous: StateZnodeVersion | undefined
}

interface StateJson {
  readonly leader: number
  readonly leader_epoch: number
  readonly isr: number[]
  readonly controller_epoch: number
}

const TOPIC = /^\/brokers\/topics\/([^/]+)(?:\/partitions\/(\d+)\/state)?$/
const DELETION = '/admin/delete_topics/'

export const brokerPath = (brokerId: number): string => `/brokers/ids/${brokerId}`

export class KafkaZnodes {
  readonly history = new WriteHistory((path, znode) => this.follow(path, znode))
  /** By name. */
  readonly topics = new Map<string, ObservedTopic>()
  /** Set while an event is handled: the states that it has committed. */
  readonly changedStates: StateZnodeChange[] = []
  /** Set while an event is handled: the partitions whose state, replicas or existence it has changed. */
  readonly changedPartitions: Replica[] = []
  /** By topic id and partition: every state that was ever committed, and the one that exists now. */
  private readonly versions = new Map<string, StateZnodeVersion[]>()
  private readonly states = new Map<string, StateZnodeVersion>()
  /** The hosts of the sessions whose processes still run. */
  private readonly sessions = new Map<number, string>()

  observe(event: Observation, host: string, time: number): void {
    if (this.changedPartitions.length > 0) this.changedPartitions.length = this.changedStates.length = 0
    this.history.observe(event, host, time)
    if (event.kind === 'zk-session-state') {
      if (event.state === 'connected') this.sessions.set(event.sessionId, host)
    } else if (event.kind === 'process-started' || event.kind === 'process-stopped') {
      for (const [id, owner] of this.sessions) if (owner === host) this.sessions.delete(id)
    }
  }

  get controllerEpoch(): number {
    return Number(this.history.znodes.get('/controller_epoch')?.data ?? 0)
  }

  /** The host whose running process made this write. A broker epoch is the zxid of the broker's registration. */
  runningAuthorOf(zxid: number | undefined): string | undefined {
    return this.sessions.get(this.history.writeAt(zxid ?? -1)?.sessionId ?? -1)
  }

  /** The host whose running process owns this ephemeral znode. */
  runningOwnerOf(path: string): string | undefined {
    return this.runningAuthorOf(this.history.znodes.get(path)?.created.zxid)
  }

  stateOf({ topicId, partition }: Replica): StateZnodeVersion | undefined {
    return this.states.get(partitionName(topicId, partition))
  }

  versionsOf({ topicId, partition }: Replica): readonly StateZnodeVersion[] {
    return this.versions.get(partitionName(topicId, partition)) ?? []
  }

  /** Undefined if the partition does not exist, or its topic is being deleted. */
  replicasOf({ topic, topicId, partition }: Replica): readonly number[] | undefined {
    const known = this.topics.get(topic)
    return known?.topicId !== topicId || this.history.znodes.has(DELETION + topic)
      ? undefined
      : known.replicas[partition]
  }

  /** The partition that has this name now. */
  named(topic: string, partition: number): Replica | undefined {
    const topicId = this.topics.get(topic)?.topicId
    return topicId === undefined ? undefined : { topic, topicId, partition }
  }

  partitionsOf(topic: string): Replica[] {
    return Object.keys(this.topics.get(topic)?.replicas ?? {}).map(index => this.named(topic, Number(index))!)
  }

  private follow(path: string, znode: Znode | undefined): void {
    if (path.startsWith(DELETION)) this.changedPartitions.push(...this.partitionsOf(path.slice(DELETION.length)))
    const [, topic, partition] = TOPIC.exec(path) ?? []
    if (topic === undefined) return
    if (partition !== undefined) return this.followState(this.named(topic, Number(partition)), znode)
    this.changedPartitions.push(...this.partitionsOf(topic))
    // The creation of a missing parent leaves a znode without data.
    if (znode === undefined || znode.data === null) return void this.topics.delete(topic)
    const json = JSON.parse(znode.data) as { topic_id?: string; partitions: ObservedTopic['replicas'] }
    this.topics.set(topic, { topicId: json.topic_id ?? '', replicas: json.partitions })
    this.changedPartitions.push(...this.partitionsOf(topic))
  }

  private followState(replica: Replica | undefined, znode: Znode | undefined): void {
    if (replica === undefined) return
    this.changedPartitions.push(replica)
    const id = partitionName(replica.topicId, replica.partition)
    if (znode === undefined) return void this.states.delete(id)
    const { leader, isr, ...json } = JSON.parse(znode.data!) as StateJson
    const epochs = { leaderEpoch: json.leader_epoch, controllerEpoch: json.controller_epoch }
    const state = { ...replica, ...epochs, leader, isr, partitionEpoch: znode.version, write: znode.modified }
    const versions = this.versions.get(id) ?? []
    this.changedStates.push({ state, previous: versions.at(-1) })
    versions.push(state)
    this.versions.set(id, versions)
    this.states.set(id, state)
  }
}
