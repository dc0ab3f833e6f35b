/** Multiplies the times of a plan, so that it fits longer timeouts. */
import { type Micros, US_PER_MS } from '../base/time.ts'

/** Longer times stand for "never", and are left unchanged. */
const MAX_STRETCHED_MS = 3_600_000

/** Time fields are recognized by their unit suffix. The trigger times and delays listed here have no suffix. */
const IN_MS = /Ms$|\.ms$/
const IN_US = /Us$|^(?:at|after|within|createdAt)$|^(?:delay|late|interleave):/
/** Shorter intervals are not stretched, because they race with a message or with processing, not with a timeout. */
const RACE_US = 100_000

/** Multiplies all times in a part of a plan. */
export const stretched = <T>(part: T, factor: number): T => mapTimes(part, us => us * factor)

/** Gives the factor for the next gap between two operations or faults, or for the next span, such as an outage. */
export type FactorOf = (what: 'gap' | 'span') => number

/** Multiplies the long durations and intervals in a part of a plan. All of them have passed by `endUs`. */
export function withLongerGaps<T>(part: T, factorOf: FactorOf): { readonly part: T; readonly endUs: Micros } {
  const longer = (us: Micros, what: 'gap' | 'span'): Micros => (us < RACE_US ? us : us * factorOf(what))
  const moments = new Set([0])
  mapTimes(part, (us, name) => (name === 'at' ? moments.add(us).size : us))
  const moved = new Map<Micros, Micros>()
  let before = 0
  let endUs = 0
  for (const at of [...moments].sort((a, b) => a - b)) {
    endUs += longer(at - before, 'gap')
    moved.set(at, endUs)
    before = at
  }
  const changed = mapTimes(part, (us, name) => {
    if (name === 'at') return moved.get(us)!
    const span = longer(us, 'span')
    // Times in milliseconds are settings or clock steps, which do not lengthen the run.
    if (!IN_MS.test(name)) endUs += span
    return span
  })
  return { part: changed, endUs }
}

function mapTimes<T>(part: T, change: (us: Micros, name: string) => Micros): T {
  const map = (value: unknown, name: string): unknown => {
    if (Array.isArray(value)) return value.map(each => map(each, ''))
    if (typeof value === 'object' && value !== null) {
      // Changes of configurations, and explicit choices, hold the name of their value in a field.
      const named: unknown = Reflect.get(value, 'name') ?? Reflect.get(value, 'key')
      const nameOf = (field: string): string => (field === 'value' || field === 'former' ? String(named) : field)
      return Object.fromEntries(Object.entries(value).map(([field, each]) => [field, map(each, nameOf(field))]))
    }
    const unit = IN_MS.test(name) ? US_PER_MS : IN_US.test(name) ? 1 : 0
    const us = Number(value) * unit
    if (!(us > 0 && us < MAX_STRETCHED_MS * US_PER_MS)) return value
    const changed = change(us, name) / unit
    return typeof value === 'string' ? String(changed) : changed
  }
  return map(part, '') as T
}
