/** Reads schema files, and the JSON of schemas, which may have comments and integers that a double cannot hold. */
import { extname } from 'node:path'
import { readWithin } from '../../base/read-file.ts'
import { decodeLeniently, parseJsonFile } from '../../base/file-text.ts'

const STRING_OR_COMMENT = /("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|\/\/.*|\/\*[^]*?\*\//g
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|[\w.+-]+|\S/g
/** Before Node 21 a reviver does not see the digits of a number, so they pass through an object with this key. */
const DIGITS = '\0digits'

/** Removes comments from JSON or Protobuf text. They become spaces, so that errors still name the right line. */
export const withoutComments = (text: string): string =>
  text.replace(STRING_OR_COMMENT, (all, string?: string) => string ?? all.replace(/./g, ' '))

/** Reads UTF-8 or UTF-16, with or without a byte order mark. @throws TrialError('input') for broken JSON */
export function readSchemaFile(path: string): string {
  const text = decodeLeniently(readWithin('file-size', path))
  if (extname(path) === '.proto') return text
  const json = withoutComments(quotedIfName(text))
  parseJsonFile(json, path)
  return json
}

/** A primitive type of Avro may be given by its bare name. */
export const quotedIfName = (text: string): string => (/^\w+$/.test(text) ? `"${text}"` : text)

function mapTokens(json: string, map: (token: string) => string): string {
  // The syntax is checked first, because joining the tokens would turn `1 2` into `12`.
  JSON.parse(json)
  return json.match(JSON_TOKEN)!.map(map).join('')
}

/** Removes the layout. Numbers keep their digits, and keys their order. @throws SyntaxError */
export const compactJson = (json: string): string =>
  mapTokens(json, token => (token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token))

/** Skips comments, and returns integers beyond 2^53 as bigints. @throws SyntaxError */
export function parseSchemaJson(text: string): unknown {
  const isLarge = (token: string): boolean => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token))
  const json = mapTokens(withoutComments(text), token => (isLarge(token) ? JSON.stringify({ [DIGITS]: token }) : token))
  return JSON.parse(json, (_, value) => (value?.[DIGITS] === undefined ? value : BigInt(value[DIGITS])))
}

export const isJsonObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** A text that is equal for equal results of `parseSchemaJson`. */
export const identityOf = (json: unknown, ignoresKeyOrder: boolean): string =>
  JSON.stringify(json, (_, value: unknown) => {
    if (typeof value === 'bigint') return { [DIGITS]: String(value) }
    if (!ignoresKeyOrder || !isJsonObject(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
