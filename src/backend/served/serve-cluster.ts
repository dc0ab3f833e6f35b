/** Serves the cluster of a running trial on ports of this machine, and records what comes from outside. */
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import type { Micros } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { BROKER_PORT, brokersOf, controllersOf, ensembleOf } from '../../config/cluster.ts'
import { changesQuorum, faultFor } from '../../nemesis/in-zookeeper-mode.ts'
import { askedFault } from '../../nemesis/asked-fault.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import { type ClientSocket, isBadRequest } from '../../kafka/wire/gateway-connection.ts'
import type { DrivenTrial } from '../backend.ts'
import { BrokerPort, LOOPBACK } from './broker-port.ts'
import { Authentication } from '../../kafka/wire/sasl/authentication.ts'
import type { Users } from '../../kafka/wire/sasl/exchange.ts'
import { type ClusterState, stateOf } from './cluster-state.ts'
import type { Controlled, Injected } from './control-port.ts'
import { type DrawnFaults, drawFaults, partUs } from './drawn-faults.ts'
import { LiveClock } from './live-clock.ts'
import { RequestGate } from './request-gate.ts'
import { outsideClientsOf } from './served-backend.ts'
import { unsupportedVersionText } from '../../kafka/wire/unsupported-version.ts'

/** The wall clocks of the cluster are set when they are off by more, for example after this machine has slept. */
const CLOCK_ERROR_MS = 1_000

type Rest<T> = T extends readonly [unknown, ...infer R] ? R : never

export interface ServeOptions {
  /** If set, random faults are injected throughout the run. */
  readonly faults: DrawnFaults | undefined
  /** The port of the first broker; those of the others follow. */
  readonly firstPort: number
  /** Names and passwords that SASL accepts. */
  readonly users: Users
  /** Gets every input, in order. */
  readonly record: (input: SessionInput) => void
  /** Called with an error of the simulation itself, which ends the run. */
  readonly onError: (error: unknown) => void
  /** Called once for each API and version that a client sends and the cluster does not serve. */
  readonly warn?: (sentence: string) => void
}

export class ServedCluster implements Controlled {
  readonly trial: DrivenTrial
  private readonly options: ServeOptions
  private readonly clock: LiveClock
  private readonly start: Micros
  private readonly sockets = new Map<number, Socket>()
  private readonly ports = new Map<string, BrokerPort>()
  private connections = 0
  /** The number of periods for which random faults have been generated (drawn-faults.ts). */
  private parts = 0

  constructor(trial: DrivenTrial, options: ServeOptions) {
    const { firstPort, onError } = options
    this.trial = trial
    this.options = options
    this.start = trial.world.now
    this.clock = new LiveClock(trial.world.simulation, {
      turned: () => {
        this.setClocks()
        this.followBrokers()
        this.drawFaults()
      },
      failed: onError,
    })
    const brokers = brokersOf(trial.plan.cluster)
    const portOf = new Map(brokers.map(({ nodeId }, index) => [nodeId, firstPort + index]))
    outsideClientsOf(trial).addressOf = nodeId => {
      const port = portOf.get(nodeId)
      return port === undefined ? undefined : { host: LOOPBACK, port }
    }
    const warned = new Set<string>()
    outsideClientsOf(trial).onUnsupported = request => {
      const sentence = unsupportedVersionText('a client', request)
      if (!warned.has(sentence)) options.warn?.(sentence)
      warned.add(sentence)
    }
    for (const { nodeId, host } of brokers)
      this.ports.set(host, new BrokerPort(portOf.get(nodeId)!, socket => this.accept(host, socket)))
    this.clock.start()
    this.setClocks()
    this.followBrokers()
  }

  /** The addresses of the brokers, for `bootstrap.servers`. */
  get addresses(): readonly string[] {
    return [...this.ports.values()].map(({ port }) => `${LOOPBACK}:${port}`)
  }

  /** The real time that virtual time has not followed, because the process was starved of CPU. */
  get slippedUs(): Micros {
    return this.clock.slippedUs
  }

  /** Resolves when all ports are open. */
  async opened(): Promise<void> {
    while (![...this.ports.values()].every(({ isOpen }) => isOpen)) await new Promise(resolve => setTimeout(resolve, 1))
  }

  state(): ClusterState {
    return stateOf(this.trial, host => `${LOOPBACK}:${this.ports.get(host)!.port}`)
  }

  /** @throws TrialError('usage') for an unknown or unsupported fault */
  inject(kind: string, fields: ReadonlyMap<string, string>): Injected {
    const { world, nemesis } = this.trial
    const wanted = askedFault(kind, fields, [...world.hosts, ...world.clients])
    const { cluster } = this.trial.plan
    if (cluster.metadata === 'zookeeper' && changesQuorum(wanted))
      throw new TrialError(
        'usage',
        `this ${kind} changes the metadata quorum, which ZooKeeper mode does not have`,
        'crash or replace-disk with target=ensemble-follower hit a ZooKeeper server',
      )
    const { action } = faultFor(cluster, { when: { at: 0 }, action: wanted })
    // The fault is looked up by its id, because random faults may fire or be skipped at the same time.
    const asked = nemesis!.nextId
    this.input(['fault', action])
    const injected = nemesis!.fired.find(({ id }) => id === asked)
    if (injected !== undefined) return { struck: injected.hosts, text: injected.text }
    return { refused: nemesis!.skipped.find(({ id }) => id === asked)?.why ?? 'the run is over' }
  }

  heal(host?: string): void {
    this.input(host === undefined ? ['heal'] : ['heal', host])
  }

  /** Records an external input, and applies it to the simulation. Does nothing once the run is over. */
  input(input: Rest<SessionInput>, socket?: ClientSocket): void {
    this.clock.enter(() => {
      const dated = [this.trial.world.now - this.start, ...input] as unknown as SessionInput
      this.options.record(dated)
      outsideClientsOf(this.trial).apply(dated, socket)
    })
  }

  /** Ends the run, and closes all connections and ports. */
  stop(): void {
    for (const port of this.ports.values()) port.set(false)
    for (const connection of this.sockets.keys()) this.input(['close', connection])
    this.input(['end'])
    this.clock.stop()
    for (const socket of this.sockets.values()) socket.destroy()
  }

  private accept(host: string, socket: Socket): void {
    const connection = ++this.connections
    this.sockets.set(connection, socket)
    socket.on('error', () => {})
    const gate = new RequestGate(socket, requests =>
      this.input(['data', connection, Buffer.concat(requests).toString('base64')]),
    )
    const end = (): void => socket.destroySoon()
    this.input(['open', connection, host], { write: bytes => gate.respond(bytes), end })
    const write = (bytes: Uint8Array): void => void socket.write(bytes)
    const authentication = new Authentication({ users: this.options.users, randomBytes, write, end })
    socket.on('data', chunk => {
      const requests = this.requestsIn(authentication, chunk)
      if (requests === undefined) socket.destroy()
      else gate.add(requests)
    })
    socket.on('close', () => {
      if (this.sockets.delete(connection)) this.input(['close', connection])
    })
  }

  /** Returns undefined if the client sent a malformed request, for which Kafka closes the connection. */
  private requestsIn(authentication: Authentication, chunk: Uint8Array): readonly Uint8Array[] | undefined {
    try {
      return authentication.push(chunk)
    } catch (error) {
      if (!isBadRequest(error)) this.options.onError(error)
      return undefined
    }
  }

  private followBrokers(): void {
    for (const [host, port] of this.ports) {
      const { process, isPowered } = this.trial.world.simulation.machine(host)
      // The port stays open after a power failure, because such a machine is silent instead of refusing connections.
      port.set(!isPowered || process?.network.acceptor(BROKER_PORT) !== undefined)
    }
  }

  private drawFaults(): void {
    const { options, trial, start } = this
    const { cluster } = trial.plan
    const { server } = cluster
    if (options.faults === undefined || trial.world.now < start + this.parts * partUs(server)) return
    const voters = controllersOf(cluster).length + ensembleOf(cluster).length
    const faults = drawFaults(options.faults, this.parts++, { server, voters, topics: trial.driver.topics })
    this.input(['faults', faults.map(fault => faultFor(cluster, fault))])
  }

  private setClocks(): void {
    const behindMs = Date.now() - this.trial.world.simulation.wallClock
    if (behindMs > CLOCK_ERROR_MS) this.input(['clock', behindMs])
  }
}
