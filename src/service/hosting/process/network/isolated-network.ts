/**
 * Gives each instance a network namespace. Every name and port there leads to a server of the trial, to another of its
 * programs, or to a real server that the definition lets through. All other connections are refused.
 */
import type { Socket } from 'node:net'
import type { RefusedConnection } from '../../../../plan/sweep/sweep.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { boundSocketPaths } from '../../../../backend/processes/listening-sockets.ts'
import type { MountNamespace } from '../../../../backend/processes/namespace/mounts.ts'
import type { Namespace } from '../../../../backend/processes/namespace/namespace.ts'
import { NamespacePool } from '../../../../backend/processes/namespace/namespace-pool.ts'
import type { PortProtocol } from '../../../definition/definition.ts'
import { addressText, includesAddress, passThroughOf } from '../../../definition/isolation.ts'
import type { Program } from '../../../definition/programs.ts'
import { hasRegistry, portOf, REGISTRY_URL } from '../../registry/addresses.ts'
import { OTHER_PROTOCOLS } from '../../routes.ts'
import type { Address } from '../../runtime.ts'
import type { Destination } from '../real-process.ts'
import { reset } from '../relay.ts'
import { detectProtocol } from './detect-protocol.ts'
import { type Client, deliver, type InstanceNetwork, type Network, type NetworkContext, splitPorts } from './network.ts'
import { connectTo, joinSockets } from './sockets.ts'
import { databaseSockets, SOCKET_FOLDERS, usualPorts } from './usual-addresses.ts'

/** The first port that instances get. Every port of a namespace is free, and services rarely choose this range. */
const FIRST_PORT = 21_301
const HTTP_PORTS = [80, 443]
/** If a client of a setup command sends nothing for this long, it is assumed to wait for the greeting of MySQL. */
const SILENCE_MS = { withMysql: 1_500, otherwise: 10_000 }

let pool: NamespacePool | undefined
export const namespaces = (): NamespacePool =>
  (pool ??= new NamespacePool({ redirectedPorts: [...usualPorts().keys()] }))

let poolOfSetup: NamespacePool | undefined
/** The namespaces for `setup` commands redirect every port of `localhost`, since a migration tool may use any port. */
export const namespacesOfSetup = (): NamespacePool => (poolOfSetup ??= new NamespacePool({ redirectedPorts: 'all' }))

const isolationError = (error: Error): TrialError =>
  error instanceof TrialError
    ? error
    : new TrialError('config', `the network namespace of an instance failed: ${error.message}`, 'run the trial again')
const rethrow = (error: Error): never => {
  throw isolationError(error)
}

interface Sender {
  readonly program: Program
  readonly process: Client | undefined
  readonly namespace: Namespace
}

export class IsolatedNetwork implements Network {
  private readonly context: NetworkContext
  private readonly mounts: MountNamespace
  private readonly isSetup: boolean
  private readonly pool: NamespacePool
  private readonly passThrough: readonly Address[]
  private readonly taken: Namespace[] = []
  private readonly sockets = new Set<Socket>()
  /** The ports that the harness has chosen, for all instances together. */
  private readonly assigned = new Set<number>()
  /**
   * The refused connections by address. An entry becomes null once a connection to that address has reached a server.
   */
  private readonly refused = new Map<string, RefusedConnection | null>()

  constructor(context: NetworkContext, mounts: MountNamespace, isSetup = false) {
    this.mounts = mounts
    this.isSetup = isSetup
    this.pool = isSetup ? namespacesOfSetup() : namespaces()
    this.context = context
    this.passThrough = passThroughOf(context.definition)
  }

  async open(): Promise<void> {
    try {
      this.mounts.isolate(SOCKET_FOLDERS)
      this.hideSockets()
    } catch (error) {
      rethrow(error as Error)
    }
  }

  async addInstance(program: Program, host: string, destinations: readonly Destination[]): Promise<InstanceNetwork> {
    const { context } = this
    const namespace = await this.pool.take().catch(rethrow)
    this.taken.push(namespace)
    await namespace.setHostname(host).catch(rethrow)
    const fixed = this.fixedPorts(program, namespace.acceptsAnyPort)
    const { ports, own, nowhere } = splitPorts(this.assignPorts(destinations.length + 2, fixed))
    const fail = (error: Error): void => context.fail(isolationError(error))
    namespace.listener = {
      lost: fail,
      connection: (socket, address) => {
        this.sockets.add(socket.on('close', () => this.sockets.delete(socket)))
        const process = context.processOn(host)
        const destination = destinations[ports.indexOf(address.port)]
        const route = (): void => this.route(socket, address, { program, process, namespace })
        if (destination !== undefined) deliver(process, socket, destination)
        else if (!this.isSetup || address.host !== 'localhost' || fixed.includes(address.port)) route()
        // A build tool may have started a daemon inside the namespace, so that is tried first.
        else namespace.connect(address.port).then(inner => joinSockets(socket, Promise.resolve(inner)), route)
      },
    }
    let open = ports
    await namespace.listen([...fixed, ...open]).catch(rethrow)
    return {
      ports,
      own,
      nowhere,
      follow(isUp) {
        const wanted = ports.filter((_, index) => isUp(destinations[index]!))
        if (wanted.length === open.length && wanted.every((port, index) => port === open[index])) return
        open = wanted
        namespace.listen([...fixed, ...open]).catch(fail)
      },
      enter: () =>
        namespace
          .enter()
          .finally(() => this.hideSockets())
          .catch(rethrow),
      // A service that takes its port from a variable listens at `own`, whichever port its callers use.
      connect: port => {
        // If this connection is refused, it must not be reported as an attempt of the service to reach a server.
        this.assigned.add(port)
        return namespace.connect(fixed.includes(port) ? own : port).catch(() => namespace.connect(own))
      },
    }
  }

  async close(): Promise<readonly RefusedConnection[]> {
    for (const socket of this.sockets) socket.destroy()
    const all = [...this.refused.values()].filter(one => one !== null)
    for (const namespace of this.taken.splice(0)) {
      const { refusedPorts, unusedNames } = await this.pool.release(namespace).catch(rethrow)
      for (const port of refusedPorts) if (!this.assigned.has(port)) all.push({ host: 'localhost', port })
      if (!namespace.acceptsAnyPort) all.push(...unusedNames.map(host => ({ host })))
    }
    return all
  }

  private hideSockets(): void {
    this.mounts.hideSockets([...new Set([...boundSocketPaths(), ...databaseSockets()])])
  }

  /** Lists the ports that need a listener in the namespace. The service cannot use them, so they are kept few. */
  private fixedPorts({ definition }: Program, acceptsAnyPort: boolean): readonly number[] {
    const listed = [
      ...Object.keys(definition.ports ?? {}).map(Number),
      ...this.passThrough.filter(({ host }) => host === 'localhost' || !acceptsAnyPort).map(({ port }) => port),
    ]
    if (acceptsAnyPort) return listed
    const registry = hasRegistry(this.context.definition) ? [portOf(new URL(REGISTRY_URL))] : []
    return [...listed, ...usualPorts().keys(), ...OTHER_PROTOCOLS.keys(), ...HTTP_PORTS, ...registry]
  }

  private assignPorts(count: number, fixed: readonly number[]): readonly number[] {
    const reserved = new Set([...fixed, ...usualPorts().keys(), ...this.passThrough.map(({ port }) => port)])
    const block: number[] = []
    for (let port = FIRST_PORT; block.length < count; port++)
      if (!reserved.has(port) && !this.assigned.has(port)) block.push(port)
    for (const port of block) this.assigned.add(port)
    return block
  }

  private route(socket: Socket, address: Address, { program, process, namespace }: Sender): void {
    const { context, refused } = this
    const { host, port } = address
    if (includesAddress(this.passThrough, host, port)) return joinSockets(socket, connectTo(address))
    const key = addressText(address)
    const serve = (plain: Socket, protocol: PortProtocol): void => {
      const isMissing = protocol !== 'kafka' && protocol !== 'http' && context.definition[protocol] === undefined
      refused.set(key, isMissing ? { host, port, protocol } : null)
      deliver(process, plain, context.destinationOf(protocol, address))
    }
    const listed = program.definition.ports?.[port]
    if (listed !== undefined) return serve(socket, listed)
    const peer = context.connectToProgram(address)
    if (peer !== undefined) return joinSockets(socket, peer)
    const usual = usualPorts().get(port)
    if (usual === 'mysql') return serve(socket, usual)
    if (usual !== undefined) process?.dials?.(usual)
    // A client that waits for the greeting of its server sends nothing, so the address counts as refused until then.
    if (usual === undefined && !refused.has(key)) refused.set(key, { host, port })
    if (usual === undefined && OTHER_PROTOCOLS.has(port)) return reset(socket)
    if (this.isSetup) {
      const greet = (): void => void (socket.destroyed || serve(socket.removeAllListeners('data'), 'mysql'))
      const timer = setTimeout(greet, SILENCE_MS[context.definition.mysql ? 'withMysql' : 'otherwise']).unref()
      socket.once('data', () => clearTimeout(timer))
    }
    context.authority.unwrap(socket, host, plain =>
      detectProtocol(plain, detected => {
        const protocol = detected === 'unknown' ? usual : detected
        if (protocol === undefined) reset(plain)
        // The service has a server of its own on a usual port, such as one for metrics on 9093.
        else if (protocol === 'http' && host === 'localhost') joinSockets(plain, namespace.connect(port))
        else serve(plain, protocol)
      }),
    )
  }
}
