/**
 * The clocks of one machine. The monotonic clock is true time scaled by a drift in parts per million. It never steps
 * back, not even when the drift changes. The wall clock is the epoch plus the monotonic clock plus an offset, which can
 * step. All times are integers.
 */
import { invariant } from '../../base/assert.ts'
import { usToMs, type ClockRange, type Micros, type Millis } from '../../base/time.ts'

const PPM = 1_000_000

interface Clock {
  /** Sum of all steps of the wall clock. */
  readonly offsetMs: Millis
  readonly driftPpm: number
  /** By how much the wall clock is ahead of true time now. */
  readonly aheadMs: Millis
  /** Steps the wall clock forwards or back. Timers are not affected. */
  step(ms: Millis): void
  /** Makes the monotonic clock, and with it the wall clock, run fast or slow from now on. */
  setDriftPpm(ppm: number): void
}

export class MachineClock implements Clock {
  offsetMs: Millis = 0
  driftPpm = 0
  /** Whether there was ever a drift. Otherwise local time equals true time. */
  hasDrifted = false
  hasStepped = false
  /** True and local time of the last change of drift. */
  private anchorTrue: Micros = 0
  private anchorLocal: Micros = 0
  /** The extremes of the wall clock at its steps. */
  private stepped: ClockRange
  private readonly epochMs: Millis
  private readonly source: { readonly now: Micros }
  private readonly changed: (value: number) => void

  /** `changed` is called with each step in milliseconds, and with each new drift in ppm. */
  constructor(source: { readonly now: Micros }, epochMs: Millis, changed: (value: number) => void) {
    this.source = source
    this.epochMs = epochMs
    this.changed = changed
    this.stepped = { from: epochMs, until: epochMs }
  }

  now(): Micros {
    return this.hasDrifted ? this.localAt(this.source.now) : this.source.now
  }

  wallClock(): Millis {
    return this.epochMs + this.offsetMs + usToMs(this.now())
  }

  get aheadMs(): Millis {
    return this.offsetMs + usToMs(this.now()) - usToMs(this.source.now)
  }

  get range(): ClockRange {
    const { from, until } = this.stepped
    const now = this.wallClock()
    return { from: Math.min(from, now), until: Math.max(until, now) }
  }

  step(ms: Millis): void {
    this.stepped = this.range
    this.offsetMs += Math.round(ms)
    this.stepped = this.range
    this.hasStepped = true
    this.changed(ms)
  }

  setDriftPpm(ppm: number): void {
    invariant(Number.isInteger(ppm) && ppm > -PPM, `a drift of ${ppm} ppm would stop the clock`)
    this.anchorLocal = this.now()
    this.anchorTrue = this.source.now
    this.driftPpm = ppm
    this.hasDrifted ||= ppm !== 0
    this.changed(ppm)
  }

  /** The shortest true delay after which the monotonic clock has advanced by `local`, if the drift stays as it is. */
  trueDelay(local: Micros): Micros {
    if (this.driftPpm === 0) return local
    const { now } = this.source
    const due = this.localAt(now) + local
    // Rounding can make this estimate slightly too long or too short: the two loops correct it.
    let delay = Math.floor((local / (PPM + this.driftPpm)) * PPM)
    while (delay > 0 && this.localAt(now + delay - 1) >= due) delay--
    while (this.localAt(now + delay) < due) delay++
    return delay
  }

  private localAt(time: Micros): Micros {
    const elapsed = time - this.anchorTrue
    const seconds = Math.floor(elapsed / PPM)
    const rest = elapsed - seconds * PPM
    return this.anchorLocal + elapsed + seconds * this.driftPpm + Math.floor((rest * this.driftPpm) / PPM)
  }
}
