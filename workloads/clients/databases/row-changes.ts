/**
 * Follows which rows the transactions of a traced run change in an SQLite database. Temporary triggers call a function
 * with each row, before and after the change. They only read, so every statement does the same as without them.
 *
 * What is rolled back counts as never written. The database itself says what that is: each statement that changes rows
 * puts its number into `temp.user_version`, and every rollback, also to a savepoint, puts back the number before.
 */
import type { Database as SqliteDatabase } from 'node-sqlite3-wasm'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { FollowedTable, quoted, type FollowedRow, rowIn } from './followed-tables.ts'

type ChangedRow = ObservationOf<'database-written'>['rows'][number]

interface Change {
  readonly key: string
  /** Null: the row is gone. */
  readonly value: string | null
  /**
   * The row before the change; null: there was none. An update counts as two changes, and only the first one, which
   * removes the old row, has a previous row.
   */
  readonly previous: string | null
}

interface ChangingStatement {
  readonly number: number
  readonly source: string | null
  readonly changes: readonly Change[]
}

export class RowChanges {
  tables: readonly FollowedTable[] = []
  private readonly database: SqliteDatabase
  private schemaVersion: unknown = undefined
  /**
   * Number of a table -> its rows that have the same key, or the same values in unique columns, as the row that is
   * about to be written. `OR REPLACE` deletes these rows without calling a trigger.
   */
  private readonly inTheWay = new Map<number, readonly FollowedRow[]>()
  private ofStatement: Change[] = []
  /** Of the current transaction. */
  private statements: ChangingStatement[] = []
  private count = 0

  constructor(database: SqliteDatabase) {
    this.database = database
    database.function('trial_in_the_way', (table, rows) => {
      this.inTheWay.set(Number(table), JSON.parse(String(rows)) as FollowedRow[])
      return null
    })
    database.function('trial_changed', (table, before, after) => {
      this.changed(Number(table), rowIn(before), rowIn(after))
      return null
    })
  }

  /** Call before each transaction. */
  begin(): void {
    this.statements = []
    this.followTables()
  }

  /** Runs one statement. @returns its result, and whether it has changed rows */
  during<T>(
    sql: string,
    statement: () => T,
    currentLine: () => string | null,
  ): { readonly result: T; readonly hasChanged: boolean } {
    this.ofStatement = []
    // SQLite refuses to remove a column that a trigger reads.
    if (/\balter\b/i.test(sql)) this.unfollow()
    try {
      const result = statement()
      return { result, hasChanged: this.ofStatement.length > 0 }
    } catch (error) {
      // A statement that fails changes nothing, except with `OR FAIL`, which keeps the rows before the failing one.
      if (Number(this.database.get('SELECT changes() AS rows')?.['rows']) === 0) this.ofStatement = []
      throw error
    } finally {
      this.dropRolledBack()
      if (this.ofStatement.length > 0) {
        const number = ++this.count
        this.database.exec(`PRAGMA temp.user_version = ${number}`)
        this.statements.push({ number, source: currentLine(), changes: this.ofStatement })
      }
      this.followTables()
    }
  }

  /** The rows that the transaction has changed so far, without those that it has created and deleted. */
  changedRows(): ChangedRow[] {
    this.dropRolledBack()
    const rows = new Map<string, ChangedRow>()
    for (const { source, changes } of this.statements)
      for (const { key, previous, value } of changes) {
        const known = rows.get(key)
        rows.set(key, { key, previous: known === undefined ? previous : known.previous, value, source })
      }
    return [...rows.values()].filter(({ previous, value }) => previous !== null || value !== null)
  }

  private dropRolledBack(): void {
    if (this.statements.length === 0) return
    const latest = Number(this.database.get('PRAGMA temp.user_version')?.['user_version'])
    while ((this.statements.at(-1)?.number ?? 0) > latest) this.statements.pop()
  }

  private changed(table: number, before: FollowedRow | null, after: FollowedRow | null): void {
    const removed = before === null ? [] : [before]
    if (after !== null) {
      removed.unshift(...(this.inTheWay.get(table) ?? []))
      this.inTheWay.delete(table)
    }
    const followed = this.tables[table]!
    for (const row of removed) {
      const { key, value: previous } = followed.shown(row)
      this.ofStatement.push({ key, previous, value: null })
    }
    if (after !== null) this.ofStatement.push({ ...followed.shown(after), previous: null })
  }

  /** Statements may create tables, and a rollback may remove them with their triggers. */
  private followTables(): void {
    const version = this.database.get('PRAGMA main.schema_version')?.['schema_version']
    if (version === this.schemaVersion) return
    this.unfollow()
    this.schemaVersion = version
    this.tables = FollowedTable.all(this.database)
    this.tables.forEach((table, number) => this.follow(table, number))
  }

  private unfollow(): void {
    const { database } = this
    const names = database.all("SELECT name FROM sqlite_temp_schema WHERE type = 'trigger' AND name LIKE 'trial %'")
    for (const { name } of names) database.exec(`DROP TRIGGER temp.${quoted(String(name))}`)
    this.schemaVersion = undefined
  }

  private follow(followed: FollowedTable, number: number): void {
    const { database } = this
    const table = quoted(followed.name)
    const sameKey = [followed.key, ...this.uniqueColumns(followed.name)]
      .map(unique => `(${unique.map(column => `${table}.${quoted(column)} = NEW.${quoted(column)}`).join(' AND ')})`)
      .join(' OR ')
    const rows = `SELECT json_group_array(${followed.expression(table)}) FROM main.${table} WHERE ${sameKey}`
    const inTheWay = `trial_in_the_way(${number}, (${rows}))`
    const triggers = {
      'BEFORE INSERT': inTheWay,
      'AFTER INSERT': `trial_changed(${number}, NULL, ${followed.expression('NEW')})`,
      'BEFORE UPDATE': inTheWay,
      'AFTER UPDATE': `trial_changed(${number}, ${followed.expression('OLD')}, ${followed.expression('NEW')})`,
      'AFTER DELETE': `trial_changed(${number}, ${followed.expression('OLD')}, NULL)`,
    }
    for (const [when, call] of Object.entries(triggers)) {
      const trigger = quoted(`trial ${when} ${number}`)
      database.exec(`CREATE TEMP TRIGGER ${trigger} ${when} ON main.${table} BEGIN SELECT ${call}; END`)
    }
  }

  private uniqueColumns(table: string): string[][] {
    const indices = this.database.all('SELECT name FROM pragma_index_list(?) WHERE "unique" AND NOT partial', [table])
    return indices
      .map(({ name }) => this.database.all('SELECT name FROM pragma_index_info(?)', [String(name)]))
      .filter(columns => columns.every(({ name }) => name !== null))
      .map(columns => columns.map(({ name }) => String(name)))
  }
}
