/** What is known about each host: its process, its place in the cluster, and what faults do to it. */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ProcessEventKind } from '../../../src/simulator/trace/trace.ts'
import type { KnownNames } from '../words/known-names.ts'
import { orderNames } from './order-names.ts'
import type { HostTimeline } from './timeline.ts'
import { addValue, type GrowingTrack, type Track } from './track.ts'

/** A server of the cluster, as the plan has it. */
export interface TimelineServer {
  readonly nodeId: number
  readonly host: string
  readonly roles: readonly string[]
}

type Growing<T> = { -readonly [K in keyof T]: NonNullable<T[K]> extends Track<infer V> ? GrowingTrack<V> : T[K] }

const ROLE_ORDER = ['client', 'broker', 'broker and controller', 'controller', 'zookeeper']

export class Hosts {
  private readonly all = new Map<string, Growing<HostTimeline>>()
  private readonly activeController_: GrowingTrack<{ readonly host: string; readonly epoch: number } | null> = []
  /** `broker-1 broker-2` -> the number of faults that cut the way from the first to the second. */
  private readonly cuts = new Map<string, number>()
  private readonly roles: ReadonlyMap<string, HostTimeline['role']>
  private readonly names: KnownNames

  constructor(servers: readonly TimelineServer[], names: KnownNames) {
    this.names = names
    this.roles = new Map(
      servers.map(({ host, roles }) => [
        host,
        roles.length > 1
          ? 'broker and controller'
          : roles[0] === 'controller' || roles[0] === 'zookeeper'
            ? roles[0]
            : 'broker',
      ]),
    )
    for (const { host } of servers) this.host(host)
  }

  get activeController(): Track<{ readonly host: string; readonly epoch: number } | null> {
    return this.activeController_
  }

  process(kind: ProcessEventKind, host: string, time: number, detail: string): void {
    const status = kind === 'stopped' ? 'down' : kind === 'paused' ? 'paused' : 'up'
    addValue(this.host(host).process, time, { status, why: detail })
    if (kind === 'stopped') this.stepDown(host, time)
  }

  observe(event: Observation, host: string, time: number): void {
    switch (event.kind) {
      case 'controller-active':
        addValue(this.activeController_, time, { host, epoch: event.epoch })
        return
      case 'controller-inactive':
        this.stepDown(host, time)
        return
      case 'raft-role': {
        const { role, epoch, isVoter } = event
        addValue(this.host(host).quorum, time, { role, epoch, isVoter })
        return
      }
      case 'zk-role':
        addValue(this.host(host).quorum, time, { role: event.role, epoch: event.epoch, isVoter: true })
        return
      case 'zk-session-state':
        addValue((this.host(host).session ??= []), time, { state: event.state, server: event.server })
        return
      case 'clock-disturbed':
        addValue(this.host(host).clockAhead, time, event.aheadMs)
        return
      case 'link-cut':
      case 'link-restored':
        this.link(event, time)
        return
      case 'broker-registered':
      case 'broker-fenced':
      case 'broker-unfenced':
        if (this.isActiveController(host))
          addValue(this.host(this.names.host(event.brokerId)).isFenced, time, event.kind !== 'broker-unfenced')
        return
      default:
    }
  }

  /** A deposed controller that has not noticed its successor may still report changes, but cannot commit them. */
  isActiveController(host: string): boolean {
    return this.activeController_.at(-1)?.[1]?.host === host
  }

  /** Clients first, then brokers and controllers, each by name. */
  timelines(): HostTimeline[] {
    const place = ({ role }: HostTimeline): number => ROLE_ORDER.indexOf(role)
    return [...this.all.values()].sort((a, b) => place(a) - place(b) || orderNames(a.name, b.name))
  }

  private host(name: string): Growing<HostTimeline> {
    let host = this.all.get(name)
    if (host === undefined) {
      const role = this.roles.get(name) ?? 'client'
      host = { name, role, process: [], isFenced: [], quorum: [], clockAhead: [], cannotReach: [] }
      this.all.set(name, host)
    }
    return host
  }

  /** Several faults may cut a link at the same time. */
  private link({ kind, from, to }: ObservationOf<'link-cut' | 'link-restored'>, time: number): void {
    const link = `${from} ${to}`
    const count = Math.max(0, (this.cuts.get(link) ?? 0) + (kind === 'link-cut' ? 1 : -1))
    this.cuts.set(link, count)
    const { cannotReach } = this.host(from)
    const others = (cannotReach.at(-1)?.[1] ?? []).filter(host => host !== to)
    addValue(cannotReach, time, count === 0 ? others : [...others, to].sort(orderNames))
  }

  private stepDown(host: string, time: number): void {
    if (this.isActiveController(host)) addValue(this.activeController_, time, null)
  }
}
