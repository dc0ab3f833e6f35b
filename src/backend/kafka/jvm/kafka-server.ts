/** Runs one Apache Kafka server in KRaft mode as a JVM on loopback, and manages its files, signals and log output. */
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ProcessExit, ProcessGroup } from '../../processes/process-group.ts'
import { type JvmGroup, type JvmOptions, writeHosts } from './jvm-group.ts'

export type Settings = Readonly<Record<string, string | number | boolean>>

const CLUSTER_ID = 'kafkaTrialClusterAAAAA'
/** These settings reduce Kafka's use of memory, disk space and threads. */
const SMALL: Settings = {
  'log.cleaner.dedupe.buffer.size': 4_194_304,
  'log.index.size.max.bytes': 65_536,
  'num.io.threads': 4,
  'num.network.threads': 2,
}
const MAX_LOG_LINES = 20_000

export interface ServerOptions {
  /** The contents of server.properties. `node.id` and `process.roles` are required, and `log.dirs` is overridden. */
  readonly settings: Settings
  /** Arguments of `kafka-storage format` for a controller, such as `--feature transaction.version=1`. */
  readonly formatFlags?: readonly string[]
  /** The host names that the server resolves to loopback. */
  readonly hosts?: readonly string[]
  /** @default CLUSTER_ID */
  readonly clusterId?: string
  /** @default 'info' */
  readonly logLevel?: NonNullable<JvmOptions['logLevel']>
  readonly onLine?: (line: string) => void
}

/** Caches the output of `kafka-storage format` by its arguments, because the tool is as slow as a server's start. */
const formatted = new WeakMap<JvmGroup, Map<string, Promise<string>>>()

export class KafkaServer {
  /** The server's only log directory. */
  readonly data: string
  /** The last lines of the server's output, across restarts. */
  readonly log: string[] = []
  /** Resolves when the most recently started JVM has exited. */
  ended: Promise<ProcessExit> = Promise.resolve({ reason: 'not started' })
  private readonly group: JvmGroup
  private readonly options: ServerOptions
  private readonly folder: string
  private settings: Settings
  private process: ProcessGroup | undefined = undefined

  /** Call `format` before the first start. */
  constructor(group: JvmGroup, options: ServerOptions) {
    this.group = group
    this.options = options
    this.folder = mkdtempSync(join(group.folder, `node-${options.settings['node.id']}-`))
    this.data = join(this.folder, 'data')
    this.settings = { ...SMALL, 'controller.listener.names': 'CONTROLLER', ...options.settings, 'log.dirs': this.data }
    this.resolve(options.hosts ?? [])
    this.configure({})
  }

  get isRunning(): boolean {
    return this.process !== undefined
  }

  /** Changes settings, with effect from the next start. */
  configure(changes: Settings): void {
    this.settings = { ...this.settings, ...changes }
    const lines = Object.entries(this.settings).map(([name, value]) => `${name}=${value}\n`)
    writeFileSync(join(this.folder, 'server.properties'), lines.join(''))
  }

  /** Replaces the server's hosts file. From now on, it cannot connect to a host that is not listed. */
  resolve(names: readonly string[]): void {
    writeHosts(join(this.folder, 'hosts'), names)
  }

  /** Creates an empty log directory with a new directory id. Only a controller needs more than meta.properties. */
  async format(): Promise<void> {
    const { clusterId = CLUSTER_ID } = this.options
    rmSync(this.data, { recursive: true, force: true })
    if (String(this.settings['process.roles']).includes('controller'))
      cpSync(await this.bootstrapFiles(clusterId), this.data, { recursive: true })
    else mkdirSync(this.data)
    // Ids that begin with a dash or with zeros are reserved.
    const directoryId = Buffer.concat([Buffer.of(64), randomBytes(15)]).toString('base64url')
    const lines = ['version=1', `cluster.id=${clusterId}`, `node.id=${this.settings['node.id']}`]
    writeFileSync(join(this.data, 'meta.properties'), `${lines.join('\n')}\ndirectory.id=${directoryId}\n`)
  }

  /** @param flags further options of `java` */
  start(flags: readonly string[] = []): void {
    const { logLevel = 'info', onLine } = this.options
    const process = (this.process = this.group.start({
      main: ['kafka.Kafka', join(this.folder, 'server.properties')],
      flags,
      hostsFile: join(this.folder, 'hosts'),
      logLevel,
      onLine: line => {
        if (this.log.push(line) > 2 * MAX_LOG_LINES) this.log.splice(0, MAX_LOG_LINES)
        onLine?.(line)
      },
    }))
    this.ended = process.ended.finally(() => {
      if (this.process === process) this.process = undefined
    })
  }

  /** Does nothing if the server is not running. */
  signal(signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT'): void {
    this.process?.signal(signal)
  }

  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<ProcessExit> {
    this.signal(signal)
    return this.ended
  }

  /** Kills the server, and deletes its files. */
  async remove(): Promise<void> {
    await this.stop('SIGKILL')
    rmSync(this.folder, { recursive: true, force: true })
  }

  private bootstrapFiles(clusterId: string): Promise<string> {
    const { group, options } = this
    const flags = ['--cluster-id', clusterId, ...(options.formatFlags ?? [])]
    const known = formatted.get(group) ?? new Map<string, Promise<string>>()
    formatted.set(group, known)
    const write = async (): Promise<string> => {
      await group.run([
        'kafka.tools.StorageTool',
        'format',
        '--config',
        join(this.folder, 'server.properties'),
        ...flags,
      ])
      const kept = mkdtempSync(join(group.folder, 'formatted-'))
      cpSync(this.data, kept, { recursive: true })
      return kept
    }
    const key = flags.join(' ')
    if (!known.has(key)) known.set(key, write())
    return known.get(key)!
  }
}
