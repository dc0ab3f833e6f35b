/**
 * The state of the cluster as the monitors know it, followed from observations: the log of every replica, the committed
 * log of every partition, the controller's registrations, and which brokers are alive. Updated before the monitors see
 * an event.
 *
 * Only the newest active controller counts. Its registrations are not committed yet when they are observed. When
 * another controller takes over, registrations that no broker has acted upon may never have been committed, so they are
 * forgotten until the partition changes again. In ZooKeeper mode registrations are the committed `state` znodes instead.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { MetadataMode, ServerSpec } from '../../src/config/cluster.ts'
import type { Observation, ObservationOf } from '../../src/simulator/api/observation.ts'
import {
  Commit,
  type ObservedStep,
  PartitionShadow,
  type Registration,
  type ShadowProducerBatch,
  type ReplicaShadow,
} from './partition-shadow.ts'
import type { Mismatch } from './shadow-log.ts'
import { BrokerViews } from './zookeeper/broker-views.ts'
import { KafkaZnodes } from './zookeeper/kafka-znodes.ts'

/** The metadata log: the quorum replicates it, not partition leaders. */
const METADATA_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

type ReplicaEvent = Extract<
  Observation,
  { readonly topicId: string; readonly topic: string; readonly partition: number }
>

export type MonitoredServer = Pick<ServerSpec, 'nodeId' | 'host'> & Partial<Pick<ServerSpec, 'roles'>>

export class ClusterShadow {
  readonly mode: MetadataMode
  readonly brokerSpecs: readonly MonitoredServer[]
  /** Both stay empty with KRaft. */
  readonly znodes = new KafkaZnodes()
  readonly brokers = new BrokerViews()
  /** By topic id and partition. */
  readonly partitions = new Map<string, PartitionShadow>()
  /** Unfenced brokers with a running process. */
  readonly unfenced = new Set<number>()
  /** Host of the newest active controller. */
  controller: string | undefined = undefined
  controllerEpoch = -1
  /** Set while an event is handled: the first difference between the event's replica and the committed log. */
  mismatch: Mismatch | undefined = undefined
  /** Set while an event is handled: true if the event moved the end of the committed log. */
  advanced = false
  /** Set while a `log-append` is handled: the producer's previous batch in that log. */
  previousProducerBatch: ShadowProducerBatch | undefined = undefined
  /** The observation that is being handled, with its host and time; undefined once the trial has settled. */
  private event: Observation | undefined = undefined
  private host = ''
  private time = 0
  /** By broker: its largest registered epoch, and the largest epoch of a process that has ended. */
  private readonly registeredEpoch = new Map<number, number>()
  private readonly deadEpoch = new Map<number, number>()
  private readonly hostToId: ReadonlyMap<string, number>
  private readonly idToHost: ReadonlyMap<number, string>

  constructor(servers: readonly MonitoredServer[]) {
    this.mode = servers.some(({ roles }) => roles?.includes('zookeeper') === true) ? 'zookeeper' : 'kraft'
    this.brokerSpecs = servers.filter(({ roles }) => roles?.includes('broker') === true)
    this.hostToId = new Map(servers.map(({ nodeId, host }) => [host, nodeId]))
    this.idToHost = new Map(servers.map(({ nodeId, host }) => [nodeId, host]))
  }

  hostOf(nodeId: number): string {
    return this.idToHost.get(nodeId) ?? `broker-${nodeId}`
  }

  /** `broker-1, broker-3`; -1 stands for no broker. */
  hostsOf(...nodeIds: readonly number[]): string {
    const hosts = nodeIds.filter(id => id >= 0).map(id => this.hostOf(id))
    return hosts.join(', ') || 'none'
  }

  get serverHosts(): string[] {
    return [...this.hostToId.keys()]
  }

  idOf(host: string): number | undefined {
    return this.hostToId.get(host)
  }

  /** The partition of a replica observation; undefined for the metadata log. */
  partitionOf(event: {
    readonly topicId: string
    readonly topic: string
    readonly partition: number
  }): PartitionShadow | undefined {
    if (event.topicId === METADATA_TOPIC_ID) return undefined
    const id = partitionName(event.topicId, event.partition)
    let partition = this.partitions.get(id)
    if (partition === undefined) {
      partition = new PartitionShadow(event.topic, event.topicId, event.partition)
      this.partitions.set(id, partition)
    }
    return partition
  }

  /** Tells what the current observation shows. */
  moment(text: string): ObservedStep {
    const { event, host, time } = this
    return { text, time, observed: event === undefined ? undefined : { kind: event.kind, host } }
  }

  /** Tells how the controller registered the partition. `details` ends the sentence. */
  registrationMoment({ key }: PartitionShadow, registration: Registration, details: string): ObservedStep {
    const { leader, leaderEpoch, time, observed } = registration
    return {
      text: `The controller registers ${key}: leader ${this.hostsOf(leader)} in epoch ${leaderEpoch}${details}.`,
      time,
      observed,
    }
  }

  /** Call when the trial has settled: what is found from now on belongs to no observation. */
  settle(time: number): void {
    this.event = undefined
    this.time = time
  }

  observe(event: Observation, node: string, time: number): void {
    this.event = event
    this.host = node
    this.time = time
    this.mismatch = undefined
    this.advanced = false
    if (this.mode === 'zookeeper') this.followZooKeeper(event, node, time)
    switch (event.kind) {
      case 'controller-active':
        return this.controllerChanged(event, node)
      case 'process-started':
        if (event.wiped) for (const partition of this.partitions.values()) partition.replicas.delete(node)
        return this.processEnded(node)
      case 'process-stopped':
        return this.processEnded(node)
      case 'topic-deleted':
        // No replica of the topic can be elected any more. Brokers delete its logs when they apply the deletion.
        if (node === this.controller && this.mode === 'kraft')
          for (const partition of this.partitions.values())
            if (partition.topicId === event.topicId) partition.registration = undefined
        return
      case 'broker-unfenced':
        if (node === this.controller && this.isOfRunningProcess(event)) this.unfenced.add(event.brokerId)
        return
      case 'broker-registered':
        this.registeredEpoch.set(
          event.brokerId,
          Math.max(event.brokerEpoch, this.registeredEpoch.get(event.brokerId) ?? -1),
        )
        if (node === this.controller) this.unfenced.delete(event.brokerId)
        return
      case 'broker-fenced':
        if (node === this.controller) this.unfenced.delete(event.brokerId)
        return
      default:
        if ('topicId' in event && 'partition' in event) this.observeReplica(event, node, time)
    }
  }

  private followZooKeeper(event: Observation, node: string, time: number): void {
    const { znodes } = this
    znodes.observe(event, node, time)
    this.brokers.observe(event, node, time)
    for (const replica of znodes.changedPartitions) {
      const state = znodes.stateOf(replica)
      const replicas = znodes.replicasOf(replica)
      const observed = { kind: event.kind, host: node }
      this.partitionOf(replica)!.registration = state &&
        replicas && { ...state, replicas, elr: [], metadataOffset: state.write.zxid, time, observed }
    }
  }

  /**
   * A late heartbeat of a dead process may unfence its old broker epoch, and its znode stays until its session expires.
   * The next process must register first.
   */
  private isOfRunningProcess({ brokerId, brokerEpoch }: ObservationOf<'broker-unfenced'>): boolean {
    if (this.mode === 'zookeeper') return this.znodes.runningAuthorOf(brokerEpoch) !== undefined
    return brokerEpoch > (this.deadEpoch.get(brokerId) ?? -1)
  }

  private controllerChanged(event: ObservationOf<'controller-active'>, node: string): void {
    if (event.epoch <= this.controllerEpoch) return
    this.controller = node
    this.controllerEpoch = event.epoch
    // The new controller reads the brokers anew, and has to deal with their restarts before they count.
    if (this.mode === 'zookeeper') return this.unfenced.clear()
    for (const partition of this.partitions.values()) {
      if (partition.registration !== undefined && partition.registration.partitionEpoch > partition.confirmedEpoch)
        partition.registration = undefined
    }
  }

  /**
   * A process has ended: it was stopped, or the node's next process has started. The broker cannot lead before the
   * controller unfences a new registration, even if the controller still considers the old registration unfenced.
   */
  private processEnded(node: string): void {
    const id = this.idOf(node)
    if (id === undefined) return
    this.unfenced.delete(id)
    this.deadEpoch.set(id, this.registeredEpoch.get(id) ?? -1)
  }

  private observeReplica(event: ReplicaEvent, node: string, time: number): void {
    const partition = this.partitionOf(event)
    if (partition === undefined) return
    switch (event.kind) {
      case 'partition-registered': {
        if (node !== this.controller || this.mode === 'zookeeper') return
        const { leader, leaderEpoch, partitionEpoch, replicas, isr, elr, metadataOffset } = event
        const registered = { leader, leaderEpoch, partitionEpoch, replicas, isr, elr, metadataOffset }
        partition.registration = { ...registered, time, observed: { kind: event.kind, host: node } }
        return
      }
      case 'became-leader':
        return this.becameLeader(event, partition, node)
      case 'isr-committed':
        partition.confirmedEpoch = Math.max(partition.confirmedEpoch, event.partitionEpoch)
        return
      case 'high-watermark':
        return this.highWatermarkMoved(event, partition, node, time)
      case 'log-deleted':
        partition.replicas.delete(node)
        return
      default:
        this.observeLog(event, partition, node)
    }
  }

  private becameLeader(event: ObservationOf<'became-leader'>, partition: PartitionShadow, node: string): void {
    partition.confirmedEpoch = Math.max(partition.confirmedEpoch, event.partitionEpoch)
    // A broker that lags behind may begin to lead an old epoch when a newer epoch has a leader already. Its log is not
    // checked, because it need not contain what the newer leader has committed.
    if (event.leaderEpoch < partition.leaderEpoch) return
    partition.leaderEpoch = event.leaderEpoch
    partition.leader = node
    partition.committed.start = Math.max(partition.committed.start, partition.replica(node).log.logStart)
    this.verify(partition, partition.replica(node), partition.committed.end, true)
  }

  private highWatermarkMoved(
    event: ObservationOf<'high-watermark'>,
    partition: PartitionShadow,
    node: string,
    time: number,
  ): void {
    const replica = partition.replica(node)
    // A deposed leader may not know its successor yet. Its high watermark still commits records, because consumers may
    // read up to it. But if its log differs from the committed log, the committed log stays unchanged.
    const isCurrent = event.asLeader && event.leaderEpoch >= partition.leaderEpoch
    if (isCurrent) partition.leaderEpoch = event.leaderEpoch
    this.verify(partition, replica, event.offset, isCurrent)
    if (!event.asLeader || (this.mismatch !== undefined && !isCurrent)) return
    this.advanced = partition.committed.extend(replica.log, event.offset)
    if (this.advanced) partition.committedBy = new Commit(time, node, event)
  }

  private observeLog(event: ReplicaEvent, partition: PartitionShadow, node: string): void {
    switch (event.kind) {
      case 'log-append': {
        const replica = partition.replica(node)
        const { batch } = event
        replica.log.append(batch)
        this.previousProducerBatch = replica.producers.get(batch.producerId)
        replica.followProducer(batch.producerId, batch.producerEpoch, batch.lastOffset)
        return
      }
      case 'producer-expired':
      case 'producer-forgotten':
        return partition.replica(node).forgetProducer(event.producerId)
      case 'log-truncate': {
        const replica = partition.replica(node)
        if (event.reason === 'full') replica.log.restartAt(event.endOffset)
        else replica.log.truncateTo(event.endOffset)
        replica.followProducers()
        replica.lastLoss = this.moment(
          `${node} truncates ${partition.key} from ${event.previousEnd} to ${event.endOffset} (${event.reason}).`,
        )
        return
      }
      case 'log-start': {
        const { log } = partition.replica(node)
        if (event.reason === 'full') log.restartAt(event.offset)
        else log.logStart = event.offset
        if (node === partition.leader && event.offset > partition.committed.start)
          partition.committed.start = event.offset
        return
      }
      case 'log-cleaned':
        partition.replica(node).log.clean(event.from, event.to, event.batches)
        // Every replica has its own cleaner, so from now on these batches may differ between replicas.
        for (const { baseOffset, leaderEpoch } of event.changed) partition.committed.touch(baseOffset, leaderEpoch)
        return
      case 'log-loaded': {
        const replica = partition.replica(node)
        const isNew = replica.log.end === 0 && event.endOffset === 0
        replica.log.reload(event.batches, event.logStartOffset, event.endOffset)
        replica.followProducers()
        // A broker also loads the log of a replica that it has just created.
        if (isNew) return
        replica.lastLoss = this.moment(
          `${node} restarts and finds that ${partition.key} ends at ${event.endOffset}` +
            `${event.bytesDropped > 0 ? `, after dropping ${event.bytesDropped} bytes` : ''}.`,
        )
        return
      }
      default:
    }
  }

  /**
   * Compares a replica with the committed log. If a current leader differs (`prevails`), the committed log is cut there
   * and follows the leader's log, so that one difference is reported only once.
   */
  private verify(partition: PartitionShadow, replica: ReplicaShadow, upTo: number, prevails: boolean): void {
    this.mismatch = partition.committed.verify(replica.log, upTo)
    if (this.mismatch !== undefined && prevails) partition.rebase(this.mismatch.offset)
  }
}
