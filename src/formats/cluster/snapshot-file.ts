/** The description of a running cluster, and the file in which `trial snapshot` stores it. */
import * as z from 'zod/mini'
import { count, findMismatch, nullOr, type Schema, text } from '../../base/schema.ts'
import { errorAt, type FilePlace } from '../places.ts'
import { UNSUPPORTED_SETTINGS } from './doubts.ts'
import { BROKER_SETTINGS, ELR, TOPIC_SETTINGS } from './setting-names.ts'

const FORMAT = 'kafka-trial-snapshot'
const VERSION = 2

/** Nothing else is stored, because other settings may hold secrets. */
export const STORED = {
  broker: [
    ...BROKER_SETTINGS,
    ...UNSUPPORTED_SETTINGS,
    'process.roles',
    'broker.rack',
    'controller.quorum.voters',
    'zookeeper.connect',
    'zookeeper.metadata.migration.enable',
  ],
  topic: [...TOPIC_SETTINGS, 'confluent.placement.constraints'],
  features: [ELR, 'kraft.version', 'transaction.version'],
}

export type StoredSettings = Readonly<Record<string, string>>

export interface VoterLag {
  /** It is null for the slowest voter in `kafka-metadata-quorum describe --status`, which does not name it. */
  readonly id: number | null
  /** The time since the voter last had the leader's whole log, or null if this leader has never seen that. */
  readonly ms: number | null
}

export interface SnapshotPartition {
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly place?: FilePlace
}

/** Only the output of Kafka's tools has the optional fields of topics and partitions. */
export interface SnapshotTopic {
  readonly name: string
  /** The topic inherits all other settings from the brokers. */
  readonly settings: StoredSettings | null
  readonly partitions: readonly SnapshotPartition[] | null
  readonly place?: FilePlace
  /** With --topics-with-overrides, kafka-topics prints these numbers but no partitions. */
  readonly size?: { readonly partitions: number; readonly replicationFactor: number }
  readonly hasObservers?: boolean
}

/** What a running cluster says about itself. A field is null if it is not known. */
export interface ClusterSnapshot {
  readonly release: string | null
  /** The level of each feature that is known. */
  readonly features: Readonly<Record<string, number>>
  readonly voters: readonly number[] | null
  /** A file of version 1 lacks this field. */
  readonly voterLags?: readonly VoterLag[] | null
  /** Those that were running. */
  readonly brokers: readonly {
    readonly id: number
    readonly rack: string | null
    readonly settings: StoredSettings | null
  }[]
  readonly topics: readonly SnapshotTopic[]
}

/** Where a snapshot was read from. */
export interface SnapshotSource {
  readonly file: string
  /** `topics` is the output of kafka-topics alone, which leaves the servers to other files. */
  readonly kind: 'snapshot' | 'tools' | 'topics'
  /** The first line in which a tool reports an error. */
  readonly error?: FilePlace | undefined
}

const idsSchema = z
  .array(count, 'a list of different node ids')
  .check(z.refine(ids => ids.length > 0 && new Set(ids).size === ids.length, 'a list of different node ids'))
const settingsSchema = nullOr(z.record(z.string(), z.string()))
const partitionSchema = z.object({ replicas: idsSchema, isr: z.array(count) })
const FIELDS_OF_VERSION_1 = {
  release: nullOr(z.string('a release such as 4.3').check(z.regex(/^[0-4]\.\d\d?$/))),
  features: z.record(z.string(), count),
  voters: nullOr(idsSchema),
  brokers: z.array(z.object({ id: count, rack: nullOr(text), settings: settingsSchema })),
  topics: z.array(z.object({ name: text, settings: settingsSchema, partitions: nullOr(z.array(partitionSchema)) })),
}
const voterLagsSchema = nullOr(z.array(z.object({ id: count, ms: nullOr(count) })))
const SHAPES = new Map<unknown, Schema>([
  [1, z.object(FIELDS_OF_VERSION_1)],
  [VERSION, z.object({ ...FIELDS_OF_VERSION_1, voterLags: voterLagsSchema })],
])

export const isSnapshot = (text: string): boolean => /^\s*\{/.test(text) && text.includes(`"${FORMAT}"`)

/** Each broker and each topic has one line, so that two snapshots can be compared. */
export function snapshotText({ brokers, topics, ...others }: ClusterSnapshot): string {
  const list = (items: readonly object[]): string => `[${items.map(item => `\n${JSON.stringify(item)}`).join()}\n]`
  const head = JSON.stringify({ format: FORMAT, version: VERSION, ...others }).slice(0, -1)
  return `${head},\n"brokers":${list(brokers)},\n"topics":${list(topics)}}\n`
}

export function parseSnapshot(file: string, text: string): ClusterSnapshot {
  const again = 'write it again with `trial snapshot`'
  let value: ClusterSnapshot & { readonly version: unknown }
  try {
    value = JSON.parse(text) as typeof value
  } catch {
    throw errorAt({ file }, 'this snapshot is cut off, or is not valid JSON', again)
  }
  const schema = SHAPES.get(value.version)
  if (schema === undefined)
    throw errorAt({ file }, `this snapshot does not have version 1 or ${VERSION}`, `update kafka-trial, or ${again}`)
  const wrong = findMismatch(schema, value)
  if (wrong !== undefined) throw errorAt({ file }, `${wrong.path} must be ${wrong.expected}`, again)
  return value
}
