/** Implements the native `Statement` class of the package `sqlite3`. Each statement runs its calls in order. */
import { types } from 'node:util'
import { MISUSE, SqliteFailure } from '../../../databases/sqlite/result-codes.ts'
import { type Callback, type DatabaseQueue, errorOf, report, takeCallback } from './sqlite3-queue.ts'
import type { Statement } from '../../../databases/sqlite/statement.ts'
import { asValue, plainValue, rowOf, type Value } from '../../../databases/sqlite/values.ts'

interface DatabaseParts {
  readonly queue: DatabaseQueue
  /** Is called when a statement starts to execute. */
  readonly trace: (statement: Statement) => void
}

/** Each parameter is identified by its name or its zero-based position. */
type Parameters = readonly (readonly [string | number, Value | undefined])[]

export class Sqlite3Statement {
  readonly sql: string
  declare lastID: number
  declare changes: number
  readonly #database: DatabaseParts
  readonly #waiting: { readonly begin: () => void; readonly callback: Callback | undefined }[] = []
  /** This is undefined until the statement is prepared, and if the SQL text contains no statement. */
  #statement: Statement | undefined = undefined
  #isPrepared = false
  #isWorking = false
  #isFinalized = false
  /** `get` has returned the last row. */
  #isDone = false

  constructor(database: DatabaseParts, sql: string, callback: Callback | undefined) {
    if (typeof sql !== 'string') throw new TypeError('SQL query expected')
    const { queue } = database
    this.sql = sql
    this.#database = database
    const prepare = (): void =>
      queue.work(
        () => queue.connection!.prepare(sql).statement,
        outcome => {
          if (outcome.error !== undefined) {
            this.#isFinalized = true
            return report(this, callback, outcome.error)
          }
          this.#statement = outcome.value
          callback?.call(this, null)
          this.#isPrepared = true
          this.#proceed()
        },
      )
    queue.schedule(prepare, callback, false)
  }

  bind(...given: unknown[]): this {
    return this.#call(given, () => [null])
  }

  reset(...given: unknown[]): this {
    return this.#call(given, statement => {
      this.#rewind(statement)
      return [null]
    })
  }

  run(...given: unknown[]): this {
    return this.#call(given, statement => {
      this.#begin(statement).run()
      this.lastID = Number(statement.connection.lastRowId)
      this.changes = statement.connection.changes
      return [null]
    })
  }

  /** Without parameters, `get` returns the next row. The statement keeps its lock until the rows are exhausted. */
  get(...given: unknown[]): this {
    return this.#call(given, statement => {
      if (this.#isDone) return [null]
      if (!statement.isRunning) this.#database.trace(statement)
      const row = statement.step()
      this.#isDone = row === undefined
      return row === undefined ? [null] : [null, rowOf(statement.names, row.map(plainValue))]
    })
  }

  all(...given: unknown[]): this {
    return this.#call(given, statement => [null, this.#rows(statement)])
  }

  each(...given: unknown[]): this {
    const completed = typeof given.at(-2) === 'function' ? takeCallback(given) : undefined
    const callback = takeCallback(given)
    const deliver = (error: unknown, rows: unknown = []): void => {
      if (error !== null) report(this, callback, error as Error)
      for (const row of rows as unknown[]) callback?.call(this, null, row)
      if (error === null) completed?.call(this, null, (rows as unknown[]).length)
    }
    return this.all(...given, deliver)
  }

  finalize(callback?: Callback): this {
    this.#schedule(() => {
      this.#isFinalized = true
      this.#statement?.finalize()
      callback?.call(this)
    }, callback)
    return this
  }

  #rewind(statement: Statement): void {
    statement.resetUnchecked()
    this.#isDone = false
  }

  #begin(statement: Statement): Statement {
    this.#rewind(statement)
    this.#database.trace(statement)
    return statement
  }

  #rows(statement: Statement): unknown[] {
    const rows = this.#begin(statement).all()
    const { names } = statement
    return rows.map(row => rowOf(names, row.map(plainValue)))
  }

  /** @param work returns the arguments of the callback */
  #call(given: unknown[], work: (statement: Statement) => unknown[]): this {
    const callback = takeCallback(given)
    const parameters = parametersOf(given)
    const bindAndWork = (): unknown[] => {
      const statement = this.#statement
      if (statement === undefined) throw new SqliteFailure(MISUSE, 'not an error')
      if (parameters.length > 0) {
        this.#rewind(statement)
        bindAll(statement, parameters)
      }
      return work(statement)
    }
    this.#schedule(() => {
      this.#isWorking = true
      this.#database.queue.work(bindAndWork, outcome => {
        try {
          if (outcome.error === undefined) callback?.apply(this, outcome.value)
          else report(this, callback, outcome.error)
        } finally {
          this.#isWorking = false
        }
        this.#proceed()
      })
    }, callback)
    return this
  }

  #schedule(begin: () => void, callback: Callback | undefined): void {
    this.#waiting.push({ begin: this.#database.queue.incarnation.inContext(begin), callback })
    this.#proceed()
  }

  #proceed(): void {
    while (this.#isPrepared && !this.#isWorking && this.#waiting.length > 0) {
      const { begin, callback } = this.#waiting.shift()!
      if (this.#isFinalized)
        report(this, callback, errorOf(new SqliteFailure(MISUSE, 'Statement is already finalized')))
      else begin()
    }
  }
}

function parametersOf(given: readonly unknown[]): Parameters {
  const [first] = given
  const isNamed = typeof first === 'object' && first !== null && !Array.isArray(first)
  if (isNamed && !types.isDate(first) && !types.isRegExp(first) && !ArrayBuffer.isView(first))
    return Object.entries(first).map(([key, value]) => [/^\d+$/.test(key) ? Number(key) - 1 : key, valueOf(value)])
  return (Array.isArray(first) ? (first as unknown[]) : given).map((value, position) => [position, valueOf(value)])
}

/** Converts a parameter as the package does. Returns undefined for a value that it leaves unbound. */
function valueOf(given: unknown): Value | undefined {
  if (typeof given === 'boolean' || (typeof given === 'number' && (given | 0) === given)) return BigInt(given)
  if (typeof given === 'bigint') return undefined
  if (types.isDate(given)) return given.getTime()
  if (types.isRegExp(given)) return given.toString()
  const value = asValue(given)
  if (value === undefined) return typeof given === 'object' ? '[object Object]' : undefined
  return value instanceof Uint8Array ? value.slice() : value
}

function bindAll(statement: Statement, parameters: Parameters): void {
  statement.clear()
  for (const [key, value] of parameters)
    if (value !== undefined) statement.bind(typeof key === 'number' ? key : statement.parameters.indexOf(key), value)
}
