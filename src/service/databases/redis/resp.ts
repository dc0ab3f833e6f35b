/** Parses and encodes Redis's protocols RESP2 and RESP3. Strings are Latin-1, so that each character is one byte. */

export interface Reply {
  /** The reply's first byte, such as `$` or `*`. */
  readonly type: string
  /** A map is a list of alternating keys and values. */
  readonly value: string | readonly Reply[] | null
}

/** A command's name, followed by its arguments. */
export type Command = readonly string[]

const BULKS = '$=!'
const LISTS = '*%~>'

/** @returns the end of the reply that begins at `at`, or 0 if it is incomplete */
export function endOfReply(bytes: Buffer, at = 0): number {
  for (let left = 1; left > 0; left--) {
    const eol = bytes.indexOf(10, at)
    if (eol < 0) return 0
    const type = String.fromCharCode(bytes[at]!)
    const size = BULKS.includes(type) || LISTS.includes(type) ? Number(bytes.toString('latin1', at + 1, eol)) : -1
    at = eol + 1
    if (size >= 0 && BULKS.includes(type)) at += size + 2
    else if (size > 0) left += type === '%' ? 2 * size : size
  }
  return at <= bytes.length ? at : 0
}

/** Also accepts inline commands, which are plain lines, as health checks send them. */
export const sizeOfCommand = (bytes: Buffer): number => (bytes[0] === 42 ? endOfReply(bytes) : bytes.indexOf(10) + 1)

export function parseReply(bytes: Buffer): Reply {
  const text = bytes.toString('latin1')
  let at = 0
  const next = (): Reply => {
    const eol = text.indexOf('\r\n', at)
    const type = text[at]!
    const line = text.slice(at + 1, eol)
    at = eol + 2
    if (!BULKS.includes(type) && !LISTS.includes(type)) return { type, value: type === '_' ? null : line }
    const size = Number(line)
    if (!(size >= 0)) return { type, value: null }
    if (LISTS.includes(type)) return { type, value: Array.from({ length: type === '%' ? 2 * size : size }, next) }
    at += size + 2
    return { type, value: text.slice(at - size - 2, at - 2) }
  }
  return next()
}

export const parseCommand = (bytes: Buffer): Command =>
  bytes[0] === 42 ? textsOf(parseReply(bytes)) : wordsOf(bytes.toString('latin1'))

/** Splits a line into words, with quotes as in redis-cli. */
export const wordsOf = (line: string): Command =>
  [...line.matchAll(/"((?:\\.|[^"\\])*)"|'([^']*)'|\S+/g)].map(
    ([word, double, single]) =>
      double?.replace(/\\(.)/g, (_, one: string) => ({ n: '\n', r: '\r', t: '\t' })[one] ?? one) ?? single ?? word,
  )

export function encode({ type, value }: Reply): string {
  if (value === null) return type === '_' ? '_\r\n' : `${type}-1\r\n`
  if (typeof value !== 'string')
    return `${type}${type === '%' ? value.length / 2 : value.length}\r\n${value.map(encode).join('')}`
  return BULKS.includes(type) ? `${type}${value.length}\r\n${value}\r\n` : `${type}${value}\r\n`
}

export const encodeCommand = (command: Command): string => encode(list(command.map(bulk)))

export const bulk = (value: string): Reply => ({ type: '$', value })
export const status = (value: string): Reply => ({ type: '+', value })
export const error = (value: string): Reply => ({ type: '-', value })
export const integer = (value: number): Reply => ({ type: ':', value: String(value) })
export const list = (value: readonly Reply[], type = '*'): Reply => ({ type, value })
export const OK = status('OK')

export const isError = ({ type }: Reply): boolean => type === '-' || type === '!'
export const itemsOf = (reply: Reply | undefined): readonly Reply[] => (Array.isArray(reply?.value) ? reply.value : [])
export const textOf = (reply: Reply | undefined): string => (typeof reply?.value === 'string' ? reply.value : '')
export const textsOf = (reply: Reply | undefined): readonly string[] => itemsOf(reply).map(textOf)

export const pairsOf = <T>(items: readonly T[]): readonly (readonly [T, T])[] =>
  items.flatMap((item, at) => (at % 2 === 0 ? [[item, items[at + 1]!] as const] : []))

export const toBytes = (text: string): Buffer => Buffer.from(text, 'latin1')
export const fromUtf8 = (text: string): string => Buffer.from(text).toString('latin1')
export const toUtf8 = (text: string): string => toBytes(text).toString()

export type Plain = string | number | null | readonly Plain[]

export const plainOf = ({ type, value }: Reply): Plain =>
  value === null ? null : typeof value !== 'string' ? value.map(plainOf) : type === ':' ? Number(value) : toUtf8(value)
