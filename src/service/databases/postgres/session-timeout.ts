/**
 * Implements PostgreSQL's timeouts that end a whole session. The simulated server enforces them itself, because
 * PostgreSQL would exit the backend process, and a PGlite process must never exit.
 */
import { msToUs } from '../../../base/time.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { PostgresProcess } from './pglite/process.ts'

/** The error with which a session ends. */
export interface Fatal {
  readonly code: string
  readonly text: string
}

const fatal = (code: string, timeout: string): Fatal => ({ code, text: `terminating connection due to ${timeout}` })

const TIMEOUTS = {
  idle_session_timeout: fatal('57P05', 'idle-session timeout'),
  idle_in_transaction_session_timeout: fatal('25P03', 'idle-in-transaction timeout'),
  transaction_timeout: fatal('25P04', 'transaction timeout'),
} as const

export class SessionTimeout {
  private readonly env: Env
  private readonly expire: (error: Fatal) => void
  private transactionMs = 0
  private next: { readonly atMs: number; readonly error: Fatal; readonly timer: Timer } | undefined = undefined

  constructor(env: Env, expire: (error: Fatal) => void) {
    this.env = env
    this.expire = expire
  }

  beginsTransaction(): void {
    this.transactionMs = this.env.wallClock()
  }

  /**
   * Sets the earliest timeout that applies. Call it when the process starts to wait, in a statement or for the client.
   */
  arm(process: PostgresProcess, state: 'waiting' | 'idle' | 'idle in transaction'): void {
    this.cancel()
    const now = this.env.wallClock()
    const running: [keyof typeof TIMEOUTS, number][] =
      state === 'idle' ? [['idle_session_timeout', now]] : [['transaction_timeout', this.transactionMs]]
    if (state === 'idle in transaction') running.push(['idle_in_transaction_session_timeout', now])
    const [first] = running
      .map(([name, since]) => ({ error: TIMEOUTS[name], since, ms: Number(process.setting(name)) }))
      .flatMap(({ error, since, ms }) => (ms > 0 ? [{ error, atMs: since + ms }] : []))
      .sort((a, b) => a.atMs - b.atMs)
    if (first === undefined) return
    this.next = { ...first, timer: this.env.timer(msToUs(Math.max(0, first.atMs - now)), () => this.fire()) }
  }

  /**
   * Ends the session if its timeout is due. Call it before the process gets an alarm, because the wall clock may have
   * jumped. @returns whether the session has ended
   */
  expireIfDue(): boolean {
    const isDue = this.next !== undefined && this.env.wallClock() + 1 >= this.next.atMs
    if (isDue) this.fire()
    return isDue
  }

  cancel(): void {
    this.next?.timer.cancel()
    this.next = undefined
  }

  private fire(): void {
    const { error } = this.next!
    this.cancel()
    this.expire(error)
  }
}
