/** Finds the settings of the producer in the file of a client or an application, with its profiles. */
import { JvmSettings } from '../jvm-settings.ts'
import { placeholdersIn, propertyAt, resolved } from '../placeholders.ts'
import { placed, type PlacedValue } from '../places.ts'
import { documentOf, type SettingEntry, type Property } from '../settings-documents.ts'
import type { FoundParts } from './found.ts'
import { producerSettingOf } from './producer.ts'
import { isName } from './setting-names.ts'
import { skipSetting } from './unread-settings.ts'

const ADDRESSES = /(?:^|\.)(?:bootstrap[.-]?servers|metadata\.broker\.list)$/i
const OF_CLIENT = /(?:^|\.)(?:client\.id|security\.protocol)$/
const OF_CONSUMER = /^(?:group\.id|(?:key|value)\.deserializer|auto\.offset\.reset|enable\.auto\.commit|max\.poll\..*)$/
/** Consumers and brokers have these, too. */
export const OF_ANY_PROCESS = /^(?:request\.timeout\.ms|metadata\.max\.age\.ms|topic\.metadata\.refresh\.interval\.ms)$/
/** As Kafka Connect, Kafka Streams and Spring write the settings of their producers. */
const PRODUCER_PREFIX = /^(?:(.*\.)?producer\.(override\.|properties\.)?|(spring\.kafka\.)properties\.)/
/** Kafka's own programs and Spring Boot leave the defaults of the producer alone. */
const KEEPS_DEFAULTS = /^(?:spring\.kafka|bootstrap|metadata|producer|consumer|admin)\./
/** These create producers with `acks=1`, even if they take their addresses from other settings. */
const OF_BINDER = /^(?:spring\.cloud\.stream|mp\.messaging\.outgoing)\./
const IMPORT = /^(?:include|spring\.config\.import|(?:quarkus|smallrye)\.config\.locations)(?:\.\d+)?$/

/** To Spring, `properties[acks]` is `properties.acks`. */
const withDots = (key: string): string => key.replace(/\.?\[([^[\]]*)\]/g, '.$1')

/** Of the settings of one `owner`, that with the higher `rank` wins. */
function partsOf(key: string): { readonly owner: string; readonly rank: number; readonly name: string } {
  const [prefix = '', owner, inner, common] = PRODUCER_PREFIX.exec(key) ?? []
  const rank = prefix === '' ? 0 : common !== undefined ? 1 : inner === undefined ? 2 : 3
  return { owner: owner ?? common ?? '', rank, name: key.slice(prefix.length) }
}

const isOfProducer = (key: string): boolean =>
  !OF_ANY_PROCESS.test(key) && producerSettingOf(partsOf(withDots(key)).name) !== undefined

export const isOfClient = (key: string): boolean =>
  [ADDRESSES, OF_CLIENT, OF_CONSUMER, OF_BINDER].some(pattern => pattern.test(key)) || isOfProducer(key)

export const mayHideAcks = (key: string): boolean => IMPORT.test(withDots(key)) || OF_BINDER.test(key)

export function readClient(
  file: string,
  format: 'properties' | 'yaml',
  pairs: readonly (readonly SettingEntry[])[],
  found: FoundParts,
): void {
  const documents = pairs.map(own => documentOf(file, own))
  const all = documents.flat()
  const has = (holds: (key: string) => boolean): boolean =>
    all.some(({ key }) => holds(withDots(key).replace(/^%[^.]*\./, '')))
  const isQuarkus = all.some(({ key }) => key.startsWith('%'))
  const onlyThisFile = (name: string) => (name === 'application.properties' ? documents : undefined)
  const active = new JvmSettings(onlyThisFile, '', isQuarkus).properties()
  // The program may be started with any of its profiles.
  const actives = new Set(active)
  for (const one of all) if (!actives.has(one)) skipSetting(one, one.key, one.value, found)
  const settings = settingsOf(active, found)
  const kind = has(isOfProducer) ? 'producer' : has(key => OF_CONSUMER.test(key)) ? 'consumer' : 'client'
  found.contents.set(file, `properties of a ${kind}`)
  if (kind === 'consumer') for (const { label } of settings.values()) found.ignored.add(label)
  else found.producers.push({ file, format, settings })

  const doubtAcks = (cause: string) => found.skipped.push({ place: { file }, name: 'acks', text: '', cause })
  const hasAcks = [...settings.keys()].some(name => producerSettingOf(name) === 'acks')
  if (has(key => IMPORT.test(key))) doubtAcks('imports further settings, which were not read')
  if (!hasAcks && has(key => OF_BINDER.test(key) || (ADDRESSES.test(key) && !KEEPS_DEFAULTS.test(key))))
    doubtAcks('is for a framework or program whose acks was not read, and some default to acks=1')
}

/**
 * @param active those that count most first
 * @returns by their names without the prefix of the producer
 */
function settingsOf(active: readonly Property[], found: FoundParts): Map<string, PlacedValue> {
  const settings = new Map<string, PlacedValue>()
  const winners = new Map<string, string>()
  const named = active.map(property => ({ property, ...partsOf(withDots(property.key)) }))
  for (const { property, owner, name } of named.toSorted((a, b) => b.rank - a.rank)) {
    const { key, value, ...place } = property
    const label = withDots(key)
    const used = producerSettingOf(name)
    // Only a setting of the same owner is known to be overridden. Another owner may have its own producer.
    if (winners.get(used ?? name) === owner + name) continue
    const isOfSpring = used !== undefined && key.startsWith('spring.')
    const text = isOfSpring ? resolved(value, active) : value
    const isOpen = isOfSpring && placeholdersIn(value).some(one => !isLiteral(propertyAt(active, one.key)?.value))
    const isShadowed = winners.has(used ?? name)
    if (used === undefined || isShadowed || isOpen) skipSetting(place, key, isOpen ? undefined : text, found)
    if (used === undefined && !isName(label, /[^=]/.test(value))) continue
    if (isShadowed || (isOfSpring && !isLiteral(text))) found.ignored.add(label)
    else settings.set(name, { ...placed(place, label, text), written: value })
    if (!isShadowed) winners.set(used ?? name, owner + name)
  }
  return settings
}

const isLiteral = (text: string | undefined): boolean => text !== undefined && placeholdersIn(text).length === 0
