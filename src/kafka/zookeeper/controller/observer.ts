/**
 * Publishes what the controller learns and decides, with the meaning that these observations have in KRaft. A partition
 * is published as ZooKeeper is known to hold it, which is not always what the controller has in memory.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { RegisteredBroker } from '../metadata/kafka-zk-client.ts'
import {
  type ZkControllerContext,
  type LeaderAndIsr,
  NO_LEADER,
  type ZkPartition,
  RECOVERING,
  type Topic,
} from './controller-context.ts'

interface Stored {
  replicas: readonly number[]
  state: LeaderAndIsr | undefined
  mzxid: number
}

/** `read`: an earlier write is found, of which it is not known who was live at the time. */
export type Source = 'read' | 'written' | 'preferred'

const NONE: readonly number[] = Object.freeze([])

/**
 * The replicas that take the place of the last ISR member by the fix `last-replica-standing`. In KRaft they would wait
 * in the ELR, so it is no error that they are down, and the nemesis must start one that the partition waits for.
 */
function successors(before: LeaderAndIsr | undefined, { leader, isr }: LeaderAndIsr): readonly number[] {
  if (before?.eligibility === undefined || leader !== NO_LEADER) return NONE
  const { elr, lastLeader } = before.eligibility
  return isr.filter(id => !before.isr.includes(id) && (elr.includes(id) || id === lastLeader))
}

export class ControllerObserver {
  private readonly env: Env
  private readonly context: ZkControllerContext
  private readonly stored = new Map<ZkPartition, Stored>()
  private epoch: number | undefined = undefined

  constructor(env: Env, context: ZkControllerContext) {
    this.env = env
    this.context = context
  }

  activated(): void {
    this.epoch = this.context.epoch
    this.env.observe({ kind: 'controller-active', epoch: this.epoch })
  }

  resigned(): void {
    if (this.epoch !== undefined) this.env.observe({ kind: 'controller-inactive', epoch: this.epoch })
    this.epoch = undefined
    this.stored.clear()
  }

  brokerRegistered({ id: brokerId, epoch: brokerEpoch, logGeneration = 0 }: RegisteredBroker): void {
    if (!this.isNews(`broker ${brokerId}`, brokerEpoch)) return
    const unclean = this.isNews(`logs of broker ${brokerId}`, logGeneration) && logGeneration > 0
    this.env.observe({ kind: 'broker-registered', brokerId, brokerEpoch, unclean })
  }

  brokerLive({ id: brokerId, epoch: brokerEpoch }: RegisteredBroker): void {
    this.env.observe({ kind: 'broker-unfenced', brokerId, brokerEpoch })
  }

  /** Also for a broker that went while there was no controller. */
  brokerGone(brokerId: number): void {
    const brokerEpoch = this.published(`broker ${brokerId}`)
    if (brokerEpoch !== undefined) this.env.observe({ kind: 'broker-fenced', brokerId, brokerEpoch })
  }

  topicFound({ name: topic, id: topicId, partitions }: Topic): void {
    if (this.isNews(`topic ${topicId}`, 0))
      this.env.observe({ kind: 'topic-created', topic, topicId, partitions: partitions.size })
  }

  /** From now on brokers delete the topic's logs, and nothing more is published about its partitions. */
  deletionStarted({ name: topic, id: topicId, partitions }: Topic): void {
    this.isNews(`deletion ${topicId}`, 0)
    for (const partition of partitions.values()) this.stored.delete(partition)
    this.env.observe({ kind: 'topic-deleted', topic, topicId })
  }

  /** The topic's znode holds these replicas. */
  assigned(partition: ZkPartition, replicas: readonly number[]): void {
    if (this.published(`deletion ${partition.topicId}`) !== undefined) return
    const stored = this.stored.get(partition)
    if (stored === undefined) this.stored.set(partition, { replicas, state: undefined, mzxid: -1 })
    else {
      stored.replicas = replicas
      this.publish(partition, stored, 'read')
    }
  }

  /** The partition's `state` znode holds this. */
  stateKnown(partition: ZkPartition, state: LeaderAndIsr, mzxid: number, source: Source): void {
    const stored = this.stored.get(partition)
    if (stored === undefined || stored.mzxid === mzxid) return
    const before = stored.state
    stored.state = state
    stored.mzxid = mzxid
    const { leader, leaderEpoch } = state
    if (before !== undefined && leader !== before.leader) {
      const clean = source === 'preferred' ? 'preferred' : 'isr'
      const reason = leader === NO_LEADER ? 'none' : before.isr.includes(leader) ? clean : 'unclean'
      const previousLeader = before.leader
      this.env.observe({ kind: 'leader-elected', ...partition.place, leader, previousLeader, leaderEpoch, reason })
    }
    this.publish(partition, stored, source, successors(before, state))
  }

  private publish(partition: ZkPartition, { replicas, state, mzxid }: Stored, source: Source, exempt = NONE): void {
    if (state === undefined) return
    const { leader, leaderEpoch, partitionEpoch, isr } = state
    const chosen = source === 'read' ? NONE : [...new Set([leader, ...isr])]
    this.env.observe({
      kind: 'partition-registered',
      topicId: partition.topicId,
      topic: partition.topic,
      partition: partition.index,
      leader,
      leaderEpoch,
      partitionEpoch,
      replicas,
      isr,
      elr: NONE,
      lastKnownElr: NONE,
      recovering: state.leaderRecoveryState === RECOVERING,
      metadataOffset: mzxid,
      inactive: chosen.filter(id => id >= 0 && !this.context.isLiveBroker(id) && !exempt.includes(id)),
    })
  }

  /** A new controller reads everything again, but a registration or a creation happens once. */
  private isNews(key: string, value: number): boolean {
    if (value <= (this.published(key) ?? -1)) return false
    this.env.newestRequests.set(`zk-controller ${key}`, value)
    return true
  }

  private published(key: string): number | undefined {
    return this.env.newestRequests.get(`zk-controller ${key}`)
  }
}
