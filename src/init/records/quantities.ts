/**
 * Infers from the arithmetic in a project's code and SQL whether a numeric column is a supply, such as stock, or a
 * counter. `trial init` needs this to choose the column's initial value in a seeded row.
 */
import { isName, unquoted } from '../../base/sql/tokens.ts'
import { isSameName, wordsIn } from '../../base/text/identifier-words.ts'
import { isSourceFile, ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression } from '../parsers/code/syntax.ts'
import { flatTokens, statementsOf, type ValuedToken } from '../parsers/sql.ts'
import type { Project } from '../project/project.ts'

/** Records take from a `supply`, so it must be large. They add to a `counter`, so it starts at zero. */
export type Quantity = 'supply' | 'counter'

/**
 * Classifies a column, or returns undefined if the project does not compute with it.
 * @param others the other columns of its table
 */
export type Quantities = (column: string, others: readonly string[]) => Quantity | undefined

/** This is more than all records of a trial take from a supply. */
export const LARGE_SUPPLY = 1000

/** One operation in the code. `<` stands for any ordering comparison. Each side lists its names; a number has none. */
interface Arithmetic {
  readonly operator: '+' | '-' | '<'
  readonly left: readonly string[]
  readonly right: readonly string[]
}

/** Includes the methods of Java's BigDecimal and the update operations of Prisma. */
const OPERATORS: ReadonlyMap<string, Arithmetic['operator']> = new Map([
  ...['+', 'add', 'increment'].map(name => [name, '+'] as const),
  ...['-', 'subtract', 'decrement'].map(name => [name, '-'] as const),
  ...['<', '>', '<=', '>=', 'compareTo'].map(name => [name, '<'] as const),
])

/** Returns `stock` for `row.stock`, `row.getStock()`, `row['stock']`, `Number(row.stock)` or a variable set to one. */
function namesOf(code: ProgramCode, expression: Expression | undefined, isAlias = false): readonly string[] {
  if (expression === undefined) return []
  const { is, text, of, items } = expression
  if (is === 'string' || is === 'member') return [text]
  if (is === 'name')
    return [text, ...(isAlias ? [] : code.valuesOf(expression).flatMap(one => namesOf(code, one, true)))]
  if (is === 'call' && items.length === 0) return [wordsIn(calleeOf(expression)).slice(1).join('_')]
  return is === 'number' ? [] : is === 'operation' ? [text] : namesOf(code, items[0] ?? of, isAlias)
}

function inCode(code: ProgramCode): readonly Arithmetic[] {
  return code.expressions.flatMap(({ is, text, of, items, named }): readonly Arithmetic[] => {
    const operator = OPERATORS.get(is === 'call' ? (of?.text ?? '') : is === 'operation' ? text : '')
    const [left, right] = is === 'call' ? [of?.of, items[0]] : items
    // `+` also joins strings.
    if (operator !== undefined && right !== undefined && left?.is !== 'string' && right.is !== 'string')
      return [{ operator, left: namesOf(code, left), right: namesOf(code, right) }]
    // Prisma writes an update as `stock: { decrement: 2 }`.
    return [...named].flatMap(([name, value]) =>
      [...value.named.keys()].flatMap(key => {
        const update = OPERATORS.get(key)
        return update === undefined ? [] : { operator: update, left: [name], right: [] }
      }),
    )
  })
}

function inSql(sql: string): readonly Arithmetic[] {
  const tokens = statementsOf(sql).flatMap(flatTokens)
  const sideOf = (token: ValuedToken | undefined): readonly string[] =>
    token === undefined || token.value !== undefined ? [] : [unquoted(token)]
  // A string without an assignment or a condition is not SQL, but a message or a name such as `stock-service`.
  if (!tokens.some(({ word }) => word === 'SELECT' || word === '=' || word === '?')) return []
  return tokens.flatMap(({ word }, at) => {
    const operator = OPERATORS.get(word)
    if (operator === undefined || !isName(tokens[at - 1]) || tokens[at + 1]?.word === '>') return []
    const right = at + (tokens[at + 1]?.word === '=' ? 2 : 1)
    return {
      operator,
      left: sideOf(tokens[at - 1]),
      right: sideOf(tokens[right + (tokens[right + 1]?.word === '.' ? 2 : 0)]),
    }
  })
}

/** @param files the service's own files */
export function quantitiesOf(project: Project, files: readonly string[]): Quantities {
  let all: readonly Arithmetic[] | undefined
  const read = (): readonly Arithmetic[] => {
    const codes = files.filter(isSourceFile).map(file => new ProgramCode(project, [file]))
    return codes.flatMap(code => [...inCode(code), ...code.strings.filter(text => text.includes(' ')).flatMap(inSql)])
  }
  return (column, others) => {
    const namesColumn = (side: readonly string[]): boolean => side.some(name => isSameName(name, column))
    const namesOtherColumn = (side: readonly string[]): boolean =>
      others.some(one => side.some(name => isSameName(name, one)))
    const uses = (all ??= read()).filter(({ left, right }) => namesColumn(left) || namesColumn(right))
    const has = (wanted: string, fits: (use: Arithmetic) => boolean): boolean =>
      uses.some(use => use.operator === wanted && fits(use))
    // A column that is subtracted from another column, as in `stock - reserved`, is a counter.
    if (has('-', ({ left }) => namesOtherColumn(left) && !namesColumn(left))) return 'counter'
    if (has('-', ({ left }) => namesColumn(left))) return 'supply'
    if (has('+', ({ left }) => namesColumn(left))) return 'counter'
    return has('<', ({ left, right }) => left.length > 0 && right.length > 0) ? 'supply' : undefined
  }
}
