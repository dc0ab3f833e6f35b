/**
 * Tracks the SQLite files that services open during a trial. It reports their rows as side effects, and lets checks
 * query them. Reading works on copies, so it takes no locks from the service.
 */
import { TrialError } from '../../base/trial-error.ts'
import { type Connection, quotedName } from './sqlite/connection.ts'
import { DatabaseCopy, type DatabaseFiles, filesIn } from './sqlite/database-copy.ts'
import { SqliteFailure, translating } from './sqlite/result-codes.ts'
import type { Storage } from './sqlite/storage.ts'
import { rowOf, type Value } from './sqlite/values.ts'
import type { SqlRow, SqlValue } from '../../../workloads/clients/databases/sql-database.ts'
import { withoutSeeds } from '../definition/feeds/seeded-rows.ts'
import { type SideEffect, sideEffectOfRow } from '../side-effects.ts'
import type { SqliteDatabase } from '../../../workloads/user/scripts/finished-trial.ts'
import type { ServiceState } from '../hosting/service-state.ts'

interface OpenedFile extends Omit<SqliteDatabase, 'sql'> {
  readonly path: string
  readonly storage: Storage
}

const TABLES = `SELECT name FROM pragma_table_list
  WHERE schema = 'main' AND type IN ('table', 'virtual') AND name NOT GLOB 'sqlite_*' ORDER BY name`
/** Leaves out virtual generated columns, since computing them may need functions that the service has registered. */
const STORED_COLUMNS = 'SELECT name, pk FROM pragma_table_xinfo(?) WHERE hidden IN (0, 3)'
/** A primary key without an index is an alias of the rowid. */
const rowidOf = (table: string): string => `SELECT name FROM pragma_table_info(${table})
  WHERE pk = 1 AND NOT EXISTS (SELECT 1 FROM pragma_index_list(${table}) WHERE origin = 'pk')`
const GENERATED_COLUMNS = `SELECT name, ?1 AS parent FROM (${rowidOf('?1')})
  UNION ALL SELECT f."from", f."table" FROM pragma_foreign_key_list(?1) f
  WHERE EXISTS (${rowidOf('f."table"')} AND name = coalesce(f."to", name) COLLATE NOCASE)`

interface Copy {
  /** The files from which the copy was made, to notice when it is out of date. */
  readonly files: DatabaseFiles
  readonly connection: Connection
}

const areEqual = (a: DatabaseFiles, b: DatabaseFiles): boolean =>
  a.size === b.size && [...a].every(([ending, bytes]) => b.has(ending) && Buffer.compare(bytes, b.get(ending)!) === 0)

export class SqliteDatabases {
  /** The seeded database file, of which every machine has got a copy. */
  seeded: { readonly path: string; readonly files: DatabaseFiles; readonly ids: ReadonlySet<number> } | undefined
  private readonly opened = new Map<string, OpenedFile>()
  private readonly copies = new Map<OpenedFile, Copy>()

  add(file: OpenedFile): void {
    this.opened.set(`${file.host} ${file.path}`, file)
  }

  /** The opened databases, sorted by machine and path. */
  get all(): readonly SqliteDatabase[] {
    return this.files.map(opened => {
      const { program, host, file } = opened
      return { program, host, file, sql: (statement, values) => this.query(opened, statement, values) }
    })
  }

  /** The only opened database, if any. @throws TrialError('config') when there are several */
  get only(): SqliteDatabase | undefined {
    const { all } = this
    if (all.length < 2) return all[0]
    throw new TrialError(
      'config',
      `\`sql\` cannot choose among the SQLite files ${all.map(({ file, host }) => `${file} on ${host}`).join(', ')}`,
      '`sqlite` of the trial lists them, each with its own `sql`',
    )
  }

  /** Returns the committed rows of all files. */
  rows(): readonly SideEffect[] {
    return this.files.flatMap(opened => this.rowsOf(opened))
  }

  /** Reports rows as side effects. A table counts as one sink across all machines that run the same program. */
  leaveTraces(runState: ServiceState): void {
    const { files, seeded } = this
    const start = seeded && new DatabaseCopy(seeded.files).connection
    for (const opened of files) {
      const database = this.nameOf(opened)
      const rows = this.rowsOf(opened)
      const effects =
        seeded?.path === opened.path
          ? withoutSeeds(
              rowsIn(() => start!, opened.host, database),
              rows,
              seeded.ids,
            )
          : rows
      for (const effect of effects) runState.sideEffects.push(effect)
    }
  }

  private get files(): readonly OpenedFile[] {
    return [...this.opened].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, file]) => file)
  }

  private nameOf({ file, program }: OpenedFile): string {
    return this.files.some(other => other.program !== program) ? `${file} of ${program}` : file
  }

  private rowsOf(opened: OpenedFile): readonly SideEffect[] {
    const copy = this.copies.get(opened)
    if (copy !== undefined && !areEqual(copy.files, filesIn(opened.storage, opened.path))) this.copies.delete(opened)
    return rowsIn(() => this.copyOf(opened), opened.host, this.nameOf(opened))
  }

  private query(opened: OpenedFile, sql: string, values: readonly SqlValue[] = []): readonly SqlRow[] {
    const given = values.map(value => (Number.isSafeInteger(value) ? BigInt(value!) : value))
    return translating(
      ({ message }) => new Error(`SQLite refused a statement for ${opened.file} on ${opened.host}: ${message}`),
      () => this.copyOf(opened).all(sql, given).map(shownRow),
    )
  }

  private copyOf(opened: OpenedFile): Connection {
    if (!this.copies.has(opened)) {
      const files = filesIn(opened.storage, opened.path)
      this.copies.set(opened, { files, connection: new DatabaseCopy(files).connection })
    }
    return this.copies.get(opened)!.connection
  }
}

function rowsIn(copy: () => Connection, host: string, database: string): readonly SideEffect[] {
  // Unreadable rows count as lost. With `synchronous = OFF`, a power failure may corrupt the file.
  const readable = (sql: string, values: readonly Value[] = []): readonly Readonly<Record<string, Value>>[] => {
    try {
      return copy().all(sql, values)
    } catch (error) {
      if (error instanceof SqliteFailure) return []
      throw error
    }
  }
  return readable(TABLES).flatMap(({ name: table }) => {
    const columns = readable(STORED_COLUMNS, [table!]).map(shownRow)
    const keys = columns.filter(({ pk }) => pk !== 0).sort((a, b) => Number(a['pk']) - Number(b['pk']))
    const generated = Object.fromEntries(
      readable(GENERATED_COLUMNS, [table!]).map(({ name, parent }) => [name, `table ${parent} in ${database}`]),
    )
    const ofTable = { host, generated, ...(keys.length > 0 && { key: keys.map(({ name }) => String(name)) }) }
    const names = columns.map(({ name }) => quotedName(String(name))).join(', ')
    return readable(`SELECT ${names} FROM ${quotedName(String(table))}`).map(stored => {
      const row = shownRow(stored)
      const key = keys.map(({ name }) => `${name} ${row[name!]}`).join(', ')
      const blobs = Object.entries(stored).filter(([, value]) => value instanceof Uint8Array)
      return {
        ...sideEffectOfRow(`table ${table} in ${database}`, { ...row, ...Object.fromEntries(blobs) }),
        ...ofTable,
        name: `row of ${table} on ${host}${key === '' ? `: ${JSON.stringify(row)}` : ` with ${key}`}`,
      }
    })
  })
}

export function shownValue(value: Value): SqlValue {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  return value instanceof Uint8Array ? Buffer.from(value).toString() : value
}

const shownRow = (row: Readonly<Record<string, Value>>): SqlRow =>
  rowOf(Object.keys(row), Object.values(row).map(shownValue))
