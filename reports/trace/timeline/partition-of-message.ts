/**
 * Finds the partition that a message concerns. Where a message names its partitions follows from Kafka's message
 * definitions: in a list of topics, each with a list of partitions, possibly within other lists.
 */
import type { Frame } from '../../../src/simulator/api/network.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { apiDescription, isApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { messageTable } from '../../../src/kafka/protocol/codec.ts'
import type { FieldTable, MessageTable } from '../../../src/kafka/protocol/schema.ts'
import type { KnownNames } from '../words/known-names.ts'

interface Route {
  /** Names of the lists from the body to the topics. */
  readonly lists: readonly string[]
  /** Fields of a topic: its name or its id, and its partitions. */
  readonly topic: readonly string[]
  readonly partitions: string
  /** Field of a partition that holds its index; undefined: the list holds indexes. */
  readonly index: string | undefined
}

type Fields = Readonly<Record<string, unknown>>

const TOPIC_FIELD = /^(?:name|topic|topicName|topicId)$/
const INDEX_FIELD = /^(?:index|partition|partitionIndex|partitionId)$/
/** Topics of a fetch session that a client no longer wants. */
const FORGOTTEN = 'forgottenTopicsData'

const routes = new Map<number, readonly Route[]>()

/** `orders-0`; empty when the message concerns no partition or several. */
export function partitionOfMessage({ apiKey, isResponse, body }: Frame, names: KnownNames): string {
  const number = apiKey * 2 + (isResponse ? 1 : 0)
  let known = routes.get(number)
  if (known === undefined) routes.set(number, (known = routesOf(apiKey, isResponse)))
  let found = ''
  for (const route of known) {
    const one = onlyPartition(body as Fields, route, 0, names)
    if (one === undefined || (one !== '' && found !== '' && one !== found)) return ''
    if (one !== '') found = one
  }
  return found
}

/** The only partition below these fields. Empty when there is none, undefined when there are several. */
function onlyPartition(fields: Fields, route: Route, depth: number, names: KnownNames): string | undefined {
  const list = route.lists[depth]
  if (list === undefined) return partitionOfTopic(fields, route, names)
  const entries = fields[list]
  if (!Array.isArray(entries)) return ''
  let found = ''
  for (const entry of entries as readonly Fields[]) {
    const one = onlyPartition(entry, route, depth + 1, names)
    if (one === undefined || (one !== '' && found !== '' && one !== found)) return undefined
    if (one !== '') found = one
  }
  return found
}

function partitionOfTopic(topic: Fields, route: Route, names: KnownNames): string | undefined {
  const partitions = topic[route.partitions]
  if (!Array.isArray(partitions) || partitions.length === 0) return ''
  if (partitions.length > 1) return undefined
  const name = route.topic.map(field => topic[field]).find(value => typeof value === 'string' && value !== '')
  const index = route.index === undefined ? partitions[0] : (partitions[0] as Fields)[route.index]
  return typeof name === 'string' && typeof index === 'number' ? partitionName(names.topic(name), index) : ''
}

function routesOf(apiKey: number, isResponse: boolean): Route[] {
  if (!isApiKey(apiKey)) return []
  const table = messageTable(apiDescription(apiKey)[isResponse ? 'response' : 'request'])
  return routesFrom(table, table.fields, [])
}

function routesFrom(table: MessageTable, fields: readonly FieldTable[], lists: readonly string[]): Route[] {
  const found: Route[] = []
  const topic = fields.filter(({ name, type }) => TOPIC_FIELD.test(name) && (type === 'string' || type === 'uuid'))
  for (const { name, type } of fields) {
    if (!type.startsWith('[]') || name === FORGOTTEN) continue
    const entry = table.structs[type.slice(2)]
    const index = entry?.find(field => INDEX_FIELD.test(field.name) && field.type === 'int32')?.name
    if (topic.length > 0 && (type === '[]int32' || index !== undefined))
      found.push({ lists, topic: topic.map(field => field.name), partitions: name, index })
    else if (entry !== undefined && lists.length < 4) found.push(...routesFrom(table, entry, [...lists, name]))
  }
  return found
}
