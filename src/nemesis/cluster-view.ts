/**
 * Follows leaders, ISRs, voters and the active controller from observations, so that faults can aim at roles. For
 * partitions and topics only the newest controller counts: an older controller that has not noticed its successor may
 * still report changes, but cannot commit them. All controllers count as voters until the metadata log has a
 * VotersRecord, and from then on those in the newest VotersRecord.
 */
import type { Observation, ObservationKind, ObservationOf, Observer } from '../simulator/api/observation.ts'
import { ObservedEnsemble } from './ensemble-view.ts'
import type { ClusterView } from './ports.ts'

interface PartitionState {
  readonly topic: string
  readonly partition: number
  leader: number
  replicas: readonly number[]
  isr: readonly number[]
  elr: readonly number[]
  /** The replica that joined the ISR last; -1: none has joined since the active controller took over. */
  newest: number
  /** The replica that the leader proposes for the ISR, until the controller changes the partition; -1: none. */
  joining: number
}

export class ObservedCluster implements ClusterView, Observer {
  /** Host names, as in the next three fields. */
  readonly brokers: readonly string[]
  readonly controllers: readonly string[]
  voters: ReadonlySet<string>
  activeController: string | undefined = undefined
  quorumLeaders: readonly string[] = []
  readonly ensemble: ObservedEnsemble
  private readonly hosts: ReadonlyMap<number, string>
  private readonly states = new Map<string, PartitionState>()
  /** By partition: the last leader, and the other broker that led before it; -1: none. */
  private readonly lastLeaders = new Map<string, readonly [last: number, former: number]>()
  private controllerEpoch = -1
  private votersEpoch = -1
  private readonly unfenced = new Set<string>()
  /** Hosts whose process has started since they were last unfenced. Only in KRaft. */
  private readonly restarted = new Set<string>()
  private readonly brokerEpochs = new Map<string | undefined, number>()
  /**
   * By partition, ISR members that joined while they were fenced or shutting down, which Kafka forbids. This is kept
   * when the controller changes, because the new controller reports which replicas are in the ISR, but not how they
   * joined.
   */
  private readonly inactiveJoiners = new Map<string, readonly number[]>()

  constructor(
    servers: readonly { readonly nodeId: number; readonly host: string; readonly roles: readonly string[] }[],
  ) {
    this.hosts = new Map(servers.map(server => [server.nodeId, server.host]))
    this.brokers = servers.filter(server => server.roles.includes('broker')).map(server => server.host)
    this.controllers = servers.filter(server => server.roles.includes('controller')).map(server => server.host)
    this.voters = new Set(this.controllers)
    this.ensemble = new ObservedEnsemble(
      servers.flatMap(({ host, roles }) => (roles.includes('zookeeper') ? host : [])),
    )
  }

  wants(kind: ObservationKind): boolean {
    // The view needs none of these kinds, and they are the most frequent.
    return kind !== 'request-sent' && kind !== 'log-append' && kind !== 'high-watermark'
  }

  observe(event: Observation, node: string): void {
    switch (event.kind) {
      case 'partition-registered': {
        if (node !== this.activeController) break
        const key = `${event.topic}-${event.partition}`
        const state = this.states.get(key)
        this.followInactiveJoiners(key, event, state)
        const [last] = this.lastLeaders.get(key) ?? [-1]
        if (event.leader !== -1 && event.leader !== last) this.lastLeaders.set(key, [event.leader, last])
        if (state === undefined) {
          this.states.set(key, {
            topic: event.topic,
            partition: event.partition,
            leader: event.leader,
            replicas: event.replicas,
            isr: event.isr,
            elr: event.elr,
            newest: -1,
            joining: -1,
          })
          break
        }
        const joined = event.isr.find(id => !state.isr.includes(id))
        if (joined !== undefined) state.newest = joined
        state.joining = -1
        state.leader = event.leader
        state.replicas = event.replicas
        state.isr = event.isr
        state.elr = event.elr
        break
      }
      case 'isr-proposed': {
        const state = this.states.get(`${event.topic}-${event.partition}`)
        if (state !== undefined && event.change === 'expand')
          state.joining = event.isr.find(id => !event.committed.includes(id)) ?? -1
        break
      }
      case 'topic-deleted':
        if (node !== this.activeController) break
        for (const [key, state] of this.states) if (state.topic === event.topic) this.states.delete(key)
        break
      case 'controller-active':
        if (event.epoch < this.controllerEpoch) break
        // The new controller reports every partition next. Changes that its predecessor had not committed are void.
        this.controllerEpoch = event.epoch
        this.activeController = node
        this.states.clear()
        break
      case 'raft-role':
        if (event.role === 'leader' && node !== this.quorumLeaders[0])
          this.quorumLeaders = [node, ...this.quorumLeaders.slice(0, 1)]
        break
      case 'raft-voters':
        if (event.epoch < this.votersEpoch) break
        this.votersEpoch = event.epoch
        // Each voter is `id-directory`.
        this.voters = new Set(this.hostsOf(event.voters.map(voter => Number(voter.slice(0, voter.indexOf('-'))))))
        break
      default:
        this.observeServers(event, node)
    }
  }

  private observeServers(event: Observation, node: string): void {
    switch (event.kind) {
      case 'broker-unfenced':
        this.unfenced.add(this.hostOf(event.brokerId) ?? '')
        this.restarted.delete(this.hostOf(event.brokerId) ?? '')
        this.brokerEpochs.set(this.hostOf(event.brokerId), event.brokerEpoch)
        break
      case 'broker-fenced':
        this.unfenced.delete(this.hostOf(event.brokerId) ?? '')
        break
      default:
        if (this.ensemble.hosts.length > 0) this.ensemble.observe(event, node)
        else if (event.kind === 'process-started') this.restarted.add(node)
    }
  }

  hostOf(id: number): string | undefined {
    return this.hosts.get(id)
  }

  isUnfenced(host: string): boolean {
    return this.unfenced.has(host)
  }

  knowsBrokerEpoch(host: string): boolean {
    return this.unfenced.has(host) && !this.restarted.has(host)
  }

  brokerEpochOf(host: string): number {
    return this.brokerEpochs.get(host) ?? -1
  }

  leaderOf(topic: string, partition: number): string | undefined {
    const state = this.states.get(`${topic}-${partition}`)
    return state === undefined ? undefined : this.hostOf(state.leader)
  }

  formerLeaderOf(topic: string, partition: number): string | undefined {
    return this.hostOf(this.lastLeaders.get(`${topic}-${partition}`)?.[1] ?? -1)
  }

  isrOf(topic: string, partition: number): readonly string[] {
    return this.hostsOf(this.states.get(`${topic}-${partition}`)?.isr)
  }

  elrOf(topic: string, partition: number): readonly string[] {
    return this.hostsOf(this.states.get(`${topic}-${partition}`)?.elr)
  }

  hasJoinedInactive(host: string, topic: string, partition: number): boolean {
    return this.hostsOf(this.inactiveJoiners.get(`${topic}-${partition}`)).includes(host)
  }

  replicasOf(topic: string, partition: number): readonly string[] {
    return this.hostsOf(this.states.get(`${topic}-${partition}`)?.replicas)
  }

  newestIsrMember(topic: string, partition: number): string | undefined {
    const state = this.states.get(`${topic}-${partition}`)
    return state !== undefined && state.isr.includes(state.newest) ? this.hostOf(state.newest) : undefined
  }

  newcomerOf(topic: string, partition: number): string | undefined {
    const joining = this.states.get(`${topic}-${partition}`)?.joining ?? -1
    return joining === -1 ? this.newestIsrMember(topic, partition) : this.hostOf(joining)
  }

  partitions(): readonly { readonly topic: string; readonly partition: number }[] {
    return [...this.states.values()]
  }

  isFullyInSync(host: string): boolean {
    if (!this.unfenced.has(host)) return false
    for (const state of this.states.values()) {
      const replicas = this.hostsOf(state.replicas)
      if (replicas.includes(host) && !this.hostsOf(state.isr).includes(host)) return false
    }
    return true
  }

  /**
   * Remembers replicas that join the ISR while they are fenced or shutting down. A replica that comes from the ELR is
   * not counted: it may join in any state.
   */
  private followInactiveJoiners(
    key: string,
    { isr, inactive }: ObservationOf<'partition-registered'>,
    before: PartitionState | undefined,
  ): void {
    const joinersBefore = this.inactiveJoiners.get(key)
    if (joinersBefore === undefined && inactive.length === 0) return
    const isNew = (id: number): boolean => before !== undefined && !before.isr.includes(id) && !before.elr.includes(id)
    this.inactiveJoiners.set(
      key,
      isr.filter(id => inactive.includes(id) && (joinersBefore?.includes(id) === true || isNew(id))),
    )
  }

  private hostsOf(ids: readonly number[] | undefined): readonly string[] {
    const hosts: string[] = []
    for (const id of ids ?? []) {
      const host = this.hosts.get(id)
      if (host !== undefined) hosts.push(host)
    }
    return hosts
  }
}
