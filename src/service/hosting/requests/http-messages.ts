/**
 * Builds the HTTP requests that a trial sends to a service, encodes them as HTTP/1.1, and decodes the responses. Each
 * request uses a new connection.
 */
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import { uuidOf } from '../../definition/feeds/uuid-of.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { RequestDefinition } from './definition.ts'
import { MessageParser } from './message-parser.ts'
import { type RecordData, samplePart } from '../../../../workloads/user/input/record-parts.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'

export interface RequestMessage {
  readonly method: string
  readonly path: string
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

export interface ResponseMessage {
  readonly status: number
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  /** As much of the body as has arrived. */
  readonly body: string
  readonly isComplete: boolean
}

const WITHOUT_BODY = /^(?:GET|HEAD|DELETE)$/

export const isAccepted = (status: number | undefined): boolean => status !== undefined && status >= 200 && status < 300

/**
 * Whether a fault has cut the body off. That cannot be told for a body without a length, which ends with its
 * connection.
 */
export const isCutOff = ({ isComplete, headers }: Omit<ResponseMessage, 'status' | 'body'>): boolean =>
  !isComplete && ('content-length' in headers || 'transfer-encoding' in headers)

/** @param stored the body that the plan has for this request */
export function requestOf(definition: RequestDefinition, id: number, stored?: RecordData): RequestMessage {
  const { path, headers = {} } = definition
  const method = (definition.method ?? 'POST').toUpperCase()
  const { body = WITHOUT_BODY.test(method) ? null : { id } } = definition
  const data = stored === undefined ? samplePart<RecordData>(body, id, null) : stored
  const given = Object.entries(typeof headers === 'function' ? headers(id) : headers).flatMap(([name, value]) =>
    value === undefined ? [] : [[name.toLowerCase(), String(value)] as const],
  )
  return {
    method,
    path: typeof path === 'function' ? path(id) : path,
    headers: { ...(data === null ? {} : { 'content-type': 'application/json' }), ...Object.fromEntries(given) },
    body: data === null ? new Uint8Array() : Uint8Array.from(bytesOf(data)),
  }
}

/** Returns the name of each kind of request, such as `POST /orders/{id}/pay`. Equal names get a number. */
export function routeNames(requests: readonly RequestDefinition[]): readonly string[] {
  const names = requests.map(definition => routeOf(requestOf(definition, FIRST_ID, null), FIRST_ID))
  return names.map((name, at) => {
    const earlier = names.slice(0, at).filter(other => other === name).length
    return earlier === 0 ? name : `${name} (${earlier + 1})`
  })
}

export function routeOf({ method, path }: Pick<RequestMessage, 'method' | 'path'>, id: number): string {
  return `${method} ${path.replace(/\?.*/s, '').replaceAll(uuidOf(id), '{id}').replaceAll(String(id), '{id}')}`
}

export const findRequest = ({ requests = [] }: ServiceDefinition, route: string): RequestDefinition | undefined =>
  requests[routeNames(requests).indexOf(route)]

export function encodeRequest({ method, path, headers, body }: RequestMessage, host: string): Uint8Array {
  const all = { host, accept: '*/*', ...headers, 'content-length': body.length, connection: 'close' }
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`)
  const target = path.replace(/[^!-~]+/g, text => encodeURIComponent(text))
  return Buffer.concat([Buffer.from(`${method} ${target} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1'), body])
}

/** @returns undefined until the headers are complete */
export function decodeResponse(pieces: readonly Uint8Array[]): ResponseMessage | undefined {
  const parser = new MessageParser('RESPONSE')
  parser.read(Buffer.concat(pieces))
  // Informational (1xx) responses precede the real one.
  const response = parser.messages.find(({ status }) => status >= 200)
  if (response === undefined) return undefined
  const { status, headers, body, isComplete } = response
  return { status, headers, body: Buffer.concat(body).toString(), isComplete }
}
