/** When state may have expired, as far as the times in a history tell. */
import { type Micros, type Millis, msToUs } from '../../src/base/time.ts'
import type { CheckContext, Expiry } from '../contract.ts'

/** Brokers compare timestamps in whole milliseconds, so an age may count as up to one millisecond more. */
const ROUNDING_MS: Millis = 1

/**
 * The least time from the last use of some state until it may expire. Infinity: the settings are not known, or longer
 * than any trial. 0: wall clocks may jump, and with them every age.
 */
export function lifetimeUs({ expiry, guarantees }: CheckContext, of: keyof Expiry): Micros {
  const ms = expiry?.[of]
  if (ms === undefined) return Number.POSITIVE_INFINITY
  return guarantees.config.clocksDisagree === true ? 0 : msToUs(ms - ROUNDING_MS)
}
