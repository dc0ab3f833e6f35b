/**
 * After everything has healed, ZooKeeper, the controller and the brokers agree: every running broker is registered, one
 * is the controller, every partition has a leader whose view equals its `state` znode, every metadata cache names that
 * leader, and no broker keeps a replica that it was told to delete.
 *
 * Nothing in this mode repairs a missed request, and clients may not notice one before the next fault. The trial waits
 * for agreement as long as its bound allows.
 */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'
import type { ClusterShadow } from '../cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type MonitoredAnomaly, type Violation } from '../invariant-monitor.ts'
import type { PartitionShadow } from '../partition-shadow.ts'
import type { BrokerView } from './broker-views.ts'
import { proposal } from './ensemble-agreement.ts'
import { brokerPath, type StateZnodeVersion } from './kafka-znodes.ts'

type Disagreement = { [A in MonitoredAnomaly]: DisagreementOf<A> }[MonitoredAnomaly]

interface DisagreementOf<A extends MonitoredAnomaly> extends Pick<Violation<A>, 'evidence' | 'before'> {
  readonly anomaly: A
  /** What is wrong, and what must hold instead; both without a full stop. */
  readonly fact: string
  readonly rule: string
}

interface Location {
  readonly partition?: PartitionShadow
  readonly node: string
}

interface Broker {
  readonly id: number
  readonly host: string
  readonly view: BrokerView
}

export class ControlPlaneMonitor extends InvariantMonitor {
  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('control-plane', context, cluster)
  }

  observe(): void {}

  override checkSettled(_isUp: (host: string) => boolean, time: number): void {
    for (const { anomaly, partition, node, fact, rule, ...rest } of disagreements(this.cluster)) {
      const event = `All faults have ended, and ${fact}.`
      this.report(anomaly, partition, node, time, {
        ...rest,
        title: `After recovery, ${fact}.`,
        event,
        contradiction: `${rule}; however, ${fact}.`,
      })
    }
  }
}

export function* disagreements(cluster: ClusterShadow): Generator<Disagreement & Location> {
  const { znodes } = cluster
  const registered: Broker[] = []
  for (const { nodeId: id, host } of cluster.brokerSpecs) {
    const view = cluster.brokers.of(host)
    if (view === undefined) continue
    if (znodes.runningOwnerOf(brokerPath(id)) === host) registered.push({ id, host, view })
    else {
      yield {
        anomaly: 'unregistered-broker',
        node: host,
        evidence: { znode: brokerPath(id) },
        fact: `${host} runs without being registered in ZooKeeper`,
        rule: `A running broker owns ${brokerPath(id)}, because it registers again in each new session`,
      }
    }
  }
  const owner = znodes.runningOwnerOf('/controller')
  const isActive = owner !== undefined && cluster.controllerEpoch === znodes.controllerEpoch
  if (registered.length > 0 && !isActive) {
    yield {
      anomaly: 'no-controller',
      node: owner ?? registered[0]!.host,
      evidence: { znode: '/controller', controllerEpoch: znodes.controllerEpoch },
      fact: owner === undefined ? 'no running broker owns /controller' : `${owner} owns /controller but does not act`,
      rule: 'One broker is the controller, because all watch /controller and run for election when it is gone',
    }
    return
  }
  for (const topic of znodes.topics.keys())
    for (const replica of znodes.partitionsOf(topic)) yield* aboutPartition(cluster, replica, registered)
}

function* aboutPartition(
  cluster: ClusterShadow,
  replica: Replica,
  brokers: readonly Broker[],
): Generator<Disagreement & Location> {
  const replicas = cluster.znodes.replicasOf(replica)
  if (replicas === undefined) return
  const state = cluster.znodes.stateOf(replica)
  const partition = cluster.partitionOf(replica)!
  const about = { partition, before: [state && proposal(state.write)] }
  const candidates = brokers.filter(({ id }) => replicas.includes(id) && (state?.isr.includes(id) ?? true))
  const leader = brokers.find(({ id }) => id === state?.leader)
  if (state === undefined || leader === undefined) {
    const node = candidates.find(({ view }) => !view.hasFailedDirectory)?.host
    if (node === undefined) return
    return yield {
      ...about,
      anomaly: 'leaderless-partition',
      node,
      evidence: { leader: state?.leader ?? null, isr: state?.isr ?? null },
      fact: `${partition.key} has no running leader, although ${node} could be elected`,
      rule: 'A partition with a registered member of its ISR has a leader, because the controller then elects one',
    }
  }
  const difference = leadersDifference(cluster, leader, state)
  if (difference !== undefined) {
    const { leaderEpoch, partitionEpoch, isr } = state
    yield {
      ...about,
      anomaly: 'leader-out-of-step',
      node: leader.host,
      evidence: { leaderEpoch, partitionEpoch, isr, own: { ...leader.view.roleOf(state) } },
      fact: `${leader.host}, the leader of ${partition.key} in ZooKeeper, ${difference}`,
      rule: 'A leader knows the state of its partition, because each change reaches it by LeaderAndIsr or as a response',
    }
  }
  for (const broker of brokers)
    for (const found of aboutBroker(cluster, broker, state, replicas)) yield { ...about, node: broker.host, ...found }
}

function leadersDifference(cluster: ClusterShadow, { view }: Broker, state: StateZnodeVersion): string | undefined {
  const role = view.roleOf(state)
  if (role?.partitionEpoch === undefined || role.leaderEpoch !== state.leaderEpoch)
    return `does not know that it leads in epoch ${state.leaderEpoch}`
  if (role.pendingIsr !== undefined) return `still waits for the ISR ${cluster.hostsOf(...role.pendingIsr)}`
  if (role.partitionEpoch === state.partitionEpoch) return undefined
  return `has partition epoch ${role.partitionEpoch} instead of ${state.partitionEpoch}`
}

function* aboutBroker(
  cluster: ClusterShadow,
  { id, host, view }: Broker,
  state: StateZnodeVersion,
  replicas: readonly number[],
): Generator<Disagreement> {
  const key = partitionName(state.topic, state.partition)
  const cached = view.cache.get(key)
  if (cached?.leader !== state.leader || cached.leaderEpoch !== state.leaderEpoch) {
    const words = ({ leader, leaderEpoch }: NonNullable<typeof cached>): string =>
      `leader ${cluster.hostsOf(leader)} in epoch ${leaderEpoch}`
    yield {
      anomaly: 'stale-metadata-cache',
      evidence: { leader: state.leader, leaderEpoch: state.leaderEpoch, cached: cached ?? null },
      fact:
        `the metadata cache of ${host} has ${cached === undefined ? 'nothing' : words(cached)} for ${key}, ` +
        `although ZooKeeper has ${words(state)}`,
      rule: `Every broker names ${words(state)}, because UpdateMetadata has told all of them`,
    }
  }
  const time = view.deletions.get(key)
  if (time !== undefined && view.roleOf(state) !== undefined && !replicas.includes(id) && !view.hasFailedDirectory) {
    const text = `${host} gets a StopReplica request to delete ${key}.`
    yield {
      anomaly: 'stray-replica',
      evidence: { replicas },
      before: [{ time, text, observed: { kind: 'control-request', host } }],
      fact: `${host} still has a replica of ${key}, which is not assigned to it`,
      rule: `${host} has deleted ${key}, because the controller has told it to`,
    }
  }
}
