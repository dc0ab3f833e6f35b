/** Reads a file of Java properties, and tells from its names whether it is for a server, ZooKeeper or a client. */
import type { FoundParts } from './found.ts'
import { propertyEntries } from '../../formats/java-properties.ts'
import { errorAt, placed, type PlacedValue, type PlacedValues } from '../../formats/places.ts'
import { producerSettingOf } from './producer.ts'
import { BROKER_SETTINGS, isBrokerSetting, LAYOUT_SETTINGS } from './setting-names.ts'

/** A line that was meant to continue a password or a key is parsed as a name, too. Such a name must not be listed. */
const isName = (key: string, hasValue: boolean): boolean =>
  /^[a-zA-Z][a-zA-Z_-]*\d?(?:\.[\w-]+)+$/.test(key) || (hasValue && /^[a-zA-Z][a-zA-Z_-]{1,50}$/.test(key))

export function parseProperties(file: string, text: string, found: FoundParts): PlacedValues {
  const settings = new Map<string, PlacedValue>()
  for (const { key, value, separatorChar, startingLineNumber: line } of propertyEntries(file, text)) {
    const isUsed =
      BROKER_SETTINGS.includes(key) || LAYOUT_SETTINGS.includes(key) || producerSettingOf(key) !== undefined
    const hasValue = separatorChar !== undefined && /[^=]/.test(value)
    if (!isUsed && key !== 'include' && !(isName(key, hasValue) && (separatorChar !== undefined || value !== ''))) {
      found.ignored.add(`line ${line} of ${file}`)
      continue
    }
    const earlier = settings.get(key)
    if (isUsed && earlier !== undefined && earlier.text().trim() !== value.trim())
      found.assume(
        'repeated-setting',
        `${file} has ${key} in lines ${earlier.place.line} and ${line}. The last counts.`,
      )
    settings.set(key, placed({ file, line }, key, value))
  }
  if (settings.has('include'))
    found.doubt('hidden-settings', `${file} includes another file, which was not read. Pass the two joined into one.`)
  return settings
}

const OF_SERVER = /^(?:process\.roles|node\.id|broker\.(?:id|rack)|log\.dirs?|controller\.quorum\..*)$/
const OF_ZOOKEEPER = /^(?:dataDir|clientPort|tickTime|initLimit|syncLimit|server\.\d+)$/
const OF_CLIENT = /(?:^|\.)(?:bootstrap[.-]servers|metadata\.broker\.list|client\.id|security\.protocol)$/
const OF_CONSUMER = /^(?:group\.id|(?:key|value)\.deserializer|auto\.offset\.reset|enable\.auto\.commit|max\.poll\..*)$/
/** Consumers and brokers have these, too. */
const OF_ANY_PROCESS = /^(?:request\.timeout\.ms|metadata\.max\.age\.ms|topic\.metadata\.refresh\.interval\.ms)$/
/** As Kafka Connect, Kafka Streams and Spring write the settings of their producers. */
const PRODUCER_PREFIX = /^(?:.*\.)?producer\.(?:override\.|properties\.)?/

function kindOf(names: readonly string[]): 'server' | 'zookeeper' | 'client' | undefined {
  const has = (pattern: RegExp): boolean => names.some(name => pattern.test(name))
  if (has(OF_SERVER) || names.some(name => BROKER_SETTINGS.includes(name) && !has(/^bootstrap\.servers$/)))
    return 'server'
  if (has(OF_ZOOKEEPER)) return 'zookeeper'
  if (has(OF_CLIENT) || has(OF_CONSUMER) || names.some(isOfProducer)) return 'client'
  if (names.some(name => isBrokerSetting(name) && !/^(?:ssl|sasl|compression|request)\./.test(name))) return 'server'
  return has(/^(?:ssl|sasl|compression|key|value|batch)\./) || has(OF_ANY_PROCESS) ? 'client' : undefined
}

const isOfProducer = (name: string): boolean =>
  !OF_ANY_PROCESS.test(name) && producerSettingOf(name.replace(PRODUCER_PREFIX, '')) !== undefined

export function readProperties(file: string, text: string, found: FoundParts): void {
  const settings = parseProperties(file, text, found)
  const kind = kindOf([...settings.keys()])
  if (kind === undefined) throw unknownFormat(file)
  if (kind === 'client') return readClient(file, settings, found)
  const common = { name: undefined, place: { file }, hosts: [], settings }
  if (kind === 'zookeeper') found.zookeepers.push(common)
  else found.servers.push({ ...common, source: { format: 'properties', files: [file] }, mayBeShared: true })
  const isController = settings.get('process.roles')?.text().trim() === 'controller'
  const owner = kind === 'zookeeper' ? 'ZooKeeper' : isController ? 'a controller' : 'a broker'
  found.contents.set(file, `properties of ${owner}`)
}

function readClient(file: string, all: PlacedValues, found: FoundParts): void {
  const names = [...all.keys()]
  const isConsumer = names.some(name => OF_CONSUMER.test(name))
  if (isConsumer && !names.some(isOfProducer)) {
    for (const name of names) found.ignored.add(name)
    found.contents.set(file, 'properties of a consumer')
    return
  }
  // A name with the prefix wins over the plain one.
  const ordered = [...all].sort(([a], [b]) => Number(PRODUCER_PREFIX.test(a)) - Number(PRODUCER_PREFIX.test(b)))
  const settings = new Map(ordered.map(([name, value]) => [name.replace(PRODUCER_PREFIX, ''), value]))
  found.producers.push({ file, settings })
  found.contents.set(file, `properties of a ${names.some(isOfProducer) ? 'producer' : 'client'}`)
}

export const unknownFormat = (file: string): Error =>
  errorAt(
    { file },
    'this describes no part of a Kafka cluster',
    'pass properties of servers or clients, a compose file, Strimzi resources (for a chart, the output of ' +
      '`helm template`), or the output of `kafka-topics --describe`',
  )
