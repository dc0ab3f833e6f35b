/** Reads a file of sample records or requests: JSON values, or the output of `kcat -J` or of the console consumer. */
import { parseExactly } from '../../base/files/exact-json.ts'
import { LimitError } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { PastedJson } from './pasted-json.ts'
import type { SampleText } from './sample-text.ts'

export interface Sample {
  /** Its position in the file, from 1. */
  readonly number: number
  readonly topic?: string
  /** Of a request, such as `POST /orders`. */
  readonly route?: string
  /** Undefined: the file says nothing about keys. */
  readonly key?: unknown
  readonly headers: Readonly<Record<string, string>>
  /** Its numbers come from `exactNumber`, so they keep their digits. */
  readonly value: unknown
  /** The whole envelope, if its fields do not rule out that it is meant as the value. */
  readonly envelope?: Fields
}

export interface SampleFile {
  readonly samples: readonly Sample[]
  /** The records with a key and no value. Each can only follow another sample, as a step of its entity. */
  readonly tombstones: readonly Sample[]
  /** The numbers of the lines that have text but no sample. */
  readonly skipped: readonly number[]
  /** The file has further samples, which were not read. */
  readonly hasMore: boolean
}

type Fields = Readonly<Record<string, unknown>>

const isObject = (data: unknown): data is Fields => typeof data === 'object' && data !== null && !Array.isArray(data)

const FORMATS = 'give JSON values, a list of them, or the output of `kcat -C -J -e` or of the console consumer'
const OF_RECORD = ['topic', 'partition', 'offset', 'key', 'headers']
const ENVELOPE = [...OF_RECORD, 'timestamp', 'value']
const REQUEST = ['method', 'path', 'headers', 'body']
/** The columns of Kafka's `DefaultMessageFormatter` that precede headers and key. */
const METADATA = /^(?:(?:CreateTime|LogAppendTime|Partition|Offset|Delivery|Epoch):(?:-?\d+|NOT_PRESENT)|NO_TIMESTAMP)$/

export const isMetadataColumn = (column: string): boolean => METADATA.test(column)

export interface ScanOptions {
  /** The position after which it stops reading. */
  readonly last?: number
  /** Whether an object with `value: null` and unknown fields is a value, also beside other envelopes. */
  readonly isValue?: (whole: Sample) => boolean
  /** The samples are requests, whose body may well have the fields `key` and `value`. */
  readonly areRequests?: boolean
}

/** @throws TrialError('input') */
export function scanSamples(
  { text, isCut }: SampleText,
  name: string,
  { last = Infinity, isValue, areRequests = false }: ScanOptions = {},
): SampleFile {
  const pasted = new PastedJson(text, name, isCut)
  const all: Sample[] = []
  let number = 0
  for (const found of pasted.values()) {
    if (++number > last) break
    const data = pasted.parse(found)
    const parts = found.columns.length > 0 ? ofColumns(found.columns, data) : partsOf(data, areRequests)
    all.push({ number, ...parts })
  }
  const hasEnvelopes = all.some(({ envelope, value }) => envelope !== undefined && value !== null)
  const samples = all.flatMap(sample => {
    if (sample.value !== null) return sample
    if (sample.envelope === undefined) return []
    const whole = wholeEnvelope(sample)
    return !hasEnvelopes || isValue?.(whole) ? whole : []
  })
  if (samples.length === 0 && isCut) throw new LimitError('file-size', name)
  if (samples.length === 0) throw new TrialError('input', `'${name}' has no sample with a JSON value`, FORMATS)
  const tombstones = all.filter(
    one => one.value === null && (one.key ?? null) !== null && !samples.some(({ number: at }) => at === one.number),
  )
  return { samples, tombstones, skipped: pasted.skipped, hasMore: isCut || number > last }
}

export const wholeEnvelope = ({ number, envelope }: Sample): Sample => ({ number, headers: {}, value: envelope })

/** @throws TrialError('input') */
export const parseSamples = (text: string, name: string): readonly Sample[] =>
  scanSamples({ text, isCut: false }, name).samples

/** The console consumer prints headers as `a:1,b:2`, and then the key. A single column counts as the key. */
function ofColumns(columns: readonly string[], value: unknown): Omit<Sample, 'number'> {
  const [key, headers = ''] = columns.filter(column => !METADATA.test(column) && column !== 'NO_HEADERS').reverse()
  return recordOf({ key: key === 'null' ? null : key, headers: printedHeaders(headers), value })
}

export const printedHeaders = (column: string): Sample['headers'] =>
  headersOf(column.split(/,(?=[\w.-]+:)/).flatMap(header => /^([^:]+):(.*)/.exec(header)?.slice(1) ?? []))

const hasOnly = (item: Fields, names: readonly string[]): boolean =>
  Object.keys(item).every(name => names.includes(name))

/** The fields of a record that a tool has printed as JSON. Undefined: the item is a value. */
export function envelopeOf(item: unknown): Fields | undefined {
  if (!isObject(item)) return undefined
  if ('payload' in item && 'topic' in item && 'partition' in item && 'offset' in item) {
    const { topic, partition, offset, key = null, headers, payload } = item
    return { topic, partition, offset, key, headers, value: payload }
  }
  if (!('value' in item)) return undefined
  // `{ "key": "a", "value": 1 }` may be a value by itself.
  if (hasOnly(item, ENVELOPE) && ('topic' in item || 'headers' in item)) return item
  // Each tool adds fields of its own.
  return OF_RECORD.filter(name => name in item).length >= 2 ? item : undefined
}

/**
 * Also takes `{ "key": "a", "value": { … } }` for a record, which is how people write one by hand. No tool prints that
 * form, so only a file of samples has it.
 */
export function sampleEnvelopeOf(item: unknown): Fields | undefined {
  const isByHand =
    isObject(item) && 'key' in item && hasOnly(item, ENVELOPE) && typeof decoded(item['value']) === 'object'
  return isByHand ? item : envelopeOf(item)
}

function partsOf(item: unknown, isRequest: boolean): Omit<Sample, 'number'> {
  if (!isObject(item)) return { headers: {}, value: item }
  const envelope = isRequest ? undefined : sampleEnvelopeOf(item)
  if (envelope !== undefined) {
    const isCertain = hasOnly(envelope, ENVELOPE) && ('topic' in envelope || 'headers' in envelope)
    return isCertain ? recordOf(envelope) : { ...recordOf(envelope), envelope }
  }
  const { method = 'POST', path, headers, body } = item
  if (hasOnly(item, REQUEST) && 'body' in item && typeof path === 'string' && path.startsWith('/'))
    return { route: `${String(method).toUpperCase()} ${path}`, headers: headersOf(headers), value: decoded(body) }
  return { headers: {}, value: item }
}

const recordOf = ({ topic, key, headers, value }: Fields): Omit<Sample, 'number'> => ({
  ...(typeof topic === 'string' && topic !== '' && { topic }),
  ...(key !== undefined && { key: decoded(key) }),
  headers: headersOf(headers),
  value: decoded(value),
})

/** The object or list in a string of JSON, as kcat prints the bytes of a record. Anything else stays as it is. */
export const decoded = (part: unknown): unknown =>
  typeof part === 'string' && /^\s*[{[]/.test(part)
    ? (parseExactly(part, 'JSON in a string of a sample') ?? part)
    : part

/** kcat prints names and values in turn, and older versions print an object. rpk prints a list of pairs. */
export function headersOf(given: unknown): Sample['headers'] {
  const pairs = Array.isArray(given)
    ? given.flatMap((one, at) => (isObject(one) ? [[one['key'], one['value']]] : at % 2 ? [] : [[one, given[at + 1]]]))
    : Object.entries(isObject(given) ? given : {})
  return Object.fromEntries(pairs.map(([name, value]) => [String(name), String(value ?? '')]))
}

/** Samples of one other topic count too, since the name of a topic often differs between environments. */
export function samplesOfTopic(samples: readonly Sample[], topic: string): readonly Sample[] {
  const hasSeveral = new Set(samples.map(sample => sample.topic)).size > 1
  return samples.filter(sample => !hasSeveral || (sample.topic ?? topic) === topic)
}
