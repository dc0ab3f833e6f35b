/** Extends the builder of fault sequences (`fault-chain.ts`) with the steps that ZooKeeper scenarios share. */
import type { Random } from 'fast-check'
import { type Micros, msToUs } from '../../../base/time.ts'
import type { BuggifySite } from '../../../config/buggify.ts'
import { brokersOf, ensembleOf } from '../../../config/cluster.ts'
import type { OperationDraft } from '../../../config/workload.ts'
import { type ZooKeeperSettings, zookeeperSettings } from '../../../config/zookeeper.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import type { Occurrence, Target, Trigger, TriggerEvent } from '../../../nemesis/fault.ts'
import type { Direction } from '../../../nemesis/partition-shapes.ts'
import { nextHosts } from '../extension.ts'
import { ACTIVE_CONTROLLER, FaultChain, replica } from '../fault-chain.ts'
import type { ScenarioBounds } from '../scenario.ts'

export const OTHER_END: Target = { role: 'other-end', pick: 0 }
export const ENSEMBLE_LEADER: Target = { role: 'ensemble-leader', pick: 0 }
export const NEW_CONTROLLER: TriggerEvent = { kind: 'controller-active' }
export const ENSEMBLE_LED: TriggerEvent = { kind: 'zk-role', role: 'leading' }
export const SESSION_EXPIRED: TriggerEvent = { kind: 'zk-session-expired' }
/** The event at which the ZooKeeper leader has proposed a write, and its client has no response yet. */
export const proposed = (operation: string, path: string): TriggerEvent => ({ kind: 'zk-proposed', operation, path })
export const REGISTERING = proposed('create', '/brokers/ids/')
export const STATE_CHANGING = proposed('setData', '/state')

type Request = OperationDraft extends infer T ? (T extends OperationDraft ? Omit<T, 'at' | 'client'> : never) : never

export class ZooKeeperChain extends FaultChain {
  /** When the first fault fires. */
  readonly start: { readonly at: Micros }
  /** The partition that the chain is about. */
  readonly focus: Focus
  /** The admin operations that this sequence adds to the plan. */
  readonly requests: OperationDraft[] = []
  readonly buggify: BuggifySite[] = []
  /** Overrides the generated settings, for a sequence that needs a particular kind of synchronization, such as SNAP. */
  counts: Pick<ZooKeeperSettings, 'commitLogCount' | 'snapCount'> | undefined
  readonly sessionUs: Micros

  constructor(bounds: ScenarioBounds, random: Random, latestMs: number) {
    super(bounds, random)
    this.sessionUs = msToUs(zookeeperSettings(bounds.server).sessionTimeoutMs)
    this.start = { at: this.duration(100, latestMs) }
    const { name, partitions } = this.oneOf(bounds.topics)
    this.focus = { topic: name, partition: this.oneOf([0, partitions - 1]) }
  }

  get leader(): Target {
    return replica('leader', this.focus)
  }

  follower(): Target {
    return replica('isr-follower', this.focus, this.oneOf([0, 1]))
  }

  /** Picks a broker by host name, so that the target stays the same when roles change. */
  anyBroker(): Target {
    return { host: this.oneOf(brokersOf(this.bounds.cluster)).host }
  }

  /** Returns all ZooKeeper servers, rotated to start at a random one. */
  ensemble(): readonly { readonly host: string }[] {
    const hosts = ensembleOf(this.bounds.cluster).map(({ host }) => ({ host }))
    const first = hosts.indexOf(this.oneOf(hosts))
    return [...hosts.slice(first), ...hosts.slice(0, first)]
  }

  /** Generates a duration between `from` and `to` session timeouts. */
  sessions(from: number, to = from): Micros {
    return this.duration((from * this.sessionUs) / 1_000, (to * this.sessionUs) / 1_000)
  }

  /** Returns a trigger that fires this long after the most recently added fault. */
  later(after: Micros): Occurrence {
    return this.next({ kind: 'fault' }, { after })
  }

  /** Adds a no-op fault, from which the next fault counts its events. */
  mark(when: Trigger): void {
    const id = this.add(when, { kind: 'break', target: ACTIVE_CONTROLLER })
    this.faults[id - this.bounds.firstId] = { ...this.faults.at(-1)!, isMoment: true }
  }

  /** Adds an operation of the first or second admin client, `afterUs` after the start of the sequence. */
  request(afterUs: Micros, request: Request, admin: 0 | 1 = 0): void {
    this.requests.push({ ...request, at: this.start.at + afterUs, client: nextHosts(this.bounds.clients)[admin] })
  }

  cutFromZooKeeper(when: Trigger, target: Target, durationUs: Micros, direction: Direction = 'both'): number {
    return this.add(when, { kind: 'partition', shape: 'zookeeper-only', direction, target, durationUs })
  }

  cutFromEnsemble(when: Trigger, target: Target, durationUs: Micros): number {
    return this.add(when, { kind: 'partition', shape: 'ensemble-only', direction: 'both', target, durationUs })
  }

  /** With `mayLosePower`, the crash is a power failure if the plan allows those. */
  crash(when: Trigger, target: Target, durationUs: Micros, mayLosePower = false): number {
    return this.add(when, { kind: 'crash', machine: mayLosePower && this.bounds.machineCrashes, target, durationUs })
  }

  deleteControllerZnode(when: Trigger): void {
    this.add(when, { kind: 'move-leader', target: ACTIVE_CONTROLLER, scope: 'controller' })
  }

  /** The controller loses its role: at once, or when its session has expired. */
  failOver(when: Trigger): void {
    const how = this.oneOf(['crash', 'crash', 'pause', 'shutdown', 'znode'])
    if (how === 'crash') this.crash(when, ACTIVE_CONTROLLER, this.sessions(0.05, 1.5))
    else if (how === 'pause')
      this.add(when, { kind: 'pause', target: ACTIVE_CONTROLLER, durationUs: this.sessions(1.2, 1.6) })
    else if (how === 'shutdown') this.bounce(when, ACTIVE_CONTROLLER)
    else this.deleteControllerZnode(when)
  }

  /** A follower stops fetching until its leader proposes an ISR without it. Returns that moment. */
  shrinkIsr(when: Trigger, afterUs = 0): Occurrence {
    const shrink: TriggerEvent = { kind: 'isr-proposed', change: 'shrink', ...this.focus }
    const durationUs = 2 * this.sessionUs
    this.end(this.add(when, { kind: 'clog', from: this.follower(), to: this.leader, durationUs }), shrink, {
      after: afterUs,
    })
    return this.next(shrink)
  }

  /** A follower restarts, or lags. Returns the moment at which its leader proposes a change of the ISR. */
  changeIsr(when: Trigger): Occurrence {
    if (this.isDrawn(30)) return this.shrinkIsr(when)
    this.bounce(when, this.follower())
    return this.next({ kind: 'isr-proposed', change: 'expand' })
  }
}
