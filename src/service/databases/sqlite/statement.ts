/** A prepared statement of SQLite, as its C interface has it. */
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
/** SQLite's `Mem`, which holds a name: its size, and the offset of its text. */
const CELL = { size: 40, text: 8 }
const LARGEST_STATEMENT = 256

export class Statement {
  readonly connection: Connection
  readonly sql: string
  readonly classified: SqlStatement
  readonly verb: string
  /** Names with their prefix, such as `@id`; null for `?`. */
  readonly parameters: readonly (string | null)[]
  /** Rows that its last run has inserted, updated or deleted. */
  changes = 0
  private readonly wasm: Wasm
  private readonly handle: number
  private values: Value[] = []
  /** Between the first step and the end. */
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
   * The build exports no functions for most of this. A statement has one array with the names of all its columns, then
   * their types, databases, tables and origins: it is the field that leads to the first name.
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

  /** As `sqlite3_stmt_readonly`, from the program of the statement. */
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

  /** @param position from 0 on */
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

  /** Runs it up to the first row, and ends it. */
  run(): void {
    this.step()
    this.reset()
  }

  /** As `run`, but it returns the row, even if its commit fails. */
  first(): Value[] | undefined {
    const row = this.step()
    this.resetUnchecked()
    return row
  }

  /** Ends a run. Outside of a transaction this commits, which may fail. */
  reset(): void {
    if (this.running !== undefined) this.end(this.wasm.call('reset', this.handle))
  }

  /** As `reset`, where the native modules ignore its result: a commit that fails goes unnoticed. */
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
