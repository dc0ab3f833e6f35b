/** Reads schema files, and the JSON of schemas, which may have comments and integers that a double cannot hold. */
import { extname } from 'node:path'
import { isLargeInteger, parseWithNumbers } from '../../../base/files/exact-json.ts'
import { readWithin } from '../../../base/files/read-file.ts'
import { decodeFile, parseJsonFile } from '../../../base/files/file-text.ts'

const STRING_OR_COMMENT = /("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|\/\/.*|\/\*[^]*?\*\//g
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|[\w.+-]+|\S/g
/** In an identity, a bigint is an object with this key. */
const DIGITS = '\0digits'

/** Removes comments from JSON or Protobuf text. They become spaces, so that errors still name the right line. */
export const withoutComments = (text: string): string =>
  text.replace(STRING_OR_COMMENT, (all, string?: string) => string ?? all.replace(/./g, ' '))

/** @throws TrialError('input') for broken JSON */
export function readSchemaFile(path: string): string {
  const text = decodeFile(readWithin('file-size', path), path)
  if (extname(path) === '.proto') return text
  const json = withoutComments(quotedIfName(text))
  parseJsonFile(json, path)
  return json
}

/** A primitive type of Avro may be given by its bare name. */
export const quotedIfName = (text: string): string => (/^\w+$/.test(text) ? `"${text}"` : text)

/** Removes the layout. Numbers keep their digits, and keys their order. @throws SyntaxError */
export function compactJson(json: string): string {
  // The syntax is checked first, because joining the tokens would turn `1 2` into `12`.
  JSON.parse(json)
  const tokens = json.match(JSON_TOKEN)!
  return tokens.map(token => (token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token)).join('')
}

/** Skips comments, and returns integers beyond 2^53 as bigints. @throws SyntaxError */
export const parseSchemaJson = (text: string): unknown =>
  parseWithNumbers(withoutComments(text), digits => (isLargeInteger(digits) ? BigInt(digits) : Number(digits)))

export const isJsonObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** A text that is equal for equal results of `parseSchemaJson`. */
export const identityOf = (json: unknown, ignoresKeyOrder: boolean): string =>
  JSON.stringify(json, (_, value: unknown) => {
    if (typeof value === 'bigint') return { [DIGITS]: String(value) }
    if (!ignoresKeyOrder || !isJsonObject(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
