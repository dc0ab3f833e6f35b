/** Wraps a prepared statement of SQLite's C API, and reports each execution to its connection's observer. */
import { classifyStatement, type SqlStatement } from '../../../base/sql/classify.ts'
import type { Connection, StatementEnd } from './connection.ts'
import { DONE, OK, ROW, SqliteFailure } from './result-codes.ts'
import { withParameters } from './sql-tokens.ts'
import { literalOf, readValue, type Value, writeValue } from './values.ts'
import type { Wasm } from './wasm.ts'

export interface Column {
  readonly name: string
  /** Where the value comes from, and the type that is declared there; null for an expression. */
  readonly column: string | null
  readonly table: string | null
  readonly database: string | null
  readonly type: string | null
}

const WRITING_OPCODES: ReadonlySet<Value> = new Set(['Checkpoint', 'Vacuum', 'JournalMode'])
const SHOWN_ROWS = 3
/** The size of SQLite's `Mem` struct, which holds a column name, and the offset of its text pointer. */
const CELL = { size: 40, text: 8 }
const LARGEST_STATEMENT = 256

export class Statement {
  readonly connection: Connection
  readonly sql: string
  readonly classified: SqlStatement
  readonly verb: string
  /** The parameter names with their prefix, such as `@id`, or null for `?`. */
  readonly parameters: readonly (string | null)[]
  /** Rows that its last run has inserted, updated or deleted. */
  changes = 0
  private readonly wasm: Wasm
  private readonly handle: number
  private values: Value[] = []
  /** This is set from the first step of an execution until its end. */
  private running: { readonly rows: Value[][]; readonly ended: ((end: StatementEnd) => void) | undefined } | undefined

  constructor(connection: Connection, handle: number, sql: string) {
    this.connection = connection
    this.wasm = connection.engine.wasm
    this.handle = handle
    this.sql = sql
    this.classified = classifyStatement(sql, 'sqlite')
    this.verb = this.classified.verb
    this.parameters = withParameters(sql, () => '').names
  }

  get isRunning(): boolean {
    return this.running !== undefined
  }

  get names(): string[] {
    const { wasm, handle } = this
    const length = wasm.call('column_count', handle)
    return Array.from({ length }, (_, index) => wasm.text(wasm.call('column_name', handle, index))!)
  }

  /**
   * Reads the column metadata from memory, because this build exports no functions for most of it. A statement has one
   * array with all column names, followed by their types, databases, tables and origins. The array is found by
   * searching the statement's fields for a pointer that leads to the first name.
   */
  get columns(): Column[] {
    const { wasm, handle, names } = this
    const first = wasm.call('column_name', handle, 0)
    const fields = Array.from({ length: LARGEST_STATEMENT / 4 }, (_, index) => wasm.int(handle + 4 * index))
    const cells = fields.find(at => at > 0 && at < wasm.heap.length - CELL.size && wasm.int(at + CELL.text) === first)
    return names.map((name, index) => {
      const part = (nth: number): string | null =>
        cells === undefined || this.verb === 'EXPLAIN'
          ? null
          : (readValue(wasm, 'value', cells + CELL.size * (nth * names.length + index)) as string | null)
      return { name, column: part(4), table: part(3), database: part(2), type: part(1) }
    })
  }

  /** Emulates `sqlite3_stmt_readonly` by inspecting the statement's bytecode. */
  get isReadOnly(): boolean {
    if (this.classified.writes.length > 0) return false
    if (this.verb === 'SELECT' || this.verb === 'EXPLAIN') return true
    const program = this.connection.unobserved(() => this.connection.all(`EXPLAIN ${this.sql}`))
    return !program.some(({ opcode, p2 }) => (opcode === 'Transaction' ? p2 !== 0n : WRITING_OPCODES.has(opcode!)))
  }

  /** The text with the values of its parameters. */
  expanded(write: (value: Value) => string = literalOf): string {
    return withParameters(this.sql, position => write(this.values[position] ?? null)).text
  }

  /** `position` counts from 0. */
  bind(position: number, value: Value): void {
    this.connection.check(writeValue(this.wasm, 'bind', value, this.handle, position + 1))
    this.values[position] = value
  }

  clear(): void {
    this.wasm.call('clear_bindings', this.handle)
    this.values = []
  }

  /** @returns the next row; undefined at the end. @throws SqliteFailure, or what a function of the user has thrown */
  step(): Value[] | undefined {
    const { wasm, handle, connection } = this
    connection.engine.machine.requireAlive()
    const isFirst = this.running === undefined
    const { rows, ended } = (this.running ??= { rows: [], ended: connection.begins(this) })
    const injected = isFirst ? connection.injectedError(this) : undefined
    if (injected !== undefined) return void this.end(injected.code, injected)
    const code = wasm.call('step', handle)
    if (code !== ROW) return void this.end(code === DONE ? OK : code)
    const length = wasm.call('column_count', handle)
    const row = Array.from({ length }, (_, index) => readValue(wasm, 'column', handle, index))
    if (ended !== undefined && rows.length < SHOWN_ROWS) rows.push(row)
    return row
  }

  /** The remaining rows. */
  all(): Value[][] {
    const rows: Value[][] = []
    for (let row = this.step(); row !== undefined; row = this.step()) rows.push(row)
    return rows
  }

  /** Runs the statement up to its first row, and then resets it. */
  run(): void {
    this.step()
    this.reset()
  }

  /** Works like `run`, but returns the first row, even if the implicit commit fails. */
  first(): Value[] | undefined {
    const row = this.step()
    this.resetUnchecked()
    return row
  }

  /** Ends a run. Outside of a transaction this commits, which may fail. */
  reset(): void {
    if (this.running !== undefined) this.end(this.wasm.call('reset', this.handle))
  }

  /** Resets and ignores errors, for the places where the native modules do so. A failed commit goes unnoticed. */
  resetUnchecked(): void {
    try {
      this.reset()
    } catch (error) {
      if (!(error instanceof SqliteFailure)) throw error
    }
  }

  finalize(): void {
    if (!this.connection.statements.delete(this)) return
    this.resetUnchecked()
    this.wasm.call('finalize', this.handle)
  }

  private end(code: number, injected?: SqliteFailure): void {
    const { connection } = this
    const { rows, ended } = this.running!
    this.running = undefined
    const error = code === OK ? undefined : injected === undefined ? connection.errorOf(code) : { thrown: injected }
    this.wasm.call('reset', this.handle)
    const isChanging = this.classified.writes.length > 0
    this.changes = isChanging && error === undefined ? connection.changes : 0
    ended?.({ rows, error, isInjected: injected !== undefined, changes: isChanging ? this.changes : undefined })
    connection.ends(this, code === OK)
    if (error !== undefined) throw error.thrown
  }
}
