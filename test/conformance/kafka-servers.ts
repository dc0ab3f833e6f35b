/** Runs the servers of a release of Apache Kafka in a temporary folder. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { findKafka, type KafkaInstall } from '../../src/backend/kafka/jvm/kafka-install.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import type { ServerSpec } from '../../src/config/cluster.ts'
import { changedSettings, changedZooKeeperModeSettings } from '../../src/config/settings/server-properties.ts'
import { portsFrom } from '../../src/backend/served/free-ports.ts'
import { BROKERS, type Setup } from './cluster.ts'
import { LOOPBACK, type Program, RELEASES } from './kafka-releases.ts'

/** The optimizing compiler costs more than it gives in runs of minutes. */
const SMALL_JVM = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']
/** Characters at the end of its log that are shown of a server that has died. */
const LAST_WORDS = 2_000
const QUIET = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'

function run(program: string, args: readonly string[], hint: string): void {
  const { status, error, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' })
  if (status !== 0) throw new TrialError('usage', `${program} failed: ${error?.message ?? stdout + stderr}`, hint)
}

export class KafkaServers {
  readonly setup: Setup
  private readonly kafka: KafkaInstall
  private readonly folder = mkdtempSync(join(tmpdir(), 'kafka-trial-conform-'))
  /** Those of the brokers, then that of the controller or of ZooKeeper. */
  private readonly ports: readonly number[]
  private readonly processes = new Map<number, ChildProcess>()

  private constructor(setup: Setup, kafka: KafkaInstall, ports: readonly number[]) {
    this.kafka = kafka
    this.setup = setup
    this.ports = ports
  }

  /** @throws TrialError('usage') without Java or Maven */
  static async prepare(setup: Setup): Promise<KafkaServers> {
    const kafka = findKafka({ version: RELEASES[setup.metadata].version })
    const servers = new KafkaServers(setup, kafka, await portsFrom(0, BROKERS.length + 1))
    process.on('exit', () => servers.remove())
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))
    for (const { nodeId } of setup.servers) servers.configure(nodeId)
    return servers
  }

  portOf(server: number): number {
    return this.ports.at(this.specOf(server).roles.includes('broker') ? server - 1 : -1)!
  }

  /** Does nothing if the server runs. */
  launch(server: number): void {
    if (this.processes.has(server)) return
    const log = openSync(this.fileOf(server, '.log'), 'a')
    const args = [...this.javaOptions(), this.programOf(server).mainClass, this.fileOf(server, '.properties')]
    const child = spawn(this.kafka.java, args, { stdio: ['ignore', log, log] })
    this.processes.set(server, child)
    child.on('exit', () => {
      if (child.killed) return
      const lastWords = readFileSync(this.fileOf(server, '.log'), 'utf8').slice(-LAST_WORDS)
      throw new Error(`server ${server} of Kafka has stopped by itself:\n${lastWords}`)
    })
  }

  async restart(): Promise<void> {
    const broker = this.setup.restarted
    const server = this.processes.get(broker)!
    server.kill('SIGTERM')
    await once(server, 'exit')
    this.processes.delete(broker)
    this.launch(broker)
  }

  /** Kills the servers, and deletes their files. */
  remove(): void {
    for (const server of this.processes.values()) server.kill('SIGKILL')
    this.processes.clear()
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 })
  }

  private specOf(server: number): ServerSpec {
    return this.setup.servers.find(({ nodeId }) => nodeId === server)!
  }

  private fileOf(server: number, ending: string): string {
    return join(this.folder, `server-${server}${ending}`)
  }

  private programOf(server: number): Program {
    const ports = { port: this.portOf(server), metadataPort: this.ports.at(-1)! }
    const placement = { spec: this.specOf(server), ...ports, folder: this.fileOf(server, '') }
    const { metadata, server: config } = this.setup
    const shared = metadata === 'zookeeper' ? changedZooKeeperModeSettings(config) : changedSettings(config)
    return RELEASES[metadata].programOf(placement, Object.fromEntries(shared))
  }

  private javaOptions(): string[] {
    // A JVM that is killed leaves its counters and the native libraries of compressors behind.
    const tidy = ['-XX:-UsePerfData', `-Djava.io.tmpdir=${this.folder}`]
    const hosts = `-Djdk.net.hosts.file=${join(this.folder, 'hosts')}`
    return [...SMALL_JVM, QUIET, ...tidy, hosts, '-cp', this.kafka.jars.join(delimiter)]
  }

  private configure(server: number): void {
    // Kafka resolves names that requests contain. With a hosts file, Java asks no name server.
    writeFileSync(join(this.folder, 'hosts'), `${LOOPBACK} localhost ${hostname()}\n`)
    const { settings, format } = this.programOf(server)
    const file = this.fileOf(server, '.properties')
    writeFileSync(
      file,
      Object.entries(settings).reduce((text, [name, value]) => `${text}${name}=${value}\n`, ''),
    )
    if (format !== undefined)
      run(this.kafka.java, [...this.javaOptions(), ...format, file], 'install a JDK 17 or newer')
  }
}
