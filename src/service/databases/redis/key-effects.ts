/**
 * Converts the content of Redis keys to side effects for the checks. The sink of a key is the pattern in the
 * definition's `results` that matches it.
 */
import { isText } from '../../definition/feeds/encoded-ids.ts'
import { idsIn, type SideEffect, sideEffectOfRow } from '../../side-effects.ts'
import { itemsOf, pairsOf, type Reply, textOf, textsOf, toBytes, toUtf8 } from './resp.ts'

const patterns = new Map<string, RegExp>()

/** Matches a key against a glob pattern, as the KEYS command does. */
export function matchesKey(pattern: string, key: string): boolean {
  const literal = (text: string): string => text.replace(/\W/g, '\\$&')
  const part = (all: string, escaped?: string, range?: string): string =>
    range !== undefined
      ? `[${range}]`
      : escaped !== undefined
        ? literal(escaped)
        : ({ '*': '.*', '?': '.' }[all] ?? literal(all))
  if (!patterns.has(pattern))
    patterns.set(pattern, new RegExp(`^${pattern.replace(/\\(.)|\[([^\]]+)\]|./gs, part)}$`, 's'))
  return patterns.get(pattern)!.test(key)
}

/** Generalizes a key by replacing numbers and UUIDs, so `order:1000007` becomes `order:*`. */
export const patternOfKey = (key: string): string =>
  toUtf8(key)
    .replace(/[*?[\]\\]/g, '\\$&')
    .replace(/[\da-f]{8}-[\da-f-]{27}|[^:/_.-]*\d{2}[^:/_.-]*|(?<![a-z])\d(?![a-z])/gi, '*')
    .replace(/\*(?:[_.-]\*)+/g, '*')

const valueOf = (text: string): string | Uint8Array => (isText(toBytes(text)) ? toUtf8(text) : toBytes(text))

const fieldsOf = (reply: Reply | undefined): Readonly<Record<string, unknown>> =>
  Object.fromEntries(pairsOf(textsOf(reply)).map(([field, value]) => [toUtf8(field), valueOf(value)]))

export interface StoredKey {
  /** The pattern that names the key's sink. */
  readonly pattern: string
  readonly database: string
  readonly key: string
  readonly type: string
  readonly content: Reply
}

/**
 * A string is one side effect, and so is a hash that belongs to one record. In any other key, each element is a
 * separate side effect.
 */
export function effectsOfKey({ pattern, key: rawKey, type, content }: StoredKey): readonly SideEffect[] {
  const key = toUtf8(rawKey)
  const effect = (
    columns: Readonly<Record<string, unknown>>,
    identity: string[] | undefined,
    part = '',
  ): SideEffect => ({
    ...sideEffectOfRow(`key ${pattern}`, { ...columns, $key: key }),
    ...(identity && { key: ['$key', ...identity] }),
    name: `${part}key ${key}`,
  })
  if (type === 'string') return [effect({ value: valueOf(textOf(content)) }, [])]
  if (type === 'stream')
    return itemsOf(content).map(entry =>
      effect(fieldsOf(itemsOf(entry)[1]), undefined, `entry ${textsOf(entry)[0]} of `),
    )
  if (type !== 'hash') {
    const values = type === 'zset' ? pairsOf(textsOf(content)).map(([member]) => member) : textsOf(content)
    const identity = type === 'list' ? undefined : ['value']
    return values.map((value, at) => effect({ value: valueOf(value) }, identity, `element ${at + 1} of `))
  }
  const fields = fieldsOf(content)
  return idsIn(key).size > 0 || Object.keys(fields).every(field => idsIn(field).size === 0)
    ? [effect(fields, [])]
    : Object.entries(fields).map(([field, value]) => effect({ field, value }, ['field'], `field ${field} of `))
}

/** Returns the key's rows for the state comparison: its side effects, plus scores and the database number. */
export function rowsOfKey(stored: StoredKey): readonly SideEffect[] {
  const { database, type, content } = stored
  const scores = type === 'zset' ? pairsOf(textsOf(content)) : undefined
  return effectsOfKey(stored).map((effect, at) => {
    const $key = database === '0' ? effect.row!['$key'] : `${effect.row!['$key']} in database ${database}`
    return { ...effect, row: { ...effect.row, ...(scores && { score: scores[at]![1] }), $key } }
  })
}
