/**
 * Exponential backoff with jitter (ExponentialBackoff in Kafka's clients): `initial * 2^failures`, at most `max`,
 * times a factor between 0.8 and 1.2. The product is limited to `max` again.
 *
 * Unlike Kafka, the jitter is a keyed draw: the same cause and count of failures always give the same delay.
 */
import { unit } from '../../base/random.ts'
import type { RandomCause } from '../../base/random.ts'
import { msToUs } from '../../base/time.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'

const JITTER = 0.2

export class Backoff {
  private readonly env: Env
  private readonly purpose: string
  private readonly initialUs: Micros
  private readonly maxUs: Micros

  constructor(env: Env, purpose: string, initialMs: Millis, maxMs: Millis) {
    this.env = env
    this.purpose = purpose
    this.initialUs = msToUs(initialMs)
    this.maxUs = msToUs(Math.max(initialMs, maxMs))
  }

  /** Microseconds to wait after a failure that followed `failures` others in a row (0: the first failure). */
  delay(failures: number, cause: RandomCause): Micros {
    // The limit keeps the shift in range; 2^30 times the smallest delay is above any sensible maximum.
    const term = Math.min(this.initialUs * (1 << Math.min(failures, 30)), this.maxUs)
    const factor = 1 - JITTER + 2 * JITTER * unit(this.env.draw(this.purpose, cause, failures))
    return Math.min(Math.round(term * factor), this.maxUs)
  }
}
