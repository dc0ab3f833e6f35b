/** Reads a file of Java properties, and tells from its names whether it is for a server, ZooKeeper or a client. */
import { isOfClient, OF_ANY_PROCESS, readClient } from './client-settings.ts'
import type { FoundParts } from './found.ts'
import { propertyEntries } from '../java-properties.ts'
import { errorAt, placed, type PlacedValue, type PlacedValues } from '../places.ts'
import { propertiesDocuments } from '../settings-documents.ts'
import { producerSettingOf } from './producer.ts'
import { BROKER_SETTINGS, isBrokerSetting, isName, LAYOUT_SETTINGS } from './setting-names.ts'
import { skipSetting } from './unread-settings.ts'

type Entry = ReturnType<typeof propertyEntries>[number]

const isUsed = (key: string): boolean =>
  BROKER_SETTINGS.includes(key) || LAYOUT_SETTINGS.includes(key) || producerSettingOf(key) !== undefined

/** Java takes any line for a property. */
function isSetting({ key, value, separatorChar }: Entry): boolean {
  const hasValue = separatorChar !== undefined && /[^=]/.test(value)
  return isUsed(key) || key === 'include' || (isName(key, hasValue) && (separatorChar !== undefined || value !== ''))
}

export function parseProperties(file: string, text: string, found: FoundParts): PlacedValues {
  const settings = new Map<string, PlacedValue>()
  for (const entry of propertyEntries(file, text)) {
    const { key, value, startingLineNumber: line } = entry
    if (!isSetting(entry)) {
      skipSetting({ file, line }, key, value, found)
      found.ignored.add(`line ${line} of ${file}`)
      continue
    }
    const earlier = settings.get(key)
    if (isUsed(key) && earlier !== undefined && earlier.text().trim() !== value.trim())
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

function kindOf(names: readonly string[]): 'server' | 'zookeeper' | 'client' | undefined {
  const has = (pattern: RegExp): boolean => names.some(name => pattern.test(name))
  if (has(OF_SERVER) || names.some(name => BROKER_SETTINGS.includes(name) && !has(/^bootstrap\.servers$/)))
    return 'server'
  if (has(OF_ZOOKEEPER)) return 'zookeeper'
  if (names.some(isOfClient)) return 'client'
  if (names.some(name => isBrokerSetting(name) && !/^(?:ssl|sasl|compression|request)\./.test(name))) return 'server'
  return has(/^(?:ssl|sasl|compression|key|value|batch)\./) || has(OF_ANY_PROCESS) ? 'client' : undefined
}

export function readProperties(file: string, text: string, found: FoundParts): void {
  const entries = propertyEntries(file, text)
  const kind = kindOf(entries.map(({ key }) => key))
  if (kind === undefined) throw unknownFormat(file)
  if (kind === 'client') return readClient(file, 'properties', propertiesDocuments(file, text), found)
  const settings = parseProperties(file, text, found)
  const foreign = entries.find(entry => !isSetting(entry))
  const isFragment = kind === 'server' && !settings.has('process.roles') && !settings.has('zookeeper.connect')
  // No server starts from such a file, so the tool that reads it may have defaults of its own.
  if (isFragment && foreign)
    throw errorAt(
      { file, line: foreign.startingLineNumber },
      'this line is no property, so the file has settings of brokers within a format that is not read',
      'pass the properties of the running brokers',
    )
  // Kafka leaves names with a prefix to its plugins, but a tool that completes a fragment may remove the prefix.
  for (const [name, value] of isFragment ? settings : [])
    if (!isUsed(name) && !isBrokerSetting(name)) skipSetting(value.place, name, value.text(), found)
  const common = { name: undefined, place: { file }, hosts: [], settings }
  if (kind === 'zookeeper') found.zookeepers.push(common)
  else found.servers.push({ ...common, source: { format: 'properties', files: [file] }, mayBeShared: true })
  const isController = settings.get('process.roles')?.text().trim() === 'controller'
  const owner = kind === 'zookeeper' ? 'ZooKeeper' : isController ? 'a controller' : 'a broker'
  found.contents.set(file, `properties of ${owner}`)
}

export const unknownFormat = (file: string): Error =>
  errorAt(
    { file },
    'this describes no part of a Kafka cluster',
    'pass properties of servers or clients, a compose file, or Strimzi resources (for a chart, the output of ' +
      '`helm template`)',
  )
