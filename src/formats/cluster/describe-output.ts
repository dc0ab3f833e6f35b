/** Reads the output of `kafka-topics --describe`, of any release, also when it was pasted with its prompt. */
import { listed } from '../../base/text/words.ts'
import type { FoundParts } from './found.ts'
import { errorAt, type FilePlace, placed, wholeNumberOf } from '../places.ts'
import type { SnapshotPartition, SnapshotTopic, StoredSettings } from './snapshot-file.ts'
import { skipText } from './unread-settings.ts'

const COLUMN = /(?<=^|\s)((?:Adding |Removing )?[A-Z][A-Za-z]+):/g
/** Brokers and tools write such lines between those of the output. */
const HARMLESS = /^(?:$|#|\[\d{4}-|SLF4J|log4j|WARN|Defaulted container|```)/

export const isDescribeOutput = (text: string): boolean =>
  /^[^\S\n]*Topic:[^\S\n]*\S+[^\S\n]+(?:TopicId|PartitionCount|Partition):/m.test(text)

type Columns = ReadonlyMap<string, string>

interface Listed {
  readonly name: string
  readonly place: FilePlace
  readonly partitions: number
  readonly columns: Columns
  readonly lists: Map<number, SnapshotPartition>
}

function columnsOf(line: string): Columns {
  const parts = line.split(COLUMN)
  const columns = new Map<string, string>()
  for (let index = 1; index < parts.length; index += 2) columns.set(parts[index]!, parts[index + 1]!.trim())
  return columns
}

const WHOLE_OUTPUT = 'pass the whole output of `kafka-topics --describe`, without broken lines'

function numberIn(columns: Columns, name: string, place: FilePlace, least: number): number {
  const text = columns.get(name)
  if (text === undefined) throw errorAt(place, `the column ${name} is missing`, WHOLE_OUTPUT)
  return wholeNumberOf(placed(place, name, text), least)
}

function idsIn(columns: Columns, name: string, place: FilePlace): number[] {
  const text = columns.get(name) ?? ''
  if (!/^(?:\d+(?:, ?\d+)*)?$/.test(text)) throw errorAt(place, `${name} is not a list of broker ids`, WHOLE_OUTPUT)
  return text === '' ? [] : text.split(',').map(Number)
}

/** Values may have commas, as `compact,delete` and Confluent's JSON have. */
function configsIn(text: string): StoredSettings {
  const parts = text.split(/(?:^|,\s*)([a-z][\w.-]*)=/)
  const configs: Record<string, string> = {}
  for (let index = 1; index < parts.length; index += 2) configs[parts[index]!] = parts[index + 1]!
  return configs
}

export const someNames = (names: readonly string[]): string =>
  names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : listed(names)

export function readDescribeOutput(file: string, text: string, found: FoundParts): SnapshotTopic[] {
  const topics: Listed[] = []
  const moving = new Set<string>()
  const observed = new Set<string>()
  for (const [index, whole] of text.split('\n').entries()) {
    const line = whole.trim()
    const place = { file, line: index + 1 }
    const topic = topics.at(-1)
    if (!line.startsWith('Topic:')) {
      if (!HARMLESS.test(line)) checkOtherLine(line, place, topic)
      skipText(place, line, found)
      continue
    }
    const columns = columnsOf(line)
    const name = columns.get('Topic')!
    if (!columns.has('Partition')) {
      const partitions = numberIn(columns, 'PartitionCount', place, 1)
      topics.push({ name, place, partitions, columns, lists: new Map() })
      continue
    }
    if (topic?.name !== name)
      throw errorAt(place, 'this partition does not follow the line of its topic with PartitionCount', WHOLE_OUTPUT)
    const partition = numberIn(columns, 'Partition', place, 0)
    const removed = idsIn(columns, 'Removing Replicas', place)
    const ids = idsIn(columns, 'Replicas', place).filter(id => !removed.includes(id))
    if (ids.length === 0 || new Set(ids).size < ids.length || !columns.has('Isr'))
      throw errorAt(place, 'the list of replicas is cut off, or names a broker twice', WHOLE_OUTPUT)
    if (partition >= topic.partitions || topic.lists.has(partition))
      throw errorAt(place, `partition ${partition} stands twice, or is beyond PartitionCount`, WHOLE_OUTPUT)
    topic.lists.set(partition, { replicas: ids, isr: columns.get('Isr')!.match(/\d+/g)?.map(Number) ?? [], place })
    if (removed.length > 0 || columns.get('Adding Replicas')) moving.add(name)
    if (columns.get('Observers')) observed.add(name)
  }
  if (moving.size > 0)
    found.assume('reassignment', `The reassignment of ${someNames([...moving])} is taken to be complete.`)
  return topics.map(topic => ({ ...topicOf(topic), hasObservers: observed.has(topic.name) }))
}

/** A terminal may have broken a long line, and its rest may hold min.insync.replicas. */
function checkOtherLine(line: string, place: FilePlace, topic: Listed | undefined): void {
  const isWithinTopic = topic !== undefined && topic.lists.size > 0 && topic.lists.size < topic.partitions
  const isAfterHeader = topic?.lists.size === 0 && /^\S*=\S*$|^\w{1,20}$/.test(line)
  if (isWithinTopic || isAfterHeader || /(?:^|\s)(?:Replicas|Configs|PartitionCount):/.test(line))
    throw errorAt(place, 'this line is neither that of a topic nor that of a partition', WHOLE_OUTPUT)
}

function topicOf({ name, place, partitions, columns, lists }: Listed): SnapshotTopic {
  if (lists.size > 0 && lists.size < partitions)
    throw errorAt(place, `${name} has ${partitions} partitions, but lines for ${lists.size}`, WHOLE_OUTPUT)
  const replicationFactor = numberIn(columns, 'ReplicationFactor', place, 1)
  if (!columns.has('Configs')) throw errorAt(place, 'the column Configs is missing', WHOLE_OUTPUT)
  return {
    name,
    place,
    size: { partitions, replicationFactor },
    settings: configsIn(columns.get('Configs')!),
    partitions: Array.from(lists, (_, partition) => lists.get(partition)!),
  }
}
