/**
 * Finds what a message is about: partitions, groups, transactional ids and errors. They have the same few field names
 * in all of Kafka's messages.
 */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Fields } from '../../../src/base/kinds.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { Names } from './event-words.ts'

/** A partition in a message. `fields` is what the message says of it; empty in a plain list of indexes. */
interface MessagePartition {
  readonly place: string
  readonly fields: Fields
  readonly errorCode: number
}

export interface MessageContent {
  readonly partitions: MessagePartition[]
  /** Groups and transactional ids. */
  readonly ids: Set<string>
  /** Errors that concern no single partition. */
  readonly errors: Set<string>
}

const TOPIC_FIELDS = ['name', 'topic', 'topicName', 'topicId'] as const
const INDEX_FIELDS = ['index', 'partition', 'partitionIndex'] as const
const ID_FIELDS = ['groupId', 'transactionalId', 'v3AndBelowTransactionalId'] as const
/**
 * Fields that say nothing of the partitions, groups and errors of a message: topics that a fetch session drops,
 * addresses of brokers, API versions and configurations.
 */
const IGNORED = new Set(['forgottenTopicsData', 'nodeEndpoints', 'apiKeys', 'configs', 'brokers', 'leaderEndpoints'])

export function contentOf({ apiKey, body }: Frame, names: Names): MessageContent {
  const content: MessageContent = { partitions: [], ids: new Set(), errors: new Set() }
  collect(body as Fields, '', names, content)
  // Metadata lists everything that a broker knows.
  if (apiKey === ApiKey.Metadata) content.partitions.length = 0
  return content
}

/** @param topic name of the topic that contains these fields; '' outside of topics */
function collect(fields: Fields, topic: string, names: Names, content: MessageContent): void {
  for (const field of ID_FIELDS) {
    const id = fields[field]
    if (typeof id === 'string' && id !== '') content.ids.add(id)
  }
  const errorCode = errorOf(fields)
  if (errorCode !== 0) content.errors.add(errorName(errorCode))
  const inner = topicOf(fields, names) ?? topic
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array || IGNORED.has(name)) continue
    if (!Array.isArray(value)) collect(value as Fields, inner, names, content)
    else for (const entry of value as readonly unknown[]) collectEntry(entry, name, inner, { names, content })
  }
}

function collectEntry(
  entry: unknown,
  list: string,
  topic: string,
  { names, content }: { readonly names: Names; readonly content: MessageContent },
): void {
  if (typeof entry === 'number') {
    if (topic !== '' && list.startsWith('partition'))
      content.partitions.push({ place: partitionName(topic, entry), fields: {}, errorCode: 0 })
    return
  }
  if (typeof entry !== 'object' || entry === null) return
  const fields = entry as Fields
  const index = INDEX_FIELDS.map(field => fields[field]).find(value => typeof value === 'number')
  if (topic === '' || index === undefined) collect(fields, topic, names, content)
  else content.partitions.push({ place: partitionName(topic, index), fields, errorCode: errorOf(fields) })
}

function errorOf(fields: Fields): number {
  const code = fields['errorCode'] ?? fields['partitionErrorCode']
  return typeof code === 'number' ? code : 0
}

/** The name of the topic that these fields describe; undefined: they have no name or id of a topic. */
function topicOf(fields: Fields, names: Names): string | undefined {
  const name = TOPIC_FIELDS.map(field => fields[field]).find(value => typeof value === 'string' && value !== '')
  return name === undefined ? undefined : names.topic(name as string)
}
