/**
 * Replaces the native add-on of the package `sqlite3` with classes on the simulation's SQLite. The package's JavaScript
 * runs unchanged, and adds events and convenience methods to these classes.
 */
import type { EventEmitter } from 'node:events'
import { refuse } from '../builtins/refuse.ts'
import { OPEN_CREATE, OPEN_READONLY, OPEN_READWRITE, OPEN_URI } from '../../../databases/sqlite/engine.ts'
import type { SqliteHost } from './host.ts'
import { BUSY, PRIMARY_CODES, SqliteFailure } from '../../../databases/sqlite/result-codes.ts'
import { type Callback, DatabaseQueue, report, takeCallback } from './sqlite3-queue.ts'
import { Sqlite3Statement } from './sqlite3-statement.ts'
import type { Statement } from '../../../databases/sqlite/statement.ts'

const OPEN_FULLMUTEX = 0x1_0000
const TIMEOUT_MS = 1_000
/** The version of the SQLite engine that the simulation uses. */
const VERSION = [3, 53, 4] as const

export function sqlite3AddOn(host: SqliteHost): object {
  // The package modifies the prototypes, so each process gets separate classes.
  class Database extends Sqlite3Database {
    constructor(file: string, ...rest: unknown[]) {
      super(host, file, rest)
    }
  }
  class Statement extends Sqlite3Statement {
    constructor(database: Sqlite3Database, sql: string, callback?: Callback) {
      super(Sqlite3Database.partsOf(database), sql, callback)
    }
  }
  function Backup(): never {
    refuse(host.incarnation, 'a backup by sqlite3', 'use VACUUM INTO')
  }
  return {
    Database,
    Statement,
    Backup,
    ...PRIMARY_CODES,
    OPEN_READONLY,
    OPEN_READWRITE,
    OPEN_CREATE,
    OPEN_URI,
    OPEN_FULLMUTEX,
    OPEN_SHAREDCACHE: 0x2_0000,
    OPEN_PRIVATECACHE: 0x4_0000,
    VERSION: VERSION.join('.'),
    VERSION_NUMBER: VERSION[0] * 1_000_000 + VERSION[1] * 1_000 + VERSION[2],
  }
}

class Sqlite3Database {
  declare readonly emit: EventEmitter['emit']
  readonly filename: string
  readonly mode: number
  readonly #queue: DatabaseQueue
  /** The events that are switched on. */
  readonly #events = new Set<string>()

  constructor(host: SqliteHost, file: string, rest: unknown[]) {
    if (typeof file !== 'string') throw new TypeError('String expected')
    const callback = rest.find(one => typeof one === 'function') as Callback | undefined
    const flags = typeof rest[0] === 'number' ? rest[0] : OPEN_READWRITE | OPEN_CREATE | OPEN_FULLMUTEX
    const options = { flags: flags | OPEN_URI, timeoutMs: TIMEOUT_MS, hasForeignKeys: false, takesDoubleQuotes: true }
    const queue = new DatabaseQueue(host.incarnation, this)
    this.filename = file
    this.mode = flags
    this.#queue = queue
    queue.work(
      () => host.connect(file, options),
      outcome => {
        if (outcome.error !== undefined) return report(this, callback, outcome.error)
        queue.connection = outcome.value
        callback?.call(this, null)
        this.emit('open')
      },
    )
  }

  static partsOf(database: Sqlite3Database) {
    return { queue: database.#queue, trace: (statement: Statement) => database.#trace(statement) }
  }

  get open(): boolean {
    return this.#queue.connection !== undefined
  }

  close(callback?: Callback): this {
    const queue = this.#queue
    const close = (): void => {
      if (queue.connection!.statements.size > 0)
        throw new SqliteFailure(BUSY, 'unable to close due to unfinalized statements or unfinished backups')
      queue.connection!.close()
    }
    return this.#alone(close, callback, () => {
      queue.connection = undefined
      queue.isClosed = true
      callback?.call(this, null)
      this.emit('close')
    })
  }

  exec(sql: string, callback?: Callback): this {
    if (typeof sql !== 'string') throw new TypeError('Argument 0 must be a string')
    // After waiting for a lock, the retry resumes at the statement that was blocked.
    let rest = sql
    const exec = (): void => {
      while (rest !== '') rest = this.#queue.connection!.execFirst(rest, statement => this.#trace(statement))
    }
    return this.#alone(exec, callback, () => callback?.call(this, null))
  }

  wait(callback?: Callback): this {
    this.#queue.schedule(() => callback?.call(this, null), callback, true)
    return this
  }

  serialize(...given: unknown[]): this {
    return this.#within(true, takeCallback(given))
  }

  parallelize(...given: unknown[]): this {
    return this.#within(false, takeCallback(given))
  }

  configure(option: string, value: unknown): this {
    const queue = this.#queue
    if (option === 'busyTimeout') {
      if (typeof value !== 'number') throw new TypeError('Value must be an integer')
      const sql = `PRAGMA busy_timeout = ${Math.trunc(value)}`
      queue.schedule(() => queue.connection!.unobserved(() => queue.connection!.exec(sql)), undefined, false)
    } else if (option === 'trace' || option === 'profile') this.#events[value ? 'add' : 'delete'](option)
    else if (option === 'change' || option === 'limit') refuse(queue.incarnation, `'${option}' of sqlite3`)
    else throw new TypeError(`${option} is not a valid configuration option`)
    return this
  }

  /** Has nothing to interrupt, because statements take no virtual time. */
  interrupt(): this {
    if (!this.open) throw new Error('Database is not open')
    return this
  }

  loadExtension(): never {
    refuse(this.#queue.incarnation, 'an extension of SQLite')
  }

  #trace(statement: Statement): void {
    const { incarnation } = this.#queue
    if (this.#events.has('trace')) incarnation.later(this.emit.bind(this, 'trace', statement.expanded()))
    if (this.#events.has('profile')) incarnation.later(this.emit.bind(this, 'profile', statement.sql, 0))
  }

  #alone(work: () => void, callback: Callback | undefined, succeeded: () => void): this {
    const queue = this.#queue
    const begin = (): void =>
      queue.work(work, ({ error }) => (error === undefined ? succeeded() : report(this, callback, error)))
    queue.schedule(begin, callback, true)
    return this
  }

  /** Sets the serialization mode for the duration of the callback, or permanently if there is no callback. */
  #within(isSerialized: boolean, callback: Callback | undefined): this {
    const queue = this.#queue
    const before = queue.isSerialized
    queue.isSerialized = isSerialized
    if (callback !== undefined) {
      callback.call(this)
      queue.isSerialized = before
    }
    queue.proceed()
    return this
  }
}
