/**
 * Packs a plan into a few hundred bytes, for tokens, and unpacks it without any knowledge of today's generator or
 * defaults. The plan becomes JSON text. In the text, placeholders (marks) replace the numbers that differ from plan to
 * plan: `#` for the next number of a list that follows the text, `~200` for a timeout of 200 ms at scale 100. The text
 * is deflated with a dictionary of what plans usually contain.
 *
 * The lists below and the dictionary are part of the token format: a change makes existing tokens unreadable.
 */
import { createRequire } from 'node:module'
import type * as Pako from 'pako'
import { decodeUtf8, encodeUtf8 } from '../../base/text/utf8.ts'
import { abbreviate, expand } from './abbreviate.ts'
import { PLAN_FORMAT, type Plan } from '../../plan/plan.ts'
import { PLAN_DICTIONARY } from './plan-dictionary.ts'
import { withStoredSends } from '../plans/stored-sends.ts'

const load = createRequire(import.meta.url)
let loaded: typeof Pako | undefined
const pako = (): typeof Pako => (loaded ??= load('pako') as typeof Pako)

/** Limits the unpacked size, because deflated data can expand a thousandfold. */
export const MAX_UNPACKED_BYTES = 40_000_000

/** The numbers of these fields go into the list. */
const LISTED: ReadonlySet<string> = new Set(
  (
    'at id pick durationUs after within since workUs forUs rootKey size partition nth value chaosUs settleUs startUs ' +
    'lateUs diesAfter downUs redraw'
  ).split(' '),
)
/**
 * For these fields the list has the difference from the previous value, which is small, because operations and faults
 * are sorted by them.
 */
const RISING: ReadonlySet<string> = new Set(['at', 'id'])
/** Generated timeouts are one of these values in milliseconds, times the plan's scale in percent. */
const SCALED = [
  1100, 900, 700, 150, 300, 1500, 200, 1200, 1000, 250, 500, 80, 400, 3000, 120, 3300, 2800, 8400, 1400,
] as const
/** Common constants. They stay in the text, because the dictionary contains them; so do all numbers up to 20. */
const CONSTANT: ReadonlySet<number> = new Set([
  30, 50, 100, 200, 300, 500, 600, 1000, 1500, 2000, 4096, 6000, 15_000, 60_000, 65_536,
])

const LISTED_MARK = '#'
const SCALED_MARK = '~'
/** Escapes a string of the plan that begins like a placeholder. */
const TEXT_MARK = "'"

type Mutable = { [key: string]: unknown }

/** Replaces the numbers of a plan by marks, in the order in which `Unmarker` reads them. */
class Marker {
  readonly numbers: number[] = []
  private readonly last = new Map<string, number>()
  private readonly scale: number

  constructor(scale: number) {
    this.scale = scale
  }

  mark(value: unknown, field: string): unknown {
    if (typeof value === 'number') return this.number(value, field)
    if (typeof value === 'string')
      return `${LISTED_MARK}${SCALED_MARK}${TEXT_MARK}`.includes(value[0] ?? ' ') ? TEXT_MARK + value : value
    if (Array.isArray(value)) return value.map(item => this.mark(item, ''))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.mark(item, key)]))
  }

  private number(value: number, field: string): unknown {
    if (LISTED.has(field) && Number.isSafeInteger(value) && Math.abs(value) < 2 ** 50) {
      this.numbers.push(value - (this.last.get(field) ?? 0))
      if (RISING.has(field)) this.last.set(field, value)
      return LISTED_MARK
    }
    if (value <= 20 || CONSTANT.has(value)) return value
    const scaled = SCALED.findIndex(ms => Math.round((ms * this.scale) / 100) === value)
    return scaled < 0 ? value : SCALED_MARK + String(SCALED[scaled])
  }
}

/** Puts the numbers back. */
class Unmarker {
  private next = 0
  private readonly last = new Map<string, number>()
  private readonly numbers: readonly number[]
  private readonly scale: number

  constructor(numbers: readonly number[], scale: number) {
    this.numbers = numbers
    this.scale = scale
  }

  restore(value: unknown, field: string): unknown {
    if (typeof value === 'string') return this.text(value, field)
    if (Array.isArray(value)) return value.map(item => this.restore(item, ''))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.restore(item, key)]))
  }

  private text(value: string, field: string): unknown {
    if (value.startsWith(TEXT_MARK)) return value.slice(1)
    if (value.startsWith(SCALED_MARK)) return Math.round((Number(value.slice(1)) * this.scale) / 100)
    if (value !== LISTED_MARK) return value
    const number = this.numbers[this.next++]! + (this.last.get(field) ?? 0)
    if (RISING.has(field)) this.last.set(field, number)
    return number
  }
}

/** Encodes the numbers as zigzag varints. */
function bytesOf(numbers: readonly number[]): Uint8Array {
  const bytes: number[] = []
  for (const number of numbers) {
    let rest = number < 0 ? -2 * number - 1 : 2 * number
    for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128))
    bytes.push(rest)
  }
  return Uint8Array.from(bytes)
}

function numbersOf(bytes: Uint8Array): number[] {
  const numbers: number[] = []
  let value = 0
  let scale = 1
  for (const byte of bytes) {
    value += (byte % 128) * scale
    scale *= 128
    if (byte >= 128) continue
    numbers.push(value % 2 === 1 ? -(value + 1) / 2 : value / 2)
    value = 0
    scale = 1
  }
  return numbers
}

/**
 * Does the value contain listed numbers? `abbreviate` may not reorder the fields of such an object, because `Unmarker`
 * reads the list in the order of the fields.
 */
const hasListed = (value: unknown): boolean => JSON.stringify(value).includes(`"${LISTED_MARK}"`)

/** The scale of a plan in percent, from a timeout that is 200 ms at scale 100. */
const scaleOf = (plan: Pick<Plan, 'cluster'>): number => Math.round(plan.cluster.server.quorumElectionTimeoutMs / 2)

/** Omits `format`, which the plan in a file may lack, and `swarm`, which only describes how the plan was generated. */
export function packPlan({ swarm: _swarm, format: _format, ...plan }: Plan): Uint8Array {
  const scale = scaleOf(plan)
  const marker = new Marker(scale)
  const text = encodeUtf8(JSON.stringify(abbreviate(marker.mark(withStoredSends(plan), ''), hasListed)))
  const deflate = { level: 9, memLevel: 9, dictionary: encodeUtf8(PLAN_DICTIONARY) } as const
  const packedText = pako().deflateRaw(text, deflate)
  const numbers = bytesOf(marker.numbers)
  const packedNumbers = pako().deflateRaw(numbers, { level: 9 })
  const isPacked = packedNumbers.length < numbers.length
  const head = bytesOf([scale, packedText.length, isPacked ? 1 : 0])
  return Uint8Array.from([...head, ...packedText, ...(isPacked ? packedNumbers : numbers)])
}

/** @throws for anything that `packPlan` has not written */
export function unpackPlan(bytes: Uint8Array): Plan {
  // The head has 3 numbers: the scale, the length of the text, and whether the list of numbers is deflated.
  const headEnd = 1 + nthEnd(bytes, 3)
  const [scale, length, isPacked] = numbersOf(bytes.subarray(0, headEnd)) as [number, number, number]
  const textEnd = headEnd + length
  const dictionary = encodeUtf8(PLAN_DICTIONARY)
  const text = inflated(bytes.subarray(headEnd, textEnd), { dictionary })
  const rest = bytes.subarray(textEnd)
  const unmarker = new Unmarker(numbersOf(isPacked === 1 ? inflated(rest) : rest), scale)
  const plan = unmarker.restore(expand(JSON.parse(decodeUtf8(text))), '') as Mutable
  return { format: PLAN_FORMAT, ...plan, swarm: [] } as unknown as Plan
}

function inflated(bytes: Uint8Array, options: { readonly dictionary?: Uint8Array } = {}): Uint8Array {
  const inflater = new (pako().Inflate)({ ...options, raw: true })
  const chunks: Uint8Array[] = []
  let length = 0
  inflater.onData = (chunk: Uint8Array) => {
    length += chunk.length
    if (length > MAX_UNPACKED_BYTES) throw new RangeError('the plan is too large')
    chunks.push(chunk)
  }
  if (!inflater.push(bytes, true) || inflater.err) throw new Error(inflater.msg)
  return Buffer.concat(chunks)
}

/** Index of the byte that ends the nth number. */
function nthEnd(bytes: Uint8Array, nth: number): number {
  let ends = 0
  return bytes.findIndex(byte => byte < 128 && ++ends === nth)
}
