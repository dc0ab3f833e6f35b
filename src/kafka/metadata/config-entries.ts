/**
 * The settings of topics, groups and brokers with the places that set them, for DescribeConfigs and CreateTopics
 * (ConfigHelper, KafkaConfigSchema). Of several places that set the same, the first counts; Kafka calls all of them
 * synonyms.
 */
import { BROKER_CONFIGS, type BrokerConfigKey } from '../../config/settings/broker-configs.ts'
import {
  type ConfigKey,
  type ConfigType,
  configValueProblem,
  shownConfigValue,
} from '../../config/settings/config-key.ts'
import { CLIENT_METRICS_CONFIGS, GROUP_CONFIGS } from '../../config/settings/group-configs.ts'
import { TOPIC_CONFIGS, type TopicConfig, type TopicConfigKey } from '../../config/topic.ts'
import { CLUSTER_DEFAULT } from './effective-config.ts'
import { BROKER_RESOURCE, type MetadataImage, resourceKey } from './metadata-image.ts'

/** Ids of ConfigSource and ConfigType (DescribeConfigsResponse). */
export const ConfigSource = {
  Topic: 1,
  Broker: 2,
  ClusterDefault: 3,
  Static: 4,
  Standard: 5,
  Logger: 6,
  ClientMetrics: 7,
  Group: 8,
} as const
const UNKNOWN_TYPE = 0
const TYPES: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

export interface ConfigSynonym {
  readonly name: string
  readonly value: string | null
  readonly source: number
}

export interface ConfigEntry {
  readonly name: string
  readonly value: string | null
  readonly readOnly: boolean
  readonly configSource: number
  readonly isSensitive: boolean
  readonly synonyms: readonly ConfigSynonym[]
  readonly configType: number
  readonly documentation?: null
}

/** Settings that mean the same in other units (DynamicBrokerConfig#brokerConfigSynonyms). */
const UNITS: Readonly<Record<string, readonly string[]>> = {
  'log.roll.ms': ['log.roll.ms', 'log.roll.hours'],
  'log.roll.jitter.ms': ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  'log.retention.ms': ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
  'log.flush.interval.ms': ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'],
}
/** KafkaConfig does not define these, so that a description has them only where they are set. */
const UNDEFINED: readonly string[] = [
  'follower.replication.throttled.rate',
  'leader.replication.throttled.rate',
  'replica.alter.log.dirs.io.max.bytes.per.second',
]

const isSensitive = (key: ConfigKey | undefined): boolean => key === undefined || key.type === 'password'

/** The settings that a version of Kafka has. */
export interface ConfigSchema {
  readonly topics: Readonly<Record<string, TopicConfigKey>>
  readonly brokers: ReadonlyMap<string, BrokerConfigKey>
}

const NEWEST_SCHEMA: ConfigSchema = { topics: TOPIC_CONFIGS, brokers: BROKER_CONFIGS }

export class ServerConfigs {
  private readonly schema: ConfigSchema
  private readonly places: readonly (readonly [source: number, settings: ReadonlyMap<string, string>])[]
  private readonly clusterWide: ReadonlyMap<string, string>

  /** `properties`: those of server.properties. */
  constructor(image: MetadataImage, nodeId: number, properties: ReadonlyMap<string, string>, schema = NEWEST_SCHEMA) {
    this.schema = schema
    const dynamic = (name: string): ReadonlyMap<string, string> =>
      image.configs.get(resourceKey(BROKER_RESOURCE, name)) ?? new Map()
    this.clusterWide = dynamic(CLUSTER_DEFAULT)
    this.places = [
      [ConfigSource.Broker, dynamic(String(nodeId))],
      [ConfigSource.ClusterDefault, this.clusterWide],
      [ConfigSource.Static, properties],
    ]
  }

  /** All settings of the broker. */
  entries(): ConfigEntry[] {
    const set = this.places.flatMap(([, settings]) => [...settings.keys()])
    const defined = [...this.schema.brokers.keys()].filter(name => !UNDEFINED.includes(name))
    return [...new Set([...defined, ...set])].map(name => this.entry(name, this.synonyms(name)))
  }

  /** The settings that are set for the whole cluster. */
  clusterWideEntries(): ConfigEntry[] {
    return [...this.clusterWide.keys()].map(name =>
      this.entry(
        name,
        this.synonyms(name).filter(({ source }) => source === ConfigSource.ClusterDefault),
      ),
    )
  }

  /** All settings of a topic. `own`: those that are set for it. */
  topicEntries(own: ReadonlyMap<string, string>): ConfigEntry[] {
    return Object.entries(this.schema.topics).map(([name, key]) => {
      const inherited = key.broker === undefined ? [] : this.synonyms(key.broker)
      return ownedEntry(name, key, { own: own.get(name), source: ConfigSource.Topic, inherited })
    })
  }

  /** All settings of a group. `own`: those that are set for it. */
  groupEntries(own: ReadonlyMap<string, string>): ConfigEntry[] {
    return Object.entries(GROUP_CONFIGS).map(([name, key]) => {
      const standard = { name, value: key.standard, source: ConfigSource.Standard }
      const inherited = key.isBrokerWide ? this.synonyms(`group.${name}`) : [standard]
      return ownedEntry(name, key, { own: own.get(name), source: ConfigSource.Group, inherited })
    })
  }

  private entry(name: string, synonyms: readonly ConfigSynonym[]): ConfigEntry {
    const key = this.schema.brokers.get(name)
    const text = synonyms[0]?.value ?? key?.standard ?? null
    return {
      name,
      value: key === undefined || key.type === 'password' || text === null ? null : shown(key, text),
      readOnly: key?.scope === undefined,
      configSource: synonyms[0]?.source ?? ConfigSource.Standard,
      isSensitive: isSensitive(key),
      synonyms,
      configType: key === undefined ? UNKNOWN_TYPE : TYPES[key.type],
      documentation: null,
    }
  }

  private synonyms(name: string): ConfigSynonym[] {
    const names = UNITS[name] ?? [name]
    const hidden = isSensitive(this.schema.brokers.get(name))
    const found: ConfigSynonym[] = []
    const add = (synonym: string, value: string | null | undefined, source: number): void => {
      if (value !== undefined && value !== null) found.push({ name: synonym, value: hidden ? null : value, source })
    }
    for (const [source, settings] of this.places)
      for (const synonym of names) add(synonym, settings.get(synonym), source)
    for (const synonym of names) add(synonym, this.schema.brokers.get(synonym)?.standard, ConfigSource.Standard)
    // A setting in another unit counts only behind the setting itself.
    const first = found.findIndex(synonym => synonym.name === name)
    return first < 0 ? [] : found.slice(first)
  }
}

export function clientMetricsEntries(own: ReadonlyMap<string, string>): ConfigEntry[] {
  return Object.entries(CLIENT_METRICS_CONFIGS).map(([name, key]) =>
    ownedEntry(name, key, { own: own.get(name), source: ConfigSource.ClientMetrics, inherited: [] }),
  )
}

interface Places {
  /** The value that is set for the topic or group itself. */
  readonly own: string | undefined
  readonly source: number
  readonly inherited: readonly ConfigSynonym[]
}

/** A setting of a topic or group. */
function ownedEntry(name: string, key: ConfigKey, { own, source, inherited }: Places): ConfigEntry {
  const value = shown(key, own ?? inherited[0]?.value ?? key.standard!)
  const synonyms = own === undefined ? inherited : [{ name, value, source }, ...inherited]
  return {
    name,
    value,
    readOnly: false,
    configSource: synonyms[0]?.source ?? ConfigSource.Standard,
    isSensitive: false,
    synonyms,
    configType: TYPES[key.type],
    documentation: null,
  }
}

const shown = (key: ConfigKey, text: string): string =>
  configValueProblem(key, text) === undefined ? shownConfigValue(key, text) : text

/** Settings of topics that the simulation did not have from the start. */
const LATER_FIELDS: readonly (keyof TopicConfig)[] = ['messageTimestampBeforeMaxMs', 'messageTimestampAfterMaxMs']

/** Name and value of the settings that responses in older plans have. See `hasExactResponses`. */
export function simulatedTopicConfigs(effective: TopicConfig): [name: string, value: string, type: string][] {
  return Object.entries(TOPIC_CONFIGS).flatMap(([name, { field }]) => {
    if (field === undefined || LATER_FIELDS.includes(field)) return []
    return [[name, String(effective[field]), typeof effective[field]]]
  })
}
