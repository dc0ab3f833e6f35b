/**
 * Injects the faults of a plan and heals them. A fault is skipped if its target does not exist or is down already,
 * or if it would exceed the survivability budget (survival.ts): the guarantees under test hold only within that budget.
 * What a kind of fault does is in its definition (`faults/`).
 */
import { defined } from '../base/assert.ts'
import type { Observation, ObservationKind, Observer } from '../simulator/api/observation.ts'
import { describeAction } from './describe-fault.ts'
import { EventWaits, type Happening, type Wait } from './event-waits.ts'
import { Exposure } from './exposure.ts'
import { actionOf, definitionOf, eventsOf, type Fault, type FaultAction, losesData } from './fault.ts'
import { type FaultOutcome, Refusal, refuse, InjectionContext } from './faults/injection.ts'
import type { Capability, ClusterView, WorldPort } from './ports.ts'
import { recordedText } from './recorded-text.ts'
import { reportedWorld } from './reported-world.ts'
import { type FiredFault, InjectedFaults } from './injected-faults.ts'
import { Survival, type SurvivalBudget } from './survival.ts'
import type { TriggerParties, TargetContext } from './target.ts'
import type { Occurrence } from './trigger.ts'

export type { SurvivalBudget } from './survival.ts'

export class Nemesis implements Observer {
  readonly skipped: { readonly id: number; readonly why: string }[] = []
  readonly injected = new InjectedFaults()
  private readonly world: WorldPort
  private readonly view: ClusterView
  private readonly faults: Fault[]
  private readonly survival: Survival
  private readonly waits: EventWaits
  /**
   * Finds exposures: moments when a replica lacks committed records although it may be elected or join the ISR.
   * Undefined if no fault waits for an exposure.
   */
  private readonly exposure: Exposure | undefined
  /** The replica of the last exposure. */
  private exposed: string | undefined = undefined
  /** By fault id: ends the fault. Only faults that last now. */
  private readonly healers = new Map<number, () => void>()
  /** Ids of the faults that have not come due yet. */
  private readonly pending: Set<number>
  /** Hosts that stay down permanently, and the fault that stopped each. */
  private readonly permanent = new Map<string, { readonly id: number; readonly heal: (() => void) | undefined }>()
  /** Coverage marks that the fault phase has reached. */
  private readonly marks = new Set<string>()
  private isActive = false
  private isOver = false

  constructor(world: WorldPort, view: ClusterView, faults: readonly Fault[], budget: SurvivalBudget) {
    this.world = world
    this.view = view
    this.faults = [...faults]
    this.survival = new Survival(view, budget, host => world.machine(host).isRunning)
    this.waits = new EventWaits((delay, callback) => world.schedule(delay, callback))
    this.pending = new Set(faults.map(({ id }) => id))
    const isFollowed = faults.some(fault => eventsOf(fault).some(({ kind }) => kind === 'exposed'))
    this.exposure = isFollowed ? new Exposure(brokerId => view.hostOf(brokerId)) : undefined
    // A trial creates the nemesis when its brokers run already.
    this.exposure?.assumeUp(view.brokers.filter(host => view.isUnfenced(host)))
  }

  get fired(): readonly FiredFault[] {
    return this.injected.list()
  }

  /** Skips `request-sent`, which is half of all observations, unless a fault waits for a request. */
  static wants(kind: ObservationKind, faults: readonly Fault[]): boolean {
    return kind !== 'request-sent' || faults.some(fault => eventsOf(fault).some(on => on.kind === kind))
  }

  /** Begins the fault phase: times count from now. */
  activate(): void {
    this.isActive = true
    this.begin(0)
  }

  /** Adds faults to those of the plan. Their times count from now, and `since` names faults among them. */
  add(faults: readonly Fault[]): void {
    const from = this.faults.length
    const first = this.nextId
    for (const fault of faults) {
      const { id, when, until } = fault
      const isFree = 'at' in when || when.since === undefined
      this.faults.push({
        ...fault,
        id: first + id,
        when: isFree ? when : { ...when, since: first + when.since },
        ...(until?.since === undefined ? {} : { until: { ...until, since: first + until.since } }),
      })
      this.pending.add(first + id)
    }
    this.begin(from)
  }

  /** The id that the next fault gets. */
  get nextId(): number {
    return this.faults.reduce((last, { id }) => Math.max(last, id), -1) + 1
  }

  /** Begins to wait for the faults from this index on. */
  private begin(from: number): void {
    for (const [index, fault] of this.faults.slice(from).entries()) {
      const { when } = fault
      for (const { kind, point } of eventsOf(fault)) if (kind === 'point-reached') this.watch(point ?? '')
      if ('at' in when) {
        this.world.schedule(when.at, () => this.comeDue(fault, undefined))
        continue
      }
      const counts = this.countsFor(when, when.since)
      const isInline =
        (when.on.kind === 'point-reached' && fault.action.kind === 'stall') ||
        // The message is about to ask what happens to it.
        (when.on.kind === 'injection-point' && definitionOf(fault.action.kind).needs.includes('dependencies'))
      this.wait({ when, place: from + index, counts, isInline, proceed: happening => this.comeDue(fault, happening) })
    }
  }

  /** Tells whose events count for a wait that refers to the fault with this id. */
  private countsFor({ onStruck, onOthers }: Occurrence, id: number | undefined): (host: string) => boolean {
    if (onOthers === true) return host => this.healers.has(id!) && !this.injected.hostsOf(id).includes(host)
    return host => onStruck !== true || this.injected.hostsOf(id)[0] === host
  }

  /** Threads pass pause points too often for an observation each, so only those that faults wait for are watched. */
  private watch(point: string): void {
    const { world, waits } = this
    if (!world.capabilities.includes('threads')) return
    const event = { kind: 'thread-stalled', point } as const
    for (const host of [...world.hosts, ...world.clients])
      world.threads(host).watch(point, () => waits.happened('point-reached', event, host))
  }

  private wait(wait: Wait): void {
    const { since } = wait.when
    // Shrinking may have removed the other fault: then occurrences count from now on.
    if (since === undefined || !this.pending.has(since)) this.waits.begin(wait)
    else this.waits.defer(since, wait)
  }

  observe(event: Observation, node: string): void {
    if (event.kind === 'broker-registered' || event.kind === 'broker-unfenced') this.survival.follow(event)
    // `exposure` must follow all logs from their start, so it gets events from before the fault phase, too.
    const exposed = this.exposure?.follow(event, node, node === this.view.activeController)
    if (!this.isActive || this.isOver) return
    if (exposed !== undefined) {
      this.exposed = exposed
      this.waits.happened('exposed', undefined, exposed)
    }
    this.waits.happened(event.kind, event, node)
    if (event.kind !== 'mark' || this.marks.has(event.name)) return
    this.marks.add(event.name)
    this.waits.happened('new-mark', event, node)
  }

  private comeDue(fault: Fault, happening: Happening | undefined): void {
    if (this.isOver) return
    this.pending.delete(fault.id)
    this.waits.beginAfter(fault.id)
    // Shrinking has removed the effect of this fault. Other faults still wait for its time.
    if (fault.isMoment === true) return
    try {
      this.inject(fault, this.causeOf(happening))
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      this.skip(fault.id, error.message)
    }
  }

  private causeOf(happening: Happening | undefined): TriggerParties | undefined {
    if (happening === undefined) return undefined
    const { node, event } = happening
    if (event?.kind === 'request-sent' || event?.kind === 'message-held') return { node, other: event.to }
    if (event?.kind === 'injection-point') return { node, other: event.peer ?? undefined }
    if (event?.kind === 'database-commit' || event?.kind === 'dependency-used') return { node, other: event.client }
    if (event?.kind === 'zk-proposed' || event?.kind === 'zk-committed' || event?.kind === 'zk-session-expired')
      return { node, other: this.view.ensemble.clientOf(event.sessionId) }
    if (event?.kind === 'zk-sync') return { node, other: this.view.hostOf(event.follower) }
    const registered = event?.kind === 'broker-registered' ? this.view.hostOf(event.brokerId) : undefined
    return { node, other: registered }
  }

  private inject(fault: Fault, cause: TriggerParties | undefined): void {
    const { view } = this
    const { id, when, until, permanent } = fault
    const world = reportedWorld(this.world, id)
    const action = actionOf(fault)
    const missing = definitionOf(action.kind).needs.find(need => !world.capabilities.includes(need))
    if (missing !== undefined) refuse(`the backend lacks the capability '${missing}'`)
    const followed = 'at' in when ? undefined : when.since
    const scene: TargetContext = {
      view,
      hosts: world.hosts,
      clients: world.clients,
      cause,
      exposed: this.exposed,
      affected: this.injected.hostsOf(followed)[0],
    }
    const context = new InjectionContext<Capability>(world, scene, {
      survival: this.survival,
      losesData: losesData(action),
      revive: host => this.revive(host, world),
      isOver: () => this.isOver,
      hasPermanentFaults: this.faults.some(other => other.permanent === true),
    })
    const outcome = definitionOf(action.kind).inject(context, action)
    const { hosts, heal } = outcome
    // Only a server may stay down permanently. Clients always come back: the trial is about their work.
    const host = hosts.length === 1 && world.hosts.includes(hosts[0]!) ? hosts[0] : undefined
    const isPermanent = permanent === true && host !== undefined
    // A network partition or a step of the clock leaves the process running, so the host does not count as down.
    if (isPermanent && action.kind !== 'partition' && action.kind !== 'clock-step')
      this.permanent.set(host, { id, heal })
    this.report({ ...fault, action }, cause, outcome, isPermanent)
    if (heal === undefined || permanent === true) return
    this.healers.set(id, heal)
    const counts = until?.onOthers === true && { counts: this.countsFor(until, id) }
    if (until !== undefined)
      this.wait({ when: until, place: this.faults.indexOf(fault), ...counts, proceed: () => this.heal(id) })
    if ('durationUs' in action) world.schedule(action.durationUs, () => this.heal(id))
  }

  private report(fault: Fault, cause: TriggerParties | undefined, outcome: FaultOutcome, isPermanent: boolean): void {
    const { id, action } = fault
    const { hosts, name = hosts[0] ?? '', recordedName = hosts.join(', ') } = outcome
    const sentence = describeAction(action, { affected: name, isPermanent })
    const recorded = recordedText(action, { who: recordedName, hosts, isPermanent })
    this.injected.add({
      fault,
      cause,
      time: this.world.now,
      hosts,
      involved: outcome.involved,
      name,
      isPermanent,
      recorded,
    })
    this.world.observeFault('start', id, action.kind, sentence, recorded)
  }

  /** Immediately injects a fault that the plan does not have, also beyond the survivability budget. */
  injectNow(action: FaultAction): void {
    const fault: Fault = { id: this.nextId, when: { at: 0 }, action }
    this.faults.push(fault)
    this.survival.withoutLimit(() => this.comeDue(fault, undefined))
  }

  /** Immediately injects a fault that the plan does not have. Returns the reason if it was skipped. */
  injectWithinBudget(id: number, action: FaultAction): string | undefined {
    const fault: Fault = { id, when: { at: 0 }, action }
    this.faults.push(fault)
    this.comeDue(fault, undefined)
    return this.skipped.findLast(one => one.id === id)?.why
  }

  /** Counts a fault as skipped, and returns the reason. */
  skip(id: number, why: string): string {
    this.skipped.push({ id, why })
    return why
  }

  /** Ends the faults that last now, on one host or on all; others may follow. */
  healLasting(host?: string): void {
    for (const id of this.healers.keys()) {
      const hosts = this.fired.find(fault => fault.id === id)?.hosts ?? []
      if (host === undefined || hosts.includes(host)) this.heal(id)
    }
  }

  /** The faults that last now. */
  get lasting(): readonly FiredFault[] {
    return this.fired.filter(({ id }) => this.healers.has(id))
  }

  /** True when no fault lasts, and only an event can still bring one. An injection point is expected to come. */
  get isIdle(): boolean {
    const { hosts, clients } = this.world
    return (
      this.healers.size === 0 &&
      !this.waits.hasTimers &&
      !this.faults.some(
        ({ id, when }) =>
          ('at' in when || (when.on.kind === 'injection-point' && !when.onOthers)) && this.pending.has(id),
      ) &&
      [...hosts, ...clients].every(host => this.permanent.has(host) || this.world.machine(host).isRunning)
    )
  }

  /** Ends all faults but permanent ones, and starts all other hosts that are down. No fault fires any more. */
  healAll(): void {
    this.isOver = true
    for (const id of this.healers.keys()) this.heal(id)
    for (const host of [...this.world.hosts, ...this.world.clients]) {
      if (this.permanent.has(host)) continue
      const machine = this.world.process(host)
      if (machine.isPaused) machine.resume()
      this.start(host, this.world)
    }
  }

  /** How many brokers were down or behind at the same time at most, while one of them had lost data. */
  get mostUnclean(): number {
    return this.survival.worst
  }

  isPermanentlyDown(host: string): boolean {
    return this.permanent.has(host)
  }

  /**
   * Ensures that the remaining servers suffice: if a partition has no leader because all its electable replicas are
   * down permanently, this starts its replicas after all. Exception: one of them joined the ISR while it was fenced or
   * shutting down. Kafka forbids that, and a start would hide the harm that this does. To be called repeatedly after
   * `healAll`, because a partition may lose its leader later.
   */
  completeCore(): void {
    if (this.permanent.size === 0) return
    for (const { topic, partition } of this.view.partitions()) {
      if (this.view.leaderOf(topic, partition) !== undefined) continue
      const electable = [...this.view.isrOf(topic, partition), ...this.view.elrOf(topic, partition)]
      if (electable.some(host => !this.permanent.has(host) || this.view.hasJoinedInactive(host, topic, partition)))
        continue
      for (const host of this.view.replicasOf(topic, partition)) this.bringBack(host)
    }
  }

  /** Starts a host again, unless another fault has stopped it permanently meanwhile. */
  private revive(host: string, world: WorldPort): void {
    if (!this.permanent.has(host)) this.start(host, world)
  }

  private start(host: string, world: WorldPort): void {
    if (world.machine(host).isRunning || world.instances?.isSpare(host) === true) return
    this.injected.started(host, world.now)
    world.startServer(host)
  }

  private bringBack(host: string): void {
    const lost = this.permanent.get(host)
    if (lost === undefined) return
    this.permanent.delete(host)
    lost.heal?.()
    this.start(host, this.world)
    this.observeEnd(lost.id)
  }

  /** Ends one fault, if it lasts now. */
  heal(id: number): void {
    const healer = this.healers.get(id)
    if (healer === undefined) return
    this.healers.delete(id)
    healer()
    this.observeEnd(id)
  }

  private observeEnd(id: number): void {
    this.injected.ended(id, this.world.now)
    const fault = this.faults.find(each => each.id === id)
    this.world.observeFault('stop', id, defined(fault, `no fault ${id}`).action.kind, '', '')
  }
}
