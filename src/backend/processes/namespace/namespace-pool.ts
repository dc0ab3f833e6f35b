/** Pools network namespaces, since each needs a new Node process, and checks whether the system supports them. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastingFolder } from '../process-group.ts'
import { missingTools } from './holder.ts'
import type { MissedConnections, NamespaceOptions } from './messages.ts'
import { MountNamespace } from './mounts.ts'
import { Namespace } from './namespace.ts'
import { runTool } from './run-tool.ts'

export type NamespaceSupport =
  | { readonly isAvailable: true; readonly acceptsAnyPort: boolean }
  | { readonly isAvailable: false; readonly reason: string; readonly remedy: string }

/** Kernel settings that forbid namespaces to ordinary users. */
const RESTRICTIONS = [
  { name: 'kernel.apparmor_restrict_unprivileged_userns', forbids: '1', allows: '0' },
  { name: 'kernel.unprivileged_userns_clone', forbids: '0', allows: '1' },
  { name: 'user.max_user_namespaces', forbids: '0', allows: '1000' },
  { name: 'user.max_net_namespaces', forbids: '0', allows: '1000' },
]

export class NamespacePool {
  private readonly options: NamespaceOptions
  private idle: Namespace[] = []
  private probed: Promise<NamespaceSupport> | undefined = undefined

  constructor(options: NamespaceOptions) {
    this.options = options
  }

  /** The first call makes a namespace, which is kept for the first `take`. */
  support(): Promise<NamespaceSupport> {
    return (this.probed ??= this.probe())
  }

  async take(): Promise<Namespace> {
    this.idle = this.idle.filter(({ isAlive }) => isAlive)
    return this.idle.pop() ?? Namespace.create(this.options)
  }

  /** Returns a namespace to the pool. All commands in it must have exited. */
  async release(namespace: Namespace): Promise<MissedConnections> {
    if (!namespace.isAlive) return { refusedPorts: [], unusedNames: [] }
    const missed = await namespace.reset()
    this.idle.push(namespace)
    return missed
  }

  private async probe(): Promise<NamespaceSupport> {
    const unavailable = (reason: string, remedy: string): NamespaceSupport => ({ isAvailable: false, reason, remedy })
    if (process.platform !== 'linux')
      return unavailable('only Linux has network namespaces', 'run the trial in a Linux virtual machine')
    const [missing] = missingTools()
    if (missing !== undefined)
      return unavailable(`\`${missing}\` is not installed`, 'install util-linux, iproute2, nftables and hostname')
    const folder = await lastingFolder('probe')
    try {
      const namespace = await Namespace.create(this.options)
      await tryCommand(namespace, folder)
      this.idle.push(namespace)
      return { isAvailable: true, acceptsAnyPort: namespace.acceptsAnyPort }
    } catch (error) {
      return unavailable(`the system refuses a network namespace (${(error as Error).message})`, remedy())
    }
  }
}

/** Old tools lack some flags. That must show now, and not as a failure of the user's command. */
async function tryCommand(network: Namespace, folder: string): Promise<void> {
  const mounts = await MountNamespace.create(folder)
  try {
    mounts.isolate([])
    const [program, ...args] = mounts.wrapper('/', await network.enter())
    runTool(program!, [...args, '/bin/sh', '-c', ':'])
  } finally {
    mounts.release()
  }
}

function remedy(): string {
  const restriction = RESTRICTIONS.find(({ name, forbids }) => {
    const path = join('/proc/sys', ...name.split('.'))
    return existsSync(path) && readFileSync(path, 'utf8').trim() === forbids
  })
  if (restriction !== undefined) return `run \`sudo sysctl ${restriction.name}=${restriction.allows}\``
  if (['/.dockerenv', '/run/.containerenv'].some(path => existsSync(path)))
    return 'start the container with `--security-opt seccomp=unconfined --security-opt apparmor=unconfined`'
  return 'allow user namespaces, and install util-linux 2.36 or newer'
}
