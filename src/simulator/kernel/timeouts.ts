/**
 * When an operating system gives up a connection because the other end confirms nothing: Linux with its default
 * settings. Until then it sends the first packet without confirmation again, and waits twice as long after each time.
 */
import { type Micros, US_PER_MS, US_PER_SECOND } from '../../base/time.ts'

export interface RepeatedTimeout {
  readonly firstUs: Micros
  readonly longestUs: Micros
  readonly times: number
}

/** tcp_syn_retries */
export const OF_HANDSHAKES: RepeatedTimeout = { firstUs: US_PER_SECOND, longestUs: 64 * US_PER_SECOND, times: 6 }
/** tcp_retries2: a connection ends after 924.6 s. */
export const OF_DATA: RepeatedTimeout = { firstUs: 200 * US_PER_MS, longestUs: 120 * US_PER_SECOND, times: 15 }
/** A connect fails after this time: the sum of all waits. */
export const HANDSHAKE_US = 127 * US_PER_SECOND
/** tcp_keepalive_time: an idle connection is probed. */
export const IDLE_US = 7_200 * US_PER_SECOND
/** tcp_keepalive_probes times tcp_keepalive_intvl */
export const PROBES_US = 9 * 75 * US_PER_SECOND
/** The same for a socket with a keepalive of its own, as Node sets it. */
export const SHORT_PROBES_US = 10 * US_PER_SECOND

/** The wait after the packet was sent `sent` times. */
export function waitUs({ firstUs, longestUs }: RepeatedTimeout, sent: number): Micros {
  return Math.min(longestUs, firstUs * 2 ** (sent - 1))
}
