/** Installs the release of Apache Kafka that `pom.xml` names, and runs its servers in a temporary folder. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { TrialError } from '../../src/base/trial-error.ts'
import type { ServerSpec } from '../../src/config/cluster.ts'
import { changedSettings } from '../../src/config/server-properties.ts'
import { portsFrom } from '../../src/backend/served/free-ports.ts'
import { BROKERS, CONTROLLER, PLAN, type Setup } from './cluster.ts'

export const LOOPBACK = '127.0.0.1'
/** Relative to the root of the repository, where npm runs its scripts. */
const POM = 'bench/conform/pom.xml'
const JARS = '.kafka'
/** The optimizing compiler costs more than it gives in runs of minutes. */
const JAVA = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', `${JARS}/*`]
/** Characters at the end of its log that are shown of a server that has died. */
const LAST_WORDS = 2_000
const QUIET = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
/** As in the simulated cluster. */
const WITHOUT_STREAMS = ['--feature', 'streams.version=0']

/** Settings that the simulation does not have, and with which Kafka answers at once or needs less of the machine. */
const ONLY_OF_KAFKA = {
  'group.consumer.assignor.offload.enable': 'false',
  'group.share.assignor.offload.enable': 'false',
  'group.share.assignment.interval.ms': '0',
  'group.coordinator.append.linger.ms': '0',
  'share.coordinator.append.linger.ms': '0',
  'log.cleaner.dedupe.buffer.size': '4194304',
}

function run(program: string, args: readonly string[], hint: string): void {
  const { status, error, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' })
  if (status !== 0) throw new TrialError('usage', `${program} failed: ${error?.message ?? stdout + stderr}`, hint)
}

function installKafka(): void {
  if (existsSync(JARS)) return
  const partial = join(process.cwd(), `${JARS}-partial`)
  const goal = ['dependency:copy-dependencies', `-DoutputDirectory=${partial}`]
  run('mvn', ['--quiet', '--batch-mode', '--file', POM, ...goal], 'install Maven and a JDK 17 or newer')
  renameSync(partial, JARS)
}

export class KafkaServers {
  private readonly folder = mkdtempSync(join(tmpdir(), 'kafka-trial-conform-'))
  private readonly setup: Setup
  /** Those of the brokers, then that of the controller. */
  private readonly ports: readonly number[]
  private readonly processes = new Map<number, ChildProcess>()

  private constructor(setup: Setup, ports: readonly number[]) {
    this.setup = setup
    this.ports = ports
  }

  /** @throws TrialError('usage') without Java or Maven */
  static async start(setup: Setup): Promise<KafkaServers> {
    installKafka()
    const servers = new KafkaServers(setup, await portsFrom(0, BROKERS.length + 1))
    process.on('exit', () => servers.remove())
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))
    for (const spec of setup.servers.toReversed()) {
      servers.format(spec)
      servers.launch(spec.nodeId)
    }
    return servers
  }

  portOf(server: number): number {
    const { roles } = this.setup.servers.find(({ nodeId }) => nodeId === server)!
    return this.ports.at(roles.includes('broker') ? server - 1 : -1)!
  }

  async restart(): Promise<void> {
    const broker = this.setup.restarted
    const server = this.processes.get(broker)!
    server.kill('SIGTERM')
    await once(server, 'exit')
    this.launch(broker)
  }

  /** Kills the servers, and deletes their files. */
  remove(): void {
    for (const server of this.processes.values()) server.kill('SIGKILL')
    this.processes.clear()
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 })
  }

  private fileOf(broker: number, ending: string): string {
    return join(this.folder, `broker-${broker}${ending}`)
  }

  private format({ nodeId: broker, roles }: ServerSpec): void {
    const controller = `${LOOPBACK}:${this.ports.at(-1)}`
    const listeners: Record<string, string> = {
      broker: `PLAINTEXT://${LOOPBACK}:${this.portOf(broker)}`,
      controller: `CONTROLLER://${controller}`,
    }
    const settings = {
      ...Object.fromEntries(changedSettings(this.setup.server)),
      ...ONLY_OF_KAFKA,
      'node.id': broker,
      'process.roles': roles.join(','),
      listeners: roles.map(role => listeners[role]).join(','),
      // A lone controller gets one request after another, and would linger for each.
      ...(roles.includes('broker')
        ? { 'advertised.listeners': listeners.broker }
        : { 'controller.quorum.append.linger.ms': 0 }),
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `${CONTROLLER}@${controller}`,
      'log.dirs': this.fileOf(broker, ''),
    }
    const file = this.fileOf(broker, '.properties')
    writeFileSync(
      file,
      Object.entries(settings).reduce((text, [name, value]) => `${text}${name}=${value}\n`, ''),
    )
    const format = ['kafka.tools.StorageTool', 'format', '--cluster-id', PLAN.cluster.clusterId, '--config', file]
    run('java', [...JAVA, QUIET, ...format, ...WITHOUT_STREAMS], 'install a JDK 17 or newer')
  }

  private launch(broker: number): void {
    const log = openSync(this.fileOf(broker, '.log'), 'a')
    // Kafka resolves names that requests contain. With a hosts file, Java asks no name server.
    const hosts = this.fileOf(broker, '.hosts')
    writeFileSync(hosts, `${LOOPBACK} localhost ${hostname()}\n`)
    const args = [...JAVA, QUIET, `-Djdk.net.hosts.file=${hosts}`, 'kafka.Kafka', this.fileOf(broker, '.properties')]
    const server = spawn('java', args, { stdio: ['ignore', log, log] })
    this.processes.set(broker, server)
    server.on('exit', () => {
      if (server.killed) return
      const lastWords = readFileSync(this.fileOf(broker, '.log'), 'utf8').slice(-LAST_WORDS)
      throw new Error(`server ${broker} of Kafka has stopped by itself:\n${lastWords}`)
    })
  }
}
