/**
 * The protocol of Kafka's VerifiableProducer and VerifiableConsumer: the flags that such a program gets, and the JSON
 * lines in which it tells what its library has told it.
 */
import { partitionName } from '../../../base/names/partition-name.ts'

export const ROLES = ['producer', 'consumer'] as const
export type ClientRole = (typeof ROLES)[number]

export const TOPIC = 'records'
export const PARTITIONS = 3
export const RECORDS_PER_SECOND = 30
/** Enough that every partitioner uses all partitions. */
export const KEYS = 12
const GROUP = 'readers'

const COMMON = ['--bootstrap-server', '{kafka}', '--topic', TOPIC]
export const FLAGS: Readonly<Record<ClientRole, readonly string[]>> = {
  producer: [...COMMON, '--throughput', `${RECORDS_PER_SECOND}`, '--acks', '-1', '--repeating-keys', `${KEYS}`],
  consumer: [...COMMON, '--group-id', GROUP, '--reset-policy', 'earliest', '--verbose'],
}

/** A producer sends the values `PREFIX.0`, `PREFIX.1` and so on, so each of its processes needs another prefix. */
export const prefixFlags = (prefix: number): readonly string[] => ['--value-prefix', `${prefix}`]

/** The calls of a consumer that must not change what is delivered. */
export const CALLS = ['pause', 'resume', 'seek', 'subscribe'] as const
export type ConsumerCall = (typeof CALLS)[number]
/** It lists the wanted calls. A flag would end the programs that do not know it. */
export const CALLS_VARIABLE = 'KAFKA_TRIAL_CALLS'

export interface Place {
  /** `topic-partition` */
  readonly key: string
  readonly offset: number
}

export type VerifiableEvent =
  | (Place & { readonly kind: 'acknowledged' | 'delivered'; readonly value: string })
  | { readonly kind: 'send-failed'; readonly value: string; readonly error: string }
  | { readonly kind: 'consumed'; readonly spans: readonly (Place & { readonly lastOffset: number })[] }
  | { readonly kind: 'rebalanced'; readonly keys: readonly string[] }
  | { readonly kind: 'committed'; readonly offsets: readonly Place[] }
  | { readonly kind: 'called'; readonly call: ConsumerCall }
  | { readonly kind: 'malformed'; readonly problem: string }

type Fields = { readonly [name: string]: unknown }

class MalformedLine extends Error {}

/** @returns undefined for any other line, such as one of a log */
export function readLine(line: string): VerifiableEvent | undefined {
  const fields = objectIn(line)
  if (fields === undefined) return undefined
  try {
    return eventOf(fields)
  } catch (error) {
    if (!(error instanceof MalformedLine)) throw error
    return { kind: 'malformed', problem: `a line \`${String(fields['name'])}\` ${error.message}` }
  }
}

function objectIn(line: string): Fields | undefined {
  try {
    return line.startsWith('{') ? (JSON.parse(line) as Fields) : undefined
  } catch {
    return undefined
  }
}

function eventOf(fields: Fields): VerifiableEvent | undefined {
  switch (fields['name']) {
    case 'producer_send_success':
      return { kind: 'acknowledged', ...placeOf(fields), value: text(fields, 'value') }
    case 'producer_send_error':
      return { kind: 'send-failed', value: text(fields, 'value'), error: String(fields['message'] ?? 'an error') }
    case 'record_data':
      return { kind: 'delivered', ...placeOf(fields), value: text(fields, 'value') }
    case 'records_consumed': {
      const spanOf = (one: Fields) => ({ ...placeOf(one, 'minOffset'), lastOffset: integer(one, 'maxOffset') })
      return { kind: 'consumed', spans: list(fields, 'partitions').map(spanOf) }
    }
    case 'partitions_assigned':
    case 'partitions_revoked':
      return { kind: 'rebalanced', keys: list(fields, 'partitions').map(keyOf) }
    case 'offsets_committed': {
      const stored = fields['success'] === true ? list(fields, 'offsets').filter(({ error }) => !error) : []
      return { kind: 'committed', offsets: stored.map(one => placeOf(one)) }
    }
    case 'call_made': {
      const call = CALLS.find(one => one === fields['call'])
      return call && { kind: 'called', call }
    }
    default:
      return undefined
  }
}

function keyOf(fields: Fields): string {
  if (text(fields, 'topic') !== TOPIC) throw new MalformedLine(`has another \`topic\` than ${TOPIC}`)
  return partitionName(TOPIC, integer(fields, 'partition'))
}

const placeOf = (fields: Fields, name = 'offset'): Place => ({ key: keyOf(fields), offset: integer(fields, name) })

function text(fields: Fields, name: string): string {
  const value = fields[name]
  if (typeof value !== 'string') throw new MalformedLine(`has no string in \`${name}\``)
  return value
}

function integer(fields: Fields, name: string): number {
  const value = fields[name]
  if (!Number.isSafeInteger(value)) throw new MalformedLine(`has no integer in \`${name}\``)
  return value as number
}

function list(fields: Fields, name: string): readonly Fields[] {
  const value = fields[name]
  if (!Array.isArray(value)) throw new MalformedLine(`has no list in \`${name}\``)
  return value.map(one => Object(one) as Fields)
}
