/** The side effects that a key holds. Their place is the pattern of `results` that names the key. */
import { isText } from '../../feeds/encoded-ids.ts'
import { idsIn, type Trace, traceOfRow } from '../../traces.ts'
import { itemsOf, pairsOf, type Reply, textOf, textsOf, toBytes, toUtf8 } from './resp.ts'

const patterns = new Map<string, RegExp>()

/** As KEYS matches. */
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

/** `order:*` for `order:1000007`: each part with a digit varies. */
export const patternOfKey = (key: string): string =>
  toUtf8(key)
    .replace(/[*?[\]\\]/g, '\\$&')
    .replace(/[\da-f]{8}-[\da-f-]{27}|[^:/_.-]*\d{2}[^:/_.-]*|(?<![a-z])\d(?![a-z])/gi, '*')
    .replace(/\*(?:[_.-]\*)+/g, '*')

const valueOf = (text: string): string | Uint8Array => (isText(toBytes(text)) ? toUtf8(text) : toBytes(text))

const fieldsOf = (reply: Reply | undefined): Readonly<Record<string, unknown>> =>
  Object.fromEntries(pairsOf(textsOf(reply)).map(([field, value]) => [toUtf8(field), valueOf(value)]))

export interface StoredKey {
  /** It names the sink. */
  readonly pattern: string
  readonly database: string
  readonly key: string
  readonly type: string
  readonly content: Reply
}

/** A string is one, and so is a hash of one record. Each element of anything else is one of its own. */
export function effectsOfKey({ pattern, key: rawKey, type, content }: StoredKey): readonly Trace[] {
  const key = toUtf8(rawKey)
  const effect = (columns: Readonly<Record<string, unknown>>, identity: string[] | undefined, part = ''): Trace => ({
    ...traceOfRow(`key ${pattern}`, { ...columns, $key: key }),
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

/** The side effects with what the search for ids leaves out: scores, and the number of the database. */
export function rowsOfKey(stored: StoredKey): readonly Trace[] {
  const { database, type, content } = stored
  const scores = type === 'zset' ? pairsOf(textsOf(content)) : undefined
  return effectsOfKey(stored).map((effect, at) => {
    const $key = database === '0' ? effect.row!['$key'] : `${effect.row!['$key']} in database ${database}`
    return { ...effect, row: { ...effect.row, ...(scores && { score: scores[at]![1] }), $key } }
  })
}
