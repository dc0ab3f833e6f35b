/**
 * What services leave outside themselves: records, rows of databases and calls to other systems. The default check
 * looks for the ids of the fed records in it.
 */
import { partitionName } from '../base/partition-name.ts'
import { decodeUtf8 } from '../base/utf8.ts'
import type { ConsumerRecord } from '../client/completed-fetch.ts'
import { OutsideKey } from '../../workloads/outside.ts'
import type { OutsideCall } from './runtime.ts'

/**
 * The id in the value of a record is this plus the id of its send: seven digits, which rarely stand there by
 * coincidence.
 */
export const FIRST_ID = 1_000_000
const IDS = /(?<!\d)1\d{6}(?!\d)/g

/** The ids that a text carries, each once. */
export const idsIn = (text: string): ReadonlySet<number> => new Set((text.match(IDS) ?? []).map(Number))

export interface Trace {
  /** Where it is: `topic copies`, `table bills` or `POST https://example.com/bills`. */
  readonly place: string
  /** All that it holds, as text: a record's key, value and headers, a row's columns, or a call's address and body. */
  readonly text: string
  /** Which one of its place it is, such as `copies-0 at offset 3`. */
  readonly name?: string
}

/** All that the services of a trial have left. Each part that keeps something adds it, at the latest in the drain. */
export const TRACES = new OutsideKey<Trace[]>('service-traces', () => [])

export function traceOf({ topic, partition, offset, key, value, headers }: ConsumerRecord): Trace {
  const texts = [key, value, ...headers.map(header => header.value)]
  return {
    place: `topic ${topic}`,
    text: texts.map(bytes => (bytes === null ? '' : decodeUtf8(bytes))).join(' '),
    name: `${partitionName(topic, partition)} at offset ${offset}`,
  }
}

/** The path without its ids and the query, so that calls for several records have the same place. */
export function traceOfCall({ method, url, headers, body }: OutsideCall): Trace {
  const path = url.replace(/\?.*/s, '').replaceAll(IDS, '{id}')
  return { place: `${method} ${path}`, text: `${url} ${JSON.stringify(headers)} ${body}`, name: `${method} ${url}` }
}
