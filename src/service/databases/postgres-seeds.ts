/**
 * Inserts a trial's seeds, the rows that the service expects to exist, into PostgreSQL. This takes no virtual time. The
 * file also converts tables to the rows that the checks compare.
 */
import { draw32 } from '../../base/random.ts'
import { toJson } from '../../../workloads/user/input/stored-data.ts'
import { columnsOf, quotedTable, refusedSeed, type Seeds, type SeedStep } from '../definition/feeds/seeds.ts'
import { type SideEffect, sideEffectOfRow } from '../side-effects.ts'
import { clockFrom } from './server-clock.ts'
import type { PostgresContent, PostgresTable } from './postgres/content.ts'
import type { RefusedSeed } from './postgres/real/databases.ts'
import type { RecordedDatabase } from './postgres/real/recorded-database.ts'
import type { PostgresDatabase } from './postgres/database.ts'
import { PostgresError } from './postgres/rows.ts'
import { quotedName } from './sqlite/connection.ts'

/** The SQLSTATEs for a missing object or a held lock. Seeding is retried, as the service may still be migrating. */
const MAY_PASS: ReadonlySet<string> = new Set(['42P01', '3F000', '42703', '42704', '42883', '57014', '55P03'])
const BYTEA = /^\\x(?:[\da-f]{2})*$/

export class PostgresSeeds {
  readonly seeds: Seeds
  /** All rows of PGlite right after seeding (none for a real server), or undefined before seeding. */
  private rows: readonly SideEffect[] | undefined = undefined
  /** Whether a service got a record before the seeds were inserted. */
  wasLate = false
  private readonly database: PostgresDatabase | RecordedDatabase

  constructor(database: PostgresDatabase | RecordedDatabase, seeds: Seeds) {
    this.database = database
    this.seeds = seeds
  }

  get isInserted(): boolean {
    return this.rows !== undefined
  }

  /** Inserts all seeds or none. With `mayWait`, a missing table is not yet an error. @throws TrialError('config') */
  insert(mayWait: boolean): void {
    if (this.rows !== undefined) return
    const { database } = this
    const statements = this.seeds.steps.map(sqlOf)
    const refused = 'seed' in database ? database.seed(statements) : seedPglite(database, statements)
    if (refused === undefined) this.rows = 'seed' in database ? [] : rowsIn(database)
    else if (!mayWait || !MAY_PASS.has(refused.code))
      throw refusedSeed('PostgreSQL', this.seeds.steps[refused.index]!, refused.message)
  }

  /** Returns the rows as they were after seeding. Call it after the run, as a real server may gain seeded databases. */
  allRows(): readonly SideEffect[] | undefined {
    const { database, rows } = this
    return rows !== undefined && 'seed' in database ? tracesOf(database.ask('seededTables')) : rows
  }
}

function seedPglite(database: PostgresDatabase, statements: readonly string[]): RefusedSeed | undefined {
  let draws = 0
  // Seeds get the same random bytes in each trial, but not those of the migrations, or random keys would collide.
  const outside = {
    clock: clockFrom(database.nowMs),
    byte: () => draw32(1, 'seed', ++draws) & 255,
    sleep() {},
    alarm() {},
  }
  let index = -1
  // The service may be committing a table that the seeds need.
  database.completeCommits()
  try {
    database.execute('begin', outside)
    for (const sql of statements) {
      index++
      database.execute(sql, outside)
    }
    database.execute('commit', outside)
    return undefined
  } catch (error) {
    if (!(error instanceof PostgresError) || index < 0) throw error
    database.execute('rollback', outside)
    return { index, code: error.code, message: error.message }
  }
}

/** Builds the SQL of a seed. A row is passed as JSON, so that PostgreSQL converts it to the column types. */
function sqlOf(step: SeedStep): string {
  if ('sql' in step) return step.sql
  const table = quotedTable(step.table)
  const columns = columnsOf(step.row).map(quotedName).join(', ')
  if (columns === '') return `insert into ${table} default values`
  const json = toJson(step.row, bytes => `\\x${Buffer.from(bytes).toString('hex')}`).replaceAll("'", "''")
  return `insert into ${table} (${columns}) overriding system value
    select ${columns} from json_populate_record((select t from ${table} t limit 0), '${json}')`
}

export const rowsIn = (database: PostgresContent, skipsLocked = false): readonly SideEffect[] =>
  tracesOf(database.tables(skipsLocked))

function tracesOf(tables: readonly PostgresTable[]): readonly SideEffect[] {
  return tables.flatMap(({ name, primaryKey, rows }) =>
    rows.map(row => {
      const key = primaryKey.map(column => `${column} ${row[column]}`).join(', ')
      const values = Object.entries(row).map(([column, value]) => {
        return [column, typeof value === 'string' && BYTEA.test(value) ? Buffer.from(value.slice(2), 'hex') : value]
      })
      const trace = sideEffectOfRow(`table ${name}`, Object.fromEntries(values))
      return key === '' ? trace : { ...trace, key: primaryKey, name: `row of ${name} with ${key}` }
    }),
  )
}
