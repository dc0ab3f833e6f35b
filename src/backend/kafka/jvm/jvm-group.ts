/** Starts JVMs with Kafka's class path, and owns a private folder for their files. Neither outlives the harness. */
import { existsSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { delimiter, join } from 'node:path'
import { TrialError } from '../../../base/trial-error.ts'
import { Processes, type ProcessGroup } from '../../processes/process-group.ts'
import type { KafkaInstall } from './kafka-install.ts'

export const LOOPBACK = '127.0.0.1'

/** The optimizing JIT compiler is off, because it does not pay off in a run of a few minutes. */
const SMALL_JVM = ['-Xmx384m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData', '-Xshare:auto']
/** These classes log too much at the level `info`, such as every setting. */
const TALKATIVE = ['org.apache.kafka.common.config.AbstractConfig', 'org.apache.kafka.common.utils.AppInfoParser']
const SHOWN_LINES = 8

export interface JvmOptions {
  /** The main class, or a file of Java source, and its arguments. */
  readonly main: readonly string[]
  /** Further options of `java`. */
  readonly flags?: readonly string[]
  /** Folders with further classes. */
  readonly classes?: readonly string[]
  /** By default, only the names of this machine can be resolved. See `writeHosts`. */
  readonly hostsFile?: string
  /** @default 'warn' */
  readonly logLevel?: 'info' | 'warn' | 'error' | 'off'
  readonly onLine?: (line: string) => void
  readonly hasInput?: boolean
}

/** A JVM with a hosts file asks no name server. It reads the file at each look-up. */
export function writeHosts(file: string, names: readonly string[]): void {
  writeFileSync(file, `${LOOPBACK} ${['localhost', hostname(), ...names].join(' ')}\n`)
}

export class JvmGroup {
  readonly kafka: KafkaInstall
  /** The class data sharing (CDS) archive that speeds up the start of a JVM. The file need not exist. */
  archive: string | undefined = undefined
  private readonly processes: Processes

  /** `openKafka` (open-kafka.ts) gives a group whose JVMs start faster. */
  static async open(kafka: KafkaInstall): Promise<JvmGroup> {
    const group = new JvmGroup(kafka, await Processes.open())
    writeHosts(join(group.folder, 'hosts'), [])
    return group
  }

  private constructor(kafka: KafkaInstall, processes: Processes) {
    this.kafka = kafka
    this.processes = processes
  }

  get folder(): string {
    return this.processes.folder
  }

  start(options: JvmOptions): ProcessGroup {
    const { main, flags = [], classes = [], hostsFile = join(this.folder, 'hosts'), logLevel = 'warn' } = options
    const { archive, kafka, folder } = this
    const command = [
      kafka.java,
      ...SMALL_JVM,
      ...(archive !== undefined && existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`] : []),
      '-Xlog:disable',
      // Compressors unpack native libraries, and a JVM that is killed leaves them behind.
      `-Djava.io.tmpdir=${folder}`,
      `-Djdk.net.hosts.file=${hostsFile}`,
      '-Dsun.net.inetaddr.ttl=0',
      '-Dsun.net.inetaddr.negative.ttl=0',
      ...this.loggingFlags(logLevel),
      ...flags,
      '-cp',
      [...kafka.jars, ...classes].join(delimiter),
      ...main,
    ]
    const env = process.env as Record<string, string>
    return this.processes.start({
      command,
      cwd: folder,
      env,
      onLine: options.onLine,
      hasInput: options.hasInput === true,
      isSingle: true,
    })
  }

  /** Runs a tool to its end. @throws TrialError('usage') if it fails */
  async run(main: readonly string[]): Promise<void> {
    const lines: string[] = []
    const { reason } = await this.start({ main, onLine: line => void lines.push(line) }).ended
    if (reason !== 'exit code 0')
      throw new TrialError(
        'usage',
        `${main[0]} of Kafka ${this.kafka.version} ended with ${reason}`,
        `it wrote: ${lines.slice(0, SHOWN_LINES).join('\n')}`,
      )
  }

  /** Kills all JVMs, and removes the folder. */
  close(): Promise<void> {
    return this.processes.close()
  }

  /** The jars from Maven log with slf4j-simple, distributions and builds with Log4j 2. */
  private loggingFlags(level: string): string[] {
    const file = join(this.folder, `log4j2-${level}.properties`)
    const quieter = level === 'info' ? TALKATIVE : []
    const log4j = [
      'appender.out.type=Console',
      'appender.out.name=out',
      'appender.out.layout.type=PatternLayout',
      'appender.out.layout.pattern=%d{HH:mm:ss.SSS} %p %c{1} - %m%n',
      `rootLogger=${level},out`,
      ...quieter.flatMap((name, index) => [`logger.l${index}.name=${name}`, `logger.l${index}.level=warn`]),
    ]
    if (!existsSync(file)) writeFileSync(file, log4j.join('\n'))
    const simple = [
      `defaultLogLevel=${level}`,
      'showDateTime=true',
      'dateTimeFormat=HH:mm:ss.SSS',
      'showThreadName=false',
      'showShortLogName=true',
      ...quieter.map(name => `log.${name}=warn`),
    ]
    return [`-Dlog4j2.configurationFile=${file}`, ...simple.map(setting => `-Dorg.slf4j.simpleLogger.${setting}`)]
  }
}
