/** Replaces `Date`, `Intl.DateTimeFormat`, `performance` and `process.hrtime`, so a process reads virtual time. */
import { createHistogram } from 'node:perf_hooks'
import { type Micros, type Millis, US_PER_MS, US_PER_SECOND, usToMs } from '../../../base/time.ts'
import type { Env } from '../env.ts'
import { callable, instancesOf } from './callable.ts'
import { ownDatesOf } from './own-dates.ts'
import { withoutZone } from './time-zone.ts'
import { invalidType, validateFunction, validateNumber } from './validate.ts'

const NS_PER_US = 1_000
const NS_PER_SECOND = 1e9
/** A process may read its clock this often at one instant before the reads start to advance it. */
const FREE_READS = 1_000

/**
 * The time that one process sees. Virtual time is paused while code runs, so a loop that waits for the next millisecond
 * would never end. After many reads at one instant, each further read therefore moves this clock ahead. The clock then
 * stays put until virtual time has caught up.
 */
class ProcessClock {
  private readonly env: Pick<Env, 'now' | 'wallClock'>
  private readAt: Micros = 0
  private reads = 0
  private ahead: Micros = 0

  constructor(env: Pick<Env, 'now' | 'wallClock'>) {
    this.env = env
  }

  now(): Micros {
    const now = this.env.now()
    if (now === this.readAt) this.ahead += Math.floor(++this.reads / FREE_READS)
    else {
      this.ahead = Math.max(0, this.ahead - (now - this.readAt))
      this.readAt = now
      this.reads = 0
    }
    return now + this.ahead
  }

  wallClock(): Millis {
    const now = this.now()
    return this.env.wallClock() + usToMs(now) - usToMs(now - this.ahead)
  }
}

export function clocksOf(env: Pick<Env, 'now' | 'wallClock'>) {
  const clock = new ProcessClock(env)
  const hrtime = (since?: readonly [number, number]): [number, number] => {
    if (since !== undefined && !Array.isArray(since)) throw invalidType('time', 'an instance of Array', since)
    if (since !== undefined) validateNumber(since.length, 'time', 2, 2)
    const now = clock.now()
    const seconds = Math.floor(now / US_PER_SECOND)
    const nanoseconds = (now % US_PER_SECOND) * NS_PER_US
    if (since === undefined) return [seconds, nanoseconds]
    const passed = nanoseconds - since[1]
    return passed < 0 ? [seconds - since[0] - 1, passed + NS_PER_SECOND] : [seconds - since[0], passed]
  }
  hrtime.bigint = (): bigint => BigInt(clock.now()) * BigInt(NS_PER_US)
  const started = clock.now()
  const OwnDate = dateOf(clock)
  return {
    Date: OwnDate,
    withOwnDates: ownDatesOf(OwnDate),
    Intl: intlOf(clock),
    performance: performanceOf(clock),
    hrtime,
    uptime: () => (clock.now() - started) / US_PER_SECOND,
  }
}

/** Returns a `Date` class in which `new Date()` and `Date.now()` read the simulated machine's wall clock. */
function dateOf(clock: ProcessClock): DateConstructor {
  const RealDate = Date
  function VirtualDate(...given: readonly unknown[]): string | Date {
    const values = given.length === 0 ? [clock.wallClock()] : withoutZone(given)
    if (new.target === undefined) return new RealDate(clock.wallClock()).toString()
    return Reflect.construct(RealDate, values, new.target) as Date
  }
  const prototype = Object.create(RealDate.prototype, {
    constructor: { value: VirtualDate, writable: true, configurable: true },
  }) as Date
  Object.defineProperties(VirtualDate, {
    name: { value: 'Date' },
    length: { value: RealDate.length },
    prototype: { value: prototype, writable: false },
    // Dates that Node itself creates must also pass `instanceof Date`.
    [Symbol.hasInstance]: instancesOf(RealDate),
    now: { value: () => clock.wallClock(), writable: true, configurable: true },
    parse: { value: RealDate.parse, writable: true, configurable: true },
    UTC: { value: RealDate.UTC, writable: true, configurable: true },
  })
  return VirtualDate as unknown as DateConstructor
}

/** Returns an `Intl` whose date formats use the current virtual time when they are given no date. */
function intlOf(clock: ProcessClock): typeof Intl {
  class DateTimeFormat extends Intl.DateTimeFormat {
    override formatToParts(date?: Date | number): Intl.DateTimeFormatPart[] {
      return super.formatToParts(date ?? clock.wallClock())
    }
  }
  const own = Object.getOwnPropertyDescriptors(Intl) as PropertyDescriptorMap
  Object.defineProperty(DateTimeFormat.prototype, 'format', {
    configurable: true,
    get(this: Intl.DateTimeFormat) {
      const format = Reflect.get(Intl.DateTimeFormat.prototype, 'format', this) as Intl.DateTimeFormat['format']
      return (date?: Date | number) => format(date ?? clock.wallClock())
    },
  })
  const value = callable(DateTimeFormat)
  return Object.create(Object.getPrototypeOf(Intl) as object, {
    ...own,
    DateTimeFormat: { value, writable: true, configurable: true },
  }) as typeof Intl
}

interface Entry {
  readonly name: string
  readonly entryType: 'mark' | 'measure'
  readonly startTime: number
  readonly duration: number
  readonly detail: unknown
}

interface MeasureOptions {
  readonly start?: number | string
  readonly end?: number | string
  readonly duration?: number
  readonly detail?: unknown
}

function performanceOf(clock: ProcessClock) {
  const startedAt = clock.now()
  const now = (): number => (clock.now() - startedAt) / US_PER_MS
  let entries: Entry[] = []
  const at = (point: number | string): number => {
    if (typeof point === 'number') return point
    const mark = entries.findLast(({ name, entryType }) => name === point && entryType === 'mark')
    if (mark === undefined) throw new DOMException(`The "${point}" performance mark has not been set`, 'SyntaxError')
    return mark.startTime
  }
  const keep = (entry: Entry): Entry => {
    entries.push(entry)
    return entry
  }
  const clear = (type: Entry['entryType']) => (name?: string) => {
    entries = entries.filter(entry => entry.entryType !== type || (name !== undefined && entry.name !== name))
  }
  const mark = (name: string, { startTime = now(), detail = null }: Partial<Entry> = {}): Entry =>
    keep({ name, entryType: 'mark', startTime, duration: 0, detail })
  const measure = (name: string, from: string | MeasureOptions = {}, to?: string): Entry => {
    const { start, end = to, duration, detail = null } = typeof from === 'string' ? { start: from } : from
    const startTime = at(start ?? (end !== undefined && duration !== undefined ? at(end) - duration : 0))
    const last = end !== undefined ? at(end) : duration !== undefined ? startTime + duration : now()
    return keep({ name, entryType: 'measure', startTime, duration: last - startTime, detail })
  }
  const timeOrigin = clock.wallClock()
  return {
    now,
    timeOrigin,
    mark,
    measure,
    clearMarks: clear('mark'),
    clearMeasures: clear('measure'),
    clearResourceTimings() {},
    setResourceTimingBufferSize() {},
    getEntries: () => [...entries],
    getEntriesByName: (name: string, type?: string) =>
      entries.filter(entry => entry.name === name && (type === undefined || entry.entryType === type)),
    getEntriesByType: (type: string) => entries.filter(({ entryType }) => entryType === type),
    timerify: <T>(code: T): T => code,
    eventLoopUtilization: () => ({ idle: now(), active: 0, utilization: 0 }),
    nodeTiming: { name: 'node', entryType: 'node', startTime: 0, duration: 0 },
    addEventListener() {},
    removeEventListener() {},
    toJSON: () => ({ timeOrigin }),
  }
}

/** Code takes no virtual time, so there is nothing to observe. */
export class SilentObserver {
  static readonly supportedEntryTypes = ['function', 'gc', 'mark', 'measure', 'resource']

  constructor(callback: unknown) {
    validateFunction(callback)
  }

  observe(): void {}
  disconnect(): void {}
  takeRecords = () => []
}

/** Returns an empty histogram, because the simulated event loop is never late. */
export const monitorEventLoopDelay = () => Object.assign(createHistogram(), { enable: () => true, disable: () => true })
