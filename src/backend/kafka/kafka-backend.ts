/**
 * The backend whose servers are real Apache Kafka JVMs on loopback. The simulator runs in real time, and still provides
 * the clients, the network and the nemesis. Each instance runs one trial, which is not deterministic.
 */
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { below, draw32 } from '../../base/random.ts'
import type { Micros } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ServerHandle } from '../../kafka/broker/start-server.ts'
import type { ClusterConfig, ServerSpec } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Observer } from '../../simulator/api/observation.ts'
import type { WorldPort } from '../../nemesis/ports.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Backend, DrivenTrial, Driver } from '../backend.ts'
import { SIMULATED } from '../simulated/simulated-backend.ts'
import { World, type WorldOptions } from '../simulated/world.ts'
import { KAFKA_CAPABILITIES } from './fit-plan.ts'
import { type JvmGroup, LOOPBACK } from './jvm/jvm-group.ts'
import { KafkaServer } from './jvm/kafka-server.ts'
import type { KeptBytes } from './jvm/power-cut.ts'
import { reservePorts } from './jvm/reserve-ports.ts'
import { VISIBLE_KINDS } from './observe/server-observer.ts'
import { RealClock } from './real-clock.ts'
import { RealServer } from './real-server.ts'
import { readFrames } from './relay.ts'
import { clientIdOf } from './relayed-frames.ts'
import { formatFlagsOf, type Listener, listenersOf, settingsOf } from './server-settings.ts'
import { fitCreation, type LearnedPlacement, refusalIn } from './topic-creation.ts'
import { setupOf } from './warm-up.ts'

export class KafkaBackend implements Backend {
  readonly capabilities = KAFKA_CAPABILITIES
  readonly isDeterministic = false
  readonly hasRealClients = false
  readonly visibleKinds = VISIBLE_KINDS
  /** Unplanned problems, such as a server that exited by itself. With any, the run may not reflect the plan. */
  readonly troubles: string[] = []
  private readonly plan: Plan
  private readonly listeners: ReadonlyMap<string, readonly Listener[]>
  private readonly servers = new Map<string, RealServer>()
  private readonly ports: Server[] = []
  private readonly sockets = new Set<Socket>()
  private readonly clock = new RealClock()
  private hasBegun = false

  /** Call `close` after the trial. @param plan must have been adapted by fit-plan.ts */
  static async open(plan: Plan, group: JvmGroup, placement: LearnedPlacement): Promise<KafkaBackend> {
    const listeners = new Map<string, readonly Listener[]>()
    for (const spec of plan.cluster.servers) listeners.set(spec.host, listenersOf(spec, await reservePorts(4)))
    const backend = new KafkaBackend(plan, listeners)
    try {
      const metadata = { endOffset: 0 }
      for (const spec of plan.cluster.servers) await backend.add(spec, group, placement, metadata)
    } catch (error) {
      await backend.close()
      throw error
    }
    backend.clock.start()
    return backend
  }

  private constructor(plan: Plan, listeners: KafkaBackend['listeners']) {
    this.plan = plan
    this.listeners = listeners
  }

  /** The harness's largest lag behind real time since the fault phase began. */
  get lateUs(): Micros {
    return this.clock.lateUs
  }

  /** The wall clock at virtual time 0. */
  get epochMs(): number {
    return this.clock.epochMs
  }

  /** The last lines that each server has written, by host. */
  get logs(): Readonly<Record<string, readonly string[]>> {
    return Object.fromEntries([...this.servers].map(([host, { jvm }]) => [host, jvm.log]))
  }

  /** Ends the trial at once, with this error. */
  abort(error: unknown): void {
    this.clock.fail(error)
  }

  startServer(env: Env, cluster: ClusterConfig, spec: ServerSpec): ServerHandle {
    return this.servers.get(spec.host)!.start(env, this.settingsOf(cluster, spec))
  }

  driverFor(trial: DrivenTrial): Driver {
    const { clock, plan, servers } = this
    return {
      ...SIMULATED.driverFor(trial),
      setup: setupOf(trial),
      createWorld: options => {
        const observers = [this.endsOfProcesses(), ...options.observers]
        return new KafkaWorld(plan, { ...options, observers, epochMs: clock.epochMs }, servers)
      },
      advance: until => {
        const { simulation } = trial.world
        if (!this.hasBegun) clock.lateUs = 0
        // Relays and the setup client run no user code, so a crash there is an error of the harness.
        const crash = simulation.crashes.find(({ node }) => !this.hasBegun || servers.has(node))
        if (crash !== undefined) throw crash.error
        this.hasBegun = trial.nemesis !== undefined
        return clock.advance(simulation, until)
      },
    }
  }

  /** Kills the servers, and deletes their files. */
  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy()
    for (const port of this.ports) port.close()
    await Promise.all([...this.servers.values()].map(server => server.remove()))
  }

  private settingsOf(cluster: ClusterConfig, spec: ServerSpec) {
    return settingsOf(cluster, spec, host => this.listeners.get(host)!)
  }

  private async add(spec: ServerSpec, group: JvmGroup, placement: LearnedPlacement, metadata: { endOffset: number }) {
    const { cluster } = this.plan
    const { host, nodeId } = spec
    const listeners = this.listeners.get(host)!
    const jvm = new KafkaServer(group, {
      settings: this.settingsOf(cluster, spec),
      formatFlags: formatFlagsOf(cluster),
      hosts: [...this.listeners.keys()],
      clusterId: cluster.clusterId,
    })
    const server = new RealServer({
      jvm,
      nodeId,
      metadata,
      listeners,
      clock: this.clock,
      usualPorts: new Map([...this.listeners.values()].flat().map(one => [one.advertisedPort, one.usualPort])),
      isServer: peer => this.servers.has(peer),
      onRequest: request => fitCreation(request, placement, cluster.server.logSegmentBytes),
      onResponse: response => {
        const refusal = this.hasBegun ? undefined : refusalIn(response)
        if (refusal !== undefined) this.trouble(`Kafka refuses the configuration of ${refusal}`)
      },
      onExit: reason => this.trouble(`${host} has stopped by itself with ${reason}: ${lastErrorOf(jvm.log)}`),
    })
    this.servers.set(host, server)
    for (const { advertisedPort, usualPort } of listeners) {
      const port = createServer({ noDelay: true }, socket => this.accept(socket, host, usualPort))
      this.ports.push(port)
      await once(port.listen(advertisedPort, LOOPBACK), 'listening')
    }
    await jvm.format()
  }

  /** All JVMs connect from one address, so the sender is identified by its client id, such as `broker-2-fetcher-0`. */
  private accept(socket: Socket, host: string, port: number): void {
    let send: ((bytes: Uint8Array) => void) | undefined
    this.sockets.add(socket.on('close', () => this.sockets.delete(socket)))
    readFrames(socket, bytes => {
      if (send === undefined) {
        const clientId = clientIdOf(bytes)
        const sender = this.plan.cluster.servers.find(({ nodeId }) => nodeId === Number(/\d+/.exec(clientId)?.[0]))
        if (sender === undefined) this.trouble(`a connection to ${host} has the client id '${clientId}' of no server`)
        send = this.servers.get(sender?.host ?? '')?.relay?.connect(socket, host, port)
      }
      if (send === undefined) socket.destroy()
      else send(bytes)
    })
  }

  /** Records a problem. Before the fault phase it aborts the trial, which would otherwise wait in vain. */
  private trouble(sentence: string): void {
    if (!this.troubles.includes(sentence)) this.troubles.push(sentence)
    if (!this.hasBegun) this.abort(new TrialError('usage', sentence))
  }

  private endsOfProcesses(): Observer {
    return {
      wants: kind => kind === 'process-stopped',
      observe: (event, host, incarnation) => {
        const isPowerCut = event.kind === 'process-stopped' && event.how === 'machine-crash'
        this.servers.get(host)?.kill(isPowerCut ? keptBytes(this.plan, host, incarnation) : undefined)
      },
    }
  }
}

/** Applies pauses and disk replacements to the real server as well as to its simulated machine. */
class KafkaWorld extends World {
  private readonly servers: ReadonlyMap<string, RealServer>

  constructor(plan: Plan, options: WorldOptions, servers: ReadonlyMap<string, RealServer>) {
    super(plan, options)
    this.servers = servers
  }

  override readonly process: WorldPort['process'] = host => {
    const machine = this.machine(host)
    const server = this.servers.get(host)
    if (server === undefined) return machine
    return {
      get isRunning() {
        return machine.isRunning
      },
      get isPaused() {
        return machine.isPaused
      },
      crashProcess: () => machine.crashProcess(),
      crashMachine: () => machine.crashMachine(),
      pause() {
        server.pause(true)
        machine.pause()
      },
      resume() {
        server.pause(false)
        machine.resume()
      },
      replaceDisk() {
        server.replaceDisk()
        machine.replaceDisk()
      },
    }
  }
}

/** Decides how much unsynced data survives, as a simulated disk does: as the plan lists, or else at random. */
function keptBytes({ choices, rootKey }: Plan, host: string, incarnation: number): KeptBytes {
  return (unsynced, partition) => {
    if (choices.mode === 'explicit') {
      const isOfLog = (key: string): boolean =>
        key.startsWith(`lossy:${host}:`) && key.includes(`/${partition}/`) && key.includes('.log:')
      return choices.fired.find(({ key }) => isOfLog(key))?.value ?? unsynced
    }
    if (choices.losesUnsynced) return 0
    const draw = draw32(rootKey, 'lossy', host, partition, incarnation)
    return [unsynced, 0][draw & 3] ?? below(draw, unsynced + 1)
  }
}

const lastErrorOf = (log: readonly string[]): string =>
  log.findLast(line => /^(?:Caused by: )?[\w.]+(?:Exception|Error): /.test(line)) ??
  log.findLast(line => / (?:ERROR|FATAL) /.test(line)) ??
  log.at(-1) ??
  'it wrote nothing'
