/**
 * Parses SQL for `trial init`: it splits statements into tokens that keep their literal values, and finds the tables
 * and columns that a script defines. It builds on the lexer of `src/base/sql`. `classifySql` does not suit the strings of
 * a program, because it takes a message such as "Insert failed" for a write to the table `failed`.
 */
import { dialectOf } from '../../base/sql/classify.ts'
import { type Dialect, isName, normalizeSql, splitStatements, type Token, unquoted } from '../../base/sql/tokens.ts'
import { splitScript } from '../../base/sql/psql-script.ts'

export interface ValuedToken extends Token {
  /** The value of a string, number or boolean literal, without quotes. */
  readonly value?: string
  readonly inner?: readonly ValuedToken[]
}

/** Each literal is replaced by this character and an index. The lexer treats that as one word, and so keeps it. */
const MARK = '\ue000'

function marked(sql: string, dialect: Dialect) {
  const values: string[] = []
  return {
    values,
    text: normalizeSql(sql.replaceAll(MARK, ''), dialect, value => ` ${MARK}${values.push(value) - 1} `),
  }
}

function valueOf(literal: string, hasEscapes: boolean): string {
  if (literal.startsWith('$')) return literal.slice(literal.indexOf('$', 1) + 1, -literal.indexOf('$', 1) - 1)
  if (!literal.endsWith("'")) return literal
  const inside = literal.slice(literal.indexOf("'") + 1, -1)
  return hasEscapes || !literal.startsWith("'") ? inside.replace(/\\([^])|'(')/g, '$1$2') : inside.replaceAll("''", "'")
}

export function statementsOf(sql: string, dialect = dialectOf(sql)): readonly (readonly ValuedToken[])[] {
  const { values, text } = marked(sql, dialect)
  const valued = (tokens: readonly Token[]): readonly ValuedToken[] => {
    const all: ValuedToken[] = []
    for (const token of tokens) {
      const literal = token.text.startsWith(MARK) ? values[Number(token.text.slice(1))] : undefined
      if (token.inner !== undefined) all.push({ ...token, inner: valued(token.inner) })
      else if (token.word === 'TRUE' || token.word === 'FALSE') all.push({ ...token, value: token.text })
      else if (literal === undefined) all.push(token)
      else {
        // The lexer makes separate tokens of a number's sign and fraction, so they are joined again here.
        const before = all.at(-2)
        const sign = all.at(-1)?.text
        const isFraction = sign === '.' && before?.value !== undefined
        const isNegative = sign === '-' && before?.value === undefined && before?.inner === undefined && !isName(before)
        const start = all.splice(all.length - (isFraction ? 2 : isNegative ? 1 : 0)).map(one => one.value ?? one.text)
        all.push({ text: '?', word: '?', value: start.join('') + valueOf(literal, dialect === 'mysql') })
      }
    }
    return all
  }
  return splitStatements(text, dialect).map(valued)
}

/** Splits a list at its commas, except for those inside brackets, as in `ARRAY[1, 2]`. */
export function itemsIn(tokens: readonly ValuedToken[] = []): readonly (readonly ValuedToken[])[] {
  const items: ValuedToken[][] = [[]]
  let depth = 0
  for (const token of tokens) {
    depth += token.word === '[' ? 1 : token.word === ']' ? -1 : 0
    if (token.word === ',' && depth === 0) items.push([])
    else items.at(-1)!.push(token)
  }
  return items
}

/** Normalises a name: a quoted name loses its quotes, and any other name is put in lower case. */
export const plainName = (token: Token): string =>
  unquoted(token) === token.text ? token.text.toLowerCase() : unquoted(token)

/** Finds CREATE TABLE anywhere in a statement, since a client command such as `\connect` ends without a semicolon. */
const tablesIn = (sql: string, dialect: Dialect): readonly (readonly ValuedToken[])[] =>
  statementsOf(sql, dialect).flatMap(tokens =>
    tokens.flatMap(({ word }, at) => {
      if (word === 'DO') return tablesIn(tokens[at + 1]?.value ?? '', dialect)
      return word === 'CREATE' && tokens.slice(at + 1, at + 4).some(next => next.word === 'TABLE')
        ? [tokens.slice(at)]
        : []
    }),
  )

/** Removes the data after `COPY ... FROM stdin`, which is not SQL. A quote in it would hide what follows. */
const withoutRows = (sql: string): string =>
  sql.toLowerCase().includes('stdin') ? [...splitScript(sql)].map(({ tokens }) => tokens.join('')).join('') : sql

/** Tries both dialects, because in the wrong dialect a comment or an escape can hide all that follows. */
function createdTables(sql: string): readonly (readonly ValuedToken[])[] {
  if (!sql.toUpperCase().includes('CREATE')) return []
  const ofPostgres = tablesIn(withoutRows(sql), 'postgres')
  const ofMysql = tablesIn(sql, 'mysql')
  return ofMysql.length > ofPostgres.length || dialectOf(sql) === 'mysql' ? ofMysql : ofPostgres
}

/** Flattens nested tokens: each group in parentheses is followed by the tokens inside it. */
export const flatTokens = (tokens: readonly ValuedToken[]): readonly ValuedToken[] =>
  tokens.flatMap(token => [token, ...flatTokens(token.inner ?? [])])

/** Returns the names in a script, in lower case. INSERT statements are left out. */
export const definedNamesIn = (sql: string): readonly string[] =>
  [...createdTables(sql), ...statementsOf(withoutRows(sql)).filter(([first]) => first?.word !== 'INSERT')]
    .flatMap(flatTokens)
    // The body of a DO block is a string that holds more SQL.
    .flatMap((token, at, all) =>
      all[at - 1]?.word === 'DO'
        ? definedNamesIn(token.value ?? '')
        : isName(token)
          ? unquoted(token).toLowerCase()
          : [],
    )

export const insertsRows = (sql: string): boolean =>
  sql.toUpperCase().includes('INSERT') &&
  statementsOf(sql)
    .map(tokens => flatTokens(tokens).map(({ word }) => word))
    .some(words => words.some((word, at) => word === 'INSERT' && words.slice(at + 1, at + 4).includes('INTO')))

export const createsTable = (sql: string): boolean => createdTables(sql).length > 0

/** Returns the tables that the text creates or inserts into, without their schemas. */
export const writtenTablesIn = (sql: string): readonly string[] =>
  [...createdTables(sql), ...statementsOf(sql)].flatMap(tokens =>
    tokens.flatMap(({ word }, at) => {
      if (word === 'INTO' ? tokens[at - 1]?.word !== 'INSERT' : word !== 'TABLE' || tokens[0]!.word !== 'CREATE')
        return []
      let last = at + (tokens[at + 1]?.word === 'IF' ? 4 : 1)
      while (tokens[last + 1]?.text === '.') last += 2
      return tokens[last] === undefined ? [] : unquoted(tokens[last]!)
    }),
  )

export interface Column {
  readonly name: string
  /** The first word of the type, in lower case. */
  readonly type: string
  /** The first number after the type, such as the 20 of `varchar(20)`. */
  readonly width: number | undefined
}

const CONSTRAINTS = ['PRIMARY', 'FOREIGN', 'CONSTRAINT', 'UNIQUE', 'CHECK', 'INDEX', 'LIKE']

/** Returns the columns of all tables that the text creates. */
export const columnsIn = (sql: string): readonly Column[] =>
  createdTables(sql)
    .flatMap(tokens => itemsIn(tokens.find(({ inner }) => inner !== undefined)?.inner))
    .flatMap(([name, type, ...rest]) => {
      if (name === undefined || type === undefined || CONSTRAINTS.includes(name.word)) return []
      const width = rest[rest[0]?.word === 'VARYING' ? 1 : 0]?.inner?.[0]?.value
      return {
        name: unquoted(name),
        type: type.text.toLowerCase(),
        width: width === undefined ? undefined : Number(width),
      }
    })

/** The lexer gets at most this many characters for a definition, since the text that follows it is not SQL. */
const MAX_DEFINITION = 20_000

/**
 * Finds the CREATE TABLE and CREATE TYPE statements inside source code. Each is returned on one line, up to the closing
 * parenthesis of its list.
 */
export const definitionsIn = (text: string): readonly string[] =>
  [...text.matchAll(/\bcreate\s+(?:table|type)\s[\w\s."]{1,120}\(/gi)].flatMap(({ index }) => {
    const { values, text: code } = marked(text.slice(index, index + MAX_DEFINITION), 'postgres')
    let depth = 0
    const end = code.split('').findIndex(sign => (sign === '(' ? ++depth < 0 : sign === ')' && --depth === 0))
    const parts = code
      .slice(0, end + 1)
      .replace(/\s+/g, ' ')
      .split(MARK)
    // `marked` has put spaces around each value, which must be removed again in a number such as `1.5`.
    const whole = parts.reduce((done, part) => {
      const rest = part.slice(part.indexOf(' ') + 1)
      return (
        (['.', '('].includes(done.at(-2)!) ? done.trimEnd() : done) +
        values[parseInt(part)] +
        (/^\w/.test(rest) ? ' ' : '') +
        rest
      )
    })
    return end < 0 || whole.includes('${') ? [] : whole
  })
