/**
 * Lets `trial init` read the columns of a service's MySQL database, and seed rows in MySQL or MongoDB, while it probes
 * the service with records. tables.ts defines the interface, and implements it for PostgreSQL.
 */
import { literalOf, quoted, type Row } from '../../service/databases/mysql/values.ts'
import type { StoreServer } from '../../service/databases/stores/engine.ts'
import type { SeedRow } from '../../service/definition/feeds/definition.ts'
import type { SeedStep } from '../../service/definition/feeds/seeds.ts'
import { idsIn, type SideEffect } from '../../service/side-effects.ts'
import { assignmentsOf } from './sql.ts'
import type { Column, ProbedTables } from './tables.ts'
import type { ServiceState } from '../../service/hosting/service-state.ts'

/** Returns the tables of the database that receives the seeded rows: MySQL if the service has it, or else MongoDB. */
export function storeTablesIn(runState: ServiceState): ProbedTables | undefined {
  const [mysql, mongodb] = ['mysql', 'mongodb'].map(name => runState.stores.get(name)?.host)
  return mysql ? new MysqlTables(mysql.server) : mongodb && new Documents(mongodb.server)
}

abstract class StoreTables {
  refusal: string | undefined = undefined
  protected readonly server: StoreServer

  constructor(server: StoreServer) {
    this.server = server
  }

  insert(table: string, row: SeedRow): (() => void) | undefined {
    if (!this.seed({ source: '', table, row })) return undefined
    return () => void this.seed({ source: '', sql: this.removal(table, row) })
  }

  protected abstract removal(table: string, row: SeedRow): string

  private seed(step: SeedStep): boolean {
    try {
      this.server.seed([step])
      return true
    } catch (error) {
      // `instanceof` would not do, because the config may have loaded this package a second time.
      if (!('mayPass' in (error as Error))) throw error
      if (!/duplicate (?:entry|key)/i.test((error as Error).message)) this.refusal = (error as Error).message
      return false
    }
  }
}

/** MongoDB has no columns to look up, and its commands already tell what a record has written. */
class Documents extends StoreTables implements ProbedTables {
  readonly hasDocuments = true
  nameOf = (): undefined => undefined
  columnsOf = (): readonly Column[] => []
  rowsWith = (): readonly SideEffect[] => []

  protected removal(table: string, row: SeedRow): string {
    return JSON.stringify({ delete: table, deletes: [{ q: row, limit: 1 }] })
  }
}

const COLUMNS = `
  select c.column_name as name, c.data_type as kind, c.column_type as type, c.character_maximum_length as size,
    c.is_nullable as nullable, c.column_default as preset, c.extra as extra, c.column_key as indexed,
    k.constraint_name as link, k.referenced_table_name as parent, k.referenced_column_name as target
  from information_schema.columns c left join information_schema.key_column_usage k
    on k.table_schema = c.table_schema and k.table_name = c.table_name and k.column_name = c.column_name
    and k.referenced_table_name is not null
  where c.table_schema = database() and c.table_name = ? order by c.ordinal_position`
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^tinyint\(1\)|^bit/, 'boolean'],
  [/^bigint/, 'bigint'],
  [/int\b/, 'integer'],
  [/^(?:decimal|float|double)/, 'numeric'],
  [/^(?:datetime|timestamp)/, 'timestamp'],
  [/^date/, 'day'],
  [/^time/, 'time'],
  [/^(?:json|longtext)/, 'json'],
]
/** MySQL reports these error codes when a value does not fit its column. */
const MISFITS = /^(?:1264|1265|1292|1366|1406|3140|3819|4025)$/

class MysqlTables extends StoreTables implements ProbedTables {
  private readonly columns = new Map<string, readonly Column[]>()

  nameOf(written: string): string | undefined {
    const name = written.split('.').at(-1)!.replace(/["`]/g, '')
    return this.columnsOf(name).length > 0 ? name : undefined
  }

  columnsOf(table: string): readonly Column[] {
    const name = table.split('.').at(-1)!.replace(/["`]/g, '')
    if (!this.columns.get(name)?.length)
      this.columns.set(name, (this.server.query(COLUMNS, [name]) as readonly Row[]).map(columnOf))
    return this.columns.get(name)!
  }

  rowsWith(id: number): readonly SideEffect[] {
    return this.server.effects().filter(({ text }) => idsIn(text).has(id))
  }

  inTermsOfPostgres(sql: string, error: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    const code = error.get('C') ?? ''
    const M = error.get('M') ?? ''
    const given = assignmentsOf(sql)
    const fields = (C: string, more: object) => new Map(Object.entries({ C, M, t: given[0]?.table ?? '?', ...more }))
    const named = /'(.*?)'/.exec(M)?.[1] ?? ''
    if (code === '1062') return fields('23505', { D: `()=(${named})` })
    if (code === '1048' || code === '1364') return fields('23502', { c: named })
    const [, n, child = ''] = /CONSTRAINT `(.*?)` FOREIGN KEY \(`(.*?)`/.exec(M) ?? []
    const value = given.find(({ column }) => column.toLowerCase() === child.toLowerCase())?.value
    if (code === '1452' && value !== undefined) return fields('23503', { n, D: `()=(${value})` })
    return fields(MISFITS.test(code) ? '22' : '', {})
  }

  protected removal(table: string, row: SeedRow): string {
    const conditions = Object.entries(row).map(([name, value]) => `${quoted(name)} <=> ${literalOf(value)}`)
    return `delete from ${quoted(table)} where ${[...conditions, 'true'].join(' and ')} limit 1`
  }
}

function columnOf({ name, kind, type, size, nullable, extra, indexed, link, parent, target, ...row }: Row): Column {
  // MariaDB gives a column's default as SQL text, and MySQL gives its value.
  const preset = row['preset'] === null || row['preset'] === 'NULL' ? undefined : String(row['preset'])
  const own = TYPES.find(([pattern]) => pattern.test(String(type)))?.[1] ?? 'string'
  const isGenerated = /(?:virtual|stored) generated/i.test(String(extra))
  const labels = kind === 'enum' ? [...String(type).matchAll(/'([^']*)'/g)].map(([, word]) => word) : []
  // MySQL rejects a timestamp that ends with Z.
  const options = own === 'timestamp' ? ['2026-01-01 00:00:00'] : labels
  const largest = kind === 'tinyint' ? 127 : kind === 'smallint' ? 32_767 : undefined
  return {
    name: String(name),
    demand: { type: kind === 'enum' ? 'string' : own, options, max: own === 'string' ? Number(size) : largest },
    isRequired: nullable === 'NO' && preset === undefined && !isGenerated && !/auto_increment/.test(String(extra)),
    isPrimary: indexed === 'PRI',
    isUnique: indexed === 'PRI' || indexed === 'UNI',
    isGenerated,
    preset: own === 'string' ? preset?.replace(/^'(.*)'$/, '$1') : undefined,
    parent: link === null ? undefined : { table: String(parent), column: String(target) },
    constraints: link === null ? [] : [String(link)],
  }
}
