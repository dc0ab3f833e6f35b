/**
 * A bad request is a good one with a flaw, for which Kafka must refuse it in every state of the cluster. The good one
 * is a copy of what a server or client has just sent, so that all else in it is current, or it is made from a template.
 */
import { ApiKey, type ApiName, type KeyOf, type RequestOf } from '../../../kafka/protocol/api-keys.ts'
import type { Draft } from '../../../kafka/protocol/codec.ts'

type Body<Api extends ApiName> = RequestOf<KeyOf<Api>>

/** What templates may name: a topic of the plan. */
export interface Known {
  readonly topic: string
  readonly topicId: string
}

/**
 * New values by the name of their field, at the highest level of the request that has such a field. A function gets the
 * old value. `version` is the version in which the request is sent.
 */
export type Flaw = { readonly version?: number } & { readonly [field: string]: unknown }

export interface BadRequests {
  readonly api: ApiName
  /** The request that is copied. Absent: these go to every broker when the fault begins. */
  readonly copies?: ApiName
  /** Only requests to this port are copied; absent: all. */
  readonly port?: number
  /** Absent: the copy itself. */
  readonly template?: (known: Known, copy: never) => object
  /** A good request that goes before each bad one, on the same connection. */
  readonly before?: (copy: never) => readonly [ApiName, object]
  readonly flaws: readonly Flaw[]
  /** Only servers with `exactResponses` check this. */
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

/** With ids from a request of another API. */
export function derived<Api extends ApiName, From extends ApiName>(
  [api, copies]: readonly [Api, From],
  template: (known: Known, copy: Body<From>) => Draft<Body<Api>>,
  ...flaws: readonly Flaw[]
): BadRequests {
  return { api, copies, template, flaws }
}

/** The template is the flaw. */
export const AS_IT_IS: Flaw = {}
/** No member, group, topic or transactional id has this name. */
export const STRANGER = 'stranger'
export const NO_SUCH_ID = 'c3RyYW5nZXJzdHJhbmdlcg'
/** No trial has so many partitions, brokers, epochs or producers. */
export const FAR = 30_000
export const twice = <T>(list: readonly T[]): T[] => [...list, ...list]

/** The API whose traffic or name brings these requests about. */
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
