/**
 * Slows down a simulated process that polls with a chain of very short timers, each of which starts the next. Every
 * timer costs a simulator event, so a long chain gets longer delays, as on a busy machine. Input, or any timer of more
 * than a millisecond, ends a chain.
 */
import { type Micros, US_PER_MS } from '../../../base/time.ts'
import type { Env } from '../env.ts'

/** Counts the short timers that led to the running code, and the `setImmediate` calls since the last of them. */
export interface TimerChain {
  readonly timers: number
  readonly immediates: number
}

export const NO_CHAIN: TimerChain = { timers: 0, immediates: 0 }

/** This many timers of a chain fire on time, before it is slowed down. */
const EXACT_TIMERS = 5_000
const SLOW_US = 50 * US_PER_MS
/**
 * A delay below this value comes from a deadline that was never set, so the program is idle. kafkajs keeps such a chain
 * of timers for every connection.
 */
const UNSET_MS = -365 * 86_400_000
const EXACT_IDLE_TIMERS = 5
const IDLE_US = 1_000 * US_PER_MS
/** This many immediates of a chain take no virtual time. */
const FREE_IMMEDIATES = 1_000

export const isIdle = (ms: number): boolean => ms < UNSET_MS

/** Returns the virtual delay for a timer of a millisecond or less. */
export function shortDelay(ms: number, { timers }: TimerChain): Micros {
  if (isIdle(ms)) return Math.min(IDLE_US, US_PER_MS * 2 ** Math.max(0, timers - EXACT_IDLE_TIMERS))
  return timers > EXACT_TIMERS ? SLOW_US : US_PER_MS
}

export const immediateDelay = ({ immediates }: TimerChain): Micros => (immediates < FREE_IMMEDIATES ? 0 : US_PER_MS)

/** Keeps a process's timers in order: a slowed timer still fires before all timers that were due after it. */
export class TimerOrder {
  private readonly env: Pick<Env, 'now' | 'timer'>
  /** Maps each slowed timer to the time at which it was originally due. */
  private readonly slowed = new Map<() => void, Micros>()
  /** Each of these callbacks runs in a separate event, so that promise jobs run between them. */
  private readonly queue: (() => void)[] = []

  constructor(env: Pick<Env, 'now' | 'timer'>) {
    this.env = env
  }

  slows(fire: () => void): void {
    this.slowed.set(fire, this.env.now() + US_PER_MS)
  }

  forget(fire: () => void): void {
    this.slowed.delete(fire)
  }

  /** Fires a timer that is due, after all slowed timers that should have fired earlier. */
  due(fire: () => void): void {
    const { slowed, queue } = this
    if (slowed.size === 0 && queue.length === 0) return fire()
    const isRunning = queue.length > 0
    const until = slowed.get(fire) ?? this.env.now()
    for (const [other, time] of slowed) {
      if (other === fire || time > until) break
      slowed.delete(other)
      queue.push(other)
    }
    slowed.delete(fire)
    queue.push(fire)
    if (!isRunning) this.next()
  }

  private next(): void {
    this.queue.shift()!()
    if (this.queue.length > 0) this.env.timer(0, () => this.next())
  }
}
