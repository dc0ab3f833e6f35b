/** The settings of the producer, under the names of the Java client or of librdkafka. */
import { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from '../../config/client.ts'
import { isIdempotent } from '../../config/client-problems.ts'
import type { ClusterReading } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { errorAt, invalidValue, placeText, type PlacedValue, type PlacedValues, wholeNumberOf } from '../places.ts'
import { isProvided } from './provided-values.ts'
import { meantName, noteIneffective } from './setting-names.ts'

const MAX_INT = 2 ** 31 - 1
const IN_FLIGHT = 'max.in.flight.requests.per.connection'

const FIELDS = {
  acks: 'acks',
  retries: 'retries',
  'enable.idempotence': 'enableIdempotence',
  [IN_FLIGHT]: 'maxInFlightRequestsPerConnection',
  'request.timeout.ms': 'requestTimeoutMs',
  'delivery.timeout.ms': 'deliveryTimeoutMs',
  'linger.ms': 'lingerMs',
  'max.block.ms': 'maxBlockMs',
  'metadata.max.age.ms': 'metadataMaxAgeMs',
} as const satisfies Record<string, keyof ProducerConfig>
type Name = keyof typeof FIELDS

const OF_LIBRDKAFKA: ReadonlyMap<string, Name> = new Map<string, Name>([
  ['request.required.acks', 'acks'],
  ['message.send.max.retries', 'retries'],
  ['max.in.flight', IN_FLIGHT],
  ['message.timeout.ms', 'delivery.timeout.ms'],
  ['queue.buffering.max.ms', 'linger.ms'],
  ['topic.metadata.refresh.interval.ms', 'metadata.max.age.ms'],
])
const ONLY_IN_LIBRDKAFKA = /^(?:metadata\.broker\.list|queue\.buffering\..*|sasl\.(?:username|mechanisms)|ssl\.ca\..*)$/

export const PRODUCER_SETTINGS: readonly string[] = [
  ...Object.keys(FIELDS),
  ...OF_LIBRDKAFKA.keys(),
  'transactional.id',
]

/** The name in the Java client. Undefined: the setting cannot change an answer. */
export const producerSettingOf = (name: string): string | undefined =>
  OF_LIBRDKAFKA.get(name) ?? (PRODUCER_SETTINGS.includes(name) ? name : undefined)

function valueOf(name: Name, value: PlacedValue, isLibrdkafka: boolean): number | boolean {
  const text = value.text().trim().toLowerCase()
  if (name === 'acks') {
    if (!/^(?:all|-1|0|1)$/.test(text)) throw invalidValue(value, 'all, -1, 0 or 1')
    return text === 'all' ? -1 : Number(text)
  }
  if (name === 'enable.idempotence') {
    if (!/^(?:true|false)$/.test(text)) throw invalidValue(value, 'true or false')
    return text === 'true'
  }
  if (isLibrdkafka && name === 'linger.ms' && /^\d*\.\d+$/.test(text)) return Math.ceil(Number(text))
  // librdkafka writes "never" in these ways.
  if (isLibrdkafka && text === (name === 'delivery.timeout.ms' ? '0' : name === 'metadata.max.age.ms' ? '-1' : null))
    return MAX_INT
  return Math.min(MAX_INT, wholeNumberOf(value, name === IN_FLIGHT ? 1 : 0, 2 ** 63))
}

interface ReadProducer {
  readonly producer: Partial<ProducerConfig>
  readonly hasTransactions: boolean
  /** By the names of the Java client. */
  readonly given: ReadonlyMap<string, PlacedValue>
}

function readOne(settings: PlacedValues, set: PlacedValues, found: FoundParts): ReadProducer {
  const isLibrdkafka = [...settings.keys()].some(name => OF_LIBRDKAFKA.has(name) || ONLY_IN_LIBRDKAFKA.test(name))
  const given = new Map<string, PlacedValue>()
  for (const [written, value] of [...settings, ...set]) {
    const name = producerSettingOf(written)
    const meant = name === undefined ? meantName(written, PRODUCER_SETTINGS) : undefined
    if (name !== undefined) given.set(name, value)
    else found.ignored.add(value.label)
    if (meant !== undefined) noteIneffective(value, `Kafka's name is ${meant}`, found)
  }
  const hasTransactions = Boolean(given.get('transactional.id')?.text().trim())
  const fields: Record<string, unknown> = {}
  for (const [name, field] of Object.entries(FIELDS)) {
    const value = given.get(name)
    if (value !== undefined && isProvided(name, value, found)) given.delete(name)
    else if (value !== undefined) fields[field] = valueOf(name as Name, value, isLibrdkafka)
  }
  const enableIdempotence = idempotenceOf(fields, given, hasTransactions, isLibrdkafka)
  return { producer: { ...fields, ...timesOf(fields, given, isLibrdkafka), enableIdempotence }, hasTransactions, given }
}

/** Kafka: ProducerConfig#postProcessAndValidateIdempotenceConfigs. */
function idempotenceOf(
  config: Partial<ProducerConfig>,
  given: PlacedValues,
  hasTransactions: boolean,
  isLibrdkafka: boolean,
): boolean {
  const { acks = -1, maxInFlightRequestsPerConnection: inFlight = 5, enableIdempotence } = config
  const isPossible = isIdempotent(config) && inFlight <= 5
  if (enableIdempotence !== true && !hasTransactions) return enableIdempotence ?? (isPossible && !isLibrdkafka)
  if (isPossible && enableIdempotence !== false) return true
  const [name, needed] = isPossible
    ? ['enable.idempotence', 'true']
    : acks !== -1
      ? ['acks', 'all']
      : inFlight > 5
        ? [IN_FLIGHT, 'at most 5']
        : ['retries', 'above 0']
  const { place, label } = given.get(name)!
  const other = hasTransactions ? 'transactional.id' : 'enable.idempotence=true'
  throw errorAt(place, `a producer with ${other} does not start unless ${label} is ${needed}`, 'change one of the two')
}

/** The times that must change for the simulated producer to accept a delivery timeout that the user's accepts. */
function timesOf(config: Partial<ProducerConfig>, given: PlacedValues, isLibrdkafka: boolean): Partial<ProducerConfig> {
  const { deliveryTimeoutMs, lingerMs, requestTimeoutMs } = { ...DEFAULT_PRODUCER_CONFIG, ...config }
  if (config.deliveryTimeoutMs === undefined || deliveryTimeoutMs >= lingerMs + requestTimeoutMs) return {}
  // Before Kafka 4.0, linger.ms is 0 by default.
  if (config.lingerMs === undefined && deliveryTimeoutMs >= requestTimeoutMs) return { lingerMs: 0 }
  if (isLibrdkafka && deliveryTimeoutMs > lingerMs) return { requestTimeoutMs: deliveryTimeoutMs - lingerMs }
  const { place, label } = given.get('delivery.timeout.ms')!
  const cause = `a producer does not start with ${label} below linger.ms + request.timeout.ms`
  throw errorAt(place, cause, `raise it to ${lingerMs + requestTimeoutMs}, or lower request.timeout.ms`)
}

export function producerOf(found: FoundParts, set: PlacedValues) {
  const all = found.producers.map(({ file, settings }) => ({ file, ...readOne(settings, set, found) }))
  // A file with only addresses and logins is for any client, and contradicts no producer.
  const specific = all.filter(({ given }) => [...given.values()].some(({ place }) => !place.file.startsWith('--')))
  const [first = all[0] ?? readOne(new Map(), set, found), ...others] = specific
  for (const other of others) checkAlike(specific[0]!, other)
  const { producer, given } = first
  if (!given.has('acks')) {
    const idempotence = producer.enableIdempotence === true ? ' with idempotence' : ''
    const text = `Producers use acks=all${idempotence}. Java clients before 3.0, and some others, default to acks=1`
    const ofRunning = "A cluster does not show its producers' acks. Pass their properties, or use --set acks=VALUE."
    const ofFiles = `${text}: pass the producer's properties, or use --set acks=1.`
    found.assume('producer', found.isOfRunningCluster ? ofRunning : ofFiles)
  }
  const settings: ClusterReading['settings'] = Object.keys(FIELDS).flatMap(name =>
    given.has(name) ? { of: 'producer', name, value: given.get(name)!.text().trim() } : [],
  )
  const files = (specific.length > 0 ? specific : all).map(({ file }) => file)
  return { producer, hasTransactions: [first, ...others].some(one => one.hasTransactions), settings, files }
}

function checkAlike(one: ReadProducer & { file: string }, other: ReadProducer & { file: string }): void {
  const [ours, theirs] = [one, other].map(({ producer }) => ({ ...DEFAULT_PRODUCER_CONFIG, ...producer }))
  const name = (Object.keys(FIELDS) as Name[]).find(key => ours![FIELDS[key]] !== theirs![FIELDS[key]])
  if (name === undefined) return
  const [first, second] = [one, other].map(({ given, file }) => given.get(name)?.place ?? { file })
  const cause = `${name} differs from that of the producer in ${placeText(first!)}`
  throw errorAt(second!, cause, `pass one producer at a time, or choose with --set ${name}=VALUE`)
}
