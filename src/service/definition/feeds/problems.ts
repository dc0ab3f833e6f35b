/**
 * Validates the feeds, schemas, seeds and responses of a service's definition before any trial runs. It calls the
 * user's functions with sample ids to see whether they work.
 */
import { ADD_DATABASE, takesSeeds } from '../stores.ts'
import { existsSync } from 'node:fs'
import { extname, resolve } from 'node:path'
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { thrownAt } from '../../../../workloads/user/scripts/thrown-at.ts'
import type { ServiceDefinition } from '../definition.ts'
import { messageOf } from '../../hosting/registry/codec.ts'
import { optionsOf, type Part, SCHEMA_FILES } from '../../hosting/registry/topic-schemas.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'
import type { FedTopicDefinition, RecordData, SchemaDefinition } from './definition.ts'
import { isText, possibleIds, textOfBytes } from './encoded-ids.ts'
import { encodePart, headersOf } from './fed-records.ts'
import { RESPONSE_PATTERN } from './responses.ts'
import {
  containsArbitrary,
  isData,
  isHeaders,
  isObject,
  NESTED_ARBITRARY,
  samplePart,
} from '../../../../workloads/user/input/record-parts.ts'
import { refuseLostContent, toJson } from '../../../../workloads/user/input/stored-data.ts'
import { isArbitrary } from '../../../base/shrinkable.ts'
import { checkFiltered } from './filtered.ts'
import { followsIds, usesDefaultCheck } from '../resolve-service.ts'
import { hasSingleRecords, type InputDefinition } from '../input/generate-entity.ts'
import { isError, isPromise } from '../../../base/runtime/built-ins.ts'
import type { Refuse } from '../../../definition/refusal.ts'
import { SCHEMA_HINT } from '../../../definition/input-schemas.ts'
import { RESPONSES_HINT } from '../../../definition/service-schema.ts'

const SOURCES = ['file', 'avro', 'protobuf', 'json'] as const
const SEEDS_TRIED = 12
const HINTS = {
  value: 'it is called with the id of a record and its key, and returns a text, bytes or an object with the id',
  key: 'it is called with the id of a record, and returns a text, bytes, an object or null: id => `order-${id}`',
  headers: "give texts, numbers or bytes by name: id => ({ replyTo: 'quotes', correlationId: id })",
  seed: 'it is called with the id of a record, and returns SQL or rows by table: id => ({ loans: { id } })',
}

const isSeed = (value: unknown): boolean =>
  typeof value === 'string' || (isObject(value) && Object.values(value).flat().every(isObject))
const FITS = { value: isData, key: isData, headers: isHeaders, seed: isSeed }

/** Checks everything that does not need the schemas to be read. */
export function checkSurroundings(definition: ServiceDefinition, folder: string, refuse: Refuse): void {
  const { feeds, writes = [], registry, responses = {} } = definition
  for (const { name, schema, keySchema } of [...feeds, ...writes])
    for (const one of [schema, keySchema]) if (one !== undefined) checkSchema(one, `topic '${name}'`, folder, refuse)
  const subjects = registry === true ? {} : (registry?.subjects ?? {})
  for (const [subject, one] of Object.entries(subjects)) checkSchema(one, `subject '${subject}'`, folder, refuse)
  for (const [pattern, response] of Object.entries(responses)) {
    if (!RESPONSE_PATTERN.test(pattern))
      refuse(`has a response for ${shown(pattern)}, which is no address`, RESPONSES_HINT)
    if (response === undefined) refuse(`has the response undefined for '${pattern}'`, RESPONSES_HINT)
  }
  checkSeeds(definition, refuse)
  for (const feed of feeds) checkFiltered(feed, refuse)
  // A `command` may have no inputs here, because its feeds are then learned from a run.
  const inputs = [...feeds, ...(definition.requests ?? [])]
  if (
    usesDefaultCheck(definition) &&
    !definition.entities?.length &&
    inputs.length > 0 &&
    inputs.every(one => one.checked === false)
  )
    refuse(
      `has no ${feeds.length > 0 ? 'feed' : 'request'} that is checked`,
      'remove `checked: false` from one of them, or write a `check`',
    )
}

function checkSchema(schema: SchemaDefinition, of: string, folder: string, refuse: Refuse): void {
  const options = optionsOf(schema)
  const { file, references = [] } = options
  if (SOURCES.filter(source => options[source] !== undefined).length !== 1)
    refuse(`has a schema of ${of} that needs exactly one of ${SOURCES.join(', ')}`, SCHEMA_HINT)
  for (const one of file === undefined ? references : [file, ...references]) {
    if (SCHEMA_FILES[extname(one)] === undefined)
      refuse(`has a schema of ${of} in an unknown format: ${one}`, `known are ${Object.keys(SCHEMA_FILES).join(', ')}`)
    if (!existsSync(resolve(folder, one)))
      refuse(`has a schema of ${of} that does not exist: ${one}`, 'the path begins at the folder of the config file')
  }
}

function checkSeeds(definition: ServiceDefinition, refuse: Refuse): void {
  const { seed, feeds } = definition
  if (seed !== undefined && !isSeed(seed))
    refuse(`has seed: ${shown(seed)}`, "give SQL, or rows by table: { customers: [{ id: 1, name: 'Ada' }] }")
  const hasSeeds = seed !== undefined || feeds.some(feed => feed.seed !== undefined)
  if (hasSeeds && !takesSeeds(definition)) refuse('has a seed, but no database for it', ADD_DATABASE)
}

/** Checks that a feed's records can be made and contain their id, without which the default check would miss them. */
export function checkRecords(
  feed: FedTopicDefinition,
  definition: ServiceDefinition,
  schemas: InputDefinition['schemas'],
  refuse: Refuse,
): void {
  const { name, headers, checked = true } = feed
  const call = (field: keyof typeof HINTS, id: number, key: string | null): unknown =>
    checkedCall(feed, field, refuse, make => samplePart(make, id, key))
  const encoded = (part: Part, data: unknown): Uint8Array | null => {
    try {
      // The encoder of a schema may understand values that JSON does not.
      if (feed[part === 'key' ? 'keySchema' : 'schema'] === undefined) refuseLostContent({ [part]: data })
      return encodePart(schemas, name, part, data as RecordData)
    } catch (error) {
      if (error instanceof TrialError) throw error
      const hint = `\`${part}\` must return what the schema of the topic describes, or what JSON can hold`
      return refuse(`has a ${part} of topic '${name}' that cannot be encoded: ${messageOf(error)}`, hint)
    }
  }
  if (headers !== undefined && typeof headers !== 'function' && !isArbitrary(headers) && !isHeaders(headers))
    refuse(`has headers of topic '${name}' that are ${shown(headers)}`, HINTS.headers)
  const recordOf = (id: number, drawn: string | null) => {
    const key = encoded('key', feed.key === undefined ? drawn : call('key', id, drawn))
    const text = key && decodeUtf8(key)
    const data = feed.value === undefined ? { id, key: text } : call('value', id, text)
    if (typeof headers === 'function' || isArbitrary(headers)) call('headers', id, text)
    const parts = [encoded('value', data), key, ...headersOf(feed, id, text).map(({ value }) => value)]
    return { data, parts: parts.map(bytes => bytes ?? new Uint8Array()) }
  }
  for (const drawn of hasSingleRecords(definition, feed) ? ['k1', null] : []) {
    const { data, parts } = recordOf(FIRST_ID, drawn)
    const other = recordOf(FIRST_ID + 1, drawn)
    // Bytes may hold the id in any way, so they only have to depend on it.
    const hasId = (bytes: Uint8Array, at: number): boolean =>
      isText(bytes) ? carriesId(bytes) : Buffer.compare(bytes, other.parts[at] ?? new Uint8Array()) !== 0
    if (checked && followsIds(definition) && !parts.some(hasId))
      refuse(
        `has a value of topic '${name}' without the id: ${shown(data)} for id ${FIRST_ID}`,
        'the id must be in the value, the key or a header, with no digit beside it; `uuidOf(id)` makes a UUID with it',
      )
  }
  if (feed.key !== undefined && feed.value === undefined && !hasSingleRecords(definition, feed))
    refuse(`has a key of topic '${name}', but no value`, 'steps have the `key` of their entity')
  if (feed.seed === undefined) return
  const hasId = (id: number): boolean => {
    const binary: Uint8Array[] = []
    const json = toJson(call('seed', id, null), bytes => binary.push(bytes))
    return [Buffer.from(json), ...binary].some(bytes => carriesId(bytes, id))
  }
  // One kind of record may need no rows.
  if (!Array.from({ length: SEEDS_TRIED }, (_, at) => FIRST_ID + at).some(hasId))
    refuse(
      `has a seed of topic '${name}' without the id: ${shown(call('seed', FIRST_ID, null))} for id ${FIRST_ID}`,
      'rows that all records share belong in `seed` of the service',
    )
}

const carriesId = (bytes: Uint8Array, id = FIRST_ID): boolean =>
  idsIn(textOfBytes(bytes)).has(id) || possibleIds(bytes).includes(id)

function checkedCall(
  feed: FedTopicDefinition,
  field: keyof typeof HINTS,
  refuse: Refuse,
  call: (make: unknown) => unknown,
) {
  const make = feed[field]
  const what = `has ${field === 'headers' ? 'a function for headers' : `a ${field}`} of topic '${feed.name}' that`
  if (typeof make !== 'function' && (field === 'seed' || !isArbitrary(make)))
    return refuse(`${what} is ${shown(make)}`, HINTS[field])
  const attempt = (): readonly [unknown, string] => {
    try {
      const result = call(make)
      return [result, containsArbitrary(result) ? '' : toJson(result, bytes => Buffer.from(bytes).toString('hex'))]
    } catch (error) {
      const place = thrownAt(error)
      const thrown = isError(error) ? `${error.name}: ${error.message}` : shown(error)
      return refuse(`${what} threw ${thrown}${place === undefined ? '' : ` at ${place}`}`, HINTS[field])
    }
  }
  const [first, text] = attempt()
  const [second, again] = attempt()
  if (containsArbitrary(first)) refuse(`${what} has an arbitrary in a field`, NESTED_ARBITRARY)
  if (!FITS[field](first)) refuse(`${what} returned ${isPromise(first) ? 'a promise' : shown(first)}`, HINTS[field])
  if (text !== again)
    refuse(
      `${what} returns another text each time: ${shown(first)} and ${shown(second)}`,
      'it must depend on its arguments only: no clock and no random numbers',
    )
  return first
}
