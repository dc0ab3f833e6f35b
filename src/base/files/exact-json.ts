/** Reads and writes JSON so that numbers keep their digits. To Python or to a BigDecimal, `10.0` is not `10`. */
import { createRequire } from 'node:module'
import type * as LosslessJson from 'lossless-json'
import { LimitError, withinDepth } from './input-limits.ts'

let library: typeof LosslessJson | undefined

/** Every command imports this file, but few need the library. */
const losslessJson = (): typeof LosslessJson =>
  (library ??= createRequire(import.meta.url)('lossless-json') as typeof LosslessJson)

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

/** Registered, because a config may load another copy of this module than the harness. */
const WRITTEN_JSON = Symbol.for('kafka-trial.writtenJson')

export const isLargeInteger = (text: string): boolean => /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text))

/** An integer that a number cannot hold is a `bigint`. */
export function exactNumber(text: string): number | bigint | WrittenNumber {
  if (isLargeInteger(text)) return BigInt(text)
  return String(Number(text)) === text ? Number(text) : new WrittenNumber(text)
}

/**
 * Like `JSON.parse`, but `parseNumber` gets the digits of each number.
 * @throws SyntaxError
 */
export const parseWithNumbers = (json: string, parseNumber: (digits: string) => unknown): unknown =>
  losslessJson().parse(json, null, { parseNumber, onDuplicateKey: ({ newValue }) => newValue })

/** The parser's message, which has the position of the error. It is empty for valid JSON. */
export function syntaxErrorIn(json: string): string {
  try {
    parseWithNumbers(json, Number)
    return ''
  } catch (error) {
    return (error as Error).message
  }
}

/**
 * @returns undefined if it is not JSON. The parser's error is not passed on, because it may quote a credential
 * @throws LimitError
 */
export function parseExactly(json: string, file: string): unknown {
  try {
    return withinDepth(parseWithNumbers(json, exactNumber), file)
  } catch (error) {
    // The parser is recursive, so the stack may overflow before the depth is checked.
    if (error instanceof LimitError || error instanceof RangeError) throw new LimitError('depth', file)
    return undefined
  }
}

const WRITTEN_NUMBERS = [{ test: (value: unknown) => value instanceof WrittenNumber, stringify: String }]

export const exactJson = (data: unknown): string => losslessJson().stringify(data, null, undefined, WRITTEN_NUMBERS)!

/** Users' checks and binary schemas get `data`, with ordinary numbers. Whatever sends it as JSON sends `json`. */
export const withWrittenJson = <T extends object>(data: T, json: string): T =>
  Object.defineProperty(data, WRITTEN_JSON, { value: json })

export const writtenJsonOf = (data: unknown): string | undefined => Object(data)[WRITTEN_JSON]
