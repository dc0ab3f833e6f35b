/**
 * Builds the simulated system of a plan: one machine for each server and each client, servers that can restart, and the
 * interfaces through which the nemesis injects faults.
 */
import { draw32 } from '../../base/random.ts'
import type { Task } from '../../base/task.ts'
import { EPOCH_MS, type Millis, US_PER_MS } from '../../base/time.ts'
import type { ServerHandle } from '../../kafka/broker/start-server.ts'
import { type ClusterConfig, controllersOf, type ServerConfig, type ServerSpec } from '../../config/cluster.ts'
import { zookeeperSettings } from '../../config/zookeeper.ts'
import type { SilentClient } from '../../kafka/coordinator/silent-client.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Observer } from '../../simulator/api/observation.ts'
import type { Capability, InstancesPort, WorldPort } from '../../nemesis/ports.ts'
import { type Fixes, fixesIn } from '../../catalogue/known-issues/known-issues.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Plan } from '../../plan/plan.ts'
import { bytesFrameCodec, objectFrameCodec } from '../../kafka/protocol/frame-codec.ts'
import { diskId } from '../../simulator/kernel/disk-id.ts'
import { Simulation } from '../../simulator/kernel/simulation.ts'
import type { TraceSink } from '../../simulator/trace/trace.ts'
import type { Backend } from '../backend.ts'
import { RESERVED_HOSTS } from '../reserved-hosts.ts'
import { Administrator } from './administrator.ts'
import { StrayClient } from './stray/stray-client.ts'
import { Supervisor } from './supervisor.ts'

export interface WorldOptions {
  readonly backend: Backend
  readonly observers: readonly Observer[]
  /** The wall clock at the start. It defaults to the fixed start time of simulated trials. */
  readonly epochMs?: Millis
  readonly trace?: TraceSink
  /** Switches fixes on in the middle of the run, beside those of the plan. */
  readonly lateFixes?: { switches(always: Fixes, simulation: () => Simulation): Fixes } | undefined
  /** Flips one bit of the nth frame hash, disk write or random value, to test that the run's digest detects it. */
  readonly flip?: { readonly kind: 'frame' | 'disk' | 'draw'; readonly nth: number }
}

export class World implements WorldPort {
  readonly simulation: Simulation
  readonly network: Simulation['network']
  readonly admin: Administrator
  readonly strays: StrayClient
  readonly capabilities: readonly Capability[]
  readonly hosts: readonly string[]
  readonly clients: string[]
  /** Machines that stand for clients outside the simulation. */
  private readonly outside = new Set<string>()
  /** Records what a fault changes, and then changes it. Only in runs with a trace. */
  readonly disturb?: NonNullable<WorldPort['disturb']>
  private readonly backend: Backend
  private readonly fixes: Fixes
  private readonly cluster: ClusterConfig
  private readonly specs: ReadonlyMap<string, ServerSpec>
  private readonly handles = new Map<string, ServerHandle>()
  /** Settings of single servers, which apply from their next start. */
  private readonly overrides = new Map<string, Partial<ServerConfig>>()
  /** Callbacks of requested shutdowns, by host. */
  private readonly onStopped = new Map<string, () => void>()

  constructor(plan: Plan, options: WorldOptions) {
    const { cluster, redraw = 0 } = plan
    this.backend = options.backend
    this.capabilities = options.backend.capabilities
    // Shrinking sets `redraw` to run the same plan with other random values.
    const rootKey = redraw === 0 ? plan.rootKey : draw32(plan.rootKey, 'redraw', redraw, 0)
    const { server } = cluster
    this.cluster = {
      ...cluster,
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
    const ofPlan = fixesIn(cluster.metadata, plan.fixes)
    this.fixes = options.lateFixes?.switches(ofPlan, () => this.simulation) ?? ofPlan
    this.specs = new Map(plan.cluster.servers.map(spec => [spec.host, spec]))
    this.hosts = plan.cluster.servers.map(spec => spec.host)
    this.clients = plan.clients.map(client => client.host)
    const restartDelayUs = (zookeeperSettings(server).sessionTimeoutMs * US_PER_MS) / 4
    this.simulation = new Simulation({
      rootKey,
      codec: plan.wire === 'bytes' ? bytesFrameCodec : objectFrameCodec,
      network: plan.latency,
      disk: { fsyncMinUs: plan.fsync.minUs, fsyncMaxUs: plan.fsync.maxUs },
      interleaving: plan.interleaving,
      choices: plan.choices,
      defects: new Set(plan.defects),
      fixes: this.fixes,
      buggify: new Set(plan.buggify),
      observers: [
        ...(cluster.metadata === 'zookeeper' ? [new Supervisor(this, restartDelayUs)] : []),
        { wants: kind => kind === 'process-stopped', observe: (_event, node) => this.watchStops(node) },
        {
          wants: kind => kind === 'configs-changed',
          observe: event => event.kind === 'configs-changed' && this.admin.observeConfigs(event),
        },
        ...options.observers,
      ],
      ...(options.trace === undefined ? {} : { trace: options.trace }),
      ...(options.flip === undefined ? {} : { flip: options.flip }),
      epochMs: options.epochMs ?? EPOCH_MS,
      // Third-party clients rely on the operating system to time out unresponsive connections.
      connectionsTimeOut: options.backend.hasRealClients || behaviourOf(cluster).hasExactResponses,
    })
    if (options.trace !== undefined)
      this.disturb = (node, effect, change) => this.simulation.disturb(node, effect, change)
    for (const spec of plan.cluster.servers)
      this.simulation.addMachine(spec.host, spec.roles.includes('broker') ? server.logDirs : 1)
    for (const host of this.clients) this.simulation.addMachine(host)
    this.network = this.simulation.network
    this.admin = new Administrator(this.simulation, this.cluster)
    this.strays = new StrayClient(this.simulation, this.cluster)
  }

  /** Whether file systems have their own checksums, so that reading a corrupted file fails. */
  get checksFiles(): boolean {
    return this.fixes.has('served-beyond-crc')
  }

  get now(): number {
    return this.simulation.now
  }

  machine(host: string): ReturnType<Simulation['machine']> {
    return this.simulation.machine(host)
  }

  readonly process: WorldPort['process'] = host => this.machine(host)
  readonly threads: WorldPort['threads'] = host => this.machine(host)
  readonly disks: WorldPort['disks'] = host => this.machine(host).disks
  readonly clock: WorldPort['clock'] = host => this.machine(host).clock
  readonly dependencies: WorldPort['dependencies'] = host => this.machine(host).injectedErrors

  rackOf(host: string): string {
    return this.specs.get(host)?.rack ?? host
  }

  schedule(delay: number, callback: () => void): void {
    this.simulation.schedule(delay, callback)
  }

  startServers(): void {
    for (const host of this.hosts) this.startServer(host)
  }

  /** Set by ClientProcesses. */
  instances: InstancesPort | undefined = undefined
  /** Restarts a client; set by ClientProcesses. */
  startClient: (host: string) => void = () => undefined

  startServer(host: string): void {
    const machine = this.simulation.machine(host)
    const spec = this.specs.get(host)
    if (machine.isRunning) return
    if (spec === undefined) return RESERVED_HOSTS.includes(host) ? this.admin.restart(host) : this.startClient(host)
    this.onStopped.delete(host)
    const cluster = { ...this.cluster, server: { ...this.cluster.server, ...this.overrides.get(host) } }
    machine.start(env => this.handles.set(host, this.backend.startServer(env, cluster, spec)))
  }

  shutdownServer(host: string, stopped: () => void): void {
    this.onStopped.set(host, stopped)
    // Like SIGTERM, the shutdown reaches the server as an event of its own, not in the middle of another event.
    this.simulation.schedule(1, () => {
      if (this.simulation.machine(host).isRunning) this.handles.get(host)?.shutdown()
    })
  }

  /** The coordinators of all running brokers let the sessions and transactions of a client time out now. */
  timeOut(client: SilentClient): void {
    for (const [host, handle] of this.handles) {
      const { isRunning, isPaused } = this.machine(host)
      if (isRunning && !isPaused) handle.timeOut?.(client)
    }
  }

  isShuttingDown(host: string): boolean {
    return this.onStopped.has(host)
  }

  reconfigure(host: string, server: Partial<ServerConfig>): void {
    this.overrides.set(host, { ...this.overrides.get(host), ...server })
  }

  observeDamage(host: string, topic?: string, partition = 0): void {
    if (topic === undefined) this.simulation.observe({ kind: 'zk-damaged-beyond-checksum', host })
    else this.simulation.observe({ kind: 'damaged-beyond-crc', host, topic, partition })
  }

  /** Set by the trial, which records faults in its history. */
  observeFault: WorldPort['observeFault'] = () => undefined

  /** Runs a task as the only process of a client machine. */
  runClient(host: string, script: (env: Env) => Task<void>): void {
    this.simulation.machine(host).start(env => env.spawn('script', script(env)))
  }

  /** Adds a machine that stands for a client outside the simulation. Faults may hit its network. */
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
