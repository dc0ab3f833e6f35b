/**
 * Creates, seeds and reads the databases and roles of a real PostgreSQL server for the harness. A client may log in
 * under any name: an unknown user becomes a superuser, and an unknown database begins as a copy of the main database.
 */
import { quotedName } from '../../sqlite/connection.ts'
import type { RealServer } from '../../stores/real-server.ts'
import { RESTRICTED_ROLES, ROUTINES } from '../catalog.ts'
import { type PostgresTable, skipSequenceValues, tableOf, TABLES } from '../content.ts'
import { PostgresError, type PostgresRow, type PostgresValue } from '../rows.ts'
import { ControlConnection, OWN_ROLE } from './connection.ts'

/** A copy of the migrated main database. PostgreSQL can only copy a database that has no sessions. */
const TEMPLATE = 'kafka_trial_migrated'
/** The harness connects to a separate database, because its session would block a DROP DATABASE of the service. */
const OWN_DATABASE = 'kafka_trial'
const NAMES = `select datname as name from pg_database
  where datallowconn and not datistemplate and datname <> '${OWN_DATABASE}' order by 1`
/** Leaves out the tables of extensions. PostGIS, for example, brings thousands of rows. */
const OWN_TABLES = `select * from (${TABLES}) as tables
  where name::regclass::oid not in (select objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'e')`
const COPY_SETTINGS = `
  insert into pg_db_role_setting select copy.oid, setrole, setconfig
  from pg_db_role_setting, pg_database copy, pg_database source
  where setdatabase = source.oid and source.datname = $1 and copy.datname = $2`
/** The harness must not wait for a lock: its queries block the thread, so the holder could never release it. */
const NEVER_WAITS = { lock_timeout: '100', statement_timeout: '0', default_transaction_read_only: 'off' }
const LOCKED = '55P03'
/** The SQLSTATEs for a missing table, schema, column, type or function. */
const NOT_HERE: ReadonlySet<string> = new Set(['42P01', '3F000', '42703', '42704', '42883'])
/** This added column tells apart the rows of tables that have the same name in several databases. */
const DATABASE_COLUMN = '(database)'
const NAMES_DATABASE = /^\s*\\c(?:onnect)?\s+"?([^\s"]+)"?\s/

/** A statement of the seeds that no database has taken. */
export interface RefusedSeed {
  readonly index: number
  readonly code: string
  readonly message: string
}

/**
 * Remembers the databases that earlier runs of a service have used. A reference run creates them at its start.
 * Otherwise their initial rows would look like side effects of the record during which a client first connects.
 */
export class KnownDatabases {
  /** The databases that clients have logged in to. */
  readonly used = new Set<string>()
  /** The databases that did not exist at login, and were copied from the template. */
  readonly copies = new Set<string>()
}

export class Databases {
  private readonly server: RealServer
  private readonly main: string
  private readonly known: KnownDatabases
  private own: ControlConnection | undefined = undefined
  private seeds: readonly string[] | undefined = undefined
  /** By database, its rows right after the seeding. */
  private readonly seeded = new Map<string, readonly PostgresTable[]>()
  private readonly users = new Set<string>()

  /** @param main the database that the name `postgres` leads to */
  constructor(server: RealServer, main: string, known = new KnownDatabases()) {
    this.server = server
    this.main = main
    this.known = known
    for (const name of known.copies) this.provide(name)
  }

  /** Prepares a login. @returns the database that it leads to */
  admit(user: string, database: string): string {
    const name = database === 'postgres' ? this.main : database
    this.admitUser(user)
    this.provide(name)
    this.known.used.add(name)
    return name
  }

  /** Until the migrations are over there is nothing to copy, so every unknown name leads to the main database. */
  admitMigration(user: string, database: string): string {
    this.admitUser(user)
    return this.exists(database) ? database : this.main
  }

  /** Creates the template, and copies it into the databases that migrations left empty. @returns the main database */
  finishMigrations(hasOwnDatabases: boolean): string {
    const names = this.names()
    const filled = names.filter(name => this.within(name, connection => connection.query(OWN_TABLES).length > 0))
    const main = filled.length === 1 && !hasOwnDatabases ? filled[0]! : 'postgres'
    // A program may have ended without closing its connections.
    this.control.query(`select pg_terminate_backend(pid) from pg_stat_activity where usename <> '${OWN_ROLE}'`)
    this.control.execute(`create database ${TEMPLATE} template ${quotedName(main)} allow_connections false`)
    if (!filled.includes(main)) return main
    for (const name of names.filter(one => one !== 'postgres' && !filled.includes(one))) {
      this.control.execute(`alter database ${quotedName(name)} rename to kafka_trial_empty`)
      this.copyTemplate(name, 'kafka_trial_empty')
      this.control.execute('drop database kafka_trial_empty')
    }
    return main
  }

  /** Runs each statement in every database that has its tables. Inserts all rows or none. */
  seed(statements: readonly string[]): RefusedSeed | null {
    const connections = this.names().map(name => this.connect(name))
    try {
      const refusals = connections.map(connection => insertSeeds(connection, statements))
      const all = refusals.flat().sort((a, b) => a.index - b.index)
      const isNowhere = ({ index }: RefusedSeed): boolean => refusals.every(own => own.some(one => one.index === index))
      const refused = all.find(one => !NOT_HERE.has(one.code)) ?? all.find(isNowhere)
      if (refused !== undefined) return refused
      for (const connection of connections) connection.execute('commit')
    } finally {
      for (const connection of connections) connection.close()
    }
    this.seeds = statements
    for (const name of this.names()) this.seeded.set(name, this.tablesOf(name, true))
    return null
  }

  /** Returns the rows as they were right after seeding, including those of databases that were created later. */
  seededTables(): readonly PostgresTable[] {
    return this.read([...this.seeded.keys()].sort()).flatMap(name => this.seeded.get(name)!)
  }

  /** @throws PostgresError for a locked table, unless `skipsLocked` is set */
  tables(skipsLocked: boolean): readonly PostgresTable[] {
    return this.read(this.names()).flatMap(name => this.tablesOf(name, skipsLocked))
  }

  /** Queries the database that has the tables, or that a leading `\connect` names. @throws PostgresError */
  query(sql: string, values: readonly PostgresValue[]): readonly PostgresRow[] {
    const [line = '', named] = NAMES_DATABASE.exec(sql) ?? []
    const used = this.names().filter(name => this.known.used.has(name))
    const names = named !== undefined ? [named === 'postgres' ? this.main : named] : used
    const results = (names.length === 0 ? [this.main] : names).map(name => {
      try {
        return this.within(name, connection => connection.query(sql.slice(line.length), values))
      } catch (error) {
        if (error instanceof PostgresError && NOT_HERE.has(error.code)) return error
        throw error
      }
    })
    const [rows, other] = results.filter(result => Array.isArray(result))
    if (rows === undefined) throw results[0]
    if (other === undefined || JSON.stringify(results) === JSON.stringify(results.map(() => rows))) return rows
    const hint = `begin it with a line such as \\connect ${names[0]}`
    throw new PostgresError('42P09', `the query fits several of the databases ${names.join(', ')}: ${hint}`)
  }

  /** Advances sequences, and also the transaction id and log position, which change data capture puts in records. */
  advanceSequences(count: number): void {
    this.control.execute('select pg_current_xact_id(), pg_switch_wal()')
    for (const name of this.names()) this.within(name, connection => skipSequenceValues(connection, count))
  }

  /** The names of the routines that PostgreSQL allows to write, in lower case. */
  volatileRoutines(): readonly string[] {
    const routines = this.names().flatMap(name => this.within(name, connection => connection.query(ROUTINES)))
    return routines.flatMap(({ name, volatility }) => (volatility === 'v' ? String(name) : []))
  }

  /**
   * Returns a value that changes when any writing transaction ends, or when this backend's transaction first writes.
   */
  writeMark(pid: number): string {
    const sql = `select pg_snapshot_xmax(pg_current_snapshot())::text as ended,
      (select backend_xid::text from pg_stat_activity where pid = $1) as open`
    const [{ ended, open }] = this.control.query(sql, [pid]) as [PostgresRow]
    return `${ended} ${open}`
  }

  private get control(): ControlConnection {
    if (this.own !== undefined && !this.own.isClosed) return this.own
    try {
      return (this.own = new ControlConnection(this.server, OWN_DATABASE))
    } catch (error) {
      if (!(error instanceof PostgresError)) throw error
      this.within('postgres', connection => connection.execute(`create database ${OWN_DATABASE} template template0`))
      return (this.own = new ControlConnection(this.server, OWN_DATABASE))
    }
  }

  private names(): readonly string[] {
    return this.control.query(NAMES).map(({ name }) => String(name))
  }

  /** Selects the databases to read. The main database is left out if clients have used only other databases. */
  private read(names: readonly string[]): readonly string[] {
    const { used } = this.known
    return used.size === 0 || used.has(this.main) ? names : names.filter(name => name !== this.main)
  }

  private exists(name: string): boolean {
    return this.control.query('select from pg_database where datname = $1::name', [name]).length > 0
  }

  /** Creates a database unless it exists. */
  private provide(name: string): void {
    if (this.exists(name)) return
    this.copyTemplate(name, this.main)
    this.known.copies.add(name)
    if (this.seeds === undefined) return
    this.within(name, connection => {
      insertSeeds(connection, this.seeds!)
      connection.execute('commit')
    })
    this.seeded.set(name, this.tablesOf(name, true))
  }

  private copyTemplate(name: string, settingsOf: string): void {
    this.control.execute(`create database ${quotedName(name)} template ${TEMPLATE} owner postgres`)
    this.control.query(COPY_SETTINGS, [settingsOf, name])
  }

  private admitUser(user: string): void {
    if (this.users.has(user)) return
    const { control } = this
    const [known] = control.query('select rolsuper, rolcanlogin from pg_roles where rolname = $1::name', [user])
    const isRestricted = control.query(RESTRICTED_ROLES).some(({ rolname }) => rolname === user)
    if (!isRestricted && !(known?.['rolsuper'] === true && known['rolcanlogin'] === true))
      control.execute(`${known === undefined ? 'create' : 'alter'} role ${quotedName(user)} superuser login`)
    this.users.add(user)
  }

  /** All tables are read from one snapshot. */
  private tablesOf(database: string, skipsLocked: boolean): readonly PostgresTable[] {
    const tables = this.within(database, connection => {
      connection.execute('begin isolation level repeatable read; savepoint reading')
      return connection.query(OWN_TABLES).flatMap(row => {
        try {
          return tableOf(connection, row)
        } catch (error) {
          if (!(error instanceof PostgresError)) throw error
          if (!NOT_HERE.has(error.code) && !(skipsLocked && error.code === LOCKED)) throw error
          connection.execute('rollback to reading')
          return []
        }
      })
    })
    if (database === this.main) return tables
    return tables.map(({ name, primaryKey, rows }) => ({
      name,
      primaryKey: primaryKey.length === 0 ? [] : [DATABASE_COLUMN, ...primaryKey],
      rows: rows.map(row => ({ [DATABASE_COLUMN]: database, ...row })),
    }))
  }

  private connect(database: string): ControlConnection {
    return new ControlConnection(this.server, database, NEVER_WAITS)
  }

  private within<T>(database: string, work: (connection: ControlConnection) => T): T {
    const connection = this.connect(database)
    try {
      return work(connection)
    } finally {
      connection.close()
    }
  }
}

/** Runs the seeds in a transaction that it leaves open. @returns the statements that have failed */
function insertSeeds(connection: ControlConnection, statements: readonly string[]): RefusedSeed[] {
  connection.execute('begin')
  return statements.flatMap((sql, index) => {
    try {
      connection.execute(`savepoint seed; ${sql}\n; release seed`)
      return []
    } catch (error) {
      if (!(error instanceof PostgresError)) throw error
      // A syntax error rejects the whole query, so the savepoint was never set.
      connection.execute(error.code === '42601' ? 'rollback; begin' : 'rollback to seed')
      return { index, code: error.code, message: error.message }
    }
  })
}
