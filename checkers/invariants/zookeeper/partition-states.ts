/**
 * The controller's writes to the `state` znodes, and what brokers make of its requests: only the latest controller
 * writes, an ISR keeps its last member and loses the dead, and brokers act only on states that ZooKeeper has held, that
 * were meant for their incarnation, and that are no older than their own roles.
 */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ClusterShadow } from '../cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext } from '../invariant-monitor.ts'
import { proposal } from './ensemble-agreement.ts'
import { brokerPath, type StateZnodeVersion, type StateZnodeChange } from './kafka-znodes.ts'

type RoleEvent = ObservationOf<'became-leader' | 'became-follower' | 'isr-committed'>

export class PartitionStates extends InvariantMonitor {
  /** By broker: its epoch in ZooKeeper before its running process started. */
  private readonly formerEpochs = new Map<string, number>()
  private readonly lastEpochs = new Map<string, number>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('partition-states', context, cluster)
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    switch (event.kind) {
      case 'zk-committed':
        // A new leader of the ensemble commits several writes at once, among which the controller epoch may rise.
        for (const change of this.cluster.znodes.changedStates) this.checkWrite(change, node, time)
        return
      case 'controller-ready':
        return node === this.cluster.controller ? this.checkFailover(event, node, time) : undefined
      case 'became-leader':
      case 'became-follower':
      case 'isr-committed':
        return this.checkRole(event, node, time)
      case 'control-request':
        this.checkIncarnation(event, node, time)
        return event.api === 'UpdateMetadata' && !event.isLate ? this.checkMetadata(event, node, time) : undefined
      case 'zk-proposed':
        for (const { op, path } of event.changes) if (op === 'create') this.lastEpochs.set(path, event.zxid)
        return
      case 'process-started':
        return void this.formerEpochs.set(node, this.lastEpochs.get(brokerPath(this.cluster.idOf(node) ?? -1)) ?? -1)
      default:
    }
  }

  private checkWrite({ state, previous }: StateZnodeChange, node: string, time: number): void {
    const partition = this.cluster.partitionOf(state)!
    const { key } = partition
    const { controllerEpoch } = this.cluster.znodes
    const before = [previous && proposal(previous.write)]
    const event = `ZooKeeper commits the state of ${key}: ${this.describe(state)}.`
    if (state.controllerEpoch < controllerEpoch && this.isNew(undefined, '', `fenced ${state.controllerEpoch}`)) {
      this.report('unfenced-write', partition, node, time, {
        title:
          `The deposed controller of epoch ${state.controllerEpoch} changes the state of ${key}, although the ` +
          `controller epoch is ${controllerEpoch}.`,
        evidence: { writtenInEpoch: state.controllerEpoch, controllerEpoch },
        before: [proposal(this.cluster.znodes.history.znodes.get('/controller_epoch')!.modified)],
        event,
        contradiction:
          `Only the controller of epoch ${controllerEpoch} can write, because every write checks /controller_epoch; ` +
          `however, a write of epoch ${state.controllerEpoch} is committed.`,
      })
    }
    if (state.isr.length === 0 && this.isNew(partition, '', 'empty')) {
      this.report('empty-isr', partition, node, time, {
        title: `The ISR of ${key} is empty, although its last member must stay in it.`,
        evidence: { isrBefore: previous?.isr ?? [], leaderEpoch: state.leaderEpoch },
        before,
        event,
        contradiction:
          'The last member stays in an ISR, because only it is known to have all committed records; however, ' +
          `${key} has no member left that a clean election could choose.`,
      })
    }
  }

  private checkFailover({ epoch, liveBrokers }: ObservationOf<'controller-ready'>, node: string, time: number): void {
    // A successor may have written since, with brokers that this controller does not know.
    if (epoch !== this.cluster.znodes.controllerEpoch) return
    for (const partition of this.cluster.partitions.values()) {
      const { registration, key } = partition
      if (registration === undefined) continue
      const { isr, leader, replicas } = registration
      const dead = isr.find(
        id => replicas.includes(id) && !liveBrokers.includes(id) && (isr.length > 1 || id === leader),
      )
      if (dead === undefined || !this.isNew(undefined, node, `keeps ${dead}`)) continue
      const host = this.cluster.hostOf(dead)
      this.report('dead-broker-kept', partition, node, time, {
        title: `The new controller ${node} leaves ${host}, which is not registered, in the ISR of ${key}.`,
        evidence: { broker: dead, leader, isr, liveBrokers, controllerEpoch: epoch },
        before: [this.cluster.registrationMoment(partition, registration, `; ISR ${this.cluster.hostsOf(...isr)}`)],
        event: `${node} completes its failover in epoch ${epoch} with ${this.cluster.hostsOf(...liveBrokers)} alive.`,
        contradiction:
          'A new controller takes the replicas of dead brokers offline, because its predecessor may not have; ' +
          `however, ${key} still depends on ${host}.`,
      })
    }
  }

  private checkRole(event: RoleEvent, node: string, time: number): void {
    const { leaderEpoch } = event
    const versions = this.cluster.znodes.versionsOf(event)
    const isHeld = (state: StateZnodeVersion): boolean =>
      state.leaderEpoch === leaderEpoch &&
      (event.kind === 'became-follower'
        ? state.leader === event.leader
        : state.leader === this.cluster.idOf(node) &&
          state.partitionEpoch === event.partitionEpoch &&
          state.isr.length === event.isr.length &&
          state.isr.every(id => event.isr.includes(id)))
    if (versions.findLast(isHeld) !== undefined) return
    const partition = this.cluster.partitionOf(event)!
    if (!this.isNew(partition, node, 'role')) return
    const role =
      event.kind === 'became-follower'
        ? `follows ${this.cluster.hostsOf(event.leader)} for ${partition.key} in epoch ${leaderEpoch}`
        : `leads ${partition.key} in epoch ${leaderEpoch} with ISR ${this.cluster.hostsOf(...event.isr)} and ` +
          `partition epoch ${event.partitionEpoch}`
    const last = versions.at(-1)
    this.report('unwritten-state', partition, node, time, {
      title: `${node} ${role}, a state that ZooKeeper never held.`,
      evidence: { leaderEpoch, committed: last === undefined ? null : this.describe(last) },
      before: [last && proposal(last.write)],
      event: `${node} ${role}.`,
      contradiction:
        'A broker gets only states that ZooKeeper has committed, because the controller writes before it sends; ' +
        `however, ZooKeeper has ${last === undefined ? `no state of ${partition.key}` : this.describe(last)}.`,
    })
  }

  private checkIncarnation({ api, brokerEpoch }: ObservationOf<'control-request'>, node: string, time: number): void {
    const former = this.formerEpochs.get(node) ?? -1
    if (brokerEpoch < 0 || brokerEpoch > former || !this.isNew(undefined, node, 'incarnation')) return
    const registration = this.cluster.znodes.history.writeAt(brokerEpoch)
    this.report('stale-control-request', undefined, node, time, {
      title: `${node} obeys a ${api} request that was meant for its previous incarnation.`,
      evidence: { api, brokerEpoch },
      before: [registration && proposal(registration)],
      event: `${node} handles a ${api} request for broker epoch ${brokerEpoch}.`,
      contradiction:
        `${node} has a broker epoch above ${former}, because it has restarted since; however, it accepts a request ` +
        `for epoch ${brokerEpoch}.`,
    })
  }

  /** A controller sends a broker its requests in order, and builds them from epochs that only rise. */
  private checkMetadata({ partitions }: ObservationOf<'control-request'>, node: string, time: number): void {
    for (const { topic, partition: index, leader = -1, leaderEpoch } of partitions) {
      const replica = leader < 0 ? undefined : this.cluster.znodes.named(topic, index)
      const own = (replica && this.cluster.brokers.of(node)?.roleOf(replica))?.leaderEpoch ?? -1
      if (leaderEpoch >= own) continue
      const partition = this.cluster.partitionOf(replica!)!
      if (!this.isNew(partition, '', 'metadata')) continue
      this.report('outdated-update-metadata', partition, node, time, {
        title: `The controller tells ${node} leader epoch ${leaderEpoch} of ${partition.key}, after epoch ${own}.`,
        evidence: { leaderEpoch, ownEpoch: own },
        event: `${node} puts leader epoch ${leaderEpoch} of ${partition.key} into its metadata cache.`,
        contradiction:
          `The leader epoch of ${partition.key} is at least ${own}, because LeaderAndIsr has said so; however, ` +
          `UpdateMetadata spreads epoch ${leaderEpoch}, with which clients are fenced.`,
      })
    }
  }

  private describe({ leader, leaderEpoch, isr, partitionEpoch }: StateZnodeVersion): string {
    const { cluster } = this
    return `leader ${cluster.hostsOf(leader)} in epoch ${leaderEpoch}, ISR ${cluster.hostsOf(...isr)}, partition epoch ${partitionEpoch}`
  }
}
