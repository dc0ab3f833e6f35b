/**
 * Parses the times that a service has stored in its sinks, and decides for the state comparison how far apart two runs
 * may put a time that they take from the clock.
 */
import type { ClockRange, Millis } from '../../../base/time.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const YEAR = 365 * DAY
/** The offset of each time zone is a multiple of this. */
const ZONE_STEP = HOUR / 4
/** Adding months or working days to two neighbouring dates may put them further apart. */
const CALENDAR_MS = 4 * DAY
/** A backoff or a lease may grow with each failed attempt, and no run without faults shows how far. */
const BACKOFF_MS = 12 * HOUR

const ISO = /^(\d{4}-\d\d)(?:-(\d\d)(?:[T ](\d\d)(:\d\d(?::\d\d(?:\.\d+)?)?)? ?(?:Z|([+-]\d\d):?(\d\d)?)?)?)?$/
/** Seconds, milliseconds, microseconds and nanoseconds. */
const MS_PER_UNIT = [1e3, 1, 1e-3, 1e-6]

export class ClockTimes {
  private readonly from: Millis
  private readonly until: Millis

  /** @param ranges what the clocks of the compared runs have shown, with skew and jumps */
  constructor(...ranges: readonly ClockRange[]) {
    this.from = Math.min(...ranges.map(({ from }) => from))
    this.until = Math.max(...ranges.map(({ until }) => until))
  }

  /** Returns NaN if the cell has no time. A time without a zone counts as UTC, so that all machines agree. */
  readonly read = (cell: string): Millis => {
    const [, month, day = '01', hour = '00', rest = ':00', zone = '+00', minutes = '00'] = ISO.exec(cell) ?? []
    if (month !== undefined) return Date.parse(`${month}-${day}T${hour}${rest}${zone}:${minutes}`)
    const isPlausible = (ms: Millis): boolean => this.from - 10 * YEAR < ms && ms < this.until + 100 * YEAR
    return MS_PER_UNIT.map(factor => Number(cell) * factor).find(isPlausible) ?? NaN
  }

  isNow(time: Millis): boolean {
    return this.from <= time && time <= this.until
  }

  /** Whether the clocks alone explain the difference. If not, a time that differs without faults is random. */
  readonly followClock = (a: Millis, b: Millis): boolean => this.isWithin(a, b, ZONE_STEP) || this.areRounded(a, b)

  /** Whether two times of runs without faults are further apart than the clocks, with a second for rounding. */
  readonly showJitter = (a: Millis, b: Millis): boolean => !this.isWithin(a, b, 1_000)

  /** Whether a trial may have one time where its reference run has the other. */
  readonly areClose = (a: Millis, b: Millis): boolean =>
    this.isWithin(a, b, this.mayEnd(DAY) ? CALENDAR_MS : BACKOFF_MS) || this.areRounded(a, b)

  /** Whether the clocks or the calendar explain the difference, so that it needs no margin for backoffs. */
  readonly needNoBackoff = (a: Millis, b: Millis): boolean =>
    this.isWithin(a, b, a % MINUTE === 0 && b % MINUTE === 0 ? ZONE_STEP : MINUTE) ||
    this.areRounded(a, b) ||
    this.mayEnd(DAY)

  /** Whether both are the start or the end of an hour, a day, a week or a month, and one of these ended in the runs. */
  readonly areRounded = (a: Millis, b: Millis): boolean => {
    if (![a, b].every(time => (time + 1_000) % ZONE_STEP <= 1_000)) return false
    if (this.mayEnd(HOUR) && this.isWithin(a, b, HOUR)) return true
    if (!this.mayEnd(DAY)) return false
    const areMonths = [a, b].every(time => monthOf(time - 2 * DAY) !== monthOf(time + 2 * DAY))
    if (areMonths && monthOf(this.from - DAY) !== monthOf(this.until + DAY)) return this.isWithin(a, b, 31 * DAY + HOUR)
    const areWeeks = Math.round((a - b) / DAY) % 7 === 0
    return this.isWithin(a, b, areWeeks ? 7 * DAY + HOUR : CALENDAR_MS)
  }

  private isWithin(a: Millis, b: Millis, further: Millis): boolean {
    return Math.abs(a - b) <= this.until - this.from + further
  }

  /**
   * Whether an hour or a day may have ended during the runs. The service's time zone is not known, and the midnight of
   * some zone lies within any range of more than an hour.
   */
  private mayEnd(unit: Millis): boolean {
    return Math.floor(this.from / unit) !== Math.floor(this.until / unit) || this.until - this.from > HOUR
  }
}

const monthOf = (time: Millis): string => new Date(time).toISOString().slice(0, 7)
