/**
 * Programs may poll with timers of a millisecond or less, each of which starts the next. Every step costs an event, so
 * a chain that goes on and on is slowed down, as on a busy machine. Input, or any longer timer, ends a chain.
 */
import { type Micros, US_PER_MS } from '../../../base/time.ts'
import type { Env } from '../../../sim-api/env.ts'

/** What has led to the code that runs: the numbers of short timers, and of immediates since the last of them. */
export interface Chain {
  readonly timers: number
  readonly immediates: number
}

export const NO_CHAIN: Chain = { timers: 0, immediates: 0 }

/** So many timers of a chain are exact. */
const EXACT_TIMERS = 5_000
const SLOW_US = 50 * US_PER_MS
/**
 * A delay below this comes from a deadline that was never set, so the program waits for nothing. kafkajs keeps such a
 * chain for every connection.
 */
const UNSET_MS = -365 * 86_400_000
const EXACT_IDLE_TIMERS = 5
const IDLE_US = 1_000 * US_PER_MS
/** So many immediates of a chain take no time. */
const FREE_IMMEDIATES = 1_000

export const isIdle = (ms: number): boolean => ms < UNSET_MS

/** The delay of a timer of a millisecond or less. */
export function shortDelay(ms: number, { timers }: Chain): Micros {
  if (isIdle(ms)) return Math.min(IDLE_US, US_PER_MS * 2 ** Math.max(0, timers - EXACT_IDLE_TIMERS))
  return timers > EXACT_TIMERS ? SLOW_US : US_PER_MS
}

export const immediateDelay = ({ immediates }: Chain): Micros => (immediates < FREE_IMMEDIATES ? 0 : US_PER_MS)

/** Keeps the order of a process's timers: one that was slowed down still fires before all that are due after it. */
export class TimerOrder {
  private readonly env: Env
  /** With the times at which they were due. */
  private readonly slowed = new Map<() => void, Micros>()
  /** Each runs in an event of its own, so that promise jobs run between them. */
  private readonly queue: (() => void)[] = []

  constructor(env: Env) {
    this.env = env
  }

  slows(fire: () => void): void {
    this.slowed.set(fire, this.env.now() + US_PER_MS)
  }

  forget(fire: () => void): void {
    this.slowed.delete(fire)
  }

  /** The time of this timer has come. */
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
