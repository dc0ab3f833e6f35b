/**
 * The settings of a simulated server as in Kafka's server.properties, and the other way round: the effect of a changed
 * setting. Most fields of ServerConfig are named like the setting, in camel case.
 */
import { BROKER_CONFIGS } from './broker-configs.ts'
import {
  BROKER_PORT,
  type ClusterConfig,
  CONTROLLER_PORT,
  controllersOf,
  DEFAULT_SERVER_CONFIG,
  ensembleOf,
  type ServerConfig,
  type ServerSpec,
} from '../cluster.ts'
import { configNumber } from './config-key.ts'
import { DEFAULT_SHARE_SETTINGS, shareSettings } from '../share.ts'
import { TOPIC_CONFIGS } from '../topic.ts'
import { ZOOKEEPER_MODE_CONFIGS } from './zookeeper-mode-configs.ts'
import { ZOOKEEPER_CLIENT_PORT, ZOOKEEPER_SETTING_NAMES, type ZooKeeperSettings } from '../zookeeper.ts'

/** Fields with another name or unit than the setting. The value of a field is `factor` times that of the setting. */
const RENAMED: Readonly<Record<string, readonly [name: string, factor: number]>> = {
  leaderImbalanceCheckIntervalMs: ['leader.imbalance.check.interval.seconds', 1_000],
  logCleanerMinCleanablePercent: ['log.cleaner.min.cleanable.ratio', 100],
  offsetCommitTimeoutMs: ['offsets.commit.timeout.ms', 1],
  offsetsRetentionMs: ['offsets.retention.minutes', 60_000],
}
/** Fields that DEFAULT_SERVER_CONFIG lacks. */
const OPTIONAL: readonly (keyof ServerConfig)[] = [
  'autoCreateTopicsEnable',
  'controllerQuotaWindowNum',
  'controllerQuotaWindowSizeSeconds',
  'groupConsumerAssignmentIntervalMs',
  'groupConsumerMaxSize',
  'logDirFailureTimeoutMs',
  'logFlushIntervalMessages',
  'logFlushIntervalMs',
  'logFlushSchedulerIntervalMs',
  'maxConnectionCreationRate',
  'maxIncrementalFetchSessionCacheSlots',
  'offsetMetadataMaxBytes',
  'quotaWindowNum',
  'quotaWindowSizeSeconds',
]
/** Defaults that Kafka has in hours. */
const DEFAULT_TIMES: Readonly<Record<string, string>> = { 'log.retention.ms': '604800000', 'log.roll.ms': '604800000' }
const UNLIMITED = '9223372036854775807'

interface Field {
  readonly field: string
  readonly name: string
  readonly factor: number
}

function fieldOf(field: string): Field[] {
  const dotted = field.replaceAll(/[A-Z]/g, letter => `.${letter.toLowerCase()}`)
  const [name, factor] = RENAMED[field] ?? [field.startsWith('quorum') ? `controller.${dotted}` : dotted, 1]
  return BROKER_CONFIGS.has(name) ? [{ field, name, factor }] : []
}

const SERVER_FIELDS = [...Object.keys(DEFAULT_SERVER_CONFIG), ...OPTIONAL].flatMap(fieldOf)
const SHARE_FIELDS = Object.keys(DEFAULT_SHARE_SETTINGS).flatMap(fieldOf)

/** The settings that differ from Kafka's defaults, apart from those of a single server. */
export function changedSettings(server: ServerConfig): Map<string, string> {
  const settings: Record<string, unknown> = { ...shareSettings(server), autoCreateTopicsEnable: false, ...server }
  const changed = new Map<string, string>()
  for (const { field, name, factor } of [...SERVER_FIELDS, ...SHARE_FIELDS]) {
    const value = settings[field]
    if (value === undefined) continue
    const text = typeof value === 'number' ? shownNumber(value, factor) : String(value)
    if (text !== (DEFAULT_TIMES[name] ?? BROKER_CONFIGS.get(name)!.standard)) changed.set(name, text)
  }
  return changed
}

/** Those of `changedSettings` that Kafka 3.9 has, and the changed ones that only it has. */
export function changedZooKeeperModeSettings(server: ServerConfig): Map<string, string> {
  const { brokers } = ZOOKEEPER_MODE_CONFIGS
  const changed = new Map([...changedSettings(server)].filter(([name]) => brokers.has(name)))
  for (const [field, name] of Object.entries(ZOOKEEPER_SETTING_NAMES)) {
    const value = server.zookeeper?.[field as keyof ZooKeeperSettings]
    if (value !== undefined && String(value) !== brokers.get(name)!.standard) changed.set(name, String(value))
  }
  return changed
}

function shownNumber(value: number, factor: number): string {
  return value === Number.MAX_SAFE_INTEGER ? UNLIMITED : String(value / factor)
}

function kraftProperties(cluster: ClusterConfig, roles: ServerSpec['roles']): Map<string, string> {
  const voters = controllersOf(cluster).map(voter => `${voter.nodeId}@${voter.host}:${CONTROLLER_PORT}`)
  const properties = changedSettings(cluster.server)
    .set('process.roles', roles.join(','))
    .set('controller.listener.names', 'CONTROLLER')
    .set('controller.quorum.voters', voters.join(','))
  // A share group gets its new assignment at once.
  return properties.set('group.share.assignment.interval.ms', '0')
}

function zookeeperProperties(cluster: ClusterConfig): Map<string, string> {
  const ensemble = ensembleOf(cluster).map(({ host }) => `${host}:${ZOOKEEPER_CLIENT_PORT}`)
  return changedZooKeeperModeSettings(cluster.server).set('zookeeper.connect', ensemble.join(','))
}

export function serverProperties(
  cluster: ClusterConfig,
  { nodeId, host, roles, rack }: ServerSpec,
  logDirs: readonly string[],
): Map<string, string> {
  const controllerListener = roles.includes('controller') ? `,CONTROLLER://:${CONTROLLER_PORT}` : ''
  const properties = (cluster.metadata === 'zookeeper' ? zookeeperProperties(cluster) : kraftProperties(cluster, roles))
    .set('node.id', String(nodeId))
    .set('broker.id', String(nodeId))
    .set('listeners', `PLAINTEXT://:${BROKER_PORT}${controllerListener}`)
    .set('advertised.listeners', `PLAINTEXT://${host}:${BROKER_PORT}`)
    .set('log.dirs', logDirs.join(','))
  if (rack !== null) properties.set('broker.rack', rack)
  if (cluster.server.rackAwareReplicaSelector)
    properties.set('replica.selector.class', 'org.apache.kafka.common.replica.RackAwareReplicaSelector')
  return properties
}

/**
 * Broker settings that are the defaults of topic settings. LIVE_FIELDS leaves them out, because a change of them takes
 * effect through the configuration of each topic.
 */
const TOPIC_DEFAULTS: ReadonlySet<string | undefined> = new Set(
  Object.values(TOPIC_CONFIGS).map(({ broker }) => broker),
)
const LIVE_FIELDS: ReadonlyMap<string, Field> = new Map(
  SERVER_FIELDS.filter(({ name }) => BROKER_CONFIGS.get(name)!.scope !== undefined && !TOPIC_DEFAULTS.has(name)).map(
    field => [field.name, field],
  ),
)

/**
 * The fields that these valid settings change while a broker runs. Skips the defaults of topics, which take effect
 * elsewhere, and settings that change nothing in a running broker of the simulation.
 */
export function liveSettings(settings: ReadonlyMap<string, string>): Partial<ServerConfig> {
  const changed: Record<string, unknown> = {}
  for (const [name, text] of settings) {
    const known = LIVE_FIELDS.get(name)
    if (known === undefined) continue
    const isFlag = BROKER_CONFIGS.get(name)!.type === 'boolean'
    changed[known.field] = isFlag ? text.trim().toLowerCase() === 'true' : configNumber(text) * known.factor
  }
  return changed as Partial<ServerConfig>
}
