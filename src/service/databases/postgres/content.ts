/**
 * Defines how the harness reads PostgreSQL's committed rows and advances its sequences, both with PGlite and with a
 * real server.
 */
import { PostgresError, type PostgresRow, type PostgresValue } from './rows.ts'

/** The rows of one table. */
export interface PostgresTable {
  readonly name: string
  /** The columns of the primary key, or an empty list if the table has none. */
  readonly primaryKey: readonly string[]
  readonly rows: readonly PostgresRow[]
}

export const TABLES = `
  select c.oid::regclass::text as name, coalesce((
    select string_agg(a.attname, ',' order by array_position(i.indkey::int2[], a.attnum))
    from pg_index i join pg_attribute a on a.attrelid = c.oid and a.attnum = any (i.indkey)
    where i.indrelid = c.oid and i.indisprimary), '') as key
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p') and not c.relispartition
    and n.nspname <> 'information_schema' and n.nspname !~ '^pg_'
  order by 1`

const SEQUENCES = `select oid from pg_class where relkind = 'S' and relpersistence <> 't' order by 1`
/** Advances a sequence by whole increments, and by at most a sixteenth of its remaining range. */
const ADVANCE = `
  select setval(seqrelid, (next + seqincrement * least(ceil($2::numeric / abs(seqincrement)) - 1,
    floor((case when seqincrement > 0 then seqmax else seqmin end - next::numeric) / seqincrement / 16)))::bigint)
  from pg_sequence, nextval($1::oid) as next where seqrelid = $1::oid`

interface Queried {
  /** @throws PostgresError */
  query(sql: string, values?: readonly PostgresValue[]): readonly PostgresRow[]
}

export interface PostgresContent extends Queried {
  /** Reads all tables but the system tables. @throws PostgresError for a locked table, unless `skipsLocked` is set */
  tables(skipsLocked?: boolean): readonly PostgresTable[]
  /** Skips about `count` values of each sequence that is neither locked nor used up. */
  advanceSequences(count: number): void
}

/** Reads the table that a row of `TABLES` names. */
export function tableOf(database: Queried, { name, key }: PostgresRow): PostgresTable {
  const rows = database.query(`select * from ${String(name)}`)
  return { name: String(name), primaryKey: key === '' ? [] : String(key).split(','), rows }
}

export function skipSequenceValues(database: Queried, count: number): void {
  for (const { oid } of database.query(SEQUENCES))
    try {
      database.query(ADVANCE, [oid!, count])
    } catch (error) {
      if (!(error instanceof PostgresError)) throw error
    }
}
