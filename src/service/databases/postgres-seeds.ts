/** Puts the seeded rows of one trial into PostgreSQL, outside of virtual time. */
import { draw32 } from '../../base/random.ts'
import { toJson } from '../../../workloads/user/input/stored-data.ts'
import { columnsOf, quotedTable, refusedSeed, type Seeds, type SeedStep } from '../feeds/seeds.ts'
import { type Trace, traceOfRow } from '../traces.ts'
import type { PostgresDatabase } from './postgres/database.ts'
import { PostgresError } from './postgres/rows.ts'
import { quotedName } from './sqlite/connection.ts'

/** No such table, schema, column, type or function; or a lock is held. The service may be migrating at its start. */
const MAY_PASS: ReadonlySet<string> = new Set(['42P01', '3F000', '42703', '42704', '42883', '57014'])
const BYTEA = /^\\x(?:[\da-f]{2})*$/

export class PostgresSeeds {
  readonly seeds: Seeds
  /** All rows after the seeding; undefined: it is still to come. */
  rows: readonly Trace[] | undefined = undefined
  /** A service got a record before the rows were there. */
  wasLate = false
  private readonly database: PostgresDatabase

  constructor(database: PostgresDatabase, seeds: Seeds) {
    this.database = database
    this.seeds = seeds
  }

  /**
   * Inserts all rows or none.
   * @param mayWait a missing table is no error yet
   * @throws TrialError('config')
   */
  insert(mayWait: boolean): void {
    if (this.rows !== undefined) return
    const { database } = this
    let draws = 0
    // Each trial gets the same random keys, and others than the migrations got.
    const outside = {
      clock: () => database.nowMs,
      byte: () => draw32(1, 'seed', ++draws) & 255,
      sleep() {},
      alarm() {},
    }
    let current: SeedStep | undefined
    try {
      database.execute('begin', outside)
      for (current of this.seeds.steps) database.execute(sqlOf(current), outside)
      database.execute('commit', outside)
    } catch (error) {
      if (!(error instanceof PostgresError) || current === undefined) throw error
      database.execute('rollback', outside)
      if (mayWait && MAY_PASS.has(error.code)) return
      throw refusedSeed('PostgreSQL', current, error.message)
    }
    this.rows = rowsIn(database)
  }
}

/** PostgreSQL converts JSON to the types of the columns. */
function sqlOf(step: SeedStep): string {
  if ('sql' in step) return step.sql
  const [table, columns] = [quotedTable(step.table), columnsOf(step.row).map(quotedName).join(', ')]
  if (columns === '') return `insert into ${table} default values`
  const json = toJson(step.row, bytes => `\\x${Buffer.from(bytes).toString('hex')}`).replaceAll("'", "''")
  return `insert into ${table} (${columns}) overriding system value
    select ${columns} from json_populate_record((select t from ${table} t limit 0), '${json}')`
}

export function rowsIn(database: PostgresDatabase, skipsLocked = false): readonly Trace[] {
  return database.tables(skipsLocked).flatMap(({ name, primaryKey, rows }) =>
    rows.map(row => {
      const key = primaryKey.map(column => `${column} ${row[column]}`).join(', ')
      const values = Object.entries(row).map(([column, value]) => {
        return [column, typeof value === 'string' && BYTEA.test(value) ? Buffer.from(value.slice(2), 'hex') : value]
      })
      const trace = traceOfRow(`table ${name}`, Object.fromEntries(values))
      return key === '' ? trace : { ...trace, key: primaryKey, name: `row of ${name} with ${key}` }
    }),
  )
}
