/**
 * A Linux network namespace for running commands. A helper process inside it (agent.ts) hands their outgoing
 * connections to the harness.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { PACKAGE } from '../../../base/package-folder.ts'
import { onPath } from '../on-path.ts'
import { enter, tool } from './holder.ts'
import {
  type AgentMessage,
  type AgentMethods,
  KINDS,
  type MissedConnections,
  type NamespaceOptions,
  ownNamespaces,
  type RequestedAddress,
} from './messages.ts'
import { type ParentNamespace, parentNamespace } from './parent-namespace.ts'

const AGENT = join(PACKAGE, 'dist/src/backend/processes/namespace/agent.js')

export interface NamespaceListener {
  connection(socket: Socket, address: RequestedAddress): void
  /** The agent has ended, so no further connection arrives. */
  lost(error: Error): void
}

export class Namespace {
  /** False without nftables. Only connections to the ports passed to `listen` then reach the harness. */
  acceptsAnyPort = false
  listener: NamespaceListener | undefined = undefined
  private readonly agent: ChildProcess
  private readonly pending = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>()
  private requests = 0
  private failure: Error | undefined = undefined

  /** @throws Error with the reason for which the system refuses */
  static async create(options: NamespaceOptions): Promise<Namespace> {
    return new Namespace(await parentNamespace()).setUp(options)
  }

  private constructor(parent: ParentNamespace) {
    const unshare = [tool('unshare'), ...KINDS.map(kind => `--${kind}`)]
    const [program, ...args] = [...enter(parent), ...unshare, process.execPath, AGENT]
    const { NODE_OPTIONS: _options, NODE_EXTRA_CA_CERTS: _certificates, ...env } = process.env
    // The agent is detached so that it survives Ctrl-C, and keeps serving the processes while they shut down.
    this.agent = spawn(program!, args, {
      detached: true,
      cwd: '/',
      env,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    let output = ''
    this.agent.stderr!.on('data', (text: Buffer) => (output += text.toString()))
    this.agent.on('message', (message: AgentMessage, socket) => this.receive(message, socket as Socket | undefined))
    this.agent.on('error', error => this.fail(error))
    this.agent.on('close', (code, signal) =>
      this.fail(new Error(output.split('\n')[0] || `its first process ended with ${signal ?? `exit code ${code}`}`)),
    )
  }

  get isAlive(): boolean {
    return this.failure === undefined
  }

  setHostname(name: string): Promise<void> {
    return this.ask('setHostname', name)
  }

  /** Sets the ports of `localhost` whose connections reach the harness, in addition to the redirected ports. */
  listen(ports: readonly number[]): Promise<void> {
    return this.ask('listen', ports)
  }

  /** Connects to a server inside the namespace. */
  connect(port: number): Promise<Socket> {
    return this.ask('connect', port) as Promise<Socket>
  }

  /** Prepares the start of a process. @returns the folder with the files by which it enters the namespace */
  async enter(): Promise<string> {
    await this.ask('settle', null)
    return `/proc/${this.agent.pid}/ns`
  }

  /** Closes the namespace's listeners, so that another set of processes can use it. */
  reset(): Promise<MissedConnections> {
    this.listener = undefined
    return this.ask('reset', null)
  }

  private async setUp(options: NamespaceOptions): Promise<this> {
    const tools = { ip: tool('ip'), nft: onPath(['nft']), hostname: tool('hostname') }
    try {
      this.acceptsAnyPort = await this.ask('setUp', { ...options, tools, outerNamespaces: ownNamespaces() })
      return this
    } catch (error) {
      this.agent.kill('SIGKILL')
      throw error
    }
  }

  private ask<Method extends keyof AgentMethods>(
    method: Method,
    argument: Parameters<AgentMethods[Method]>[0],
  ): ReturnType<AgentMethods[Method]> {
    const id = ++this.requests
    return new Promise((resolve, reject) => {
      if (this.failure !== undefined) return reject(this.failure)
      this.pending.set(id, { resolve, reject })
      this.keepHarnessAlive()
      // A send error is ignored: if the agent has exited, the `close` handler reports why.
      this.agent.send({ id, method, argument }, () => {})
    }) as ReturnType<AgentMethods[Method]>
  }

  private receive(message: AgentMessage, socket: Socket | undefined): void {
    socket?.on('error', () => {})
    if ('connection' in message) {
      if (socket !== undefined && this.listener !== undefined) this.listener.connection(socket, message.connection)
      else socket?.destroy()
      return
    }
    const { id, result, error } = message
    if (error === undefined) this.pending.get(id)?.resolve(socket ?? result)
    else this.pending.get(id)?.reject(new Error(error))
    this.pending.delete(id)
    this.keepHarnessAlive()
  }

  /** Keeps Node running only while a response is pending. A namespace is never closed, and ends with the harness. */
  private keepHarnessAlive(): void {
    const { agent, pending } = this
    for (const handle of [agent, agent.channel, agent.stderr as Socket]) handle?.[pending.size > 0 ? 'ref' : 'unref']()
  }

  private fail(error: Error): void {
    this.failure ??= error
    for (const { reject } of this.pending.values()) reject(this.failure)
    this.pending.clear()
    this.listener?.lost(this.failure)
  }
}
