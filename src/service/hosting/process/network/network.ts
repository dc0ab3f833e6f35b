/**
 * Declares how the connections of real processes reach the trial's simulated servers, and assigns each instance its
 * ports. `IsolatedNetwork` implements this with network namespaces, and `HostNetwork` with ports of this machine.
 */
import { mkdirSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import type { RefusedConnection, RefusedUser } from '../../../../plan/sweep/sweep.ts'
import type { PortProtocol, ServiceDefinition } from '../../../definition/definition.ts'
import type { Program } from '../../../definition/programs.ts'
import { REGISTRY_URL } from '../../registry/addresses.ts'
import type { Address } from '../../runtime.ts'
import type { Authority } from '../certificates.ts'
import { DATABASE_NAMES, type DatabaseName } from '../../../../config/databases.ts'
import { HTTP_ORIGIN, type InstanceAddresses } from '../launch.ts'
import type { Destination, RealProcess } from '../real-process.ts'

/** What a network needs of a process. */
export type Client = Pick<RealProcess, 'accept' | 'groups' | 'isRunning'> & Partial<Pick<RealProcess, 'dials'>>

/** What a network needs of the trial. */
export interface NetworkContext {
  readonly definition: ServiceDefinition
  readonly programs: readonly Program[]
  readonly authority: Authority
  /** The latest process of a simulated machine. */
  processOn(host: string): Client | undefined
  /** Returns the simulated server that replaces the real server at this address. */
  destinationOf(protocol: PortProtocol, address: Address): Destination
  /** @returns undefined if no program of the trial has this host name */
  connectToProgram(address: Address): Promise<Socket> | undefined
  /** Reports that a database has refused a connection of this operating-system user. */
  refusedUser(user: RefusedUser): void
  fail(error: unknown): void
}

/** The network as one instance sees it. */
export interface InstanceNetwork {
  /** A port for each destination, in their order. They ascend, and `own` and `nowhere` lie between them. */
  readonly ports: readonly number[]
  /** The port for the service's own HTTP server. */
  readonly own: number
  /** A port at which nothing listens. */
  readonly nowhere: number
  /** Opens and closes the ports, so that the port of a destination that is down refuses connections. */
  follow(isUp: (destination: Destination) => boolean): void
  /** Prepares the start of a process. @returns the folder of its namespaces, if it has any */
  enter(): Promise<string | undefined>
  /** Connects to the server of the instance, which a caller expects at this port. */
  connect(port: number): Promise<Socket>
}

export interface Network {
  /** @throws TrialError if the processes must not start */
  open(): Promise<void>
  addInstance(program: Program, host: string, destinations: readonly Destination[]): Promise<InstanceNetwork>
  /** Call it after the processes have ended. */
  close(): Promise<readonly RefusedConnection[]>
}

/** Assigns a block of ports. The two ports without a listener lie inside it, so no other harness finds a free block. */
export const splitPorts = (block: readonly number[]): Pick<InstanceNetwork, 'ports' | 'own' | 'nowhere'> => ({
  ports: block.toSpliced(-3, 2),
  own: block.at(-3)!,
  nowhere: block.at(-2)!,
})

/** Gives an instance its ports and its folder, which is created inside `folder`. */
export async function addInstance(
  all: Network,
  { program, host, origins }: { readonly program: Program; readonly host: string; readonly origins: readonly string[] },
  { brokers, authority, folder }: { readonly brokers: readonly string[]; authority: Authority; folder: string },
): Promise<{ readonly network: InstanceNetwork; readonly addresses: InstanceAddresses }> {
  const network = await all.addInstance(program, host, [
    ...brokers.map(peer => ({ protocol: 'kafka', peer }) as const),
    ...DATABASE_NAMES.map(name => ({ protocol: name, peer: name })),
    ...[HTTP_ORIGIN, ...origins, REGISTRY_URL].map(origin => ({ origin })),
  ])
  const numbers = [...network.ports]
  const take = (count: number): number[] => numbers.splice(0, count)
  const addresses: InstanceAddresses = {
    authority,
    host,
    instance: program.hosts.indexOf(host) + 1,
    disk: join(folder, host),
    brokers: take(brokers.length),
    databases: Object.fromEntries(DATABASE_NAMES.map(name => [name, take(1)[0]])) as Record<DatabaseName, number>,
    http: take(1)[0]!,
    origins: take(origins.length),
    own: network.own,
    nowhere: network.nowhere,
    registry: take(1)[0]!,
  }
  mkdirSync(addresses.disk)
  return { network, addresses }
}

export function deliver(process: Client | undefined, socket: Socket, destination: Destination): void {
  if (process === undefined) socket.destroy()
  else process.accept(socket, destination)
}
