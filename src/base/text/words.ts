/** Numbers, times and lists as people write them. */
import { type Micros, type Millis, US_PER_MS, US_PER_SECOND } from '../time.ts'

const ORDINALS = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth', 'seventh', 'eighth', 'ninth', 'tenth']

/** `second`, `21st`. */
export function ordinal(n: number): string {
  const word = ORDINALS[n - 1]
  if (word !== undefined) return word
  const isTeen = n % 100 > 10 && n % 100 < 14
  return `${n}${(isTeen ? undefined : ['th', 'st', 'nd', 'rd'][n % 10]) ?? 'th'}`
}

/** `1 record`, `3 records`. */
export function count(n: number, noun: string, plural = `${noun}s`): string {
  return `${n} ${n === 1 ? noun : plural}`
}

/**
 * How long work took, rounded: `340 ms`, `2.4 s`, `42 s`, `3 min 20 s`, `12 min`, `2 h 5 min`. The package `pretty-ms`
 * cuts off instead of rounding, and writes `3m 20s`, unlike all other times in findings.
 */
export function timeSpan(ms: Millis): string {
  if (ms > 0 && ms < 999.5) return `${Math.max(1, Math.round(ms))} ms`
  if (ms < 10_000) return `${Math.round(ms / 100) / 10} s`
  const seconds = Math.round(ms / 1000)
  const minutes = Math.round(seconds / 60)
  const parts =
    seconds < 600
      ? { min: Math.floor(seconds / 60), s: seconds % 60 }
      : { h: Math.floor(minutes / 60), min: minutes % 60 }
  return Object.entries(parts)
    .flatMap(([unit, value]) => (value === 0 ? [] : `${value} ${unit}`))
    .join(' ')
}

/** Two decimals at most: `12 ms`, `0.19 s`, `2.1 s`. */
export function duration(us: Micros): string {
  if (us !== 0 && us < US_PER_MS) return `${us} µs`
  const [value, unit] = us === 0 || us >= 100 * US_PER_MS ? [us / US_PER_SECOND, 's'] : [us / US_PER_MS, 'ms']
  return `${Math.round(value * 100) / 100} ${unit}`
}

/** `broker-1, broker-2 and broker-3`. `Intl.ListFormat` takes 12 ms to start, and depends on the machine's ICU. */
export function listed(names: readonly string[], word: 'and' | 'or' = 'and'): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} ${word} ${names.at(-1)}`
}
