/**
 * Tracks the items that writes create in an API test, as with a POST that returns a new id, so that the final reads can
 * check that older items still exist. A write has created an item if the read request for its key is different after
 * the user's `result` function has seen the response.
 */
import { types } from 'node:util'
import { isPlainObject } from '../../../base/kinds.ts'
import type { ApiInvocation } from './definition.ts'
import { FIRST_FINAL_ID, type ServiceApi } from './service-api.ts'

type Shared = ApiInvocation['shared']

export interface CreatedItem {
  /** The id of the write that created the item. */
  readonly item: number
  readonly key: string
  /** What the callers remembered after that write. With it, `request` and `result` of a read refer to this item. */
  readonly shared: Shared
}

export class ItemAddresses {
  private readonly items = new Map<string, CreatedItem>()

  /**
   * Notes the item that a write creates, if any.
   * @param complete runs the user's `result` function for the write
   */
  watch<T>(api: ServiceApi, { id, key, shared }: ApiInvocation, complete: () => T): T {
    const before = addressOf(api, key, shared)
    const completion = complete()
    const after = addressOf(api, key, shared)
    if (after !== undefined && after !== before) this.items.set(after, { item: id, key, shared: copyOf(shared) })
    return completion
  }

  /** Returns the items that have been superseded: a read of their key now goes to another address. */
  older(api: ServiceApi, shared: Shared): readonly CreatedItem[] {
    return [...this.items].flatMap(([address, one]) => (address === addressOf(api, one.key, shared) ? [] : one))
  }
}

/** Identifies an item by the request that would read it. Headers are left out, because they hold session tokens. */
function addressOf(api: ServiceApi, key: string, shared: Shared): string | undefined {
  if (Object.keys(shared).length === 0) return undefined
  const call = { key, value: null, id: FIRST_FINAL_ID, caller: 0, session: {}, shared: copyOf(shared) }
  const message = api.requestOf('read', call)
  return message && JSON.stringify([key, message.path, [...message.body]])
}

/**
 * Copies plain data deeply, and shares functions and class instances, which `structuredClone` would refuse or strip.
 */
export function copyOf<T>(value: T, copies = new Map<unknown, unknown>()): T {
  if (typeof value !== 'object' || value === null) return value
  if (copies.has(value)) return copies.get(value) as T
  // This entry ends the recursion for a value that contains itself.
  copies.set(value, value)
  const copied = (entries: Iterable<[any, unknown]>) =>
    [...entries].map(([name, inner]) => [name, copyOf(inner, copies)] as const)
  const inner = (one: unknown): unknown => copyOf(one, copies)
  if (Array.isArray(value)) copies.set(value, value.map(inner))
  else if (types.isMap(value)) copies.set(value, new Map(copied(value)))
  else if (types.isSet(value)) copies.set(value, new Set([...value].map(inner)))
  else if (isPlainObject(value)) copies.set(value, Object.fromEntries(copied(Object.entries(value))))
  return copies.get(value) as T
}
