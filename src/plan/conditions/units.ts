/** Reads and writes the values of conditions. */
import { count } from '../../base/text/words.ts'

export type Unit = 'ms' | 'bytes' | 'records'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

/** The suffixes of each unit are listed from the largest to the smallest. */
const SUFFIXES: Readonly<Record<Unit, Readonly<Record<string, number>>>> = {
  ms: { d: DAY, h: HOUR, m: MINUTE, s: SECOND, ms: 1 },
  bytes: { MB: 1_000_000, kB: 1_000, B: 1 },
  records: { '': 1 },
}

/** These suffixes are accepted too, because users copy them from the output of `amountText`. */
const SPELLED_OUT = new Map([
  ['min', 'm'],
  ['day', 'd'],
  ['days', 'd'],
])

/** Reads a number, or a text such as `1.5s`. @returns undefined for anything else */
export function readAmount(unit: Unit, given: unknown): number | undefined {
  if (typeof given === 'number') return Number.isSafeInteger(given) ? given : undefined
  const [, digits, suffix] = (typeof given === 'string' && /^(\d+(?:\.\d+)?) ?(\D*)$/.exec(given)) || []
  const [, factor] =
    Object.entries(SUFFIXES[unit]).find(([name]) => name === (SPELLED_OUT.get(suffix ?? '') ?? suffix)) ?? []
  return factor === undefined ? undefined : Math.round(Number(digits) * factor)
}

/** Expresses the value in the largest unit that needs at most one decimal place. */
function split(unit: Unit, value: number): readonly [number, string] {
  const fits = ([, size]: [string, number]): boolean => size === 1 || (value >= size && (10 * value) % size === 0)
  const [suffix, factor] = Object.entries(SUFFIXES[unit]).find(fits)!
  return [value / factor, suffix]
}

/** Formats a value for a service definition or a flag: `120ms`, `8d`, `300`. */
export const writtenAmount = (unit: Unit, value: number): string => split(unit, value).join('')

/** Formats a value for a sentence: `120 ms`, `8 days`, `300 records`. */
export function amountText(unit: Unit, value: number): string {
  if (unit === 'records') return count(value, 'record')
  const [number, suffix] = split(unit, value)
  return suffix === 'd' ? count(number, 'day') : `${number} ${suffix === 'm' ? 'min' : suffix}`
}
