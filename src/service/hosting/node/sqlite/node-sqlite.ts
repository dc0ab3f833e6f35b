/** Implements `node:sqlite` for a simulated service. It has the API of Node 24 on every version of Node. */
import { fileURLToPath } from 'node:url'
import { refuse } from '../builtins/refuse.ts'
import type { Connection } from '../../../databases/sqlite/connection.ts'
import { OPEN_CREATE, OPEN_READONLY, OPEN_READWRITE, OPEN_URI } from '../../../databases/sqlite/engine.ts'
import type { Signature } from '../../../databases/sqlite/functions.ts'
import type { SqliteHost } from './host.ts'
import { coded, nodeErrors, type Reading, shownValue, StatementSync, wrongType } from './node-sqlite-statement.ts'
import { ERROR, SqliteFailure } from '../../../databases/sqlite/result-codes.ts'
import { asValue, isTooBig, type Value } from '../../../databases/sqlite/values.ts'

type PathLike = string | Uint8Array | URL
type UserFunction = (...given: unknown[]) => unknown

interface Options extends Partial<Reading> {
  readonly open?: boolean
  readonly readOnly?: boolean
  readonly enableForeignKeyConstraints?: boolean
  readonly enableDoubleQuotedStringLiterals?: boolean
  readonly timeout?: number
}

interface FunctionOptions {
  readonly deterministic?: boolean
  readonly directOnly?: boolean
  readonly useBigIntArguments?: boolean
  readonly varargs?: boolean
}

interface AggregateOptions extends FunctionOptions {
  readonly start: unknown
  readonly step: UserFunction
  readonly result?: UserFunction
}

const NOT_OFFERED = ['createSession', 'applyChangeset', 'loadExtension', 'setAuthorizer']
const CHANGESET = { OMIT: 0, REPLACE: 1, ABORT: 2, DATA: 1, NOTFOUND: 2, CONFLICT: 3, CONSTRAINT: 4, FOREIGN_KEY: 5 }

export function nodeSqlite(host: SqliteHost): object {
  class DatabaseSync extends Database {
    constructor(path: PathLike, options?: Options) {
      super(host, path, options)
    }
  }
  for (const name of NOT_OFFERED)
    Reflect.set(DatabaseSync.prototype, name, () => refuse(host.incarnation, `node:sqlite (${name})`))
  const backup = async (
    database: Database,
    path: PathLike,
    options?: { readonly source?: string },
  ): Promise<number> => {
    await new Promise<void>(resolve => host.incarnation.later(resolve))
    return nodeErrors(() => Database.connectionOf(database).backUp(nameOf(path), options?.source))
  }
  const constants = Object.entries(CHANGESET).map(([name, value]) => [`SQLITE_CHANGESET_${name}`, value] as const)
  return { DatabaseSync, StatementSync, backup, constants: Object.fromEntries(constants) }
}

class Database {
  readonly #host: SqliteHost
  readonly #name: string
  readonly #options: Options
  #connection: Connection | undefined = undefined

  constructor(host: SqliteHost, path: PathLike, options: Options = {}) {
    this.#host = host
    this.#name = nameOf(path)
    if (typeof options !== 'object' || options === null) throw wrongType('options', 'an object')
    this.#options = options
    if (options.open !== false) this.open()
  }

  static connectionOf(database: Database): Connection {
    if (database.#connection === undefined) throw coded(new Error('database is not open'), 'ERR_INVALID_STATE')
    return database.#connection
  }

  get isOpen(): boolean {
    return this.#connection !== undefined
  }

  get isTransaction(): boolean {
    return Database.connectionOf(this).isInTransaction
  }

  open(): void {
    if (this.isOpen) throw coded(new Error('database is already open'), 'ERR_INVALID_STATE')
    const options = this.#options
    this.#connection = nodeErrors(() =>
      this.#host.connect(this.#name, {
        flags: OPEN_URI | (options.readOnly ? OPEN_READONLY : OPEN_READWRITE | OPEN_CREATE),
        timeoutMs: options.timeout ?? 0,
        hasForeignKeys: options.enableForeignKeyConstraints ?? true,
        takesDoubleQuotes: options.enableDoubleQuotedStringLiterals ?? false,
      }),
    )
  }

  close(): void {
    nodeErrors(() => Database.connectionOf(this).close())
    this.#connection = undefined
  }

  [Symbol.dispose](): void {
    if (this.isOpen) this.close()
  }

  exec(sql: string): void {
    const connection = Database.connectionOf(this)
    if (typeof sql !== 'string') throw wrongType('sql', 'a string')
    nodeErrors(() => connection.exec(sql))
  }

  prepare(sql: string, options?: Partial<Reading>): StatementSync {
    const connection = Database.connectionOf(this)
    if (typeof sql !== 'string') throw wrongType('sql', 'a string')
    return new StatementSync(nodeErrors(() => connection.prepare(sql)).statement, { ...this.#options, ...options })
  }

  location(database = 'main'): string | null {
    return Database.connectionOf(this).pathOf(database) ?? null
  }

  enableLoadExtension(): void {}

  function(name: string, ...rest: [UserFunction] | [FunctionOptions, UserFunction]): void {
    const [options, code] = rest.length === 1 ? [{} as FunctionOptions, rest[0]] : rest
    const { functions } = Database.connectionOf(this)
    if (typeof code !== 'function') throw wrongType('function', 'a function')
    const call = (values: Value[]): Value => resultOf(code(...argumentsOf(values, options)))
    nodeErrors(() => functions.define(signatureOf(name, code.length, options), call))
  }

  aggregate(name: string, options: AggregateOptions): void {
    const { start, step, result = total => total } = options
    const { functions } = Database.connectionOf(this)
    if (start === undefined) throw wrongType('options.start', 'a function or a primitive value')
    if (typeof step !== 'function') throw wrongType('options.step', 'a function')
    nodeErrors(() =>
      functions.defineAggregate(signatureOf(name, Math.max(0, step.length - 1), options), {
        start: () => (typeof start === 'function' ? (start as UserFunction)() : start),
        step: (total, values) => step(total, ...argumentsOf(values, options)),
        result: total => resultOf(result(total)),
      }),
    )
  }

  /** Returns template tags that turn interpolated values into parameters, and cache the prepared statements. */
  createTagStore(capacity = 1_000): object {
    const statements = new Map<string, StatementSync>()
    const tag =
      (method: 'run' | 'get' | 'all' | 'iterate') =>
      (parts: readonly string[], ...values: unknown[]): unknown => {
        const sql = parts.join('?')
        const statement = statements.get(sql) ?? this.prepare(sql)
        statements.delete(sql)
        statements.set(sql, statement)
        if (statements.size > capacity) statements.delete(statements.keys().next().value!)
        return statement[method](...values)
      }
    return {
      run: tag('run'),
      get: tag('get'),
      all: tag('all'),
      iterate: tag('iterate'),
      clear: () => statements.clear(),
      capacity,
      db: this,
      get size() {
        return statements.size
      },
    }
  }
}

function nameOf(path: PathLike): string {
  if (typeof path === 'string') return path
  if (path instanceof URL) return fileURLToPath(path)
  if (path instanceof Uint8Array) return Buffer.from(path).toString()
  throw wrongType('path', 'a string, Uint8Array, or URL without null bytes')
}

const signatureOf = (name: string, count: number, options: FunctionOptions): Signature => ({
  name,
  arguments: options.varargs ? -1 : count,
  isDeterministic: options.deterministic ?? false,
  isDirectOnly: options.directOnly ?? false,
})

const argumentsOf = (values: readonly Value[], { useBigIntArguments = false }: FunctionOptions): unknown[] =>
  values.map(value => shownValue(value, useBigIntArguments))

function resultOf(given: unknown): Value {
  const value = asValue(given ?? null)
  if (isTooBig(value)) throw coded(new RangeError('BigInt value is too large for SQLite'), 'ERR_OUT_OF_RANGE')
  if (value !== undefined) return value
  throw new SqliteFailure(
    ERROR,
    given instanceof Promise
      ? 'Asynchronous user-defined functions are not supported'
      : 'Returned JavaScript value cannot be converted to a SQLite value',
  )
}
