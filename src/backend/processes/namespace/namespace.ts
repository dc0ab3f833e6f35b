/**
 * A Linux network and mount namespace for running commands. A helper process inside it (agent.ts) hands their outgoing
 * connections to the harness.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { PACKAGE } from '../../../base/package-folder.ts'
import { onPath } from '../on-path.ts'
import {
  type AgentMessage,
  type AgentMethods,
  type MissedConnections,
  type NamespaceOptions,
  ownNamespaces,
  type RequestedAddress,
} from './messages.ts'
import { runTool } from './run-tool.ts'

const AGENT = join(PACKAGE, 'dist/src/backend/processes/namespace/agent.js')
const REQUIRED_TOOLS = ['unshare', 'nsenter', 'mount', 'ip'] as const

export const missingTools = (): readonly string[] => REQUIRED_TOOLS.filter(name => onPath([name]) === undefined)
const tool = (name: (typeof REQUIRED_TOOLS)[number]): string => onPath([name]) ?? name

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
  private readonly hasUserNamespace: boolean
  private readonly pending = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>()
  private requests = 0
  private failure: Error | undefined = undefined

  /**
   * @param folder an empty one, which lasts as long as the namespace
   * @throws Error with the reason for which the system refuses
   */
  static async create(options: NamespaceOptions, folder: string): Promise<Namespace> {
    const attempt = (hasUserNamespace: boolean) => new Namespace(hasUserNamespace).setUp(options, folder)
    // In a user namespace, root would lose its access to the files of other users.
    return process.getuid!() === 0 ? attempt(false).catch(() => attempt(true)) : attempt(true)
  }

  private constructor(hasUserNamespace: boolean) {
    this.hasUserNamespace = hasUserNamespace
    const flags = [...(hasUserNamespace ? ['--map-root-user'] : []), '--net', '--mount', '--propagation=slave']
    const { NODE_OPTIONS: _options, NODE_EXTRA_CA_CERTS: _certificates, ...env } = process.env
    // The agent is detached so that it survives Ctrl-C, and keeps serving the processes while they shut down.
    this.agent = spawn(tool('unshare'), [...flags, process.execPath, AGENT], {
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

  /** Sets the ports of `localhost` whose connections reach the harness, in addition to the redirected ports. */
  listen(ports: readonly number[]): Promise<void> {
    return this.ask('listen', ports)
  }

  /** Connects to a server inside the namespace. */
  connect(port: number): Promise<Socket> {
    return this.ask('connect', port) as Promise<Socket>
  }

  /**
   * Hides these Unix sockets, and returns the prefix that runs a command in the namespace without forking.
   * @param cwd is set by the prefix, because entering a mount namespace changes the working directory
   */
  async wrapper(cwd: string, hiddenSockets: readonly string[]): Promise<readonly string[]> {
    await this.ask('hideSockets', hiddenSockets)
    const enter = [tool('nsenter'), `--target=${this.agent.pid}`, '--net', '--mount']
    if (!this.hasUserNamespace) return [...enter, tool('unshare'), `--wd=${cwd}`, '--']
    // A nested user namespace maps root back to the user's own ids.
    const ids = [`--map-user=${process.getuid!()}`, `--map-group=${process.getgid!()}`]
    return [...enter, '--user', '--preserve-credentials', tool('unshare'), ...ids, `--wd=${cwd}`, '--']
  }

  /** Closes the namespace's listeners, so that another set of processes can use it. */
  reset(): Promise<MissedConnections> {
    this.listener = undefined
    return this.ask('reset', null)
  }

  private async setUp(options: NamespaceOptions, folder: string): Promise<this> {
    const tools = { ip: tool('ip'), mount: tool('mount'), nft: onPath(['nft']) }
    try {
      const setup = { ...options, folder, tools, user: passwdLine(), outerNamespaces: ownNamespaces() }
      this.acceptsAnyPort = await this.ask('setUp', setup)
      // Old tools lack some flags. That must show now, and not as a failure of the user's command.
      const [program, ...args] = await this.wrapper('/', [])
      runTool(program!, [...args, '/bin/sh', '-c', ':'])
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

function passwdLine(): string | undefined {
  try {
    const { username, uid, gid, homedir, shell } = userInfo()
    return [username, 'x', uid, gid, '', homedir, shell].join(':')
  } catch {
    // Containers run with user ids that have no name.
    return undefined
  }
}
