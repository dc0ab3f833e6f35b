/** Reads and writes JSON so that numbers keep their digits. To Python or to a BigDecimal, `10.0` is not `10`. */
import { withinDepth } from './input-limits.ts'

/** A number that JavaScript would print differently, such as `10.0`, `1e3` or a long decimal. */
export class WrittenNumber {
  private readonly text: string

  constructor(text: string) {
    this.text = text
  }

  toString(): string {
    return this.text
  }
}

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
/** Before Node 21, `JSON` gives no access to the digits of a number, so they pass through a string with this prefix. */
const MARK = '\u0000number '
const MARKED = /"\\u0000number (-?\d[\d.eE+-]*)"/g
/** Registered, because a config may load another copy of this module than the harness. */
const WRITTEN_JSON = Symbol.for('kafka-trial.writtenJson')

/** An integer that a number cannot hold is a `bigint`. */
export function exactNumber(text: string): number | bigint | WrittenNumber {
  if (/^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text))) return BigInt(text)
  return String(Number(text)) === text ? Number(text) : new WrittenNumber(text)
}

/**
 * @returns undefined if it is not JSON. The parser's error is not passed on, because it may quote a credential
 * @throws LimitError
 */
export function parseExactly(json: string, file: string): unknown {
  let data: unknown
  try {
    data = JSON.parse(json)
  } catch {
    return undefined
  }
  withinDepth(data, file)
  const marked = json.replace(TOKEN, token =>
    token[0] === '"' || typeof exactNumber(token) === 'number' ? token : JSON.stringify(MARK + token),
  )
  if (marked.length === json.length) return data
  return JSON.parse(marked, (_, value) =>
    typeof value === 'string' && value.startsWith(MARK) ? exactNumber(value.slice(MARK.length)) : value,
  )
}

export const exactJson = (data: unknown): string =>
  JSON.stringify(data, (_, value) =>
    typeof value === 'bigint' || value instanceof WrittenNumber ? `${MARK}${value}` : value,
  ).replace(MARKED, '$1')

/** Users' checks and binary schemas get `data`, with ordinary numbers. Whatever sends it as JSON sends `json`. */
export const withWrittenJson = <T extends object>(data: T, json: string): T =>
  Object.defineProperty(data, WRITTEN_JSON, { value: json })

export const writtenJsonOf = (data: unknown): string | undefined => Object(data)[WRITTEN_JSON]
