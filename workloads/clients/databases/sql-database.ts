/**
 * A real SQL database outside the cluster: SQLite, compiled to WebAssembly, in memory and in this process. A
 * transaction is one synchronous call, so that a trial stays a pure function of its plan. The database never uses a
 * disk, and rejects functions that read a clock or draw random numbers.
 */
import { createRequire } from 'node:module'
import type { Database as SqliteDatabase } from 'node-sqlite3-wasm'
import type { Future } from '../../../src/base/task.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import { FollowedTransactions } from './followed-transactions.ts'
import { RemoteTransactions, transactionIsOver } from './remote-transactions.ts'
import { hasSeveralStatements } from './sql-text.ts'

/** A parameter of a statement, or a value in its result. */
export type SqlValue = string | number | null
/** A row of a result, by the names of its columns. */
export type SqlRow = Readonly<Record<string, SqlValue>>

/** Operations of a transaction, between BEGIN and COMMIT. An error of a statement or of the caller rolls back. */
export interface SqlTransaction {
  run(sql: string, values?: readonly SqlValue[]): void
  all(sql: string, values?: readonly SqlValue[]): readonly SqlRow[]
}

/** SQLite functions with results that depend on more than their arguments. */
const REFUSED = [
  'random',
  'randomblob',
  'current_timestamp',
  'current_date',
  'current_time',
  'date',
  'time',
  'datetime',
  'julianday',
  'unixepoch',
  'strftime',
  'timediff',
]
/** Date functions take any number of modifiers. */
const MAX_ARGUMENTS = 12
/** Statements that reach outside the database in memory, or change how it works. */
const OUTSIDE = /\b(attach|detach|vacuum|pragma|load_extension)\b/i

/** Loaded when the first database is opened: most trials have none. */
function openInMemory(): SqliteDatabase {
  const { Database } = createRequire(import.meta.url)('node-sqlite3-wasm') as {
    readonly Database: new () => SqliteDatabase
  }
  const database = new Database()
  database.exec('PRAGMA temp_store = MEMORY')
  for (const name of REFUSED) {
    const refuse = (): never => {
      throw new TrialError(
        'input',
        `SQL function ${name}() is refused: what it answers would differ from run to run.`,
        'Pass the value as a parameter.',
      )
    }
    // SQLite registers functions by name and number of arguments, which the library reads from `length`.
    for (let length = 0; length <= MAX_ARGUMENTS; length++)
      database.function(
        name,
        Object.defineProperty(() => refuse(), 'length', { value: length }),
      )
  }
  return database
}

export class SqlDatabase {
  private readonly database = openInMemory()
  private readonly remote = new RemoteTransactions()
  /** Only in traced runs. */
  private followed: FollowedTransactions | undefined = undefined

  /** `schema`: statements that create the tables. */
  constructor(schema: string) {
    this.database.exec(schema)
  }

  /**
   * Runs `work` in one transaction when the request arrives. The future completes with its result or error when the
   * response is back. `currentLine` returns the line of the client's code that is writing.
   */
  transaction<T>(env: Env, work: (tx: SqlTransaction) => T, currentLine: () => string | null = () => null): Future<T> {
    return this.remote.run(env, () => (env.isTraced ? this.applyTraced(env, work, currentLine) : this.apply(work)))
  }

  /** Reads the current content directly, without simulated time. @throws TrialError for rejected statements */
  all(sql: string, values?: readonly SqlValue[]): readonly SqlRow[] {
    return this.apply(tx => tx.all(sql, values))
  }

  private applyTraced<T>(env: Env, work: (tx: SqlTransaction) => T, currentLine: () => string | null): T {
    const followed = (this.followed ??= new FollowedTransactions(this.database))
    followed.begin()
    try {
      return this.apply(tx => work(followed.follow(tx, currentLine)))
    } finally {
      followed.observe(env)
    }
  }

  private apply<T>(work: (tx: SqlTransaction) => T): T {
    const { database } = this
    let isOver = false
    const checked = (sql: string): string => {
      if (isOver) throw transactionIsOver()
      return accepted(sql)
    }
    database.exec('BEGIN')
    try {
      const value = work({
        run: (sql, values = []) => void database.run(checked(sql), [...values]),
        all: (sql, values = []) => database.all(checked(sql), [...values]) as SqlRow[],
      })
      database.exec('COMMIT')
      return value
    } catch (error) {
      if (database.inTransaction) database.exec('ROLLBACK')
      throw error
    } finally {
      isOver = true
    }
  }
}

/** @throws TrialError for statements that a trial cannot run, or not completely */
function accepted(sql: string): string {
  const outside = OUTSIDE.exec(sql)
  if (outside !== null)
    throw new TrialError(
      'input',
      `SQL statement with ${outside[1]!.toUpperCase()} is refused: it would reach outside the database in memory.`,
      'Keep everything in tables.',
    )
  if (hasSeveralStatements(sql))
    throw new TrialError(
      'input',
      'SQL text with several statements is refused: only the first of them would run.',
      'Call run() for each statement.',
    )
  return sql
}
