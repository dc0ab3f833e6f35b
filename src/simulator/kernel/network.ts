/**
 * The network between machines: directed paths that can be blocked or slowed, and the connections over them. Timing,
 * order and loss follow TCP; see `Stream`.
 */
import { defined, invariant } from '../../base/assert.ts'
import type { Micros } from '../../base/time.ts'
import type { Connection, MessageFilter, Network } from '../api/network.ts'
import type { Endpoint } from './endpoint.ts'
import type { Kernel } from './kernel.ts'
import { Link } from './link.ts'
import type { EndOfProcess, Machine, NetworkOfMachine } from './machine.ts'
import { MessageHolds, type RequestTap } from './message-holds.ts'
import { Path } from './path.ts'
import type { SimProcess } from './process.ts'
import { PacketKind } from './stream.ts'

const NO_PORT = -1

type Accept = (connection: Connection) => void

/** The network of one process: its listening ports and its ends of connections. */
export class ProcessNetwork implements Network {
  readonly connections = new Set<Endpoint>()
  private readonly acceptors = new Map<number, Accept>()
  private readonly network: SimNetwork
  private readonly process: SimProcess

  constructor(network: SimNetwork, process: SimProcess) {
    this.network = network
    this.process = process
  }

  listen(port: number, accept: Accept): () => void {
    if (!this.process.isAlive) return () => {}
    invariant(!this.acceptors.has(port), `port ${port} of ${this.process.node} is in use`)
    this.acceptors.set(port, accept)
    return () => void this.acceptors.delete(port)
  }

  connect(host: string, port: number): Connection {
    return this.network.connect(this.process, host, port)
  }

  resolves(host: string): boolean {
    return this.network.resolves(host)
  }

  acceptor(port: number): Accept | undefined {
    return this.acceptors.get(port)
  }
}

export class SimNetwork implements NetworkOfMachine {
  private readonly kernel: Kernel
  private readonly machines: ReadonlyMap<string, Machine>
  private readonly paths = new Map<string, Map<string, Path>>()
  private readonly live = new Set<Link>()
  private readonly holds = new MessageHolds()
  private connections = 0

  constructor(kernel: Kernel, machines: ReadonlyMap<string, Machine>) {
    this.kernel = kernel
    this.machines = machines
  }

  /**
   * Holds back everything from one host to another (one way). Calls are counted: the path opens again after as many
   * `unblock` as `block` calls. `fault`: id of the fault that does it, for the trace.
   */
  block(from: string, to: string, fault = -1): void {
    this.path(from, to).block(fault)
  }

  unblock(from: string, to: string, fault = -1): void {
    this.path(from, to).unblock(fault)
  }

  /**
   * Holds up the next frame that fits the filter, and what follows it on its connection. Returns the function that lets
   * them go.
   */
  holdNext(filter: MessageFilter): () => void {
    return this.holds.add(filter, this.kernel.trace === undefined ? -1 : this.kernel.cause)
  }

  /** Shows every request to `tap`, until the returned function is called. */
  tap(tap: RequestTap): () => void {
    this.holds.taps.add(tap)
    return () => void this.holds.taps.delete(tap)
  }

  /** Sets an extra latency of a path (one way); 0 removes it. The order within a connection is kept. */
  slow(from: string, to: string, extraUs: Micros): void {
    this.path(from, to).extraUs = extraUs
  }

  /** Number of live connections. */
  connectionsBetween(a: string, b: string): number {
    return this.between(a, b).length
  }

  /**
   * Breaks the live connections between two hosts. Frames on their way may be lost; with `lateUs` all of them arrive,
   * delayed by that time. Returns the number of connections.
   */
  breakConnections(a: string, b: string, lateUs?: Micros): number {
    const broken = this.between(a, b)
    for (const link of broken) link.break(lateUs)
    return broken.length
  }

  /**
   * From now on nothing arrives over the live connections between two hosts, and neither end is informed. Returns the
   * number of connections.
   */
  loseConnections(a: string, b: string): number {
    const lost = this.between(a, b)
    for (const link of lost) link.lose()
    return lost.length
  }

  resolves(host: string): boolean {
    return this.machines.has(host)
  }

  connect(process: SimProcess, host: string, port: number): Connection {
    const { kernel } = this
    const id = ++this.connections
    // A connection to an unknown host goes to a port of the client's own host that has no listener, and is refused.
    const isKnown = this.machines.has(host)
    const target = isKnown ? host : process.node
    const out = this.path(process.node, target)
    const back = this.path(target, process.node)
    const link = new Link(kernel, id, process, { host, port: isKnown ? port : NO_PORT, out, back }, this.live)
    return link.client
  }

  open(process: SimProcess): ProcessNetwork {
    return new ProcessNetwork(this, process)
  }

  processEnded(process: SimProcess, how: EndOfProcess): void {
    // The last packet on each connection of the process. After a power failure there is none.
    const last = how === 'machine-crash' ? undefined : how === 'crash' ? PacketKind.Reset : PacketKind.Fin
    for (const endpoint of process.network.connections) endpoint.die(last)
  }

  /**
   * A real machine sends packets again until a network partition heals, and cannot do so without power. So the packets
   * of this machine that wait at blocked paths are lost.
   */
  powerLost(machine: Machine): void {
    for (const path of this.paths.get(machine.host)?.values() ?? []) for (const stream of path.waiting) stream.silence()
  }

  private between(a: string, b: string): Link[] {
    return [...this.live].filter(
      ({ forward: { path } }) =>
        (path.from.host === a && path.to.host === b) || (path.from.host === b && path.to.host === a),
    )
  }

  private path(from: string, to: string): Path {
    let row = this.paths.get(from)
    if (row === undefined) this.paths.set(from, (row = new Map()))
    let path = row.get(to)
    if (path === undefined) {
      const source = defined(this.machines.get(from), `no machine ${from}`)
      const target = defined(this.machines.get(to), `no machine ${to}`)
      row.set(to, (path = new Path(this.kernel, source, target, this.holds)))
    }
    return path
  }
}
