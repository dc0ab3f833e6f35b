/** Real brokers on loopback as an operator would have them: with racks, TLS, logins and a dynamic min ISR. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { JvmGroup, LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { findKafka } from '../../../src/backend/kafka/jvm/kafka-install.ts'
import { KafkaServer, type Settings } from '../../../src/backend/kafka/jvm/kafka-server.ts'
import { openKafka } from '../../../src/backend/kafka/jvm/open-kafka.ts'
import { reservePorts } from '../../../src/backend/kafka/jvm/reserve-ports.ts'
import { BrokerConnection } from '../../../src/backend/running/broker-connection.ts'
import { ProducerIdAliases } from '../../../src/backend/running/producer-ids.ts'
import { RequestGuard } from '../../../src/backend/running/request-guard.ts'
import { cacheFolder } from '../../../src/base/files/cache-folder.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'

const MAX_WAIT_MS = 240_000
const BROKER_RESOURCE = 4
const SCRAM = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const SECURITY = 'org.apache.kafka.common.security'
const RACKS = ['north', 'south', 'west']

export interface RealClusterOptions {
  /** @default 3 */
  readonly nodes?: 1 | 3
  readonly version?: string
  /** With it, the user `admin` may do everything, and the user `guest` only what an ACL allows. */
  readonly hasAuthorizer?: boolean
}

export type RealCluster = Awaited<ReturnType<typeof startRealCluster>>

/** The fixture prepares its own brokers, which takes requests that the product must never send. */
class AllowAll extends RequestGuard {
  override check(): void {}
}

/** Writes NAME.crt, NAME.key, and NAME.pem with both. */
function writeCertificate(folder: string, name: string): void {
  const args =
    `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} ` +
    `-addext subjectAltName=IP:${LOOPBACK} -keyout ${name}.key -out ${name}.crt`
  execFileSync('openssl', args.split(' '), { cwd: folder, stdio: 'pipe' })
  const parts = ['key', 'crt'].map(ending => readFileSync(join(folder, `${name}.${ending}`), 'utf8'))
  writeFileSync(join(folder, `${name}.pem`), parts.join(''))
}

function securitySettings(folder: string, password: string, hasAuthorizer: boolean): Settings {
  const users = `user_admin="${password}" user_guest="${password}"`
  return {
    'listener.security.protocol.map': 'LOGIN:SASL_SSL,MUTUAL:SSL,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name': 'INTERNAL',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(folder, 'broker.pem'),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': join(folder, 'client.crt'),
    'listener.name.mutual.ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': ['PLAIN', ...SCRAM].join(),
    'listener.name.login.plain.sasl.jaas.config': `${SECURITY}.plain.PlainLoginModule required ${users};`,
    'listener.name.login.scram-sha-256.sasl.jaas.config': `${SECURITY}.scram.ScramLoginModule required;`,
    'listener.name.login.scram-sha-512.sasl.jaas.config': `${SECURITY}.scram.ScramLoginModule required;`,
    ...(hasAuthorizer && {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:admin;User:CN=client',
    }),
  }
}

/** Maven serves the tools in a jar of their own, which the servers do not need. */
function toolsJar(version: string): string {
  const folder = join(cacheFolder(), 'kafka-tools')
  const jar = join(folder, `kafka-tools-${version}.jar`)
  const copy = ['dependency:copy', `-Dartifact=org.apache.kafka:kafka-tools:${version}`, `-DoutputDirectory=${folder}`]
  if (!existsSync(jar)) execFileSync('mvn', ['--quiet', '--batch-mode', ...copy], { cwd: cacheFolder() })
  return jar
}

/** The nodes 1, 2 and 3 are brokers and controllers, in the racks north, south and west. Call `close` afterwards. */
export async function startRealCluster({ nodes = 3, version, hasAuthorizer = false }: RealClusterOptions = {}) {
  // An archive of classes costs a start of its own, which a single use of another version does not repay.
  const group = await (version === undefined ? openKafka() : JvmGroup.open(findKafka({ version })))
  const { folder } = group
  const password = randomBytes(12).toString('hex')
  const ids = [1, 2, 3].slice(0, nodes)
  const listeners = ['LOGIN', 'MUTUAL', 'INTERNAL', 'CONTROLLER']
  const ports = await reservePorts(nodes * listeners.length)
  const portOf = (id: number, name: string): number => ports[(id - 1) * listeners.length + listeners.indexOf(name)]!
  const addresses = (name: string): string => ids.map(id => `${LOOPBACK}:${portOf(id, name)}`).join()
  const minIsr = Math.min(2, nodes)
  const servers = ids.map(id => {
    const urls = listeners.map(name => `${name}://${LOOPBACK}:${portOf(id, name)}`)
    const settings = {
      'node.id': id,
      'process.roles': 'broker,controller',
      'broker.rack': RACKS[id - 1]!,
      listeners: urls.join(),
      'advertised.listeners': urls.slice(0, -1).join(),
      'controller.quorum.voters': ids.map(voter => `${voter}@${LOOPBACK}:${portOf(voter, 'CONTROLLER')}`).join(),
      'default.replication.factor': nodes,
      'offsets.topic.replication.factor': nodes,
      'offsets.topic.num.partitions': 2,
      'transaction.state.log.replication.factor': nodes,
      'transaction.state.log.min.isr': minIsr,
      'transaction.state.log.num.partitions': 2,
      'group.initial.rebalance.delay.ms': 0,
      ...securitySettings(folder, password, hasAuthorizer),
    }
    const formatFlags = SCRAM.flatMap(name => ['--add-scram', `${name}=[name=admin,password=${password}]`])
    return new KafkaServer(group, { settings, formatFlags })
  })

  /** Sends any request as a super user. */
  const ask: BrokerConnection['ask'] = async (apiKey, body) => {
    const address = { host: LOOPBACK, port: portOf(1, 'INTERNAL') }
    const connection = new BrokerConnection(address, { guard: new AllowAll(), primitives: new ProducerIdAliases() })
    return (await connection.ready).ask(apiKey, body).finally(() => connection.destroy())
  }

  async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    for (const end = Date.now() + MAX_WAIT_MS; !(await holds()); await sleep(100)) {
      const failed = servers.find(server => !server.isRunning) ?? (Date.now() > end ? servers[0] : undefined)
      if (failed !== undefined) throw new Error(`waited in vain until ${what}:\n${failed.log.slice(-30).join('\n')}`)
    }
  }

  async function start(some: readonly KafkaServer[]): Promise<void> {
    for (const server of some) {
      server.log.length = 0
      server.start()
    }
    await until('the brokers run', () => some.every(({ log }) => log.some(line => line.includes('Server started'))))
    const metadata = { topics: [], allowAutoTopicCreation: false }
    await until('all are listed', async () => (await ask(ApiKey.Metadata, metadata)).brokers.length === nodes)
  }

  let files = 0
  /** Writes a file for `--command-config` that differs from `commandConfig` in these settings. */
  function configWith(changes: Settings = {}, login: { username?: string; password?: string } = {}): string {
    const module = SCRAM.includes(String(changes['sasl.mechanism'])) ? 'scram.Scram' : 'plain.Plain'
    const options = `username="${login.username ?? 'admin'}" password="${login.password ?? password}"`
    const settings = {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config': `${SECURITY}.${module}LoginModule required ${options};`,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': join(folder, 'broker.crt'),
      ...changes,
    }
    const file = join(folder, `client-${++files}.properties`)
    const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`)
    writeFileSync(file, lines.join(''))
    return file
  }

  try {
    for (const name of ['broker', 'client']) writeCertificate(folder, name)
    for (const server of servers) await server.format()
    await start(servers)
    const configs = [{ name: 'min.insync.replicas', configOperation: 0, value: String(minIsr) }]
    const resources = [{ resourceType: BROKER_RESOURCE, resourceName: '', configs }]
    const { responses } = await ask(ApiKey.IncrementalAlterConfigs, { resources, validateOnly: false })
    if (responses[0]!.errorCode !== 0) throw new Error(`the min ISR was refused: ${responses[0]!.errorMessage}`)
  } catch (error) {
    await group.close()
    throw error
  }
  const commandConfig = configWith()
  return {
    /** The listeners with SASL_SSL. */
    bootstrapServer: addresses('LOGIN'),
    /** The listeners that want the certificate client.pem. */
    mutualServer: addresses('MUTUAL'),
    /** The listeners without TLS and login. */
    plaintextServer: addresses('INTERNAL'),
    commandConfig,
    password,
    /** Holds the certificates. */
    folder,
    configWith,
    ask,
    until,
    /** Runs the class of one of Kafka's tools, and returns what it prints. */
    async tool(main: string, ...args: readonly string[]): Promise<string> {
      const lines: string[] = []
      const { reason } = await group.start({
        main: [main, '--bootstrap-server', addresses('LOGIN'), '--command-config', commandConfig, ...args],
        classes: [toolsJar(group.kafka.version)],
        onLine: line => void lines.push(`${line}\n`),
      }).ended
      if (reason !== 'exit code 0') throw new Error(`${main} ended with ${reason}:\n${lines.join('')}`)
      return lines.join('')
    },
    kill: (nodeId: number) => servers[nodeId - 1]!.stop('SIGKILL'),
    /** Kills the node, and resolves when it is back. */
    async restart(nodeId: number): Promise<void> {
      await servers[nodeId - 1]!.stop('SIGKILL')
      await start([servers[nodeId - 1]!])
    },
    close: () => group.close(),
  }
}
