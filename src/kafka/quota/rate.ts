/**
 * A rate over sliding windows (Kafka: Rate over SampledStat and WindowedSum). With too little data, the missing windows
 * count as elapsed, so that a first burst is averaged over the whole time span.
 */
import type { Millis } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'

export interface RateWindows {
  /** quota.window.num, including the current window. */
  readonly samples: number
  /** quota.window.size.seconds */
  readonly windowMs: Millis
}

/** Kafka's defaults for both. */
const WINDOWS = 11
const WINDOW_SECONDS = 1

export function quotaWindows(server: ServerConfig): RateWindows {
  return {
    samples: server.quotaWindowNum ?? WINDOWS,
    windowMs: (server.quotaWindowSizeSeconds ?? WINDOW_SECONDS) * 1_000,
  }
}

interface Sample {
  readonly start: Millis
  lastEvent: Millis
  value: number
}

export class Rate {
  private readonly windows: RateWindows
  private samples: Sample[] = []

  constructor(windows: RateWindows) {
    this.windows = windows
  }

  record(value: number, now: Millis): void {
    const { windowMs, samples: most } = this.windows
    let current = this.samples.at(-1)
    if (current === undefined || now - current.start >= windowMs) {
      this.samples.push((current = { start: now, lastEvent: now, value: 0 }))
      // Keep one window more than configured, because the oldest may overlap the time span.
      if (this.samples.length > most + 1) this.samples.shift()
    }
    current.value += value
    current.lastEvent = now
  }

  /** Rate per second. */
  measure(now: Millis): number {
    this.forget(now)
    return (this.samples.reduce((sum, { value }) => sum + value, 0) * 1_000) / this.spanMs(now)
  }

  /** How long it takes until the rate falls to `limit` if nothing more is recorded (QuotaUtils#throttleTime). */
  throttleTimeMs(limit: number, now: Millis): Millis {
    const excess = this.measure(now) - limit
    return excess <= 0 ? 0 : Math.round((excess / limit) * this.spanMs(now))
  }

  /** The time span that `measure` divides by. */
  private spanMs(now: Millis): Millis {
    this.forget(now)
    const { windowMs, samples } = this.windows
    const elapsed = now - this.samples.reduce((oldest, { start }) => Math.min(oldest, start), now)
    const missing = samples - 1 - Math.trunc(elapsed / windowMs)
    return Math.max(1, missing > 0 ? elapsed + missing * windowMs : elapsed)
  }

  private forget(now: Millis): void {
    const { windowMs, samples } = this.windows
    this.samples = this.samples.filter(({ lastEvent }) => now - lastEvent < samples * windowMs)
  }
}
