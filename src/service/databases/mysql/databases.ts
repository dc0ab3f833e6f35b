/**
 * Manages the MySQL databases of one trial for the harness: it runs migrations, takes and restores snapshots, inserts
 * seeds, and reads rows for the checks.
 */
import { EPOCH_MS, type Millis } from '../../../base/time.ts'
import { columnsOf, type SeedStep } from '../../definition/feeds/seeds.ts'
import { type SideEffect, sideEffectOfRow } from '../../side-effects.ts'
import { StatementRefused } from '../stores/engine.ts'
import { advanceCounters, qualified } from './generated-keys.ts'
import type { Mysqld } from './mysqld.ts'
import { codeOf, databaseIn, isAboutUsers, repeatableSql, SETS_GLOBAL, statementsOfScript, withValues } from './sql.ts'
import { literalOf, quoted, type Row } from './values.ts'

const DEFAULT_DATABASE = 'app'
const SYSTEM = "('mysql', 'information_schema', 'performance_schema', 'sys')"
/** The error codes for a missing object or a held lock. Seeding is retried, as the service may still be migrating. */
const MAY_PASS: ReadonlySet<number> = new Set([1049, 1146, 1054, 1305, 1205])
const DEFINER = /\sDEFINER=\S*/

export interface Snapshot {
  readonly main: string
  readonly statements: readonly string[]
}

/** MariaDB cuts off what follows the microseconds, and MySQL rounds it. */
const QUARTER_MICROSECOND = 0.000_000_25

/** Builds the SET that fixes the clock and the random seeds for a session's next statement. */
export const pinning = (seconds: number, first: number, second: number): string =>
  `set timestamp = ${(seconds + QUARTER_MICROSECOND).toFixed(8)}, rand_seed1 = ${first >>> 3}, rand_seed2 = ${second >>> 3}`

/** Adds IF NOT EXISTS to CREATE DATABASE, because the harness creates every database as soon as it is named. */
export const unlessExists = (sql: string): string =>
  sql.replace(/^(\s*create\s+(?:database|schema))\s+(?!if\s|\/\*!)/i, '$1 if not exists ')

export class Databases {
  private readonly mysqld: Mysqld
  /** The time that migrations and seeds see. */
  private readonly startMs: Millis
  /** The database for migrations and seeds that name none. It is renamed to the first name that a client asks for. */
  private main = DEFAULT_DATABASE
  private isMainUsed = false
  private known: Set<string> | undefined = undefined
  private draws = 0
  /** The AUTO_INCREMENT column of each table whose counter `advanceCounters` could not advance. */
  private unskipped: ReadonlyMap<string, string> = new Map()

  /** Leaves only the data of the snapshot. */
  constructor(mysqld: Mysqld, snapshot: Snapshot | undefined, startMs = EPOCH_MS) {
    this.startMs = startMs
    this.mysqld = mysqld
    this.main = snapshot?.main ?? DEFAULT_DATABASE
    mysqld.control.call([
      "set foreign_key_checks = 0, @mode = @@sql_mode, sql_mode = 'no_auto_value_on_zero'",
      ...this.names().map(name => `drop database ${quoted(name)}`),
      ...(snapshot?.statements ?? [`create database ${DEFAULT_DATABASE}`]),
      'set foreign_key_checks = 1, sql_mode = @mode',
    ])
    // Seeds get other random values than the migrations got.
    this.draws = snapshot === undefined ? 0 : 1_000_000
  }

  /** Creates a database if needed. Call it before a client uses the database, so that any name works. */
  provide(name: string): void {
    if (SYSTEM.includes(`'${name.toLowerCase()}'`)) return
    const known = (this.known ??= new Set(this.names()))
    if (!known.has(name)) {
      const takesOver = !this.isMainUsed && known.has(this.main) && (known.size === 1 || this.main === DEFAULT_DATABASE)
      // If the name is invalid, the client will get the server's error when it uses the name.
      if (this.mysqld.control.run([`create database ${quoted(name)}`])[0]!.error !== undefined) return
      if (takesOver) this.moveMain(name)
      this.known = undefined
    }
    this.isMainUsed ||= name === this.main
  }

  /** Clears the cached database names, because a client may have dropped a database. */
  changed(): void {
    this.known = undefined
  }

  execute(script: string): void {
    const session = this.mysqld.connect()
    try {
      session.run([`use ${quoted(this.main)}`, 'set lock_wait_timeout = 10'])
      for (const sql of statementsOfScript(script)) {
        if (isAboutUsers(codeOf(sql)) || SETS_GLOBAL.test(codeOf(sql))) continue
        const named = databaseIn(sql)
        this.isMainUsed = this.main !== DEFAULT_DATABASE
        if (named !== undefined) this.provide(named)
        const { error } = session.run([this.pin(), this.rewritten(unlessExists(sql), undefined)])[1]!
        if (error !== undefined) throw new StatementRefused(error.message)
        this.changed()
      }
    } finally {
      session.close()
    }
  }

  snapshot(): Snapshot {
    const statements = this.names().flatMap(name => {
      const { tables, others } = this.objectsOf(name)
      const create = Object.values(this.mysqld.control.rows(`show create database ${quoted(name)}`)[0]!)[1]
      return [String(create), `use ${quoted(name)}`, ...tables.flatMap(table => this.dump(name, table)), ...others]
    })
    return { main: this.main, statements }
  }

  seed(steps: readonly SeedStep[]): void {
    const { control } = this.mysqld
    const { draws } = this
    const statements = steps.flatMap(step =>
      ('sql' in step ? statementsOfScript(step.sql) : [insertOf(step.table, step.row)]).map(sql => ({
        step,
        sql: this.rewritten(sql, step),
      })),
    )
    const before = [`use ${quoted(this.main)}`, 'begin', this.pin()]
    const responses = control.run([...before, ...statements.map(({ sql }) => sql)]).slice(before.length)
    const at = responses.findIndex(({ error }) => error !== undefined)
    control.call([at < 0 ? 'commit' : 'rollback'])
    if (at < 0) return
    this.draws = draws
    const { code, message } = responses[at]!.error!
    throw new StatementRefused(message, statements[at]!.step, MAY_PASS.has(code))
  }

  query(sql: unknown, values: unknown = []): readonly Row[] {
    if (typeof sql !== 'string' || !Array.isArray(values))
      throw new TypeError('trial.mysql takes a statement, and a list with a value for each ?')
    const before = [`use ${quoted(this.main)}`, 'start transaction read only', this.pin()]
    const statement = this.rewritten(withValues(sql, values), undefined)
    const response = this.mysqld.control.run([...before, statement, 'rollback'])[before.length]!
    if (response.error !== undefined) throw new Error(response.error.message)
    return response.rows()
  }

  skipGeneratedKeys(count: number): void {
    this.unskipped = advanceCounters(this.mysqld, `table_schema not in ${SYSTEM}`, count)
  }

  effects(skipsLocked = false): readonly SideEffect[] {
    const { control } = this.mysqld
    const tables = control.rows(`select table_schema as home, table_name as name from information_schema.tables
      where table_schema not in ${SYSTEM} and table_type in ('BASE TABLE', 'SYSTEM VERSIONED') order by 1, 2`)
    const selects = tables.map(table => `select * from ${qualified(table)}`)
    const responses = skipsLocked ? this.mysqld.withoutWaiting(selects) : control.call(selects)
    return tables.flatMap(({ home, name: table }, at) => {
      const name = tables.some(other => other['name'] === table && other['home'] !== home) ? `${home}.${table}` : table
      const keys = responses[at]!.columns.filter(({ isKey }) => isKey)
      const counter = this.unskipped.get(qualified(tables[at]!))
      return responses[at]!.rows().map(row => {
        const effect = {
          ...sideEffectOfRow(`table ${name}`, row),
          ...(counter && { generated: { [counter]: `table ${name}` } }),
        }
        const key = keys.map(column => `${column.name} ${effect.row![column.name]}`).join(', ')
        return key === ''
          ? effect
          : { ...effect, key: keys.map(column => column.name), name: `row of ${name} with ${key}` }
      })
    })
  }

  private pin(): string {
    const draw = (): number => Math.imul(++this.draws, 0x9e37_79b1)
    return pinning(this.startMs / 1_000, draw(), draw())
  }

  private rewritten(sql: string, step: SeedStep | undefined): string {
    const refuse = (what: string): never => {
      throw new StatementRefused(`a trial cannot repeat ${what}`, step)
    }
    return repeatableSql(sql, { connectionId: 0, isMariadb: this.mysqld.isMariadb, refuse }).sql
  }

  private names(): string[] {
    return this.mysqld.control
      .rows(`select schema_name as name from information_schema.schemata where schema_name not in ${SYSTEM} order by 1`)
      .map(({ name }) => String(name))
  }

  /** Renames the main database by moving its objects. MySQL cannot rename a database, or move a table with triggers. */
  private moveMain(to: string): void {
    const from = quoted(this.main)
    const target = quoted(to)
    const { tables, triggers, others } = this.objectsOf(this.main)
    const moves = tables.map(quoted).map(table => `${from}.${table} to ${target}.${table}`)
    this.mysqld.control.call([
      ...triggers.map(trigger => `drop trigger ${from}.${quoted(trigger)}`),
      ...(moves.length === 0 ? [] : [`rename table ${moves.join(', ')}`]),
      `drop database ${from}`,
      `use ${target}`,
      ...others,
    ])
    this.main = to
  }

  /** Lists a database's objects. `others` has the statements that create its routines, views and triggers. */
  private objectsOf(database: string) {
    const { control } = this.mysqld
    const own = literalOf(database)
    const [, tables, routines, triggers] = control
      .run([
        `use ${quoted(database)}`,
        `select table_type as kind, table_name as name from information_schema.tables
          where table_schema = ${own} order by 2`,
        `select routine_type as kind, routine_name as name from information_schema.routines
          where routine_schema = ${own} order by 2`,
        `select 'TRIGGER' as kind, trigger_name as name from information_schema.triggers
          where trigger_schema = ${own} order by action_order, 2`,
      ])
      .map(response => response.rows() as { kind: string; name: string }[])
    const textOf = ({ kind, name }: { kind: string; name: string }) => {
      const values = Object.values(control.rows(`show create ${kind} ${quoted(name)}`)[0]!)
      return { name, sql: String(values[kind === 'VIEW' ? 1 : 2]).replace(DEFINER, '') }
    }
    const views = tables!.filter(({ kind }) => kind === 'VIEW').map(textOf)
    const depthOf = (view: (typeof views)[number], left = views.length): number =>
      Math.max(
        0,
        ...views.map(one =>
          left > 0 && one !== view && view.sql.includes(quoted(one.name)) ? 1 + depthOf(one, left - 1) : 0,
        ),
      )
    return {
      tables: tables!.flatMap(({ kind, name }) => (kind === 'VIEW' ? [] : name)),
      triggers: triggers!.map(({ name }) => name),
      others: [
        ...routines!.map(textOf),
        ...views.toSorted((a, b) => depthOf(a) - depthOf(b)),
        ...triggers!.map(textOf),
      ].map(({ sql }) => sql),
    }
  }

  private dump(database: string, table: string): readonly string[] {
    const { control } = this.mysqld
    const columns = control
      .rows(
        `select column_name as name from information_schema.columns where table_schema = ${literalOf(database)}
          and table_name = ${literalOf(table)} and coalesce(generation_expression, '') = '' order by ordinal_position`,
      )
      .map(({ name }) => String(name))
    const names = columns.map(quoted).join(', ')
    const rows = control.rows(`select ${names} from ${quoted(table)}`)
    return [
      String(Object.values(control.rows(`show create table ${quoted(table)}`)[0]!)[1]),
      ...rows.map(
        row => `insert into ${quoted(table)} (${names}) values (${columns.map(name => literalOf(row[name]))})`,
      ),
    ]
  }
}

function insertOf(table: string, row: Readonly<Record<string, unknown>>): string {
  const name = table.includes('`') ? table : table.split('.').map(quoted).join('.')
  const columns = columnsOf(row)
  return `insert into ${name} (${columns.map(quoted)}) values (${columns.map(column => literalOf(row[column]))})`
}
