/** Implements `StatementSync` of `node:sqlite` on the simulation's SQLite, with the errors that Node would throw. */
import { sentenceOf, type SqliteFailure, translating } from '../../../databases/sqlite/result-codes.ts'
import type { Column, Statement } from '../../../databases/sqlite/statement.ts'
import { asValue, isTooBig, rowOf, type Value } from '../../../databases/sqlite/values.ts'

export interface Reading {
  readBigInts: boolean
  returnArrays: boolean
  allowBareNamedParameters: boolean
  allowUnknownNamedParameters: boolean
}

export const coded = (error: Error, code: string): Error => Object.assign(error, { code })

export const wrongType = (name: string, kind: string): Error =>
  coded(new TypeError(`The "${name}" argument must be ${kind}.`), 'ERR_INVALID_ARG_TYPE')

const errorOf = ({ message, code }: SqliteFailure): Error =>
  Object.assign(new Error(message), { code: 'ERR_SQLITE_ERROR', errcode: code, errstr: sentenceOf(code) })

export const nodeErrors = <T>(code: () => T): T => translating(errorOf, code)

export function shownValue(value: Value, isBig: boolean): unknown {
  if (typeof value !== 'bigint' || isBig) return value
  if (Number.isSafeInteger(Number(value))) return Number(value)
  const message = `Value is too large to be represented as a JavaScript number: ${value}`
  throw coded(new RangeError(message), 'ERR_OUT_OF_RANGE')
}

export class StatementSync {
  /** This is undefined if the SQL text contained no statement. */
  readonly #prepared: Statement | undefined
  readonly #reading: Reading

  constructor(statement: Statement | undefined, given: Partial<Reading>) {
    this.#prepared = statement
    this.#reading = {
      readBigInts: given.readBigInts ?? false,
      returnArrays: given.returnArrays ?? false,
      allowBareNamedParameters: given.allowBareNamedParameters ?? true,
      allowUnknownNamedParameters: given.allowUnknownNamedParameters ?? false,
    }
  }

  get #statement(): Statement {
    const statement = this.#prepared
    if (statement?.connection.statements.has(statement)) return statement
    throw coded(new Error('statement has been finalized'), 'ERR_INVALID_STATE')
  }

  get sourceSQL(): string {
    return this.#statement.sql
  }

  get expandedSQL(): string {
    return this.#statement.expanded()
  }

  run(...given: unknown[]): { changes: number | bigint; lastInsertRowid: number | bigint } {
    nodeErrors(() => this.#bound(given).run())
    const { changes, lastRowId } = this.#statement.connection
    const shown = this.#reading.readBigInts ? BigInt : Number
    return { changes: shown(changes), lastInsertRowid: shown(lastRowId) }
  }

  get(...given: unknown[]): unknown {
    const row = nodeErrors(() => this.#bound(given).first())
    return row === undefined ? undefined : this.#shown(row, this.#statement.names)
  }

  all(...given: unknown[]): unknown[] {
    const rows = nodeErrors(() => this.#bound(given).all())
    const { names } = this.#statement
    return rows.map(row => this.#shown(row, names))
  }

  iterate(...given: unknown[]): IterableIterator<unknown> {
    nodeErrors(() => this.#bound(given))
    return this.#rows()
  }

  columns(): Column[] {
    return this.#statement.columns.map(({ column, database, name, table, type }) =>
      withoutPrototype({ column, database, name, table, type }),
    )
  }

  setReadBigInts(is: boolean): void {
    this.#set('readBigInts', is)
  }

  setReturnArrays(is: boolean): void {
    this.#set('returnArrays', is)
  }

  setAllowBareNamedParameters(is: boolean): void {
    this.#set('allowBareNamedParameters', is)
  }

  setAllowUnknownNamedParameters(is: boolean): void {
    this.#set('allowUnknownNamedParameters', is)
  }

  #set(name: keyof Reading, is: boolean): void {
    if (typeof is !== 'boolean') throw wrongType(name, 'a boolean')
    this.#reading[name] = is
  }

  *#rows(): IterableIterator<unknown> {
    try {
      for (;;) {
        const row = nodeErrors(() => this.#statement.step())
        if (row === undefined) return
        yield this.#shown(row, this.#statement.names)
      }
    } finally {
      this.#statement.resetUnchecked()
    }
  }

  #shown(row: readonly Value[], names: readonly string[]): unknown {
    const values = row.map(value => shownValue(value, this.#reading.readBigInts))
    return this.#reading.returnArrays ? values : withoutPrototype(rowOf(names, values))
  }

  #bound(given: readonly unknown[]): Statement {
    const statement = this.#statement
    statement.reset()
    statement.clear()
    const [first] = given
    const hasObject = typeof first === 'object' && first !== null && !ArrayBuffer.isView(first)
    if (hasObject)
      for (const [name, value] of Object.entries(first)) {
        const position = this.#positionOf(name)
        if (position >= 0) bind(statement, position, value)
        else if (!this.#reading.allowUnknownNamedParameters)
          throw coded(new Error(`Unknown named parameter '${name}'`), 'ERR_INVALID_STATE')
      }
    let position = 0
    for (const value of given.slice(hasObject ? 1 : 0)) {
      while (/^[:@$]/.test(statement.parameters[position] ?? '')) position++
      bind(statement, position++, value)
    }
    return statement
  }

  #positionOf(name: string): number {
    const { parameters } = this.#statement
    if (parameters.includes(name) || !this.#reading.allowBareNamedParameters) return parameters.indexOf(name)
    const [found, other] = parameters.filter(one => one?.slice(1) === name)
    if (other === undefined) return found === undefined ? -1 : parameters.indexOf(found)
    const message =
      `Cannot create bare named parameter '${name}' because of ` + `conflicting names '${found}' and '${other}'.`
    throw coded(new Error(message), 'ERR_INVALID_STATE')
  }
}

const withoutPrototype = <T extends object>(object: T): T => Object.setPrototypeOf(object, null) as T

function bind(statement: Statement, position: number, given: unknown): void {
  const value = asValue(given)
  if (value === undefined)
    throw coded(
      new TypeError(`Provided value cannot be bound to SQLite parameter ${position + 1}.`),
      'ERR_INVALID_ARG_TYPE',
    )
  if (isTooBig(value)) throw coded(new TypeError('BigInt value is too large to bind.'), 'ERR_INVALID_ARG_VALUE')
  statement.bind(position, value)
}
