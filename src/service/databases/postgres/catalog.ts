/**
 * Caches what the simulated PostgreSQL server needs from the system catalogs: the roles, their default settings, and
 * the source of functions, whose effects the text of a statement does not show.
 */
import type { PostgresDatabase } from './database.ts'
import type { Setting } from './session-state.ts'

/**
 * Selects the roles whose privileges are enforced: those for which the schema has grants, policies or memberships.
 * Migrations run as the superuser here, so any other role would lack access to tables that it owns in production.
 */
export const RESTRICTED_ROLES = `
  select rolname from pg_roles r where not rolsuper and rolcanlogin and (
    exists (select from pg_auth_members where member = r.oid) or
    exists (
      select from pg_shdepend where refobjid = r.oid and classid in ('pg_class'::regclass, 'pg_policy'::regclass)))`
const ROLE_SETTINGS = `
  select case when setrole = 0 then '' else pg_get_userbyid(setrole) end as role, unnest(setconfig) as setting
  from pg_db_role_setting order by setrole <> 0, setdatabase <> 0`
/** 16384 is the first id of an object that is not built in. */
export const ROUTINES = `
  select pg_get_functiondef(oid) as source, lower(proname) as name, provolatile as volatility from pg_proc
  where oid >= 16384 and prokind in ('f', 'p') and probin is null and pronamespace <> 'pg_catalog'::regnamespace`
const UNLOGGED = `select oid::regclass::text as name from pg_class where relkind = 'r' and relpersistence = 'u'`

export class Catalog {
  /** The names of the routines that PostgreSQL allows to write, in lower case. */
  volatileRoutines: readonly string[] = []
  /** The source of all functions and procedures: any statement may call one, also through a trigger. */
  private routines = ''
  private readonly foundInRoutines = new Map<unknown, unknown>()
  private restricted: readonly unknown[] = []
  private settings: readonly { readonly role: string; readonly setting: Setting }[] = []
  private readonly database: PostgresDatabase

  constructor(database: PostgresDatabase) {
    this.database = database
    this.read()
  }

  /** Reads the catalogs again if needed. Call it with the command tags of each transaction that has ended. */
  update(tags: readonly string[]): void {
    if (tags.some(tag => /FUNCTION|PROCEDURE|ROLE|DATABASE|GRANT|POLICY|^DO$/.test(tag))) this.read()
  }

  /** Searches the source of the routines. It can be long, so the result of each function `search` is cached. */
  inRoutines<T>(search: (sql: string) => T): T {
    if (!this.foundInRoutines.has(search)) this.foundInRoutines.set(search, search(this.routines))
    return this.foundInRoutines.get(search) as T
  }

  /** Whether `test` holds for the statements, or for the routines that they may call. */
  mayRun(statements: readonly string[], test: (sql: string) => boolean): boolean {
    return this.inRoutines(test) || statements.some(test)
  }

  /** Returns the initial settings of a user's session. `asked` holds those that the client sent at login. */
  defaultsOf(user: string, asked: readonly Setting[]): Setting[] {
    const ofRole = this.settings.flatMap(({ role, setting }) => (role === '' || role === user ? [setting] : []))
    const authorization: Setting[] = this.restricted.includes(user) ? [['session_authorization', user]] : []
    return [...new Map([...ofRole, ...asked]), ...authorization]
  }

  /** Truncates unlogged tables, as PostgreSQL's crash recovery does. */
  emptyUnloggedTables(): void {
    const names = this.database.query(UNLOGGED).map(({ name }) => name)
    if (names.length === 0) return
    this.database.execute(`set local session_replication_role = replica; truncate ${names.join()} restart identity`)
  }

  private read(): void {
    const { database } = this
    const routines = database.query(ROUTINES)
    this.routines = routines.map(({ source }) => source).join('\n')
    this.foundInRoutines.clear()
    this.volatileRoutines = routines.flatMap(({ name, volatility }) => (volatility === 'v' ? String(name) : []))
    this.restricted = database.query(RESTRICTED_ROLES).map(({ rolname }) => rolname)
    this.settings = database.query(ROLE_SETTINGS).map(({ role, setting }) => {
      const [name = '', ...value] = String(setting).split('=')
      return { role: String(role), setting: [name, value.join('=')] }
    })
  }
}
