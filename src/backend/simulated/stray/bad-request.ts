/**
 * Defines invalid requests. Each is a valid request with one flaw, for which Kafka must reject it in every state of the
 * cluster. The valid request is built from a template, or is a copy of one that a server or client has just sent, so
 * that its other fields are up to date.
 */
import { ApiKey, type ApiName, type KeyOf, type RequestOf } from '../../../kafka/protocol/api-keys.ts'
import type { Draft } from '../../../kafka/protocol/codec.ts'

type Body<Api extends ApiName> = RequestOf<KeyOf<Api>>

/** An existing topic that templates can refer to. */
export interface Known {
  readonly topic: string
  readonly topicId: string
}

/**
 * Maps field names to new values. Each is set at the outermost level of the request that has such a field, and a
 * function is called with the old value. `version` is the API version with which the request is sent.
 */
export type Flaw = { readonly version?: number } & { readonly [field: string]: unknown }

export interface BadRequests {
  readonly api: ApiName
  /** The API whose requests are copied. Without it, the requests go to every broker when the fault begins. */
  readonly copies?: ApiName
  /** If set, only requests to this port are copied. */
  readonly port?: number
  /** Builds the valid request. By default, the copied request is used. */
  readonly template?: (known: Known, copy: never) => object
  /** A good request that goes before each bad one, on the same connection. */
  readonly before?: (copy: never) => readonly [ApiName, object]
  readonly flaws: readonly Flaw[]
  /** Only servers with `hasExactResponses` check this. */
  readonly needsExact?: true
}

export const ifExact = (requests: BadRequests): BadRequests => ({ ...requests, needsExact: true })

export const copied = (api: ApiName, ...flaws: readonly Flaw[]): BadRequests => ({ api, copies: api, flaws })

export function made<Api extends ApiName>(
  api: Api,
  template: (known: Known) => Draft<Body<Api>>,
  ...flaws: readonly Flaw[]
): BadRequests {
  return { api, template, flaws }
}

/** Builds the request from a template, with ids that are copied from a request of another API. */
export function derived<Api extends ApiName, From extends ApiName>(
  [api, copies]: readonly [Api, From],
  template: (known: Known, copy: Body<From>) => Draft<Body<Api>>,
  ...flaws: readonly Flaw[]
): BadRequests {
  return { api, copies, template, flaws }
}

/** Changes nothing, for a template that is already invalid. */
export const AS_IT_IS: Flaw = {}
/** No member, group, topic or transactional id has this name. */
export const STRANGER = 'stranger'
export const NO_SUCH_ID = 'c3RyYW5nZXJzdHJhbmdlcg'
/** This is larger than any partition index, broker id, epoch or producer id in a trial. */
export const FAR = 30_000
export const twice = <T>(list: readonly T[]): T[] => [...list, ...list]

/** Returns the API key that selects these requests: that of the copied API if there is one, or else their own. */
export const keyOf = ({ api, copies = api }: BadRequests): number => ApiKey[copies]

export function withFlaw(body: object, { version: _, ...fields }: Flaw): object {
  return Object.entries(fields).reduce((changed, [name, value]) => withField(changed, name, value) as object, body)
}

function withField(part: unknown, name: string, value: unknown): unknown {
  if (Array.isArray(part)) return part.map(item => withField(item, name, value))
  if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return part
  const fields = part as Readonly<Record<string, unknown>>
  if (name in fields) return { ...fields, [name]: typeof value === 'function' ? value(fields[name]) : value }
  return Object.fromEntries(Object.entries(fields).map(([field, inner]) => [field, withField(inner, name, value)]))
}

/** Whether a response has an error at any level. */
export function hasError(part: unknown): boolean {
  if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return false
  return Object.entries(part).some(([name, value]) => (/errorCode$/i.test(name) ? value !== 0 : hasError(value)))
}
