/** Finds tables, columns and values in the text of a statement. It is no parser: what it misses is only a hint less. */
import { classifySql, dialectOf } from '../../base/sql/classify.ts'
import type { EndedStatement } from '../../service/probe.ts'

export interface Assignment {
  /** As the statement writes it. */
  readonly table: string
  readonly column: string
  readonly value: string
}

const NAME = String.raw`(?:"[^"]+"|\x60[^\x60]+\x60|\w+)`
const TABLE = String.raw`${NAME}(?:\.${NAME})?`
const LITERAL = String.raw`E?'(?:[^']|'')*'|-?\d+(?:\.\d+)?|true|false`
const TABLES = new RegExp(
  String.raw`\b(?:from|join|update|into)\s+(?:only\s+)?(${TABLE})(?=(?:\s+(?:as\s+)?(${NAME}))?)`,
  'gi',
)
const EQUALS = new RegExp(
  String.raw`(?:(${NAME})\.)?(${NAME})\)?(?:::\w+)?\s*(?:=\s*any\s*\(|=|\bin\s*\(|\bi?like\b)\s*(?:\w+\()?(${LITERAL})((?:(?:::\w+)?\s*,\s*(?:${LITERAL}))*)`,
  'gi',
)
const INSERT = new RegExp(String.raw`insert\s+into\s+(${TABLE})(?:\s+as\s+${NAME})?\s*\(([^)]*)\)\s*values\s*\(`, 'i')

const statementsIn = (sql: string) => classifySql(sql, dialectOf(sql))

const plain = (name: string): string => (/^["`]/.test(name) ? name.slice(1, -1) : name.toLowerCase())

/** Of an array, its only item. */
const unquoted = (literal: string): string =>
  literal
    .replace(/^E?'|'$/g, '')
    .replaceAll("''", "'")
    .replace(/^\{"?([^",:]*)"?\}$/, '$1')

const itemsOf = (literal: string): readonly string[] =>
  /^'\{[^:{}]*,[^:{}]*\}'$/.test(literal) ? literal.slice(2, -2).replaceAll('"', '').split(',') : [unquoted(literal)]

function equalities(sql: string, part: string): readonly Assignment[] {
  const tables = [...sql.matchAll(TABLES)].map(([, table, alias = '']) => ({
    table: table!,
    names: [plain(alias), plain(table!.split('.').at(-1)!)],
  }))
  return [...part.matchAll(EQUALS)].flatMap(([, owner, column, literal, more]) => {
    const found = owner === undefined ? tables[0] : tables.find(({ names }) => names.includes(plain(owner)))
    const values = [literal!, ...(more!.match(new RegExp(LITERAL, 'gi')) ?? [])].flatMap(itemsOf)
    return found === undefined ? [] : values.map(value => ({ table: found.table, column: plain(column!), value }))
  })
}

/** What a row must hold for a SELECT, UPDATE or DELETE to find it. */
export function conditionsOf(sql: string): readonly Assignment[] {
  const at = sql.search(/\bwhere\b/i)
  return at < 0 || statementsIn(sql)[0]?.verb === 'INSERT' ? [] : equalities(sql, sql.slice(at))
}

/** Every value that a statement gives to a column or compares with one. */
export function assignmentsOf(sql: string): readonly Assignment[] {
  const insert = INSERT.exec(sql)
  if (insert === null) return equalities(sql, sql)
  const values = listAt(sql.slice(insert.index + insert[0].length))
  return insert[2]!.split(',').flatMap((column, index) => {
    const literal = new RegExp(LITERAL, 'i').exec(values[index] ?? '')?.[0]
    return literal === undefined ? [] : { table: insert[1]!, column: plain(column.trim()), value: unquoted(literal) }
  })
}

/** The expressions up to the parenthesis that closes their list. */
function listAt(sql: string): readonly string[] {
  const items = ['']
  let depth = 0
  for (const [token] of sql.matchAll(/'(?:[^']|'')*'|[^]/g)) {
    depth += /^[([]$/.test(token) ? 1 : /^[)\]]$/.test(token) ? -1 : 0
    if (depth < 0) break
    if (token === ',' && depth === 0) items.push('')
    else items[items.length - 1] += token
  }
  return items
}

/** The first table that a SELECT reads. */
export const readTable = (sql: string): string | undefined =>
  statementsIn(sql).find(({ verb, writes }) => verb === 'SELECT' && writes.length === 0)?.reads[0]?.text

/** The first table that a statement writes to. */
export const writtenTable = (sql: string): string | undefined =>
  statementsIn(sql)
    .flatMap(({ writes }) => writes)
    .find(({ name }) => name !== '')?.text

/** What a statement to any database writes. A claim is no side effect. */
export function placeOf({ sql, place, isClaim }: EndedStatement): string | undefined {
  if (place !== undefined) return isClaim === true ? undefined : (place ?? undefined)
  return writtenTable(sql) && `table ${writtenTable(sql)}`
}
