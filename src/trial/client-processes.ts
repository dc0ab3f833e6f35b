/**
 * Runs the clients of a plan as processes. When a fault kills a client, its open operations have an unknown outcome.
 * After a restart the client continues with the operations that are not due yet, and starts reading its partitions
 * again.
 *
 * A client that runs a user's own code (`isAsync`) is also started again when it has ended by itself. Scripts are
 * started again a few times, and after any error of Kafka while faults last. Services (`restartsAfter`) are started
 * again as by the usual process supervisors: after a pause that doubles each time, and is short again after a long
 * uptime. When the faults have healed, the cause is no longer outside, so a service that ends again and again is given
 * up.
 */
import { replicaRange } from '../backend/plan-guarantees.ts'
import { Future } from '../base/task.ts'
import { type Micros, US_PER_MS } from '../base/time.ts'
import type { ClientSpec, PlanOperation } from '../config/workload.ts'
import type { Observation, ObservationKind, Observer } from '../simulator/api/observation.ts'
import { CLIENT_ENDED, type HistoryRecorder } from '../history/history-recorder.ts'
import type { Plan } from '../plan/plan.ts'
import type { ClientContext, Workload } from '../../workloads/contract.ts'
import type { World } from '../backend/simulated/world.ts'
import { recreatedTopics } from '../../workloads/clients/topic-incarnations.ts'
import { Instances } from './instances.ts'
import { isKafkaError } from './own-errors.ts'
import { skewOf } from '../plan/conditions/catalogue/clock-skew.ts'
import { isAsync } from '../config/workload-kind.ts'
import { databaseHosts, recordsClientEnds, withAnyState } from '../../workloads/kinds.ts'

const SHORTEST_PAUSE_US = 500 * US_PER_MS
const LONGEST_PAUSE_US = 4_000 * US_PER_MS
/** After an uptime of this length the pause is short again. */
const LONG_UPTIME_US = 10_000 * US_PER_MS
/** How many times in a row a process may end by itself after the faults have healed. */
const MAX_ENDS = 8
/** How many times a script is started again during the faults, and again after they have healed. */
const MAX_RESTARTS = 5

/** The part of the context that the trial gives to all its clients. */
type Shared = Pick<ClientContext, 'facts' | 'runState' | 'logEnds'>

/** How a client's process has fared under its supervisor. */
interface Fate {
  startedAt: Micros
  /** How many times in a row it has ended by itself after a short uptime, in all and since the faults have healed. */
  ends: number
  endsInPeace: number
}

export class ClientProcesses implements Observer {
  private readonly plan: Plan
  private readonly workload: Workload
  private readonly history: HistoryRecorder
  private readonly stop: Future<void>
  private readonly shared: Shared
  private readonly recreated: ReadonlySet<string>
  /** Machines with a client process that has not finished its operations. */
  private readonly busy = new Set<string>()
  /** Machines with a client that is about to restart. */
  private readonly restarting = new Set<string>()
  private readonly fates = new Map<string, Fate>()
  /** Number of restarts of each script, during the faults and after them. */
  private readonly restarts = new Map<string, number>()
  /** Processes that ended with an error and were restarted, as `host/incarnation`. */
  private readonly replaced = new Set<string>()
  private readonly starts = new Map<string, number>()
  private readonly instances: Instances
  private world: World | undefined = undefined
  private startedAt: Micros = 0
  private faultCount = 0

  /** `stop` completes when the clients must finish. */
  constructor(plan: Plan, workload: Workload, history: HistoryRecorder, stop: Future<void>, shared: Shared) {
    this.plan = plan
    this.workload = workload
    this.history = history
    this.stop = stop
    this.shared = shared
    this.recreated = recreatedTopics(plan.operations)
    this.instances = new Instances(
      plan.operations,
      callback => this.world!.schedule(0, callback),
      host => this.start(host),
    )
  }

  startAll(world: World): void {
    this.world = world
    this.startedAt = world.simulation.now
    world.instances = this.instances
    world.startClient = host => this.start(host)
    for (const { host } of this.plan.clients) this.start(host)
  }

  /** Clients that still have operations left, or are about to restart. */
  get unfinished(): readonly string[] {
    return [...new Set([...this.busy, ...this.restarting, ...this.instances.inDeploy])]
  }

  wants(kind: ObservationKind): boolean {
    return kind === 'process-stopped' || kind === 'fault'
  }

  /** True for a process that ended with an error of its own, if its client has started again since. */
  readonly cameBack = (host: string, incarnation: number): boolean => this.replaced.has(`${host}/${incarnation}`)

  observe(event: Observation, node: string, incarnation: number): void {
    if (event.kind === 'fault') return void this.faultCount++
    this.instances.stopped(node)
    if (recordsClientEnds(this.workload) && this.starts.has(node)) this.history.note(CLIENT_ENDED, { node })
    if (!this.busy.delete(node) && !databaseHosts(this.workload).includes(node)) return
    this.history.abandon(node, 'the client process died')
    // After a crash, the nemesis restarts the client (`startClient`).
    if (event.kind !== 'process-stopped' || event.how !== 'halt' || !isAsync(this.workload)) return
    if (this.workload.kind === 'script') return this.restartScript(node, incarnation)
    const { facts, runState } = this.shared
    const faults = this.faultCount > 0 ? (this.stop.isSettled ? 'healed' : 'active') : 'none'
    const end = { host: node, reason: event.reason, time: this.world!.simulation.now, faults, facts, runState } as const
    if (this.workload.restartsAfter(end)) this.restartService(node, incarnation)
  }

  private restartScript(host: string, incarnation: number): void {
    const crash = this.world!.simulation.crashes.findLast(one => one.node === host && one.incarnation === incarnation)
    // Each fault may end a correct client with an error of Kafka, and a plan may have any number of faults.
    const fault = isKafkaError(crash?.error) ? this.faultCount : 0
    const phase = `${host} ${this.stop.isSettled ? 'after the faults' : `since fault ${fault}`}`
    const count = this.restarts.get(phase) ?? 0
    if (count === MAX_RESTARTS) return
    this.restarts.set(phase, count + 1)
    this.restart(host, incarnation, SHORTEST_PAUSE_US)
  }

  private restartService(host: string, incarnation: number): void {
    const fate = this.fates.get(host)!
    if (this.world!.simulation.now - fate.startedAt >= LONG_UPTIME_US) fate.ends = fate.endsInPeace = 0
    if (this.stop.isSettled && ++fate.endsInPeace > MAX_ENDS) return
    this.restart(host, incarnation, Math.min(SHORTEST_PAUSE_US * 2 ** fate.ends++, LONGEST_PAUSE_US))
  }

  private restart(host: string, incarnation: number, pause: Micros): void {
    this.restarting.add(host)
    this.world!.schedule(pause, () => {
      this.restarting.delete(host)
      this.replaced.add(`${host}/${incarnation}`)
      this.start(host)
    })
  }

  private start(host: string): void {
    const { world, plan, workload, stop, instances } = this
    const spec = plan.clients.find(client => client.host === host)
    if (world === undefined || spec === undefined || world.machine(host).isRunning || instances.isSpare(host)) return
    instances.started(host)
    this.skewClock(world, host)
    const { now } = world.simulation
    const operations = this.operationsOf(spec, now - this.startedAt)
    this.fates.set(host, { ends: 0, endsInPeace: 0, ...this.fates.get(host), startedAt: now })
    this.busy.add(host)
    const { busy, history, shared, recreated } = this
    world.runClient(host, function* (env) {
      yield* withAnyState(workload).client({
        env,
        spec,
        operations,
        allOperations: plan.operations,
        metadata: plan.cluster.metadata,
        topics: plan.topics,
        replicaRange: () => replicaRange(plan),
        recreated,
        recorder: history.client(host),
        stop,
        edge: world.simulation.edge,
        ...shared,
        settleUs: plan.timing.settleUs,
        isBusy: other => busy.has(other),
        orchestrator: instances,
        addClient: (added, script) =>
          world.schedule(0, () => {
            world.simulation.addMachine(added)
            world.runClient(added, own => script(own, history.client(added)))
          }),
      })
      busy.delete(host)
    })
  }

  private skewClock(world: World, host: string): void {
    const starts = this.starts.get(host) ?? 0
    this.starts.set(host, starts + 1)
    const stepMs = skewOf(this.plan, host, starts) - (starts === 0 ? 0 : skewOf(this.plan, host, starts - 1))
    if (stepMs !== 0) world.clock(host).step(stepMs)
  }

  /**
   * The client's operations for a process that starts `elapsed` after the first process. Reads and scripts begin again
   * at once; other operations that were due earlier are not repeated.
   */
  private operationsOf(spec: ClientSpec, elapsed: Micros): PlanOperation[] {
    const own = this.plan.operations.filter(operation => operation.client === spec.host)
    if (elapsed === 0) return own
    return own.flatMap(operation =>
      operation.at > elapsed
        ? [{ ...operation, at: operation.at - elapsed }]
        : operation.f === 'consume' || operation.f === 'run'
          ? [{ ...operation, at: 0 }]
          : [],
    )
  }
}
