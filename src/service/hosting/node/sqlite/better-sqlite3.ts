/**
 * Replaces the native add-on of `better-sqlite3` with a `Database` class on the simulation's SQLite. The package's
 * JavaScript runs unchanged, and wraps this class.
 */
import { refuse } from '../builtins/refuse.ts'
import { BetterStatement, DatabaseState, flagOf, shownValue } from './better-sqlite3-statement.ts'
import { OPEN_CREATE, OPEN_READONLY, OPEN_READWRITE } from '../../../databases/sqlite/engine.ts'
import type { Signature } from '../../../databases/sqlite/functions.ts'
import type { SqliteHost } from './host.ts'
import { nameOf, type SqliteFailure, translating } from '../../../databases/sqlite/result-codes.ts'
import { isBlank } from '../../../databases/sqlite/sql-tokens.ts'
import { asValue, isTooBig, type Value } from '../../../databases/sqlite/values.ts'

type ErrorClass = new (message: string, code: string) => Error
type UserFunction = (...given: unknown[]) => unknown
type Opening = [
  file: string,
  name: string,
  isInMemory: boolean,
  isReadOnly: boolean,
  mustExist: boolean,
  timeoutMs: number,
  log: ((sql: string) => void) | null,
  content: Buffer | null,
]
/** `safeIntegers` is 0 for off, 1 for on, or 2 for the database's setting. */
type Declaration = [name: string, count: number, safeIntegers: number, isDeterministic: boolean, isDirectOnly: boolean]

export function betterSqlite3AddOn(host: SqliteHost): object {
  let SqliteError: ErrorClass
  const errorOf = ({ message, code }: SqliteFailure): Error => new SqliteError(message, nameOf(code))
  const setErrorConstructor = (given: ErrorClass): void => void (SqliteError = given)
  return {
    setErrorConstructor,
    // Version 13 renamed `setErrorConstructor` to `initialize`.
    initialize: setErrorConstructor,
    Database: BetterDatabase.bind(undefined, host, errorOf),
  }
}

class BetterDatabase {
  readonly name: string
  readonly memory: boolean
  readonly readonly: boolean
  readonly #host: SqliteHost
  readonly #state: DatabaseState

  constructor(host: SqliteHost, errorOf: (failure: SqliteFailure) => Error, ...opening: Opening) {
    const [file, name, isInMemory, isReadOnly, mustExist, timeoutMs, log, content] = opening
    const flags = isReadOnly ? OPEN_READONLY : OPEN_READWRITE | (mustExist ? 0 : OPEN_CREATE)
    const connection = translating(errorOf, () =>
      host.connect(content ?? file, { flags, timeoutMs, skipsLogSyncs: true }),
    )
    this.name = name
    this.memory = isInMemory
    this.readonly = isReadOnly
    this.#host = host
    this.#state = new DatabaseState(connection, errorOf, log)
  }

  get open(): boolean {
    return this.#state.isOpen
  }

  get inTransaction(): boolean {
    return this.#state.isOpen && this.#state.connection.isInTransaction
  }

  prepare(sql: unknown, database: object, isPragma: boolean): BetterStatement {
    const state = this.#state
    const source = textOf(sql)
    if (isPragma) state.requireWritable()
    const { statement, rest } = state.use(() => state.connection.prepare(source))
    if (statement === undefined) throw new RangeError('The supplied SQL string contains no statements')
    if (isBlank(rest)) return new BetterStatement(state, statement, { source, database, isPragma })
    statement.finalize()
    throw new RangeError('The supplied SQL string contains more than one statement')
  }

  exec(sql: unknown): void {
    const state = this.#state
    const source = textOf(sql)
    state.requireWritable()
    state.use(() => state.connection.exec(source, statement => state.log(statement)))
  }

  function(code: UserFunction, ...declaration: Declaration): void {
    const { signature, shown } = this.#declare(declaration)
    const call = (values: Value[]): Value => resultOf(code(...values.map(shown)), `function ${signature.name}`)
    this.#state.use(() => this.#state.connection.functions.define(signature, call))
  }

  aggregate(start: unknown, step: UserFunction, _inverse: unknown, result: UserFunction | null, ...rest: Declaration) {
    const { signature, shown } = this.#declare(rest)
    this.#state.use(() =>
      this.#state.connection.functions.defineAggregate(signature, {
        start: () => (typeof start === 'function' ? (start as UserFunction)() : start),
        step(total, values) {
          const next = step(total, ...values.map(shown))
          return next === undefined ? total : next
        },
        result: total => resultOf(result === null ? total : result(total), `function ${signature.name}`),
      }),
    )
  }

  serialize(attached: string): Buffer {
    return Buffer.from(this.#state.use(() => this.#state.connection.serialize(attached)))
  }

  /** Returns a backup that copies all pages at once, in the first `transfer` that asks for any. */
  backup(_database: object, attached: string, file: string) {
    const state = this.#state
    state.requireFree()
    return {
      transfer(pages: number) {
        const { connection } = state
        if (pages > 0) return { totalPages: state.use(() => connection.backUp(file, attached)), remainingPages: 0 }
        const [row] = state.use(() => connection.unobserved(() => connection.all('PRAGMA page_count')))
        const totalPages = Math.max(1, Number(row!['page_count']))
        return { totalPages, remainingPages: totalPages }
      },
      close() {},
    }
  }

  table(): never {
    refuse(this.#host.incarnation, 'a virtual table of SQLite in JavaScript', 'fill a temporary table')
  }

  loadExtension(): never {
    refuse(this.#host.incarnation, 'an extension of SQLite', 'define its functions with `function`')
  }

  close(): void {
    const state = this.#state
    if (!state.isOpen) return
    state.requireNoIterators()
    state.use(() => state.connection.close())
    state.isOpen = false
  }

  defaultSafeIntegers(...given: unknown[]): void {
    this.#state.hasSafeIntegers = flagOf(given)
  }

  unsafeMode(...given: unknown[]): void {
    this.#state.isUnsafe = flagOf(given)
  }

  #declare([name, count, safeIntegers, isDeterministic, isDirectOnly]: Declaration) {
    this.#state.requireNoIterators()
    const isSafe = safeIntegers === 2 ? this.#state.hasSafeIntegers : safeIntegers === 1
    const signature: Signature = { name, arguments: count, isDeterministic, isDirectOnly }
    return { signature, shown: (value: Value) => shownValue(value, isSafe) }
  }
}

function textOf(given: unknown): string {
  if (typeof given !== 'string') throw new TypeError('Expected first argument to be a string')
  return given
}

function resultOf(given: unknown, who: string): Value {
  const value = asValue(given ?? null)
  if (value === undefined) throw new TypeError(`User-defined ${who}() returned an invalid value`)
  if (isTooBig(value)) throw new RangeError(`User-defined ${who}() returned a bigint that was too big`)
  return value
}
