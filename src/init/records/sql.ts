/**
 * Extracts tables, columns and values from the SQL statements of a service, so that `trial init` can tell which rows a
 * record needs. Only comparisons and lists of values are understood.
 */
import { classifySql, dialectOf, type Reference, referencesIn } from '../../base/sql/classify.ts'
import { isName, unquoted } from '../../base/sql/tokens.ts'
import type { EndedStatement } from '../../service/hosting/probe.ts'
import { itemsIn, plainName, statementsOf, type ValuedToken } from '../parsers/sql.ts'

export interface Assignment {
  /** The name of the table, as the statement spells it. */
  readonly table: string
  readonly column: string
  readonly value: string
}

type Tokens = readonly ValuedToken[]

const statementsIn = (sql: string) => classifySql(sql, dialectOf(sql))

/** Returns the first literal value in an expression. */
const valueIn = (tokens: Tokens = []): string | undefined =>
  tokens.map(({ value, inner }) => value ?? valueIn(inner)).find(value => value !== undefined)

/** Splits an array literal such as `{"a","b"}` into its items. Any other value is a single item. */
const itemsOf = (value: string): readonly string[] =>
  /^\{[^:{}]*\}$/.test(value) ? value.slice(1, -1).replaceAll('"', '').split(',') : [value]

/** Reads the values after an operator: a literal, a list, or the arguments of a function such as `ANY` or `lower`. */
function comparedIn([first, second]: Tokens): readonly string[] {
  if (first?.value !== undefined) return [first.value]
  const list = first?.inner ?? (isName(first) ? second?.inner : undefined)
  return list === undefined || list[0]?.word === 'SELECT' ? [] : itemsIn(list).flatMap(([item]) => item?.value ?? [])
}

/** @param isCondition whether all tokens are part of a condition. If not, only the tokens after a WHERE count. */
function equalities(outer: readonly Reference[], tokens: Tokens, isCondition: boolean): readonly Assignment[] {
  // A column without a table belongs to the first table of the nearest query.
  const tables = [...new Set([...outer.filter(one => tokens.includes(one.tokens[one.end - 1]!)), ...outer])]
  const where = isCondition ? 0 : tokens.findIndex(({ word }) => word === 'WHERE')
  return tokens.flatMap(({ word, inner }, at) => {
    const counts = where >= 0 && at >= where
    if (inner !== undefined) return equalities(tables, inner, counts)
    if (!counts || !['=', 'IN', 'LIKE', 'ILIKE'].includes(word) || tokens[at - 1]?.word === 'NOT') return []
    const before = tokens.slice(0, tokens[at - 2]?.word === ':' ? at - 3 : at)
    // In `lower(name) = ...`, the column is the argument.
    const [column, dot, owner] = (before.at(-1)?.inner ?? before).toReversed()
    const alias = dot?.word === '.' && owner ? unquoted(owner).toLowerCase() : undefined
    const found = tables.find(({ names }) => alias === undefined || names.includes(alias))
    if (found === undefined || !isName(column)) return []
    return comparedIn(tokens.slice(at + 1))
      .flatMap(itemsOf)
      .map(value => ({ table: found.table.text, column: plainName(column!), value }))
  })
}

/** Returns the values that a row must hold for a SELECT, UPDATE or DELETE to find it. */
export const conditionsOf = (sql: string): readonly Assignment[] =>
  statementsIn(sql)[0]?.verb === 'INSERT'
    ? []
    : statementsOf(sql).flatMap(tokens => equalities(referencesIn(tokens, dialectOf(sql)), tokens, false))

/** Returns each value that a statement assigns to a column or compares with one. Only an INSERT's first row counts. */
export const assignmentsOf = (sql: string): readonly Assignment[] =>
  statementsOf(sql).flatMap(statement => {
    const tables = referencesIn(statement, dialectOf(sql))
    const inserted = tables.flatMap(({ table: { text: table }, tokens, end }) => {
      const rest = tokens.slice(end)
      const at = rest.findIndex(token => token.word === 'VALUES')
      const values = itemsIn(rest[at + 1]?.inner)
      return itemsIn(at > 0 ? rest[at - 1]!.inner : []).flatMap(([column], index) => {
        const value = valueIn(values[index])
        if (column === undefined || value === undefined) return []
        return { table, column: plainName(column), value: itemsOf(value).length === 1 ? itemsOf(value)[0]! : value }
      })
    })
    return inserted.length > 0 ? inserted : equalities(tables, statement, true)
  })

/** The first table that a SELECT reads. */
export const readTable = (sql: string): string | undefined =>
  statementsIn(sql).find(({ verb, writes }) => verb === 'SELECT' && writes.length === 0)?.reads[0]?.text

/** The first table that a statement writes to. */
export const writtenTable = (sql: string): string | undefined =>
  statementsIn(sql)
    .flatMap(({ writes }) => writes)
    .find(({ name }) => name !== '')?.text

/** Returns the sink that a statement writes to, in any database. A claim, such as taking a lock, is no side effect. */
export function placeOf({ sql, place, isClaim }: EndedStatement): string | undefined {
  if (place !== undefined) return isClaim === true ? undefined : (place ?? undefined)
  return writtenTable(sql) && `table ${writtenTable(sql)}`
}
