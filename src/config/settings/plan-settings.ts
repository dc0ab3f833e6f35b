/** The settings of a plan's brokers, topics and clients, under Kafka's names and beside Kafka's defaults. */
import { BROKER_CONFIGS } from './broker-configs.ts'
import {
  DEFAULT_ADMIN_CONFIG,
  DEFAULT_CONSUMER_CONFIG,
  DEFAULT_PRODUCER_CONFIG,
  DEFAULT_SHARE_CONSUMER_CONFIG,
  type ProducerConfig,
} from '../client.ts'
import { isIdempotent } from '../client-problems.ts'
import { type ClusterConfig, DEFAULT_SERVER_CONFIG, type ServerConfig } from '../cluster.ts'
import { type GivenSettings, isGivenFor } from '../given-settings.ts'
import { dotted, settingOfField } from './server-settings.ts'
import { DEFAULT_SHARE_SETTINGS } from '../share.ts'
import { TOPIC_CONFIGS } from '../topic.ts'
import type { ClientSpec, TopicSpec } from '../workload.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from '../zookeeper.ts'

export interface Configured {
  readonly cluster: ClusterConfig
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
}

/** One setting of the brokers, of a topic or of a client. */
export interface PlanSetting {
  readonly name: string
  /** Times are numbers of milliseconds, whatever unit Kafka takes. */
  readonly value: unknown
  /** Undefined: the default applies when the field is absent. */
  readonly standard: unknown
  /** It is a time below its default. */
  readonly isShortened: boolean
  /** The user's definition has it. */
  readonly isGiven: boolean
  /** Value and default as a user of Kafka would write them. */
  texts(): readonly [value: string, standard: string]
}

type Change = (setting: PlanSetting) => unknown
type Fields = { readonly [field: string]: unknown }
type Naming = { readonly name: string; readonly text?: (value: unknown) => string }

/** These say what the cluster and the application are. With their defaults, a plan would be about something else. */
const FIXED: ReadonlySet<string> = new Set([
  'clientId',
  'bootstrapServers',
  'groupId',
  'transactionalId',
  'autoOffsetReset',
  'enableAutoCommit',
  'isolationLevel',
  'readReplica',
  'refreshesAfterTimeout',
  'shareAcknowledgementMode',
  'shareAutoOffsetReset',
  'shareIsolationLevel',
  'autoCreateTopicsEnable',
  'metadataVersion',
])
/** Faults name the partitions of internal topics, and their replicas must fit the number of brokers. */
const OF_TOPOLOGY = /(?:NumPartitions|ReplicationFactor|MinIsr)$/

const CLIENT_DEFAULTS: Fields = {
  ...DEFAULT_ADMIN_CONFIG,
  ...DEFAULT_SHARE_CONSUMER_CONFIG,
  ...DEFAULT_CONSUMER_CONFIG,
  ...DEFAULT_PRODUCER_CONFIG,
}
const KAFKA_3_9: Partial<ServerConfig> = { transactionVersion: 1, eligibleLeaderReplicasEnable: false }
const MAX_IDEMPOTENT_IN_FLIGHT = 5

const isTime = (field: string): boolean => /Ms$|\.ms$/.test(field)
const plainText = (value: unknown): string => (value === null ? 'none' : String(value))

/** Replaces each setting that differs from its default by what `change` returns for it. */
export function mapSettings<P extends Configured>(plan: P, change: Change, given: GivenSettings = {}): P {
  return {
    ...plan,
    cluster: { ...plan.cluster, server: mapServer(plan.cluster, change, given) },
    topics: plan.topics.map(topic => mapTopic(topic, change, given)),
    clients: plan.clients.map(client => mapClient(client, change, given)),
  }
}

/** A name occurs once for each place that has the setting. */
export function changedSettingsOf(plan: Configured, given?: GivenSettings): PlanSetting[] {
  const settings: PlanSetting[] = []
  mapSettings(plan, setting => settings.push(setting), given)
  return settings
}

/** Those that count only once the others have their defaults, as `enable.idempotence=false` beside `acks=1`. */
export const hiddenSettingsOf = (plan: Configured): PlanSetting[] =>
  changedSettingsOf(mapSettings(plan, ({ standard }) => standard))

function mapFields<C extends object>(
  config: C,
  { defaults, given }: { readonly defaults: object; readonly given: object | undefined },
  namingOf: (field: string) => Naming | undefined,
  change: Change,
): C {
  const entries = Object.entries(config).flatMap(([field, value]: [string, unknown]) => {
    const standard = (defaults as Fields)[field]
    const naming = FIXED.has(field) || OF_TOPOLOGY.test(field) ? undefined : namingOf(field)
    if (naming === undefined || value === undefined || String(value) === String(standard)) return [[field, value]]
    const { name, text = plainText } = naming
    const changed = change({
      name,
      value,
      standard,
      isShortened: isTime(field) && Number(value) > 0 && Number(value) < Number(standard),
      isGiven: given !== undefined && field in given,
      texts: () => [
        text(value),
        standard === undefined ? (BROKER_CONFIGS.get(name)?.standard ?? 'not set') : text(standard),
      ],
    })
    return changed === undefined ? [] : [[field, changed]]
  })
  return Object.fromEntries(entries) as C
}

function mapServer({ server, metadata }: ClusterConfig, change: Change, given: GivenSettings): ServerConfig {
  const map = <C extends object>(config: C, defaults: object, own: object | undefined, prefix = ''): C => {
    // Kafka has no setting for some of its times. A field whose default is 0 models the disk.
    const isFixedTime = (field: string): boolean => isTime(field) && Number((defaults as Fields)[field]) > 0
    const namingOf = (field: string): Naming | undefined =>
      settingOfField(field) ?? (isFixedTime(field) ? { name: prefix + dotted(field) } : undefined)
    return mapFields(config, { defaults, given: own }, namingOf, change)
  }
  const { share, zookeeper } = server
  return {
    ...map(server, { ...DEFAULT_SERVER_CONFIG, ...(metadata === 'zookeeper' && KAFKA_3_9) }, given.server),
    ...(share && { share: map(share, DEFAULT_SHARE_SETTINGS, given.server?.share) }),
    ...(zookeeper && { zookeeper: map(zookeeper, DEFAULT_ZOOKEEPER_SETTINGS, given.server?.zookeeper, 'zookeeper.') }),
  }
}

function mapTopic(topic: TopicSpec, change: Change, given: GivenSettings): TopicSpec {
  const configs = Object.entries(topic.configs).map(([name, text]) => {
    const standard = TOPIC_CONFIGS[name]?.standard
    if (standard == null || text === standard) return [name, text]
    const isShortened = isTime(name) && Number(text) > 0 && Number(text) < Number(standard)
    const isGiven = isGivenFor(given, topic.name, name)
    const value = isShortened ? Number(text) : text
    return [name, String(change({ name, value, standard, isShortened, isGiven, texts: () => [text, standard] }))]
  })
  return { ...topic, configs: Object.fromEntries(configs) }
}

/** As in Kafka, some settings switch idempotence off. It is a setting of its own only without them. */
function clientNaming(field: string, config: Partial<ProducerConfig>): Naming | undefined {
  const allowsIdempotence =
    isIdempotent(config) && (config.maxInFlightRequestsPerConnection ?? 0) <= MAX_IDEMPOTENT_IN_FLIGHT
  if (!(field in CLIENT_DEFAULTS) || (field === 'enableIdempotence' && !allowsIdempotence)) return undefined
  return field === 'acks'
    ? { name: field, text: acks => (acks === -1 ? 'all' : String(acks)) }
    : { name: dotted(field) }
}

function mapClient(client: ClientSpec, change: Change, given: GivenSettings): ClientSpec {
  const known = { defaults: CLIENT_DEFAULTS, given: given.clients?.[client.host] }
  const map = <C extends object>(config: C): C => mapFields(config, known, field => clientNaming(field, config), change)
  // Some fields of a client repeat a setting for the checkers, and must change with it.
  const repeating = <C extends object>(spec: C, names: Readonly<Record<string, string>>, defaults: object): C =>
    mapFields(
      spec,
      { defaults, given: undefined },
      field => (names[field] ? { name: names[field] } : undefined),
      change,
    )
  if (client.kind === 'share') {
    const { groupShareRecordLockDurationMs: lockMs, groupShareDeliveryCountLimit: deliveryLimit } =
      DEFAULT_SHARE_SETTINGS
    const names = { lockMs: 'group.share.record.lock.duration.ms', deliveryLimit: 'group.share.delivery.count.limit' }
    return { ...repeating(client, names, { lockMs, deliveryLimit }), config: map(client.config) }
  }
  if (client.kind !== 'app') return { ...client, config: map(client.config) }
  const session = `${client.consumer.groupProtocol === 'consumer' ? 'group.consumer.' : ''}session.timeout.ms`
  const defaults = { groupSessionTimeoutMs: DEFAULT_CONSUMER_CONFIG.sessionTimeoutMs }
  return {
    ...repeating(client, { groupSessionTimeoutMs: session }, defaults),
    config: map(client.config),
    producer: map(client.producer),
    consumer: map(client.consumer),
  }
}
