/**
 * Validates `requests` in a service's definition before any trial runs. It calls the user's functions to see whether
 * the requests can be sent and contain their ids.
 */
import { validateHeaderName, validateHeaderValue } from 'node:http'
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import { thrownAt } from '../../../../workloads/user/scripts/thrown-at.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { isText, textOfBytes } from '../../definition/feeds/encoded-ids.ts'
import { refuseLostContent, toJson } from '../../../../workloads/user/input/stored-data.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'
import { ADD_DATABASE, takesSeeds } from '../../definition/stores.ts'
import type { RequestDefinition } from './definition.ts'
import { encodeRequest, requestOf } from './http-messages.ts'
import {
  containsArbitrary,
  evaluate,
  isObject,
  NESTED_ARBITRARY,
  samplePart,
} from '../../../../workloads/user/input/record-parts.ts'
import { isArbitrary } from '../../../base/shrinkable.ts'
import { followsIds } from '../../definition/resolve-service.ts'
import { isPromise } from '../../../base/runtime/built-ins.ts'
import type { Refuse } from '../../../definition/refusal.ts'

const isHeaders = (value: unknown): boolean =>
  isObject(value) && Object.values(value).every(one => /string|number|undefined/.test(typeof one))

/** What each field, or its function, must give. */
const PARTS = {
  path: [(value: unknown) => typeof value === 'string' && value.startsWith('/'), "'/orders', or id => `/orders/${id}`"],
  headers: [isHeaders, "texts or numbers by name: id => ({ 'idempotency-key': id })"],
  body: [
    (value: unknown) => /string|number|object/.test(typeof value) && !isPromise(value),
    'a function that returns a text, bytes, an object or null: id => ({ orderId: id })',
  ],
  seed: [
    (value: unknown) => (typeof value === 'string' || isObject(value)) && idsIn(toJson(value, textOfBytes)).size > 0,
    'a function that returns SQL or rows by table, with the id: id => ({ loans: { id } })',
  ],
} as const

export function checkRequests(definition: ServiceDefinition, refuse: Refuse): void {
  const { requests = [] } = definition
  for (const [index, request] of requests.entries()) {
    const place = ` in requests[${index}]`
    checkTarget(request, definition, place, refuse)
    for (const part of ['path', 'headers', 'body', 'seed'] as const) checkPart(request, part, place, refuse)
    if (request.seed !== undefined && !takesSeeds(definition))
      refuse(`has a seed${place}, but no database for it`, ADD_DATABASE)
    checkMessage(request, followsIds(definition), place, refuse)
  }
}

export function checkTarget(
  request: Pick<RequestDefinition, 'service'>,
  { name, services = {} }: ServiceDefinition,
  place: string,
  refuse: Refuse,
): void {
  const { service = name } = request
  const programs = [name, ...Object.keys(services)]
  if (!programs.includes(service)) refuse(`has service: ${shown(service)}${place}`, `one of: ${programs.join(', ')}`)
}

export function checkHeaders(headers: Readonly<Record<string, string>>, place: string, refuse: Refuse): void {
  for (const [name, value] of Object.entries(headers))
    try {
      validateHeaderName(name)
      validateHeaderValue(name, value)
    } catch {
      refuse(`has the header ${shown(name)}${place}, which HTTP cannot carry`, PARTS.headers[1])
    }
}

function checkPart(request: RequestDefinition, part: keyof typeof PARTS, place: string, refuse: Refuse): void {
  const given = request[part]
  const [fits, hint] = PARTS[part]
  if (given === undefined && part !== 'path') return
  // Headers may hold secrets.
  const named = (value: unknown): string => (part === 'headers' ? 'something else' : shown(value))
  if (typeof given !== 'function' && (part !== 'body' || !isArbitrary(given))) {
    if (part === 'body' || part === 'seed' || !fits(given)) refuse(`has as ${part} ${named(given)}${place}`, hint)
    return
  }
  const attempt = (): readonly [unknown, string] => {
    try {
      const result = (part === 'body' ? samplePart : evaluate)(given, FIRST_ID, null)
      if (part === 'body' && !containsArbitrary(result)) refuseLostContent({ body: result })
      return [result, containsArbitrary(result) ? '' : toJson(result, bytes => Buffer.from(bytes).toString('hex'))]
    } catch (error) {
      const at = thrownAt(error)
      return refuse(`has a \`${part}\`${place} that threw ${String(error)}${at === undefined ? '' : ` at ${at}`}`, hint)
    }
  }
  const [first, text] = attempt()
  const [, again] = attempt()
  if (containsArbitrary(first))
    refuse(`has an arbitrary within \`${part}\`${place}`, part === 'body' ? NESTED_ARBITRARY : 'only `body` takes one')
  if (!fits(first)) refuse(`has a \`${part}\`${place} that returned ${named(first)}`, hint)
  if (text !== again)
    refuse(
      `has a \`${part}\`${place} that returns another text each time`,
      'it must depend on its argument only: no clock and no random numbers',
    )
}

function checkMessage(request: RequestDefinition, needsId: boolean, place: string, refuse: Refuse): void {
  const message = requestOf(request, FIRST_ID)
  checkHeaders(message.headers, place, refuse)
  // Bytes may hold the id in any way, so they only have to depend on it.
  const hasId =
    idsIn(textOfBytes(encodeRequest(message, ''))).has(FIRST_ID) ||
    (!isText(message.body) && Buffer.compare(message.body, requestOf(request, FIRST_ID + 1).body) !== 0)
  if (needsId && request.checked !== false && !hasId)
    refuse(
      `has a request without the id${place}`,
      'the id must be in the path, the body or a header, with no digit beside it; `uuidOf(id)` makes a UUID with it',
    )
}
