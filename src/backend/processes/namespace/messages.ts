/** The messages between the harness and the agent inside a network namespace. Sockets are sent along with them. */
import { readlinkSync } from 'node:fs'

/** The address that a process has connected to, with the host name that it has looked up. */
export interface RequestedAddress {
  readonly host: string
  readonly port: number
}

export interface NamespaceOptions {
  /** Ports of `localhost` that lead to the harness, even if a process inside listens there. This needs nft. */
  readonly redirectedPorts: readonly number[] | 'all'
}

interface NamespaceSetup extends NamespaceOptions {
  /** The namespaces of the harness, which the agent must never change. */
  readonly outerNamespaces: readonly string[]
  readonly tools: { readonly ip: string; readonly nft: string | undefined; readonly hostname: string }
}

/** The connection attempts in a namespace that did not reach the harness. */
export interface MissedConnections {
  /** Ports of `localhost` on which nothing ever listened. They are known only with nft. */
  readonly refusedPorts: readonly number[]
  /** Names that were looked up, and for which no connection arrived. */
  readonly unusedNames: readonly string[]
}

export interface AgentMethods {
  /** @returns true if connections to all ports reach the harness, and false if only those passed to `listen` do */
  setUp(setup: NamespaceSetup): Promise<boolean>
  /** Gives the namespace a host name, which resolves to its loopback address. */
  setHostname(name: string): Promise<void>
  /** Listens on exactly these ports, for all addresses of the namespace. */
  listen(ports: readonly number[]): Promise<void>
  /** Resolves when the connections that an earlier process has queued have arrived. */
  settle(nothing: null): Promise<void>
  /** The socket is sent with the response. */
  connect(port: number): Promise<unknown>
  /** Prepares the namespace for its next user. */
  reset(nothing: null): Promise<MissedConnections>
}

export interface AgentRequest {
  readonly id: number
  readonly method: keyof AgentMethods
  readonly argument: unknown
}

export type AgentMessage =
  | { readonly id: number; readonly result?: unknown; readonly error?: string }
  | { readonly connection: RequestedAddress }

/** The namespaces of an instance: that of its network, and that of its host name. */
export const KINDS = ['net', 'uts'] as const

export const ownNamespaces = (): readonly string[] => KINDS.map(kind => readlinkSync(`/proc/self/ns/${kind}`))
