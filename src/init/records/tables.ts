/**
 * Gives `trial init` access to a service's PostgreSQL database while it probes the service with records. It reads the
 * constraints of columns from the catalogue, seeds rows, and finds the rows that contain a record's id.
 */
import type { SideEffect } from '../../service/side-effects.ts'
import { flatTokens, statementsOf } from '../parsers/sql.ts'
import type { Demand } from './demands.ts'
import type { PostgresContent } from '../../service/databases/postgres/content.ts'

type PostgresRow = ReturnType<PostgresContent['query']>[number]
type PostgresValue = PostgresRow[string]

export interface Column {
  readonly name: string
  /** The constraints on the column's values. */
  readonly demand: Omit<Demand, 'path'>
  /** Whether the column is NOT NULL and has no default. */
  readonly isRequired: boolean
  readonly isPrimary: boolean
  readonly isUnique: boolean
  /** Whether the database computes the value, so that an INSERT cannot give one. */
  readonly isGenerated: boolean
  /** The column's default, if that is a string. */
  readonly preset: string | undefined
  readonly parent: { readonly table: string; readonly column: string } | undefined
  /** The names of the column's constraints. */
  readonly constraints: readonly string[]
}

const COLUMNS = `
  select a.attname as name, format_type(a.atttypid, a.atttypmod) as type, a.attnotnull as required,
    a.attgenerated <> '' as generated, a.attidentity <> '' as identity,
    (select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = a.attrelid and adnum = a.attnum) as preset,
    (select json_agg(enumlabel order by enumsortorder) from pg_enum where enumtypid = a.atttypid) as labels,
    (select bool_or(indisprimary) from pg_index
      where indrelid = a.attrelid and indisunique and a.attnum = any (indkey)) as primary,
    (select json_agg(json_build_object('name', conname, 'kind', contype, 'text', pg_get_constraintdef(c.oid),
        'table', confrelid::regclass::text, 'column', (select attname from pg_attribute
          where attrelid = confrelid and attnum = confkey[array_position(conkey, a.attnum)])))
      from pg_constraint c where conrelid = a.attrelid and a.attnum = any (conkey)) as constraints
  from pg_attribute a where a.attrelid = $1::regclass and a.attnum > 0 and not a.attisdropped order by a.attnum`
const TABLES = `select c.oid::regclass::text as name from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p') and not c.relispartition and n.nspname !~ '^(pg_|information_schema)'`

type Constraint = Readonly<Record<'name' | 'kind' | 'text' | 'table' | 'column', string>>

/** The database that receives the seeded rows of a probed service. */
export interface ProbedTables extends Pick<Tables, 'refusal' | 'nameOf' | 'columnsOf' | 'rowsWith' | 'insert'> {
  readonly hasDocuments?: boolean
  /** Translates an error into the fields that PostgreSQL would send for the same error. */
  inTermsOfPostgres?(sql: string, error: ReadonlyMap<string, string>): ReadonlyMap<string, string>
}

export class Tables {
  private readonly database: PostgresContent
  private readonly columns = new Map<string, readonly Column[]>()
  /** Why the latest query failed. */
  refusal: string | undefined = undefined

  constructor(database: PostgresContent) {
    this.database = database
  }

  /** Returns the shortest SQL spelling of a table's name, or undefined if there is no such table. */
  nameOf(written: string): string | undefined {
    return (this.query('select to_regclass($1)::text as name', [written])?.[0]?.['name'] as string | null) ?? undefined
  }

  columnsOf(table: string): readonly Column[] {
    if (!this.columns.get(table)?.length) this.columns.set(table, (this.query(COLUMNS, [table]) ?? []).map(columnOf))
    return this.columns.get(table)!
  }

  names(): readonly string[] {
    return (this.query(TABLES) ?? []).map(({ name }) => String(name))
  }

  rowsWith(id: number): readonly SideEffect[] {
    const selects = this.names().map(name => {
      const place = `table ${name}`.replaceAll("'", "''")
      return `select '${place}' as place, to_json(t.*)::text as text from ${name} t where (t.*)::text like '%${id}%'`
    })
    const rows = selects.length === 0 ? [] : (this.query(selects.join(' union all ')) ?? [])
    return rows.map(({ place, text }) => ({ sink: String(place), text: String(text) }))
  }

  /** @returns a function that removes the row again, or undefined if the row was refused or already exists */
  insert(table: string, row: Readonly<Record<string, PostgresValue>>): (() => void) | undefined {
    const names = Object.keys(row).map(name => `"${name.replaceAll('"', '""')}"`)
    const values = names.map((_, index) => `$${index + 1}`)
    const sql = `insert into ${table} (${names}) overriding system value values (${values})
      on conflict do nothing returning ctid::text`
    const [inserted] = this.query(sql, Object.values(row)) ?? []
    return inserted && (() => void this.query(`delete from ${table} where ctid = $1`, [inserted['ctid']!]))
  }

  private query(sql: string, values: readonly PostgresValue[] = []): readonly PostgresRow[] | undefined {
    try {
      return this.database.query(sql, values)
    } catch (error) {
      // `instanceof` would not do, because the config may have loaded this package a second time.
      if ((error as Error).name !== 'PostgresError') throw error
      this.refusal = (error as Error).message
      return undefined
    }
  }
}

/** Extracts limits, allowed values and patterns from CHECK constraints, as `pg_get_constraintdef` prints them. */
export function checksOf(definitions: readonly string[]) {
  const tokens = definitions
    .flatMap(text => statementsOf(text, 'postgres').flatMap(flatTokens))
    .filter(({ inner }) => inner === undefined)
  // PostgreSQL prints a cast to a text type after each string.
  const strings = tokens.flatMap(({ value }, at) =>
    ['TEXT', 'CHARACTER', 'BPCHAR', 'CITEXT'].includes(tokens[at + 3]?.word ?? '') ? (value ?? []) : [],
  )
  // The lexer makes a separate token of each character of an operator.
  const valuesAfter = (...operator: readonly string[]): readonly string[] =>
    tokens.flatMap(({ value }, at) => {
      const [before, ...signs] = tokens.slice(Math.max(0, at - operator.length - 1), at).map(({ word }) => word)
      // After one of these characters, the match is only the end of a longer operator, such as `<>`, `->` or `~~`.
      return value !== undefined && signs.join() === operator.join() && !'<>!~-'.includes(before!) ? value : []
    })
  const numberAfter = (...operator: readonly string[]): number | undefined =>
    valuesAfter(...operator)
      .map(Number)
      .find(Number.isFinite)
  return {
    limit(operator: '<' | '>'): number | undefined {
      const exclusive = numberAfter(operator)
      return exclusive === undefined ? numberAfter(operator, '=') : exclusive + (operator === '<' ? -1 : 1)
    },
    listed: [...valuesAfter('='), ...valuesAfter('['), ...valuesAfter(',')].filter(one => strings.includes(one)),
    pattern: valuesAfter('~')[0] ?? valuesAfter('~', '*')[0],
  }
}

function columnOf({ name, type, required, generated, identity, preset, labels, primary, ...row }: PostgresRow): Column {
  const constraints = JSON.parse(String(row['constraints'] ?? '[]')) as readonly Constraint[]
  const { limit, listed, pattern } = checksOf(constraints.flatMap(({ kind, text }) => (kind === 'c' ? text : [])))
  const [, kind = '', size, scale = '0'] = /^(.*?)(?:\((\d+)(?:,(\d+))?\).*)?$/.exec(String(type))!
  const isText = /char|text/.test(kind)
  const largest = kind === 'smallint' ? 32_767 : kind === 'numeric' && size ? 10 ** (+size - +scale) - 1 : undefined
  return {
    name: String(name),
    demand: {
      type: String(type).endsWith('[]') ? 'array' : isText ? 'string' : kind === 'date' ? 'day' : kind,
      options: labels === null ? listed : (JSON.parse(String(labels)) as readonly string[]),
      min: limit('>'),
      max: limit('<') ?? (isText && size !== undefined ? Number(size) : largest),
      pattern: pattern === undefined || pattern.includes('[:') ? undefined : new RegExp(pattern),
    },
    isRequired: required === true && preset === null && identity !== true && generated !== true,
    isPrimary: primary === true,
    isUnique: primary !== null,
    isGenerated: generated === true,
    preset: /^'([^']*)'::/.exec(String(preset))?.[1],
    parent: constraints.find(one => one.kind === 'f'),
    constraints: constraints.map(one => one.name),
  }
}
