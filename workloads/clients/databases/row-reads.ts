/**
 * Follows which rows the queries of a traced run read in an SQLite database. For this, each query runs a second time,
 * inside a `WITH` query that replaces every table by a view of it. The view passes each row that the query reads to a
 * function, which notes the row. The user's code gets the result of the first run.
 */
import type { Database as SqliteDatabase } from 'node-sqlite3-wasm'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type FollowedTable, quoted, rowIn } from './followed-tables.ts'
import { concernsRows, withValues } from './sql-text.ts'

type DatabaseRead = ObservationOf<'database-read'>

/** Rows that are noted for one transaction. Of a query beyond this limit, the SQL text and result are noted instead. */
const MAX_ROWS = 100
const MAX_STATEMENTS = 20

/** A statement that has changed no rows. */
interface Unchanging {
  /** Without comments. */
  readonly sql: string
  readonly values: readonly unknown[]
  readonly result: readonly unknown[]
  readonly source: string | null
}

interface FollowedRows {
  readonly tables: readonly FollowedTable[]
  /** Keys of the rows that the transaction has changed before: what it reads there, it has written itself. */
  readonly changed: ReadonlySet<string>
}

export class RowReads {
  private readonly database: SqliteDatabase
  private tables: readonly FollowedTable[] = []
  private readonly ofQuery = new Map<string, string>()
  private readonly rows = new Map<string, DatabaseRead['rows'][number]>()
  private readonly statements = new Map<string, DatabaseRead['statements'][number]>()

  constructor(database: SqliteDatabase) {
    this.database = database
    database.function('trial_read', (table, row) => {
      const { key, value } = this.tables[Number(table)]!.shown(rowIn(row)!)
      this.ofQuery.set(key, value)
      if (this.rows.size + this.ofQuery.size > MAX_ROWS) throw new Error('too many rows to name each')
      return 1
    })
  }

  begin(): void {
    this.rows.clear()
    this.statements.clear()
  }

  /** Call after a statement that has changed no rows. */
  after({ sql, values, result, source }: Unchanging, { tables, changed }: FollowedRows): void {
    this.tables = tables
    this.ofQuery.clear()
    if (this.findRows(sql, values) && this.ofQuery.size > 0) {
      for (const [key, value] of this.ofQuery)
        if (!changed.has(key) && !this.rows.has(key)) this.rows.set(key, { key, value, source })
      return
    }
    if (this.statements.size >= MAX_STATEMENTS || !concernsRows(sql)) return
    const text = withValues(sql, values)
    if (!this.statements.has(text))
      this.statements.set(text, { sql: text, result: result.length === 0 ? null : shownValue(result), source })
  }

  /** What the transaction has read, without the rows that it has changed in the end. */
  read(changed: ReadonlySet<string>): Pick<DatabaseRead, 'rows' | 'statements'> {
    const rows = [...this.rows.values()].filter(({ key }) => !changed.has(key))
    return { rows, statements: [...this.statements.values()] }
  }

  /** False: the statement is no query, or reads too many rows or something else than tables. */
  private findRows(sql: string, values: readonly unknown[]): boolean {
    if (!/\b(?:select|values)\b/i.test(sql)) return false
    // A table inside `WITH` has no rowid of its own, so a query that names it gets it as a column. `SELECT *` returns
    // this column, too, which does no harm: the result is not used.
    const rowid = /\b(?:rowid|oid|_rowid_)\b/i.test(sql) ? ', rowid' : ''
    const tables = this.tables.map((table, number) => {
      const name = quoted(table.name)
      // SQLite evaluates a correlated subquery last, so only for rows that fulfil the other conditions.
      const passes = `(SELECT trial_read(${number}, ${table.expression(name)}))`
      return `${name} AS NOT MATERIALIZED (SELECT *${rowid} FROM main.${name} WHERE ${passes})`
    })
    try {
      // Inside parentheses only a query is valid, so nothing can change.
      this.database.all(`WITH ${tables.join(', ')} SELECT * FROM (${sql})`, [...values] as never)
      return true
    } catch {
      return false
    }
  }
}
