/**
 * Implements the native `Statement` class of `better-sqlite3` on the simulation's SQLite, with the package's rules for
 * binding parameters and for using a busy connection.
 */
import type { Connection } from '../../../databases/sqlite/connection.ts'
import { type SqliteFailure, translating } from '../../../databases/sqlite/result-codes.ts'
import type { Column, Statement } from '../../../databases/sqlite/statement.ts'
import { asValue, isTooBig, literalOf, plainValue, rowOf, type Value } from '../../../databases/sqlite/values.ts'

const BUSY = 'This database connection is busy executing a query'
/** The option `verbose` logs at most this much of a value. */
const LONGEST_LOGGED = 32

/** What a database and its statements share. */
export class DatabaseState {
  readonly connection: Connection
  isOpen = true
  hasSafeIntegers = false
  isUnsafe = false
  iterators = 0
  private isBusy = false
  private readonly errorOf: (failure: SqliteFailure) => Error
  private readonly logger: ((sql: string) => void) | null

  constructor(connection: Connection, errorOf: DatabaseState['errorOf'], logger: DatabaseState['logger']) {
    this.connection = connection
    this.errorOf = errorOf
    this.logger = logger
  }

  requireFree(): void {
    if (!this.isOpen) throw new TypeError('The database connection is not open')
    if (this.isBusy) throw new TypeError(BUSY)
  }

  requireNoIterators(): void {
    if (this.iterators > 0) throw new TypeError(BUSY)
  }

  requireWritable(): void {
    if (!this.isUnsafe) this.requireNoIterators()
  }

  /** Marks the connection as busy while `code` runs, so that user-defined SQL functions cannot use it. */
  use<T>(code: () => T): T {
    this.requireFree()
    this.isBusy = true
    try {
      return translating(this.errorOf, code)
    } finally {
      this.isBusy = false
    }
  }

  log(statement: Statement): void {
    this.logger?.call(undefined, statement.expanded(loggedValue).replace(/^[\s;]+/, ''))
  }
}

function loggedValue(value: Value): string {
  if (value === null || typeof value === 'number' || typeof value === 'bigint' || value.length <= LONGEST_LOGGED)
    return literalOf(value)
  return `${literalOf(value.slice(0, LONGEST_LOGGED))}/*+${Buffer.byteLength(value.slice(LONGEST_LOGGED))} bytes*/`
}

export const shownValue = (value: Value, isSafe: boolean): unknown =>
  isSafe && typeof value === 'bigint' ? value : plainValue(value)

/** Reads the optional boolean argument of a method such as `pluck`. The default is true. */
export function flagOf(given: readonly unknown[]): boolean {
  if (given.length > 0 && typeof given[0] !== 'boolean') throw new TypeError('Expected first argument to be a boolean')
  return given[0] !== false
}

type Shape = 'flat' | 'pluck' | 'expand' | 'raw'

interface Origin {
  readonly source: string
  /** The package's JavaScript `Database` object, which the user sees. */
  readonly database: object
  readonly isPragma: boolean
}

export class BetterStatement {
  readonly reader: boolean
  readonly source: string
  readonly database: object
  readonly #state: DatabaseState
  readonly #statement: Statement
  #shape: Shape = 'flat'
  #hasSafeIntegers: boolean
  #isBound = false
  #isIterated = false

  constructor(state: DatabaseState, statement: Statement, { source, database, isPragma }: Origin) {
    this.reader = isPragma || statement.names.length > 0
    this.source = source
    this.database = database
    this.#state = state
    this.#statement = statement
    this.#hasSafeIntegers = state.hasSafeIntegers
  }

  get readonly(): boolean {
    return this.#state.use(() => this.#statement.isReadOnly)
  }

  get busy(): boolean {
    return this.#isIterated
  }

  run(...given: unknown[]): { changes: number; lastInsertRowid: unknown } {
    const statement = this.#statement
    this.#requireIdle()
    this.#state.requireWritable()
    this.#execute(given, () => statement.run())
    const lastInsertRowid = shownValue(statement.connection.lastRowId, this.#hasSafeIntegers)
    return { changes: statement.changes, lastInsertRowid }
  }

  get(...given: unknown[]): unknown {
    this.#requireData()
    const row = this.#execute(given, () => this.#statement.first())
    return row === undefined ? undefined : this.#shaper()(row)
  }

  all(...given: unknown[]): unknown[] {
    this.#requireData()
    return this.#execute(given, () => this.#statement.all()).map(this.#shaper())
  }

  iterate(...given: unknown[]): IterableIterator<unknown> {
    const state = this.#state
    const statement = this.#statement
    this.#requireData()
    this.#execute(given, () => {})
    this.#isIterated = true
    state.iterators++
    let isOver = false
    let shape: ((row: Value[]) => unknown) | undefined
    const end = (): IteratorResult<unknown> => {
      if (!isOver) {
        isOver = true
        this.#isIterated = false
        state.iterators--
        state.use(() => statement.resetUnchecked())
      }
      return { value: undefined, done: true }
    }
    const next = (): IteratorResult<unknown> => {
      try {
        const row = isOver ? undefined : state.use(() => statement.step())
        return row === undefined ? end() : { value: (shape ??= this.#shaper())(row), done: false }
      } catch (error) {
        end()
        throw error
      }
    }
    const iterator = {
      statement: this,
      next,
      return: end,
      [Symbol.iterator]: (): IterableIterator<unknown> => iterator,
    }
    return iterator
  }

  bind(...given: unknown[]): this {
    if (this.#isBound) throw new TypeError('The bind() method can only be invoked once per statement object')
    this.#requireIdle()
    this.#state.use(() => bindAll(this.#statement, given))
    this.#isBound = true
    return this
  }

  pluck(...given: unknown[]): this {
    return this.#switchTo('pluck', given)
  }

  expand(...given: unknown[]): this {
    return this.#switchTo('expand', given)
  }

  raw(...given: unknown[]): this {
    return this.#switchTo('raw', given)
  }

  safeIntegers(...given: unknown[]): this {
    this.#requireIdle()
    this.#hasSafeIntegers = flagOf(given)
    return this
  }

  columns(): Column[] {
    if (!this.reader) throw new TypeError('The columns() method is only for statements that return data')
    return this.#state.use(() => this.#statement.columns)
  }

  #switchTo(shape: Shape, given: readonly unknown[]): this {
    if (!this.reader) throw new TypeError(`The ${shape}() method is only for statements that return data`)
    this.#requireIdle()
    if (flagOf(given)) this.#shape = shape
    else if (this.#shape === shape) this.#shape = 'flat'
    return this
  }

  #requireIdle(): void {
    if (this.#isIterated) throw new TypeError('This statement is busy executing a query')
  }

  #requireData(): void {
    if (!this.reader) throw new TypeError('This statement does not return data. Use run() instead')
    this.#requireIdle()
  }

  #execute<T>(given: readonly unknown[], code: () => T): T {
    return this.#state.use(() => {
      if (!this.#isBound) bindAll(this.#statement, given)
      else if (given.length > 0) throw new TypeError('This statement already has bound parameters')
      this.#state.log(this.#statement)
      return code()
    })
  }

  /** Returns a row converter. Call it after the first step, because a schema change may have changed the columns. */
  #shaper(): (row: Value[]) => unknown {
    const shown = (row: Value[]): unknown[] => row.map(value => shownValue(value, this.#hasSafeIntegers))
    if (this.#shape === 'raw') return shown
    if (this.#shape === 'pluck') return row => shown(row)[0]
    const { names } = this.#statement
    if (this.#shape === 'flat') return row => rowOf(names, shown(row))
    const { columns } = this.#statement
    return row => {
      const tables: Record<string, Record<string, unknown>> = {}
      for (const [index, value] of shown(row).entries())
        (tables[columns[index]!.table ?? '$'] ??= {})[names[index]!] = value
      return tables
    }
  }
}

function bindAll(statement: Statement, given: readonly unknown[]): void {
  const { parameters } = statement
  const hasNames = parameters.some(name => name !== null)
  let unnamed = 0
  let count = 0
  let hasObject = false
  const bind = (position: number, one: unknown): void => {
    const value = asValue(one ?? null)
    if (value === undefined) throw new TypeError('SQLite3 can only bind numbers, strings, bigints, buffers, and null')
    if (isTooBig(value)) throw new RangeError('The bound string, buffer, or bigint is too big')
    if (position >= parameters.length) throw new RangeError('Too many parameter values were provided')
    statement.bind(position, value)
    count++
  }
  const bindNext = (one: unknown): void => {
    while (typeof parameters[unnamed] === 'string') unnamed++
    bind(unnamed++, one)
  }
  const bindNamed = (values: object): void => {
    if (hasObject) throw new TypeError('You cannot specify named parameters in two different objects')
    hasObject = true
    for (const [position, name] of parameters.entries()) {
      if (name === null) continue
      if (!Object.hasOwn(values, name.slice(1))) throw new RangeError(`Missing named parameter "${name.slice(1)}"`)
      bind(position, Reflect.get(values, name.slice(1)))
    }
  }
  for (const one of given) {
    if (Array.isArray(one)) for (const value of one) bindNext(value)
    else if (typeof one !== 'object' || one === null || ArrayBuffer.isView(one)) bindNext(one)
    else if ([Object.prototype, null].includes(Object.getPrototypeOf(one) as object)) bindNamed(one)
    else if (hasNames) throw new TypeError('Named parameters can only be passed within plain objects')
    else bindNext(one)
  }
  if (count === parameters.length) return
  throw hasNames && !hasObject
    ? new TypeError('Missing named parameters')
    : new RangeError('Too few parameter values were provided')
}
