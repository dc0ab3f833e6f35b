/**
 * Keeps the machine's time zone out of the trials of services, and theirs out of the machine. Node has one zone for all
 * threads of a process, so `TZ` is never assigned. The functions that use local time are replaced instead. Outside of
 * trials they call the originals.
 */
import { isDate } from '../../../base/runtime/built-ins.ts'

/** The zone of Node in a container without `TZ`. */
export const DEFAULT_TIME_ZONE = 'UTC'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const LATEST_MS = 8.64e15
/** Every test runner's fake of `Date` extends the original. */
let RealDate = Date
while ('UTC' in Object.getPrototypeOf(RealDate)) RealDate = Object.getPrototypeOf(RealDate) as DateConstructor
const { DateTimeFormat } = Intl
const { getTime, setTime, toUTCString } = RealDate.prototype

/** A zone of POSIX with whole hours, as in `EST5` or `GMT+3`. These lie west of Greenwich, and so does `Etc/GMT+3`. */
const FIXED_HOURS = /^[a-z]{3,}(?:\+|(-))?0?(\d+)$/i

export class TimeZone {
  private static readonly known = new Map<string, TimeZone>()
  /** As `Intl` calls it. */
  readonly id: string
  private readonly offsets: Intl.DateTimeFormat | undefined
  /** A date is mostly asked for several of its fields in a row. */
  private latest = { time: Number.NaN, offset: 0 }

  /** @param variable a value of `TZ`. Like Node, it takes an unknown zone for UTC. */
  static of(variable: string): TimeZone {
    return TimeZone.known.get(variable) ?? TimeZone.known.set(variable, new TimeZone(variable)).get(variable)!
  }

  private constructor(variable: string) {
    const name = variable.replace(/^:?(?:.*\/zoneinfo\/)?/, '')
    const fixed = name.replace(FIXED_HOURS, (_, sign = '+', hours) => `Etc/GMT${sign}${hours}`)
    this.offsets = name === DEFAULT_TIME_ZONE ? undefined : (offsetsIn(name) ?? offsetsIn(fixed))
    this.id = this.offsets?.resolvedOptions().timeZone ?? DEFAULT_TIME_ZONE
  }

  /** Local time minus UTC, in milliseconds. */
  offsetAt(time: number): number {
    if (this.offsets === undefined || Number.isNaN(time)) return 0
    if (time === this.latest.time) return this.latest.offset
    const text = this.offsets.format(Math.max(-LATEST_MS, Math.min(LATEST_MS, time)))
    const [, sign, hours = 0, minutes = 0, seconds = 0] = /GMT(?:(.)(\d+):(\d+)(?::(\d+))?)?$/.exec(text)!
    const size = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000
    this.latest = { time, offset: sign === '+' ? size : 0 - size }
    return this.latest.offset
  }

  /** A local time that occurs twice or never has the offset from before the change, as ECMAScript demands. */
  timeOf(local: number): number {
    const offsets = [this.offsetAt(local - DAY_MS), this.offsetAt(local + DAY_MS)] as const
    return local - (offsets.find(offset => this.offsetAt(local - offset) === offset) ?? offsets[0])
  }

  /** A date whose fields in UTC are the local ones of the given date. */
  shifted(date: Date): Date {
    const time = getTime.call(date)
    return new RealDate(time + this.offsetAt(time))
  }
}

function offsetsIn(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    return new DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  } catch {
    return undefined
  }
}

type ZoneSource = () => TimeZone | undefined

/** The zone of the simulated process whose code is running comes before that of its trial. */
export const ZONE_SOURCES: Record<'process' | 'trial', ZoneSource> = {
  process: () => undefined,
  trial: () => undefined,
}

const currentZone: ZoneSource = () => ZONE_SOURCES.process() ?? ZONE_SOURCES.trial()

const ISO_DAY = /^(?:\d{4}|[+-]\d{6})(?:-\d\d){0,2}$/
/** V8 reads these names after any number, and an offset after the time. */
const OWN_ZONE = /\d[^]*(?<![a-z])(?:z|utc?|gmt|[cemp][ds]t)(?![a-z])|:\d+(?:\.\d+)?(?:[^]*\s|[ap]m)?-|:\d[^]*\+/i

function parse(text: string, zone: TimeZone, original: (text: string) => number): number {
  const time = original(text)
  const bare = text.replace(/\([^)]*\)?/g, ' ')
  if (Number.isNaN(time) || ISO_DAY.test(text) || OWN_ZONE.test(bare)) return time
  return zone.timeOf(original(/\dT\d/i.test(bare) ? `${bare}Z` : `${bare} Z`))
}

function primitiveOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || isDate(value)) return value
  const convert = Reflect.get(value, Symbol.toPrimitive) as ((hint: string) => unknown) | undefined
  const converted = convert === undefined ? value.valueOf() : convert.call(value, 'default')
  return typeof converted === 'object' ? String(value) : converted
}

/** Turns the arguments of `new Date` into ones that mean the same in every zone. */
export function withoutZone(given: readonly unknown[]): readonly unknown[] {
  const zone = given.length === 0 || (given.length === 1 && typeof given[0] === 'number') ? undefined : currentZone()
  if (zone === undefined) return given
  if (given.length > 1) return [zone.timeOf(Reflect.apply(RealDate.UTC, undefined, given) as number)]
  const value = primitiveOf(given[0])
  return [typeof value === 'string' ? parse(value, zone, RealDate.parse) : value]
}

type LocalMethod = (zone: TimeZone, date: Date, given: readonly unknown[]) => unknown

function fieldMethods(field: string): (readonly [string, LocalMethod])[] {
  const [get, set] = ['get', 'set'].map(verb => Reflect.get(RealDate.prototype, `${verb}UTC${field}`) as Function)
  const setter: LocalMethod = (zone, date, given) =>
    setTime.call(date, zone.timeOf(Reflect.apply(set!, zone.shifted(date), given) as number))
  const getter: LocalMethod = (zone, date) => Reflect.apply(get!, zone.shifted(date), [])
  return [[`get${field}`, getter], ...(set === undefined ? [] : [[`set${field}`, setter] as const])]
}

const minutesEast = (zone: TimeZone, date: Date): number => Math.trunc(zone.offsetAt(getTime.call(date)) / MINUTE_MS)

/** The name of the zone is left open, because it depends on the locale. */
function textMethod(format: (day: string, time: string) => string): LocalMethod {
  return (zone, date) => {
    const [weekday, day, month, year, time] = toUTCString.call(zone.shifted(date)).split(/,? /)
    if (time === undefined) return 'Invalid Date'
    const east = minutesEast(zone, date)
    const digits = String(Math.trunc(Math.abs(east) / 60) * 100 + (Math.abs(east) % 60)).padStart(4, '0')
    return format(`${weekday} ${month} ${day} ${year}`, `${time} GMT${east < 0 ? '-' : '+'}${digits} ()`)
  }
}

const FIELDS = new Map(
  ['FullYear', 'Month', 'Date', 'Day', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'].flatMap(fieldMethods),
)
const METHODS = new Map<string, LocalMethod>([
  ...FIELDS,
  ['getYear', (zone, date) => zone.shifted(date).getUTCFullYear() - 1_900],
  ['setYear', (zone, date, [year]) => FIELDS.get('setFullYear')!(zone, date, [fullYearOf(year)])],
  ['getTimezoneOffset', (zone, date) => (Number.isNaN(getTime.call(date)) ? Number.NaN : 0 - minutesEast(zone, date))],
  ['toString', textMethod((day, time) => `${day} ${time}`)],
  ['toDateString', textMethod(day => day)],
  ['toTimeString', textMethod((_, time) => time)],
])

const fullYearOf = (year: unknown): number => new RealDate(RealDate.UTC(year as number)).getUTCFullYear()

/** Calls `inZone` during a trial, and otherwise the original. */
const handlerOf = (
  inZone: (zone: TimeZone, ...call: [Function, never, unknown[]]) => unknown,
): ProxyHandler<Function> => ({
  apply(original, self, given) {
    const zone = currentZone()
    return zone === undefined ? Reflect.apply(original, self, given) : inZone(zone, original, self as never, given)
  },
})

/** For a function whose second argument has the options of `Intl.DateTimeFormat`. */
export function withZoneOption(given: unknown[]): unknown[] {
  const zone = currentZone()
  const options = given[1] as Intl.DateTimeFormatOptions | null | undefined
  if (zone !== undefined && options !== null && options?.timeZone === undefined)
    given[1] = Object.create(Object(options) as object, { timeZone: { value: zone.id } })
  return given
}

type Replacement = readonly [holder: object, name: string, handler: ProxyHandler<Function>]

/** All but the constructor of `Date`, and the functions that also have a locale. */
export function zoneReplacements(date: DateConstructor, temporalNow: object | undefined): Replacement[] {
  const parses = handlerOf((zone, original, _, [text]) => parse(`${text}`, zone, original as typeof Date.parse))
  return [
    ...[...METHODS].map(([name, method]): Replacement => [
      date.prototype,
      name,
      handlerOf((zone, _, ...call) => method(zone, ...call)),
    ]),
    [date, 'parse', parses],
    ...(temporalNow === undefined ? [] : [[temporalNow, 'timeZoneId', handlerOf(zone => zone.id)] as const]),
  ]
}
