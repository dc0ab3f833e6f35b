/** Limits for users' code that runs outside the simulation. They count the thread's own time (thread-time.ts). */
import { performance } from 'node:perf_hooks'
import { clearInterval, setInterval } from 'node:timers'
import { createContext, Script } from 'node:vm'
import { PULSE } from './pulse.ts'
import { isBlocked, LEAST_SHARE, SpentTime, threadTimes } from './thread-time.ts'

const RUN = new Script('run()')
const TIMED_OUT = 'ERR_SCRIPT_EXECUTION_TIMEOUT'
const TICK_MS = 100
/** Even on an idle machine, a thread gets a little less processor time than wall time. */
const MARGIN = 1.25
/** The machine may become this much busier during a call that cannot be repeated. */
const MARGIN_OF_ONLY_CALL = 2
/** A new context takes longer than most checks. */
let context: { run?: (() => unknown) | undefined } | undefined

export const isTimeout = (error: unknown): boolean => (error as NodeJS.ErrnoException | undefined)?.code === TIMED_OUT

export function runForWallTime<T>(wallMs: number, run: () => T): T {
  context ??= createContext()
  context.run = run
  try {
    return RUN.runInContext(context, { timeout: Math.ceil(wallMs), displayErrors: false }) as T
  } finally {
    context.run = undefined
  }
}

/**
 * Ends synchronous code. Only a timeout in wall time can do that, so code that has not had its processor time by then
 * is called again with a longer one. It must therefore have no state, like a generator.
 * @throws an error that `isTimeout` accepts
 */
export function runWithin<T>(limitMs: number, run: () => T): T {
  const longestMs = limitMs / LEAST_SHARE
  for (let wallMs = MARGIN * limitMs; ;) {
    const before = threadTimes()
    try {
      return runForWallTime(wallMs, run)
    } catch (error) {
      const after = threadTimes()
      const busyMs = after.busyMs - before.busyMs
      if (!isTimeout(error) || busyMs >= limitMs || wallMs >= longestMs || isBlocked(before, after, wallMs)) throw error
      wallMs = Math.min(longestMs, (wallMs * MARGIN * limitMs) / busyMs)
      // The ended call must not count towards the limit of the whole thread.
      PULSE.publish(undefined)
    }
  }
}

function activeTimes() {
  const { busyMs, idleMs } = threadTimes()
  return { busyMs, activeMs: performance.nodeTiming.duration - idleMs }
}

const AT_LOAD = activeTimes()

/** The wall time in which this thread gets `limitMs` of its own, judged by the processor time that it has got so far. */
export function wallTimeFor(limitMs: number): number {
  const { busyMs, activeMs } = activeTimes()
  const share = (busyMs - AT_LOAD.busyMs) / (activeMs - AT_LOAD.activeMs)
  return limitMs / Math.max(LEAST_SHARE, Math.min(1, share) / MARGIN_OF_ONLY_CALL)
}

/** Calls `onSpent` when this thread has spent so much time. @returns the timer, which `clearInterval` ends */
export function afterThreadTime(limitMs: number, onSpent: () => void): NodeJS.Timeout {
  const spent = new SpentTime(TICK_MS, threadTimes())
  const timer = setInterval(() => {
    if (spent.tick(threadTimes()) < limitMs) return
    clearInterval(timer)
    onSpent()
  }, TICK_MS)
  return timer
}

/** Rejects with an error that `isTimeout` accepts. */
export function settleWithin<T>(limitMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = afterThreadTime(limitMs, () => reject(Object.assign(new Error('timed out'), { code: TIMED_OUT })))
    work.finally(() => clearInterval(timer)).then(resolve, reject)
  })
}
