/**
 * Works out, for `trial init`, what the database needs before a service can handle a test record. It reads the SQL
 * statements that the record caused. A rejected value becomes a demand (a constraint) on a field of the record. A row
 * that a query did not find, or that a foreign key requires, becomes a row to seed.
 */
import type { EndedStatement } from '../../service/hosting/probe.ts'
import { type Demand, isIdentity, meeting } from './demands.ts'
import { completedDocuments, missedDocument } from './documents.ts'
import type { Hints } from './hints.ts'
import { LARGE_SUPPLY } from './quantities.ts'
import {
  type Change,
  type Constant,
  constant,
  type Field,
  fieldsOf,
  ID,
  isBelow,
  isLeaf,
  leafValue,
  type Path,
  pathOf,
  type Shape,
  shownPath,
  text,
  valueAt,
} from './shape.ts'
import { assignmentsOf, conditionsOf, readTable } from './sql.ts'
import type { Column, ProbedTables } from './tables.ts'

export interface SeededRow {
  readonly table: string
  readonly path: Path
  /** Whether all its values are constants, so that a single row serves all records. */
  readonly isShared: boolean
}

interface Filling extends Pick<SeededRow, 'isShared'> {
  /** Whether optional columns get a value too. */
  readonly isFull: boolean
}

const MAX_PARENTS = 4
/** Matches the tables that background jobs poll, or that record finished work. */
const BOOKKEEPING = /outbox|inbox|job|queue|task|migrat|lock|event|processed|idempot|^"?pg_|information_schema/i
const STATE = /^(?:status|state)$|_(?:status|state)$|(?:Status|State)$/

/** Lists the rows of a shape, parents first. The name of a row is its table and the field that refers to it. */
export function seededRows(shape: Shape, tables: ProbedTables | undefined): readonly SeededRow[] {
  const depthOf = (table: string, seen: readonly string[] = []): number => {
    const parents = (tables?.columnsOf(table) ?? []).flatMap(({ parent }) => parent?.table ?? [])
    const others = parents.filter(parent => parent !== table && !seen.includes(parent))
    return Math.max(0, ...others.map(parent => 1 + depthOf(parent, [...seen, table])))
  }
  return fieldsOf(shape, 'rows')
    .map(([name, path]) => ({
      table: name.split('\n')[0]!,
      path,
      isShared: fieldsOf(shape, path).every(([, column]) => shape.get(column)!.is === 'constant'),
    }))
    .sort((a, b) => depthOf(a.table) - depthOf(b.table))
}

/**
 * Replaces the invented texts of rows with a placeholder for the user. The database accepts any text in such a column,
 * but the service may read it as an enum.
 * @param sql the statement that has missed the rows. The values in its conditions stay.
 */
export function withPlaceholders(shape: Shape, tables: ProbedTables, sql: string): Shape {
  const asked = conditionsOf(sql).map(({ column }) => column.toLowerCase())
  const completed = new Map(shape)
  for (const { table, path } of seededRows(shape, tables))
    for (const { name, demand, isUnique, parent } of tables.columnsOf(table)) {
      const isFree = demand.type === 'string' && !isUnique && !parent && !demand.pattern
      if (isFree && !asked.includes(name.toLowerCase()) && shape.get(pathOf(path, name))?.is === 'text')
        completed.set(pathOf(path, name), constant('VALUE'))
    }
  return completed
}

export const rowAt = (shape: Shape, path: Path, id: number) => valueAt(shape, path, id) as Record<string, Constant>

export class StatementReader {
  readonly demands: Demand[] = []
  /** Rows without which the service fails. */
  readonly needed: Change[] = []
  /** Rows that the service looked for in vain. That may be right, as with a table of processed records. */
  readonly missed: (readonly Change[])[] = []
  /** Rows to try if the record gets no further: rows unrelated to it, and more columns for rows already seeded. */
  readonly others: (readonly Change[])[] = []
  private readonly shape: Shape
  private readonly id: number
  private readonly tables: ProbedTables
  private readonly hints: Hints

  constructor(shape: Shape, id: number, tables: ProbedTables, hints: Hints) {
    this.shape = shape
    this.id = id
    this.tables = tables
    this.hints = hints
  }

  /** @param caught the errors that the service has met */
  read(statements: readonly EndedStatement[], caught: readonly unknown[]): void {
    if (this.tables.hasDocuments === true) {
      this.missed.push(...statements.map(statement => missedDocument(statement, this.id, one => this.isReference(one))))
      this.needed.push(...completedDocuments(this.shape, caught, this.hints))
    } else for (const statement of statements) if (statement.place === undefined) this.take(statement)
  }

  private take({ sql, rows, error }: EndedStatement): void {
    // Only PostgreSQL refuses to compare a number with a word. In MySQL, such a statement just finds no rows.
    if (error === undefined && rows === 0 && this.tables.inTermsOfPostgres !== undefined) this.misfits(sql, '')
    if (error !== undefined) this.refused(sql, this.tables.inTermsOfPostgres?.(sql, error) ?? error)
    else if (rows === 0 || readTable(sql) !== undefined) this.lookedFor(sql, rows > 0)
  }

  private refused(sql: string, error: ReadonlyMap<string, string>): void {
    const [code = '', message = '', detail = ''] = ['C', 'M', 'D'].map(letter => error.get(letter))
    const table = this.tables.nameOf(`"${error.get('s') ?? 'public'}"."${error.get('t') ?? '?'}"`)
    const columns = table === undefined ? [] : this.tables.columnsOf(table)
    const keys = /\)=\((.*)\)/.exec(detail)?.[1]?.split(', ') ?? []
    if (code === '23503') {
      const children = columns.filter(({ constraints }) => constraints.includes(error.get('n')!))
      const values = children.map(({ parent }, index) => [parent!.column, this.fieldOf(keys[index] ?? '')] as const)
      if (children.length > 0) this.needed.push(...this.row(children[0]!.parent!.table, new Map(values)))
    } else if (code === '23505') {
      const paths = keys.flatMap(value => this.pathsOf(value))
      if (!keys.some(value => value.includes(String(this.id))))
        this.demands.push(...paths.map(path => ({ path, isUnique: true })))
    } else if (code === '23502') this.lacks(columns, sql, error.get('c'))
    else if (/^(?:22|23514|42883|42804)/.test(code)) this.misfits(sql, message)
  }

  /**
   * Handles a NOT NULL violation. The missing fields are demanded of every object in the record, because the service
   * passed the record on whole and it is not known which object lacks them.
   */
  private lacks(columns: readonly Column[], sql: string, refused: string | undefined): void {
    const given = new Set(assignmentsOf(sql).map(({ column }) => column))
    const objects = [...this.shape].filter(([path, { is }]) => is === 'object' && path.startsWith('value'))
    for (const { name, demand, isRequired } of columns) {
      if (name !== refused && (!isRequired || given.has(name))) continue
      const camel = name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
      for (const [path] of objects)
        for (const field of new Set([camel, name]))
          if (!this.shape.has(pathOf(path, field))) this.demands.push({ ...demand, path: pathOf(path, field) })
    }
  }

  private misfits(sql: string, message: string): void {
    const found = assignmentsOf(sql).flatMap(({ table, column, value }) => {
      const { demand } =
        this.tables.columnsOf(table).find(({ name }) => name === column || name.toLowerCase() === column) ?? {}
      return demand === undefined || fits(value, demand) ? [] : this.pathsOf(value).map(path => ({ ...demand, path }))
    })
    const [, type, value = ''] = /(?:for type|for enum) ([\w ]+): "(.*)"$/.exec(message) ?? []
    this.demands.push(...(found.length > 0 ? found : this.pathsOf(value).map(path => ({ path, type }))))
  }

  private lookedFor(sql: string, isFound: boolean): void {
    const conditions = conditionsOf(sql)
    const key = conditions.find(({ value }) => value.includes(String(this.id)))
    const first = key ?? conditions.find(({ value }) => this.isReference(value))
    const written = first?.table ?? readTable(sql)
    const table = written && this.tables.nameOf(written)
    if (!table || (first === undefined && (isFound || BOOKKEEPING.test(table)))) return
    const own = conditions.filter(one => one.table === written)
    // `id in (a, b)` asks for two rows. For lists in other columns, the first value will do.
    const keys = first === undefined ? [] : own.filter(({ column }) => column === first.column)
    const rest = own.filter(one => !keys.includes(one)).toReversed()
    const rows = (first === undefined ? [[]] : keys.map(one => [one])).flatMap(key => {
      const given = [...key, ...rest].map(({ column, value }) => [column, this.fieldOf(value)] as const)
      return this.row(table, new Map(given), 0, isFound)
    })
    if (first !== undefined && !isFound) this.missed.push(rows)
    else if (!isFound || rows.some(([path]) => this.shape.has(path))) {
      const added = rows.filter(([path]) => !this.shape.has(path))
      // One added column may let the record pass while another stops it, so each column is also tried alone.
      this.others.push(added, ...(isFound && added.length > 1 ? added.map(change => [change]) : []))
    }
  }

  /** Builds a row from the given values, the first of which is its key, and adds the required columns and parents. */
  private row(table: string, given: ReadonlyMap<string, Field>, depth = 0, isFull = false): readonly Change[] {
    const key = String(leafValue([...given.values()][0] ?? constant(''), this.id))
    const [source] = this.pathsOf(key)
    const isShared = !key.includes(String(this.id))
    const path = pathOf('rows', `${table}\n${source ? shownPath(source) : key.replace(String(this.id), ID)}`)
    return this.tables.columnsOf(table).flatMap((column): readonly Change[] => {
      const at = pathOf(path, column.name)
      // MySQL takes the name of a column in any case.
      const own = given.get(column.name) ?? given.get(column.name.toLowerCase())
      if (column.isGenerated || (own === undefined && this.shape.has(at))) return []
      const field = own ?? this.filled(table, column, at, { isShared, isFull })
      if (field === undefined) return []
      const { parent } = column
      const parents =
        parent && parent.table !== table && depth < MAX_PARENTS
          ? this.row(parent.table, new Map([[parent.column, field]]), depth + 1)
          : []
      return [...parents, [at, field]]
    })
  }

  /** Chooses the value of a column, or returns undefined if the column may keep its default. */
  private filled(table: string, column: Column, path: Path, { isShared, isFull }: Filling): Field | undefined {
    const { name, demand, isRequired, isPrimary, isUnique, preset, parent } = column
    const isNumber = /int|numeric|real|double/.test(demand.type!) && !isUnique && parent === undefined
    const others = this.tables.columnsOf(table).flatMap(other => (other === column ? [] : other.name))
    const quantity = isNumber ? this.hints(name).quantity?.(others) : undefined
    if (quantity === 'counter') return isRequired ? constant(Math.max(0, demand.min ?? 0)) : undefined
    if (quantity === 'supply') return constant(Math.min(LARGE_SUPPLY, demand.max ?? Infinity))
    // The default state is made explicit, because the search can only vary values that are in the shape.
    if (STATE.test(name) && preset !== undefined) return constant(preset)
    const isWanted = isFull && parent === undefined && !/^(?:time|day)/.test(demand.type!)
    if (isWanted && demand.type === 'boolean') return constant(true)
    if (!isRequired && !isWanted && !STATE.test(name) && !(isPrimary && !isShared)) return undefined
    if (/^(?:json|array|bytea)/.test(demand.type!)) return constant('{}')
    if (demand.type === 'boolean') return constant(/active|enabled/i.test(name))
    const isKey = isUnique || parent !== undefined
    const present: Field | undefined = isKey && /^(?:integer|bigint)$/.test(demand.type!) ? { is: 'id' } : undefined
    const field = present ?? meeting({ ...demand, path }, undefined, this.hints).find(isLeaf) ?? constant('x')
    return isShared ? constant(leafValue(field, 1)!.toString().replace(/^a1-/, 'a0000001-')) : field
  }

  /** Returns whether the record has this value. A number may match by chance, so its field must be an identifier. */
  private isReference(value: string): boolean {
    return this.pathsOf(value).some(path => /[a-z]/i.test(value) || isIdentity(path))
  }

  private fieldOf(value: string): Field {
    if (value === String(this.id)) return { is: 'id' }
    return value.includes(String(this.id)) ? text(value.replaceAll(String(this.id), ID)) : constant(value)
  }

  private pathsOf(value: string): readonly Path[] {
    const holds = (field: Field): boolean => String(leafValue(field, this.id)).toLowerCase() === value.toLowerCase()
    return [...this.shape].flatMap(([path, field]) =>
      isLeaf(field) && !isBelow(path, 'rows') && holds(field) ? path : [],
    )
  }
}

function fits(value: string, { type = '', options = [], min, max, pattern }: Column['demand']): boolean {
  if (options.length > 0) return options.includes(value)
  if (pattern !== undefined) return pattern.test(value)
  if (type === 'uuid') return /^[\da-f-]{32,36}$/i.test(value)
  if (type === 'boolean') return /^(?:t|f|true|false|0|1)$/i.test(value)
  if (/^(?:day|timestamp)/.test(type)) return /^\d{4}-\d\d-\d\d/.test(value)
  if (/^(?:json|array)/.test(type)) return /^[[{"\d]/.test(value)
  const size = type === 'string' ? value.length : Number(value)
  return size >= (min ?? -Infinity) && size <= (max ?? (type === 'integer' ? 2 ** 31 : Infinity))
}
