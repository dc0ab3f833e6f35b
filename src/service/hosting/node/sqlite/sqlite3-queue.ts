/**
 * Schedules the calls on a database of the package `sqlite3` in virtual time, as its native add-on would. Calls
 * overlap, as in Node's thread pool, unless they are serialized or need exclusive access.
 */
import type { EventEmitter } from 'node:events'
import type { Incarnation } from '../incarnation.ts'
import type { Connection } from '../../../databases/sqlite/connection.ts'
import { BUSY, MISUSE, nameOf, primaryOf, SqliteFailure } from '../../../databases/sqlite/result-codes.ts'

export type Callback = (this: unknown, ...given: unknown[]) => void

/** The virtual time for handing a call to the thread pool, and again for its result. A fault can strike in either. */
const WAY_US = 50
/** A call that waits for a lock retries after `first`, and then backs off up to `longest`. */
const RETRY_US = { first: 1_000, longest: 50_000 }

interface Call {
  readonly begin: () => void
  readonly callback: Callback | undefined
  readonly isExclusive: boolean
}

export type Outcome<T> = { readonly value: T; readonly error?: undefined } | { readonly error: Error }

export function errorOf({ code, message }: SqliteFailure): Error {
  const errno = primaryOf(code)
  return Object.assign(new Error(`${nameOf(errno)}: ${message}`), { errno, code: nameOf(errno) })
}

/** Passes an error to the callback, or emits it as an `error` event if there is no callback. */
export function report(target: object, callback: Callback | undefined, error: Error): void {
  if (callback === undefined) (target as EventEmitter).emit('error', error)
  else callback.call(target, error)
}

/** Takes the callback from the end of the arguments. */
export const takeCallback = (given: unknown[]): Callback | undefined =>
  typeof given.at(-1) === 'function' ? (given.pop() as Callback) : undefined

export class DatabaseQueue {
  readonly incarnation: Incarnation
  /** This is undefined before the database is open, and after it is closed. */
  connection: Connection | undefined = undefined
  isClosed = false
  isSerialized = false
  /** Counts the calls in progress. */
  pending = 0
  private readonly database: object
  private readonly waiting: Call[] = []
  /** The call that began last is exclusive. */
  private isLocked = false

  constructor(incarnation: Incarnation, database: object) {
    this.incarnation = incarnation
    this.database = database
  }

  schedule(begin: () => void, callback: Callback | undefined, isExclusive: boolean): void {
    if (this.isClosed) return report(this.database, callback, errorOf(new SqliteFailure(MISUSE, 'Database is closed')))
    const isAlone = isExclusive || this.isSerialized
    if (this.connection === undefined || ((this.isLocked || isAlone) && this.pending > 0))
      this.waiting.push({ begin: this.incarnation.inContext(begin), callback, isExclusive: isAlone })
    else {
      this.isLocked = isExclusive
      begin()
    }
  }

  /** Starts the waiting calls that may run now. */
  proceed(): void {
    const { waiting } = this
    if (this.isClosed && waiting.length > 0) {
      const error = errorOf(new SqliteFailure(MISUSE, 'Database handle is closed'))
      const callbacks = waiting.splice(0).flatMap(({ callback }) => callback ?? [])
      for (const callback of callbacks.length > 0 ? callbacks : [undefined]) report(this.database, callback, error)
    }
    while (this.connection !== undefined && waiting.length > 0) {
      if (this.pending > 0 && (this.isLocked || waiting[0]!.isExclusive)) return
      const { begin, isExclusive } = waiting.shift()!
      this.isLocked = isExclusive
      begin()
    }
  }

  /** Runs `work` as the thread pool would, and retries while the database is locked, until the busy timeout. */
  work<T>(work: () => T, done: (outcome: Outcome<T>) => void): void {
    const { incarnation } = this
    const finish = (outcome: Outcome<T>): void =>
      incarnation.later(() => {
        try {
          done(outcome)
        } finally {
          this.pending--
        }
        this.proceed()
      }, WAY_US)
    const attempt = (waitedUs: number): void => {
      const engine = this.connection?.engine
      const before = engine?.sleptUs ?? 0
      try {
        finish({ value: work() })
      } catch (error) {
        if (!(error instanceof SqliteFailure)) throw error
        // `sleptUs` grows by the time that SQLite wanted to wait, which is zero if waiting would deadlock.
        const leftUs = primaryOf(error.code) === BUSY ? (engine?.sleptUs ?? 0) - before - waitedUs : 0
        const pauseUs = Math.min(leftUs, RETRY_US.first + waitedUs, RETRY_US.longest)
        if (pauseUs > 0) incarnation.later(() => attempt(waitedUs + pauseUs), pauseUs)
        else finish({ error: errorOf(error) })
      }
    }
    this.pending++
    incarnation.later(() => attempt(0), WAY_US)
  }
}
