/**
 * Measures the time that a thread spends by itself: it computes, or it waits for something. The time for which it is
 * ready to run but gets no processor does not count, so a limit on this time is the same on a busy machine.
 */
import { readFileSync } from 'node:fs'
import { performance } from 'node:perf_hooks'

export interface ThreadTimes {
  /** Processor time. */
  readonly busyMs: number
  /** The time for which the event loop has had nothing to do. */
  readonly idleMs: number
  /** False if `busyMs` includes the other threads of the process. */
  readonly isExact: boolean
}

/** A thread that uses less than this part of a processor is blocked, as in `Atomics.wait`. */
const BLOCKED_BELOW = { thread: 0.01, process: 0.05 }

/** Code that polls uses little of a processor, and must still reach its limit. So this part of all time counts. */
export const LEAST_SHARE = 1 / 40

const inMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000

/** Node tells it from 22.19 on. Before that, only Linux does. */
function busyMsOfThread(): number | undefined {
  const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage }
  if (threadCpuUsage !== undefined) return inMs(threadCpuUsage.call(process))
  try {
    return Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1')) / 1e6 || undefined
  } catch {
    return undefined
  }
}

export function threadTimes(): ThreadTimes {
  const own = busyMsOfThread()
  // `eventLoopUtilization` would call `process.hrtime`, which is simulated while users' code is on the stack.
  const idleMs = performance.nodeTiming.idleTime
  return { busyMs: own ?? inMs(process.cpuUsage()), idleMs, isExact: own !== undefined }
}

export const isBlocked = (before: ThreadTimes, after: ThreadTimes, wallMs: number): boolean =>
  after.busyMs - before.busyMs < wallMs * BLOCKED_BELOW[after.isExact ? 'thread' : 'process']

/** Adds up the time that a thread spends, from the ticks of a timer. */
export class SpentTime {
  private readonly tickMs: number
  private last: ThreadTimes | undefined
  private sumMs = 0
  private blockedMs = 0

  constructor(tickMs: number, first?: ThreadTimes) {
    this.tickMs = tickMs
    this.last = first
  }

  /**
   * A late tick counts no longer wait than a punctual one, because the whole process may have been suspended.
   * @returns the milliseconds so far
   */
  tick(times: ThreadTimes): number {
    const { tickMs, last = times } = this
    this.last = times
    // The time of several threads may grow faster than one thread can compute.
    const busyMs = Math.min(times.busyMs - last.busyMs, times.isExact ? Infinity : tickMs)
    this.sumMs += Math.max(LEAST_SHARE * tickMs, busyMs + Math.min(tickMs, times.idleMs - last.idleMs))
    this.blockedMs = isBlocked(last, times, tickMs) ? this.blockedMs + tickMs : 0
    return Math.max(this.sumMs, this.blockedMs)
  }
}
