/**
 * Connects real processes to the trial when they are not isolated and share the network of this machine. Each instance
 * gets its own free loopback ports, which lead to the simulated brokers, databases and HTTP hosts.
 */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { knowsPeers } from '../../../../backend/processes/socket-peers.ts'
import { BrokerPort, LOOPBACK } from '../../../../backend/served/broker-port.ts'
import { portsFrom } from '../../../../backend/served/free-ports.ts'
import type { RefusedConnection } from '../../../../plan/sweep/sweep.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import type { PortProtocol } from '../../../definition/definition.ts'
import type { Program } from '../../../definition/programs.ts'
import type { Destination } from '../real-process.ts'
import { SECOND_LOOPBACK } from './bare-hosts.ts'
import { type NetworkChoice, RealServersError } from './choose-network.ts'
import { admitUser } from './database-access.ts'
import { FixedPorts, knowsCallers } from './fixed-ports.ts'
import { type Client, deliver, type InstanceNetwork, type Network, type NetworkContext, splitPorts } from './network.ts'
import { connectTo } from './sockets.ts'
import { DEFAULT_PORTS, usualPorts } from './usual-addresses.ts'

/** Another harness may take a port between the search and its use. */
const MAX_PORT_ATTEMPTS = 5

export class HostNetwork implements Network {
  private readonly context: NetworkContext
  private readonly heldPorts: readonly number[]
  private readonly hosts: readonly string[]
  private readonly addresses: readonly string[]
  private readonly fixedPorts = new FixedPorts()
  private readonly listeners: BrokerPort[] = []
  /** The ports that a new instance must not get, including some on which the harness does not listen. */
  private readonly taken = [...usualPorts().keys()]
  private readonly refused = new Map<number, RefusedConnection>()
  private checksUsers = true

  constructor(context: NetworkContext, { heldPorts, bareHosts }: NetworkChoice) {
    this.context = context
    this.heldPorts = heldPorts
    this.hosts = context.programs.flatMap(({ hosts }) => hosts)
    const usesSecond = [...bareHosts.values()].some(({ usesSecondLoopback }) => usesSecondLoopback)
    this.addresses = usesSecond ? [LOOPBACK, SECOND_LOOPBACK] : [LOOPBACK]
  }

  async open(): Promise<void> {
    const { programs, definition } = this.context
    this.checksUsers = await knowsPeers()
    const entries = programs.flatMap(program => Object.entries(program.definition.ports ?? {}))
    const listed = new Map(entries.map(([port, protocol]) => [Number(port), protocol]))
    for (const [port, protocol] of listed) {
      if (this.hosts.length > 1 && !knowsCallers())
        throw new TrialError('config', `only Linux tells which instance connects to port ${port}`, 'set `instances: 1`')
      this.taken.push(port)
      const problem = await this.fixedPorts.open(port, this.addresses, socket => this.accept(socket, port, protocol))
      if (problem !== undefined)
        throw new TrialError(
          'config',
          `port ${port} of \`ports\` ${problem === 'EADDRINUSE' ? 'is in use' : `cannot be opened: ${problem}`}`,
          'the service would reach what listens there: stop that, or let the service take the address from a variable',
        )
    }
    for (const port of this.heldPorts.filter(one => !listed.has(one))) {
      const problem = await this.fixedPorts.open(port, this.addresses, socket => this.acceptHeld(socket, port))
      // A server has started since the network was chosen.
      if (problem !== undefined) throw new RealServersError(definition.name, [`localhost:${port}`])
    }
  }

  async addInstance(_program: Program, host: string, destinations: readonly Destination[]): Promise<InstanceNetwork> {
    for (let attempt = 0; attempt < MAX_PORT_ATTEMPTS; attempt++) {
      const block = await portsFrom(0, destinations.length + 2, this.taken)
      this.taken.push(...block)
      const { ports, own, nowhere } = splitPorts(block)
      const listeners = destinations.flatMap((destination, index) => {
        const accept = (socket: Socket): void => this.admit(this.context.processOn(host), socket, destination)
        return this.addresses.map(address => ({ destination, port: new BrokerPort(ports[index]!, accept, address) }))
      })
      const follow: InstanceNetwork['follow'] = isUp => {
        for (const { port, destination } of listeners) port.set(isUp(destination))
      }
      this.listeners.push(...listeners.map(({ port }) => port))
      follow(() => true)
      await sleep(1)
      const connect = (): Promise<Socket> => connectTo({ host: LOOPBACK, port: own })
      if (listeners.every(({ port }) => port.isOpen))
        return { ports, own, nowhere, follow, connect, enter: async () => undefined }
      follow(() => false)
    }
    throw new TrialError('usage', 'other programs have taken the free ports again and again', 'run the trial again')
  }

  async close(): Promise<readonly RefusedConnection[]> {
    this.fixedPorts.close()
    for (const port of this.listeners) port.set(false)
    return [...this.refused.values()]
  }

  private get running() {
    return this.hosts.flatMap(host => this.context.processOn(host) ?? [])
  }

  /** Hands a connection to its process, after checking the user if it is for a database. All ports lead here. */
  private admit(process: Client | undefined, socket: Socket, destination: Destination): void {
    const isDatabase = 'protocol' in destination && destination.protocol !== 'kafka'
    const isChecked = this.checksUsers && isDatabase && process?.isRunning === true
    if (!isChecked || admitUser(socket, process.groups, user => this.context.refusedUser(user)))
      deliver(process, socket, destination)
  }

  private accept(socket: Socket, port: number, protocol: PortProtocol): void {
    const { running } = this
    const process = running.length === 1 ? running[0] : FixedPorts.ownerOf(socket, running)
    this.admit(process, socket, this.context.destinationOf(protocol, { host: 'localhost', port }))
  }

  /**
   * Accepts a connection to a default port that the trial occupies. Another program of the user may expect its own
   * server there, and that program's data must not end up in a trial.
   */
  private acceptHeld(socket: Socket, port: number): void {
    const address = { host: 'localhost', port }
    const protocol = DEFAULT_PORTS.get(port)!
    const process = knowsCallers() ? FixedPorts.ownerOf(socket, this.running) : undefined
    const isMissing = protocol !== 'kafka' && this.context.definition[protocol] === undefined
    if (!knowsCallers() || (isMissing && process !== undefined)) this.refused.set(port, { ...address, protocol })
    this.admit(process, socket, this.context.destinationOf(protocol, address))
  }
}
