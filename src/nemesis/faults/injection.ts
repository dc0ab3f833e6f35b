/**
 * What a fault kind needs to fire: the world, the hosts that its targets stand for, and the survivability budget (how
 * many brokers may fail at a time before the guarantees no longer hold). An injection that cannot be done now calls
 * `refuse` before it has changed anything; the fault is then counted as skipped.
 */
import type { Capability, ClusterView, WorldPort } from '../ports.ts'
import type { Survival, UncleanBroker } from '../survival.ts'
import { findTarget, type TargetContext, type Target } from '../target.ts'

export interface FaultOutcome {
  /** The affected hosts. */
  readonly hosts: readonly string[]
  /** Further hosts that it concerns, such as all that a network partition cuts off. */
  readonly involved?: readonly string[]
  /** Name of the affected part in sentences; absent: the first host. */
  readonly name?: string
  /** Name of the affected part in histories (recorded-text.ts); absent: all hosts. */
  readonly recordedName?: string
  /** Ends the fault; absent when nothing is left to undo. */
  readonly heal?: () => void
}

/** Why a fault was skipped. */
export class Refusal extends Error {}

export function refuse(why: string): never {
  throw new Refusal(why)
}

interface InjectionRules {
  readonly survival: Survival
  /** `Cost.losesData` of the action. */
  readonly losesData: boolean
  readonly revive: (host: string) => void
  readonly isOver: () => boolean
  readonly hasPermanentFaults: boolean
}

export class InjectionContext<C extends Capability> {
  readonly world: WorldPort<C>
  readonly view: ClusterView
  readonly survival: Survival
  /** Starts a host again, unless another fault has stopped it permanently meanwhile. */
  readonly revive: (host: string) => void
  /** Has the fault phase ended? Then a fault may not begin anything more. */
  readonly isOver: () => boolean
  /** May a fault of the plan take a host away permanently, now or later? */
  readonly hasPermanentFaults: boolean
  private readonly scene: TargetContext
  private readonly losesData: boolean

  constructor(world: WorldPort<C>, scene: TargetContext, rules: InjectionRules) {
    this.world = world
    this.view = scene.view
    this.scene = scene
    this.survival = rules.survival
    this.losesData = rules.losesData
    this.revive = rules.revive
    this.isOver = rules.isOver
    this.hasPermanentFaults = rules.hasPermanentFaults
  }

  /** All servers and clients except `host`. */
  othersThan(host: string): readonly string[] {
    return [...this.world.hosts, ...this.world.clients].filter(name => name !== host)
  }

  /** In ZooKeeper mode any broker may be the controller. */
  peers(group: 'brokers' | 'controllers' | 'clients' | 'zookeeper'): readonly string[] {
    const { brokers, controllers, ensemble } = this.view
    if (group === 'controllers') return controllers.length === 0 ? brokers : controllers
    return { brokers, clients: this.world.clients, zookeeper: ensemble.hosts }[group]
  }

  /** The host that a target stands for now; undefined when there is none. */
  find(target: Target): string | undefined {
    return findTarget(target, this.scene)
  }

  hostOf(target: Target): string {
    return this.find(target) ?? refuse('no such target now')
  }

  /** A host with a running process that may be stopped. */
  runningHost(target: Target): string {
    const host = this.hostOf(target)
    this.requireRunning(host)
    return host
  }

  requireRunning(host: string): void {
    const problem = this.stopProblem(host)
    if (problem !== undefined) refuse(problem)
  }

  /** Why the process of a host cannot be stopped now, if it cannot. */
  stopProblem(host: string): string | undefined {
    if (this.world.isOutside?.(host) === true)
      return 'the process of a real client is not ours to stop: `trial run -- COMMAND` kills and pauses a service'
    const machine = this.world.machine(host)
    if (!machine.isRunning) return 'already down'
    return machine.isPaused ? 'already paused' : undefined
  }

  /** May these hosts stop without a controlled shutdown, all at once? */
  isAffordable(hosts: readonly string[]): boolean {
    return this.survival.allows(hosts, this.losesData)
  }

  /** Refuses what the configured guarantees do not survive. */
  requireBudget(hosts: readonly string[]): void {
    if (!this.isAffordable(hosts)) refuse('beyond the survivability budget')
  }

  /** Counts a host as stopped without a controlled shutdown. */
  markUnclean(host: string): UncleanBroker | undefined {
    return this.survival.mark(host, this.losesData)
  }

  /** Refuses to cut the power of a single voter: without followers, it commits records before it has flushed them. */
  refuseLoneVoter(hosts: readonly string[]): void {
    const { voters } = this.view
    const isLone = voters.size === 1 && hosts.some(host => voters.has(host))
    if (isLone && !this.survival.isBeyond) refuse('a single voter commits before it has flushed')
  }
}
