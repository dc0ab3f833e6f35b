/**
 * What the controller may do with a broker, depending on its registration. A broker that is fenced or shutting down is
 * neither added to an ISR nor elected (KIP-841, KIP-966). A broker is unfenced only after it has applied its own
 * registration; heartbeats of an earlier process of this broker do not count (KIP-380, KIP-631). In ZooKeeper
 * mode a broker counts as fenced without its znode, and as unfenced with it, whatever metadata it has.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'

type Registered = ObservationOf<'partition-registered'>

export class Fencing extends InvariantMonitor {
  override readonly kinds = [
    'broker-metadata-applied',
    'partition-registered',
    'zk-write-repeated',
    'broker-unfenced',
  ] as const
  /**
   * By partition: its last registration. Only registrations by one controller are compared, because the next controller
   * may lack those that were not committed.
   */
  private readonly registered = new Map<string, { readonly controllerEpoch: number; readonly event: Registered }>()
  /**
   * By broker: the latest metadata offset that any of its processes has applied. A registration is a later record than
   * all that earlier processes can have applied, so that only the registered process can reach its offset.
   */
  private readonly applied = new Map<number, number>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('fencing', context, cluster)
  }

  observe(event: Observed<Fencing>, node: string, _incarnation: number, time: number): void {
    if (event.kind === 'broker-metadata-applied')
      this.applied.set(event.brokerId, Math.max(event.offset, this.applied.get(event.brokerId) ?? -1))
    else if (node !== this.cluster.controller) return
    else if (event.kind === 'partition-registered') this.checkRegistration(event, node, time)
    // The controller may now find a state of its own that it never knew, and chose while its members were active.
    else if (event.kind === 'zk-write-repeated') this.registered.clear()
    else if (event.kind === 'broker-unfenced' && this.cluster.mode === 'kraft') this.checkUnfencing(event, node, time)
  }

  private checkRegistration(event: Registered, node: string, time: number): void {
    const { controllerEpoch } = this.cluster
    const id = `${event.topicId}-${event.partition}`
    const last = this.registered.get(id)
    this.registered.set(id, { controllerEpoch, event })
    if (event.inactive.length === 0 || last?.controllerEpoch !== controllerEpoch) return
    const { event: before } = last
    const isZooKeeper = this.cluster.mode === 'zookeeper'
    if (isZooKeeper && event.partitionEpoch !== before.partitionEpoch + 1) return
    const elected = event.leader !== before.leader && event.inactive.includes(event.leader) ? event.leader : undefined
    // A partition without a leader is exempt: after a cancelled reassignment, its ISR may be one inactive broker.
    const joined =
      event.leader < 0 ? undefined : event.inactive.find(one => event.isr.includes(one) && !before.isr.includes(one))
    const broker = elected ?? joined
    const partition = this.cluster.partitionOf(event)
    if (broker === undefined || partition === undefined || !this.isNew(partition, node, `inactive ${broker}`)) return
    const what =
      elected === undefined
        ? `takes broker ${broker} into the ISR of ${partition.key}`
        : `lets broker ${broker} lead ${partition.key}`
    this.report('inactive-broker-chosen', partition, node, time, {
      title: `${node} ${what}, which is ${isZooKeeper ? 'dead' : 'fenced'} or shutting down.`,
      evidence: { broker, leader: event.leader, leaderEpoch: event.leaderEpoch, isr: event.isr, isrBefore: before.isr },
      event:
        `${node} registers ${partition.key}: leader ${this.cluster.hostsOf(event.leader)} in epoch ${event.leaderEpoch}; ` +
        `ISR ${this.cluster.hostsOf(...event.isr)}.`,
      contradiction:
        `Broker ${broker} serves no clients, because the controller ` +
        `${isZooKeeper ? 'has seen its znode go' : 'has fenced it'} or lets it shut down; however, ` +
        `it now ${elected === undefined ? 'counts as in sync' : 'leads'}, and ${partition.key} depends on it.`,
    })
  }

  private checkUnfencing(
    { brokerId, brokerEpoch }: ObservationOf<'broker-unfenced'>,
    node: string,
    time: number,
  ): void {
    const applied = this.applied.get(brokerId) ?? -1
    if (applied >= brokerEpoch || !this.isNew(undefined, node, `unfences ${brokerId}`)) return
    this.report('unfenced-too-early', undefined, node, time, {
      title: `${node} unfences broker ${brokerId} before the broker has applied its own registration.`,
      evidence: { brokerId, brokerEpoch, appliedOffset: applied },
      event:
        `${node} unfences broker ${brokerId}, which registered at metadata offset ${brokerEpoch} and has applied ` +
        `metadata up to offset ${applied}.`,
      contradiction:
        `A broker is unfenced only after it has applied its registration at offset ${brokerEpoch}, because its ` +
        `metadata is outdated until then; however, it has applied only offset ${applied}.`,
    })
  }
}
