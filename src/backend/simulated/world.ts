/**
 * Builds the world of a plan: a simulation with one machine for each server and each client, servers that can
 * restart, and the port through which the nemesis acts.
 */
import { draw32 } from '../../base/random.ts'
import type { Task } from '../../base/task.ts'
import { EPOCH_MS, msToUs, US_PER_MS } from '../../base/time.ts'
import { type ServerHandle, startServer } from '../../broker/start-server.ts'
import {
  brokersOf,
  type ClusterConfig,
  controllersOf,
  DEFAULT_SERVER_CONFIG,
  type ServerConfig,
  type ServerSpec,
} from '../../config/cluster.ts'
import type { Env } from '../../env/env.ts'
import type { Observer } from '../../env/observation.ts'
import type { LeaderMove, VoterChange, WorldPort } from '../../nemesis/ports.ts'
import type { Mends } from '../../config/mends.ts'
import type { Plan } from '../../plan/plan.ts'
import { bytesFrameCodec, objectFrameCodec } from '../../protocol/frame-codec.ts'
import { diskId } from '../../sim/disk-id.ts'
import { Simulation } from '../../sim/simulation.ts'
import type { TraceSink } from '../../trace/trace.ts'
import { alterConfigs, type ConfigChange } from './config-operator.ts'
import { LeaderOperator } from './leader-operator.ts'
import type { LateFixes } from '../../trial/attribution/late-fixes.ts'
import { CONFIG_HOST, ELECTION_HOST, OPERATOR_HOST, RELEASE_HOST } from '../reserved-hosts.ts'
import { changeVoters, updateMetadataVersion } from './voter-operator.ts'

export interface WorldOptions {
  readonly observers: readonly Observer[]
  readonly trace?: TraceSink
  readonly lateFixes?: LateFixes | undefined
  /** For tests of the digest, see RunOptions. */
  readonly flip?: { readonly kind: 'frame' | 'disk' | 'draw'; readonly nth: number }
}

export class World implements WorldPort {
  readonly simulation: Simulation
  readonly hosts: readonly string[]
  readonly clients: string[]
  /** Machines that stand for clients outside the simulation. */
  private readonly outside = new Set<string>()
  /** Records what a fault changes, and then changes it. Only in runs with a trace. */
  readonly disturb?: NonNullable<WorldPort['disturb']>
  private readonly mends: Mends
  private readonly cluster: ClusterConfig
  private readonly specs: ReadonlyMap<string, ServerSpec>
  private readonly handles = new Map<string, ServerHandle>()
  private isChangingVoters = false
  /** True once the machine exists that raises the metadata version. */
  private hasRelease = false
  /** Changes of topics, quotas and replicas that the administrator has yet to request. */
  private readonly configChanges: ConfigChange[] = []
  /** Requested quotas, each with its latest value. */
  private readonly quotas = new Map<string, ConfigChange>()
  private hasConfigOperator = false
  private isAlteringConfigs = false
  private leaderOperator: LeaderOperator | undefined = undefined
  /** Settings of single servers, which apply from their next start. */
  private readonly overrides = new Map<string, Partial<ServerConfig>>()
  /** Callbacks of requested shutdowns, by host. */
  private readonly onStopped = new Map<string, () => void>()

  constructor(plan: Plan, options: WorldOptions) {
    const { cluster, redraw = 0 } = plan
    // Shrinking may run a plan again with other random draws, which `redraw` numbers.
    const rootKey = redraw === 0 ? plan.rootKey : draw32(plan.rootKey, 'redraw', redraw, 0)
    // Plans of earlier versions lack newer settings.
    const server = { ...DEFAULT_SERVER_CONFIG, ...cluster.server }
    this.cluster = {
      ...cluster,
      server,
      // With kraft.version 0 the voters are only configured, and the log does not record them (KIP-853).
      initialVoters:
        server.quorumKraftVersion === 0
          ? []
          : controllersOf(cluster).map(({ nodeId, host }) => ({
              id: nodeId,
              directoryId: diskId(rootKey, host, 0),
              host,
            })),
    }
    const ofPlan: Mends = new Set(plan.mends)
    this.mends = options.lateFixes?.switches(ofPlan, () => this.simulation) ?? ofPlan
    this.specs = new Map(plan.cluster.servers.map(spec => [spec.host, spec]))
    this.hosts = plan.cluster.servers.map(spec => spec.host)
    this.clients = plan.clients.map(client => client.host)
    this.simulation = new Simulation({
      rootKey,
      codec: plan.wire === 'bytes' ? bytesFrameCodec : objectFrameCodec,
      network: plan.latency,
      disk: { fsyncMinUs: plan.fsync.minUs, fsyncMaxUs: plan.fsync.maxUs },
      interleaving: plan.interleaving,
      choices: plan.choices,
      defects: new Set(plan.defects),
      mends: this.mends,
      buggify: new Set(plan.buggify),
      observers: [
        { wants: kind => kind === 'process-stopped', observe: (_event, node) => this.watchStops(node) },
        ...options.observers,
      ],
      ...(options.trace === undefined ? {} : { trace: options.trace }),
      ...(options.flip === undefined ? {} : { flip: options.flip }),
      epochMs: plan.served?.epochMs ?? EPOCH_MS,
      // Clients that are not ours rely on their operating system to end connections that stay silent.
      connectionsTimeOut: plan.served !== undefined || server.exactResponses === true,
    })
    if (options.trace !== undefined)
      this.disturb = (node, effect, change) => this.simulation.disturb(node, effect, change)
    for (const spec of plan.cluster.servers)
      this.simulation.addMachine(spec.host, spec.roles.includes('broker') ? server.logDirs : 1)
    for (const host of this.clients) this.simulation.addMachine(host)
    if (this.cluster.initialVoters?.length !== 0) this.simulation.addMachine(OPERATOR_HOST)
  }

  /** True: file systems have checksums of their own, so a damaged file cannot be read. */
  get checksFiles(): boolean {
    return this.mends.has('served-beyond-crc')
  }

  get network(): Simulation['network'] {
    return this.simulation.network
  }

  get now(): number {
    return this.simulation.now
  }

  machine(host: string): ReturnType<Simulation['machine']> {
    return this.simulation.machine(host)
  }

  rackOf(host: string): string {
    return this.specs.get(host)?.rack ?? host
  }

  schedule(delay: number, callback: () => void): void {
    this.simulation.schedule(delay, callback)
  }

  startServers(): void {
    for (const host of this.hosts) this.startServer(host)
  }

  /** Restarts a client; set by ClientProcesses. */
  startClient: (host: string) => void = () => undefined

  startServer(host: string): void {
    const machine = this.simulation.machine(host)
    const spec = this.specs.get(host)
    if (machine.isRunning) return
    if (spec === undefined) return this.startClient(host)
    this.onStopped.delete(host)
    machine.start(env =>
      this.handles.set(
        host,
        startServer(env, { ...this.cluster, server: { ...this.cluster.server, ...this.overrides.get(host) } }, spec),
      ),
    )
  }

  shutdownServer(host: string, stopped: () => void): void {
    this.onStopped.set(host, stopped)
    // Like SIGTERM, the shutdown reaches the server as an event of its own, not in the middle of another event.
    this.simulation.schedule(1, () => {
      if (this.simulation.machine(host).isRunning) this.handles.get(host)?.shutdown()
    })
  }

  reconfigure(host: string, server: Partial<ServerConfig>): void {
    this.overrides.set(host, { ...this.overrides.get(host), ...server })
  }

  updateMetadataVersion(level: number): void {
    if (!this.hasRelease) this.simulation.addMachine(RELEASE_HOST)
    this.hasRelease = true
    if (this.simulation.machine(RELEASE_HOST).isRunning) return
    const controllers = controllersOf(this.cluster).map(({ host }) => host)
    this.simulation.machine(RELEASE_HOST).start(env =>
      env.spawn(
        'operator',
        updateMetadataVersion(env, controllers, level, () => {
          this.simulation.schedule(1, () => this.simulation.machine(RELEASE_HOST).stop())
        }),
      ),
    )
  }

  alterConfig(topic: string, name: string, value: string | null): void {
    this.ask({ topic, name, value })
  }

  alterClientQuota(clientId: string | null, name: string, value: number | null): void {
    this.quotas.set(`${clientId}/${name}`, { clientId, name, value })
    this.ask({ clientId, name, value })
  }

  moveReplica(host: string, topic: string, partition: number, directoryId: string): void {
    this.ask({ brokerId: this.specs.get(host)!.nodeId, topic, partition, logDir: `/${directoryId}` })
  }

  moveLeaders(controller: string, moves: readonly LeaderMove[]): void {
    if (this.leaderOperator === undefined) {
      this.simulation.addMachine(ELECTION_HOST)
      this.simulation.machine(ELECTION_HOST).start(env => (this.leaderOperator = new LeaderOperator(env)))
    }
    const orders = moves.map(move => ({ ...move, replicas: move.replicas.map(host => this.specs.get(host)!.nodeId) }))
    this.leaderOperator!.move(controller, orders)
  }

  /**
   * Called after healing. A broker that was partitioned may still hold a duplicate of an earlier quota change, and
   * forward it to the controller after a later change was acknowledged. The administrator therefore repeats the latest
   * values, the last time when no such duplicate can remain.
   */
  lookAfterQuotas(): void {
    if (this.quotas.size === 0) return
    for (const sessions of [1, 3]) {
      this.simulation.schedule(sessions * msToUs(this.cluster.server.brokerSessionTimeoutMs), () => {
        for (const change of this.quotas.values()) this.ask(change)
      })
    }
  }

  private ask(change: ConfigChange): void {
    this.configChanges.push(change)
    if (!this.isAlteringConfigs) this.startConfigOperator()
  }

  private startConfigOperator(): void {
    if (!this.hasConfigOperator) this.simulation.addMachine(CONFIG_HOST)
    this.hasConfigOperator = true
    this.isAlteringConfigs = true
    const operator = this.simulation.machine(CONFIG_HOST)
    operator.start(env =>
      env.spawn(
        'operator',
        alterConfigs(
          env,
          brokersOf(this.cluster).map(({ host }) => host),
          this.configChanges,
          () => {
            this.simulation.schedule(1, () => {
              operator.stop()
              this.isAlteringConfigs = false
              // Changes that were requested while the operator was stopping.
              if (this.configChanges.length > 0) this.startConfigOperator()
            })
          },
        ),
      ),
    )
  }

  get canChangeVoters(): boolean {
    return !this.isChangingVoters && this.cluster.initialVoters?.length !== 0
  }

  changeVoters(changes: readonly VoterChange[]): void {
    this.isChangingVoters = true
    const operator = this.simulation.machine(OPERATOR_HOST)
    const controllers = controllersOf(this.cluster).map(({ host }) => host)
    operator.start(env =>
      env.spawn(
        'operator',
        changeVoters(
          env,
          controllers,
          this.cluster.clusterId,
          changes.map(change => ({ ...change, id: this.specs.get(change.host)!.nodeId })),
          () => {
            this.simulation.schedule(1, () => {
              operator.stop()
              this.isChangingVoters = false
            })
          },
        ),
      ),
    )
  }

  observeDamage(host: string, topic: string, partition: number): void {
    this.simulation.observe({ kind: 'damaged-beyond-crc', host, topic, partition })
  }

  /** RunningTrial replaces this method, to record the fault in the history, too. */
  observeFault(phase: 'start' | 'stop', id: number, fault: string, text: string, _recorded: string): void {
    this.simulation.observe({ kind: 'fault', phase, id, fault, text })
  }

  /** Runs a task as the only process of a client machine. */
  runClient(host: string, script: (env: Env) => Task<void>): void {
    this.simulation.machine(host).start(env => env.spawn('script', script(env)))
  }

  /** Adds a client machine that is not in the plan, such as the machine that reads everything at the end. */
  addClient(host: string): void {
    this.simulation.addMachine(host)
  }

  /** Adds a machine that stands for a client outside the simulation. Faults may strike its network. */
  addOutsideClient(host: string): void {
    this.simulation.addMachine(host)
    this.clients.push(host)
    this.outside.add(host)
  }

  isOutside(host: string): boolean {
    return this.outside.has(host)
  }

  private watchStops(node: string): void {
    const stopped = this.onStopped.get(node)
    if (stopped === undefined) return
    this.onStopped.delete(node)
    this.simulation.schedule(US_PER_MS, stopped)
  }
}
