/**
 * Holds what the client sessions of the simulated Redis share from its start until it crashes: loaded scripts, blocked
 * commands, and the delivery of messages to subscribers.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import type { Timer } from '../../../simulator/api/env.ts'
import type { Wire } from '../stores/real-server.ts'
import type { StoreMachine } from '../stores/store-machine.ts'
import type { EverySecond } from './durability.ts'
import type { Keyspace } from './keyspace.ts'
import type { RedisProcess } from './redis-process.ts'
import { sizeOfCommand } from './resp.ts'
import { MAX_TIMER_MS, RedisSession } from './redis-session.ts'

export class RedisIncarnation {
  readonly machine: StoreMachine
  readonly process: RedisProcess
  readonly keyspace: Keyspace
  /** This is undefined if each write is durable at once. */
  readonly log: EverySecond | undefined
  readonly scripts = new Map<string, string>()
  readonly sessions = new Set<RedisSession>()
  /** The sessions with a blocked command, the longest waiting first. */
  readonly waiting = new Set<RedisSession>()
  /** Whether any client has blocked, as the workers of a job queue do. */
  hasWorkers = false
  private readonly spares = new Map<boolean, Wire>()
  private expiry: { readonly at: Millis; readonly timer: Timer } | undefined = undefined
  private draws = 0

  constructor(machine: StoreMachine, process: RedisProcess, keyspace: Keyspace, log: EverySecond | undefined) {
    this.machine = machine
    this.process = process
    this.keyspace = keyspace
    this.log = log
    machine.listen(sizeOfCommand, client => new RedisSession(this, client))
  }

  get now(): Millis {
    return Math.floor(this.machine.env.wallClock())
  }

  draw(): number {
    const { env } = this.machine
    return env.draw('redis', env.incarnation, ++this.draws)
  }

  /** Returns a connection for trying blocking commands. A MULTI on the client's connection would cancel its WATCH. */
  spare(isResp3: boolean): Wire {
    if (!this.spares.has(isResp3)) {
      this.spares.set(isResp3, this.process.lend())
      if (isResp3) this.process.send(this.spares.get(isResp3)!, [['hello', '3']])
    }
    return this.spares.get(isResp3)!
  }

  /** Deletes expired keys. Call it before each command. */
  expire(): void {
    if (this.keyspace.expire(this.now)) this.deliver()
  }

  /**
   * Delivers messages and retries blocked commands after a command. `written` has the words of its writes, and is
   * undefined if it has neither written nor published.
   */
  settle(written: ReadonlySet<string> | undefined): void {
    if (written !== undefined) {
      this.deliver()
      // A successful retry calls `settle` again, which may unblock later sessions of this list.
      for (const session of Array.from(this.waiting)) if (this.waiting.has(session)) session.tryAgain(written)
    }
    this.watchExpiry()
  }

  private deliver(): void {
    for (const session of this.sessions) session.deliver()
  }

  /** Sets a timer for the next expiry if a client listens. Other clients notice an expiry only through a command. */
  private watchExpiry(): void {
    const at = this.keyspace.soonest
    if (at === this.expiry?.at || ![...this.sessions].some(session => session.isListening)) return
    this.expiry?.timer.cancel()
    this.expiry = undefined
    if (at - this.now > MAX_TIMER_MS) return
    const timer = this.machine.timer(msToUs(Math.max(at + 1 - this.now, 1)), () => {
      this.expiry = undefined
      this.expire()
      this.watchExpiry()
    })
    this.expiry = { at, timer }
  }
}
