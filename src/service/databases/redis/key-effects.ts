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

/** A string is one, and so is a hash of one record. Each element of anything else is one of its own. */
export function effectsOfKey(pattern: string, rawKey: string, type: string, content: Reply): readonly Trace[] {
  const key = toUtf8(rawKey)
  const effect = (columns: Readonly<Record<string, unknown>>, part = ''): Trace => ({
    ...traceOfRow(`key ${pattern}`, { ...columns, $key: key }),
    name: `${part}key ${key}`,
  })
  if (type === 'string') return [effect({ value: valueOf(textOf(content)) })]
  if (type === 'stream')
    return itemsOf(content).map(entry => effect(fieldsOf(itemsOf(entry)[1]), `entry ${textsOf(entry)[0]} of `))
  if (type !== 'hash')
    return textsOf(content).map((value, at) => effect({ value: valueOf(value) }, `element ${at + 1} of `))
  const fields = fieldsOf(content)
  return idsIn(key).size > 0 || Object.keys(fields).every(field => idsIn(field).size === 0)
    ? [effect(fields)]
    : Object.entries(fields).map(([field, value]) => effect({ field, value }, `field ${field} of `))
}
