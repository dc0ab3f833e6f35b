/**
 * The settings of a broker under the names that Kafka gives them in server.properties. Most names are those of
 * ServerConfig with dots; the table has the others.
 */
import { expectedBy, fits, type Schema } from '../../base/schema.ts'
import { closest } from '../../base/text/closest.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { MetadataMode, ServerConfig } from '../cluster.ts'
import { MODE_NAMES } from '../metadata-modes.ts'
import { SERVER_SCHEMAS, SHARE_SCHEMAS, ZOOKEEPER_SCHEMAS } from '../server-schema.ts'
import type { ShareSettings } from '../share.ts'
import { ZOOKEEPER_SETTING_NAMES, type ZooKeeperSettings } from '../zookeeper.ts'

type Field = keyof ServerConfig | keyof ShareSettings | keyof ZooKeeperSettings

interface Other {
  /** Absent: the name of the field, with dots. */
  readonly name?: string
  /** Turns what Kafka takes into the value of the field. `undefined`: Kafka would not take it. */
  readonly read?: (text: string) => unknown
  /** The reverse of `read`. Absent: the field has the value of the setting. */
  readonly write?: (value: unknown) => string
  /** What `read` takes, in words. */
  readonly takes?: string
}

const RACK_AWARE = 'org.apache.kafka.common.replica.RackAwareReplicaSelector'
const SECOND_MS = 1_000
const MINUTE_MS = 60 * SECOND_MS
/** The cleaner keeps 24 bytes for each key, and fills nine tenths of its buffer. */
const BYTES_OF_KEY = 24
const FULL = 0.9

/** Kafka takes whole numbers only. Here fractions are possible, because the clusters live for seconds. */
const times =
  (unit: number) =>
  (text: string): number | undefined =>
    isNumeral(text) ? Math.round(Number(text) * unit) : undefined

const per =
  (unit: number) =>
  (value: unknown): string =>
    String(Number(value) / unit)

const isNumeral = (text: string): boolean => text.trim() !== '' && Number.isFinite(Number(text))

const quorum = (name: string): Other => ({ name: `controller.quorum.${name}` })

const OTHERS: { readonly [F in Field]?: Other } = {
  quorumElectionTimeoutMs: quorum('election.timeout.ms'),
  quorumFetchTimeoutMs: quorum('fetch.timeout.ms'),
  quorumElectionBackoffMaxMs: quorum('election.backoff.max.ms'),
  quorumRequestTimeoutMs: quorum('request.timeout.ms'),
  quorumRetryBackoffMs: quorum('retry.backoff.ms'),
  quorumFetchSnapshotMaxBytes: quorum('fetch.snapshot.max.bytes'),
  leaderImbalanceCheckIntervalMs: {
    name: 'leader.imbalance.check.interval.seconds',
    read: times(SECOND_MS),
    write: per(SECOND_MS),
    takes: 'a number above 0',
  },
  logDirs: {
    read: text => text.split(',').filter(path => path.trim() !== '').length || undefined,
    write: number => `${String(number)} directories`,
    takes: 'paths with commas between them, one for each log directory',
  },
  logCleanerMinCleanablePercent: {
    name: 'log.cleaner.min.cleanable.ratio',
    read: times(100),
    write: per(100),
    takes: 'a number from 0 to 1',
  },
  logCleanerOffsetMapKeys: {
    name: 'log.cleaner.dedupe.buffer.size',
    read: text => (isNumeral(text) ? Math.floor(Math.floor(Number(text) / BYTES_OF_KEY) * FULL) : undefined),
    write: keys => String(Math.ceil(Number(keys) / FULL) * BYTES_OF_KEY),
    takes: 'a number of bytes, at least 48',
  },
  offsetsRetentionMs: {
    name: 'offsets.retention.minutes',
    read: times(MINUTE_MS),
    write: per(MINUTE_MS),
    takes: 'a number above 0',
  },
  offsetCommitTimeoutMs: { name: 'offsets.commit.timeout.ms' },
  rackAwareReplicaSelector: {
    name: 'replica.selector.class',
    read: text => (text === RACK_AWARE ? true : text === '' ? false : undefined),
    write: isOn => (isOn === true ? RACK_AWARE : 'none'),
    takes: RACK_AWARE,
  },
  // Features, which Kafka takes when it formats its storage.
  quorumKraftVersion: { name: 'kraft.version' },
  metadataVersion: { name: 'metadata.version' },
  transactionVersion: { name: 'transaction.version' },
  eligibleLeaderReplicasEnable: {
    name: 'eligible.leader.replicas.version',
    read: text => (text === '1' ? true : text === '0' ? false : undefined),
    write: isOn => String(Number(isOn)),
    takes: '0 or 1',
  },
}

/** What Kafka has no setting for: fixed times, and what models the disks. Also what only conditions set. */
const WITHOUT_NAME: ReadonlySet<string> = new Set<Field>([
  'quorumFetchMaxWaitMs',
  'metadataLogCleanIntervalMs',
  'minIncrementalFetchSessionEvictionMs',
  'socketConnectionSetupTimeoutMs',
  'logRecoveryMs',
  'logCleanerReadMs',
  'coordinatorLoadMs',
  'metadataVersionSupported',
  'connectionsMaxIdleMs',
  'consumerFetchMaxWaitMs',
  'pausedCleanup',
  'share',
  'zookeeper',
])

interface Setting {
  readonly field: Field
  /** The field of ServerConfig that holds it; undefined: ServerConfig itself. */
  readonly part: 'share' | 'zookeeper' | undefined
  readonly schema: Schema
}

/** Further names of settings, with the unit that they take. */
const IN_OTHER_UNITS: readonly (readonly [name: string, ms: string, unit: number])[] = [
  ['log.retention.minutes', 'log.retention.ms', MINUTE_MS],
  ['log.retention.hours', 'log.retention.ms', 60 * MINUTE_MS],
  ['log.roll.hours', 'log.roll.ms', 60 * MINUTE_MS],
]

const SETTINGS: ReadonlyMap<string, Setting> = new Map<string, Setting>([
  ...Object.entries(ZOOKEEPER_SETTING_NAMES).map(
    ([field, name]) => [name, { field: field as Field, part: 'zookeeper', schema: ZOOKEEPER_SCHEMAS[field]! }] as const,
  ),
  ...[SERVER_SCHEMAS, SHARE_SCHEMAS].flatMap((schemas, index) =>
    Object.entries(schemas)
      .filter(([field]) => !WITHOUT_NAME.has(field))
      .map(([name, schema]) => {
        const field = name as Field
        return [
          OTHERS[field]?.name ?? dotted(field),
          { field, part: index === 1 ? 'share' : undefined, schema },
        ] as const
      }),
  ),
])

export function dotted(field: string): string {
  return field.replace(/[A-Z]/g, letter => `.${letter.toLowerCase()}`)
}

export const fieldOfSetting = (name: string): Field | undefined => SETTINGS.get(name)?.field

const NAMES: ReadonlyMap<string, string> = new Map([...SETTINGS].map(([name, { field }]) => [field, name]))

/** The name of a field in Kafka, and how Kafka writes its values. Undefined: Kafka has no setting for it. */
export function settingOfField(field: string): { name: string; text: (value: unknown) => string } | undefined {
  const name = NAMES.get(field)
  return name === undefined ? undefined : { name, text: OTHERS[field as Field]?.write ?? String }
}

export const SERVER_SETTINGS: readonly string[] = [...SETTINGS.keys(), ...IN_OTHER_UNITS.map(([name]) => name)].sort()

/** Of the quorum, of heartbeats, and of what came with Kafka 4. */
const KRAFT_FIELDS =
  /^(?:quorum|metadata|broker(?:Heartbeat|Session)|initialBroker|eligibleLeader|groupConsumer|transactionVersion)/

/** @throws TrialError('usage') if only the other mode has this setting */
export function checkSettingIn(mode: MetadataMode, name: string): void {
  const { field = '', part } = SETTINGS.get(name) ?? {}
  const only = part === 'zookeeper' ? part : part === 'share' || KRAFT_FIELDS.test(field) ? 'kraft' : mode
  if (only !== mode)
    throw new TrialError(
      'usage',
      `the setting ${name} needs ${MODE_NAMES[only]}`,
      `leave it out, or use --metadata ${only}`,
    )
}

/** Adds a setting to a configuration. @throws TrialError('usage') when Kafka would not take it */
export function withSetting(server: Partial<ServerConfig>, name: string, text: string): Partial<ServerConfig> {
  const other = IN_OTHER_UNITS.find(([alias]) => alias === name)
  if (other !== undefined && isNumeral(text)) {
    const [, ms, unit] = other
    return withSetting(server, ms, String(Number(text) < 0 ? -1 : times(unit)(text)))
  }
  const setting = SETTINGS.get(other?.[1] ?? name)
  if (setting === undefined) {
    const near = closest(name, SERVER_SETTINGS)
    throw new TrialError(
      'usage',
      `there is no broker setting '${name}' here`,
      near === undefined ? `known: ${SERVER_SETTINGS.join(', ')}` : `did you mean '${near}'?`,
    )
  }
  const { field, part, schema } = setting
  const { read = plainValue, takes = expectedBy(schema) } = OTHERS[field] ?? {}
  const value = read(text.trim())
  if (value === undefined || !fits(schema, value))
    throw new TrialError('usage', `${name} cannot be '${text}'`, `it takes ${takes}`)
  return part === undefined ? { ...server, [field]: value } : { ...server, [part]: { ...server[part], [field]: value } }
}

function plainValue(text: string): unknown {
  if (text === 'true' || text === 'false') return text === 'true'
  return isNumeral(text) ? Number(text) : text
}
