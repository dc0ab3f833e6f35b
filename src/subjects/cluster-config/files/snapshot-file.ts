/** The file that `trial snapshot` writes. */
import {
  findWrongValue,
  check,
  isCount,
  isFields,
  isListOf,
  isNullOr,
  isShaped,
  isString,
  isText,
  type ValueCheck,
} from '../../../base/value-checks.ts'
import { errorAt } from '../../../formats/places.ts'
import { UNSUPPORTED_SETTINGS } from './doubts.ts'
import { BROKER_SETTINGS, ELR, TOPIC_SETTINGS } from './setting-names.ts'

const FORMAT = 'kafka-trial-snapshot'
const VERSION = 1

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

/** What a running cluster says about its servers. Null: it is not known. */
export interface ServersSnapshot {
  readonly release: string | null
  /** The level of each feature that is known. */
  readonly features: Readonly<Record<string, number>>
  readonly voters: readonly number[] | null
  /** Those that were running. */
  readonly brokers: readonly {
    readonly id: number
    readonly rack: string | null
    readonly settings: StoredSettings | null
  }[]
}

export interface ClusterSnapshot extends ServersSnapshot {
  readonly topics: readonly {
    readonly name: string
    /** Without those that it inherits from the brokers. */
    readonly settings: StoredSettings | null
    readonly partitions: readonly { readonly replicas: readonly number[]; readonly isr: readonly number[] }[] | null
  }[]
}

const isMapOf = (isValue: ValueCheck<unknown>): ValueCheck<unknown> =>
  check(
    `an object in which each value is ${isValue.accepted}`,
    value => isFields(value) && Object.values(value).every(isValue),
  )
const isIds = check(
  'a list of different node ids',
  value => isListOf(isCount)(value) && value.length > 0 && new Set(value).size === value.length,
)
const isSettings = isNullOr(isMapOf(isString))
const isPartition = isShaped({ replicas: isIds, isr: isListOf(isCount) })
const isWhole = isShaped({
  release: isNullOr(check('a release such as 4.3', value => isString(value) && /^[0-4]\.\d\d?$/.test(value))),
  features: isMapOf(isCount),
  voters: isNullOr(isIds),
  brokers: isListOf(isShaped({ id: isCount, rack: isNullOr(isText), settings: isSettings })),
  topics: isListOf(isShaped({ name: isText, settings: isSettings, partitions: isNullOr(isListOf(isPartition)) })),
})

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
  if (value.version !== VERSION)
    throw errorAt({ file }, `this snapshot does not have version ${VERSION}`, `update kafka-trial, or ${again}`)
  const wrong = findWrongValue(value, isWhole)
  if (wrong !== undefined) throw errorAt({ file }, `${wrong.place.slice(1)} must be ${wrong.accepted}`, again)
  return value
}
