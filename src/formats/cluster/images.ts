/** The images of Kafka: how each turns variables into settings, and which settings it starts from. */
import { releaseIn, releaseOfConfluent } from './releases.ts'

type Settings = Readonly<Record<string, string>>

export interface KafkaImage {
  readonly prefix: string
  /** The settings of the file that the variables are written into. Undefined: they are not known. */
  readonly shipped: Settings | undefined
  /** The settings that apply only if there is neither a variable nor a mounted file. */
  readonly unconfigured?: Settings
  /** Further variables, with their settings. They win over those with the prefix. */
  readonly aliases?: Settings
  /** Where a mounted server.properties is looked for, and whether the variables apply to it. */
  readonly mounted?: { readonly folder: string; readonly takesVariables: boolean }
  /** The folder of the logs, if no setting gives one. Absent: it is not known. */
  readonly logs?: string
  readonly release: (tag: string) => string | undefined
}

export const DEFAULT_LOGS = '/tmp/kafka-logs'

/** What the server.properties of Kafka's download changes, as far as it matters. */
export const SAMPLE_SETTINGS: Settings = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}

const SINGLE_NODE: Settings = {
  ...SAMPLE_SETTINGS,
  'process.roles': 'broker,controller',
  'node.id': '1',
  'controller.quorum.voters': '1@localhost:9093',
}

export const variableOfSetting = (prefix: string, name: string): string =>
  prefix + name.replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_').toUpperCase()

export const settingOfVariable = (prefix: string, variable: string): string =>
  variable
    .slice(prefix.length)
    .toLowerCase()
    .replace(/_{1,3}/g, signs => '._-'[signs.length - 1]!)

/** Bitnami's images take these, and no other setting that matters, without `CFG_`. */
const OLD_BITNAMI_NAMES = [
  'broker.id',
  'node.id',
  'controller.quorum.voters',
  'process.roles',
  'default.replication.factor',
  'log.flush.interval.messages',
  'log.flush.interval.ms',
  'log.message.format.version',
  'num.partitions',
  'offsets.topic.replication.factor',
  'transaction.state.log.min.isr',
  'transaction.state.log.replication.factor',
  'zookeeper.connect',
]

/** Bitnami also has tags with only the major version. */
const LAST_OF_MAJOR: Settings = { 1: '1.1', 2: '2.8', 3: '3.9' }

const BITNAMI: KafkaImage = {
  prefix: 'KAFKA_CFG_',
  shipped: SAMPLE_SETTINGS,
  aliases: {
    ...Object.fromEntries(OLD_BITNAMI_NAMES.map(name => [variableOfSetting('KAFKA_', name), name])),
    KAFKA_INITIAL_CONTROLLERS: 'initial.controllers',
  },
  mounted: { folder: '/bitnami/kafka/config', takesVariables: false },
  logs: '/bitnami/kafka/data',
  release: tag => releaseIn(tag) ?? LAST_OF_MAJOR[/^(\d)(?:-|$)/.exec(tag)?.[1] ?? ''],
}

/** As in `0.45.0-kafka-3.9.0`, or after the version of Scala: `2.13-2.8.1`. */
const releaseAtEnd = (tag: string): string | undefined => releaseIn(/(?:kafka|^2\.1\d)-(.*)/.exec(tag)?.[1] ?? '')

const IMAGES: readonly (readonly [name: RegExp, image: KafkaImage])[] = [
  [
    /(?:^|\/)apache\/kafka(?:-native)?$/,
    {
      prefix: 'KAFKA_',
      shipped: {},
      unconfigured: SINGLE_NODE,
      mounted: { folder: '/mnt/shared/config', takesVariables: true },
      logs: DEFAULT_LOGS,
      release: releaseIn,
    },
  ],
  [
    /(?:^|\/)cp-(?:kafka|server|enterprise-kafka)$/,
    { prefix: 'KAFKA_', shipped: {}, logs: '/var/lib/kafka/data', release: releaseOfConfluent },
  ],
  [/(?:^|\/)confluent-local$/, { prefix: 'KAFKA_', shipped: SINGLE_NODE, release: releaseOfConfluent }],
  [/(?:^|\/)(?:bitnami\w*|soldevelo)\/kafka$/, BITNAMI],
  [
    /(?:^|\/)wurstmeister\/kafka$/,
    { prefix: 'KAFKA_', shipped: SAMPLE_SETTINGS, release: tag => releaseAtEnd(tag) ?? releaseIn(tag) },
  ],
  [
    /(?:^|\/)debezium\/kafka$/,
    {
      prefix: 'KAFKA_',
      shipped: SAMPLE_SETTINGS,
      aliases: { BROKER_ID: 'broker.id', NODE_ID: 'broker.id', ZOOKEEPER_CONNECT: 'zookeeper.connect' },
      release: () => undefined,
    },
  ],
]

export function partsOfImage(image: string): { readonly name: string; readonly tag: string } {
  const [, name = '', tag = ''] = /^(.*?)(?::([^:/]*))?$/.exec(image.replace(/@.*/, '')) ?? []
  return { name, tag }
}

export const knownImage = (name: string): KafkaImage | undefined => IMAGES.find(([pattern]) => pattern.test(name))?.[1]

/** For a copy, or an image of the user's own, the variables tell whose rules it follows. */
export const otherImage = (variables: readonly string[]): KafkaImage =>
  variables.some(name => name.startsWith(BITNAMI.prefix))
    ? { ...BITNAMI, release: releaseAtEnd }
    : { prefix: 'KAFKA_', shipped: undefined, release: releaseAtEnd }
