/** The tables of an SQLite database whose rows a traced run follows, and how a row is named and shown. */
import type { Database as SqliteDatabase } from 'node-sqlite3-wasm'
import { shownValue } from '../../../src/base/text/shown-value.ts'

/** First the values of the key, then those of the shown columns. */
export type FollowedRow = readonly [key: readonly unknown[], values: readonly unknown[]]

/** Only so many columns are shown: the text of a row is too short for more. */
const MAX_COLUMNS = 30

export class FollowedTable {
  readonly name: string
  readonly key: readonly string[]
  private readonly columns: readonly string[]

  constructor(database: SqliteDatabase, name: string) {
    this.name = name
    const info = database.all('SELECT name, pk FROM pragma_table_info(?) ORDER BY cid', [name])
    this.columns = info.slice(0, MAX_COLUMNS).map(column => String(column['name']))
    const primary = info.filter(({ pk }) => Number(pk) > 0).sort((a, b) => Number(a['pk']) - Number(b['pk']))
    this.key = primary.length === 0 ? ['rowid'] : primary.map(column => String(column['name']))
  }

  /** Triggers tell which rows change. Virtual tables cannot have any, and views have no rows of their own. */
  static all(database: SqliteDatabase): FollowedTable[] {
    const names = database.all(
      "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'table' AND name NOT LIKE 'sqlite_%' " +
        'ORDER BY name',
    )
    return names.map(({ name }) => new FollowedTable(database, String(name)))
  }

  /** An SQL expression for a `FollowedRow` as JSON. `row`: alias of the row in SQL, such as `NEW`. */
  expression(row: string): string {
    return `json_array(${listOf(row, this.key)}, ${listOf(row, this.columns)})`
  }

  shown([key, values]: FollowedRow): { readonly key: string; readonly value: string } {
    const row = Object.fromEntries(this.columns.map((column, place) => [column, values[place]]))
    // A rowid is no id of the user's: `bills/7` would look like the bill of order 7.
    const name = this.key[0] === 'rowid' ? `rowid ${key.join('/')}` : key.join('/')
    return { key: `${this.name}/${name}`, value: shownValue(row) }
  }
}

export const rowIn = (json: unknown): FollowedRow | null =>
  json === null ? null : (JSON.parse(String(json)) as FollowedRow)

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** JSON has no binary values, so these are written as in SQL. */
function listOf(row: string, columns: readonly string[]): string {
  const values = columns.map(column => `${row}.${quoted(column)}`)
  return `json_array(${values.map(value => `iif(typeof(${value}) = 'blob', quote(${value}), ${value})`).join(', ')})`
}
