/** Which columns of SQL tables take which fields of a record, by the statements in a program and its migrations. */
import type { Project } from './project.ts'
import type { Shape } from './shape.ts'
import type { Code, Sources } from './sources.ts'
import { bare, isCall, isMember, memberName, nameOf, part, parts, type SyntaxNode, valueAt } from './syntax.ts'

/** Types of columns by their names; a name that several tables have keeps its first type. */
export type Columns = ReadonlyMap<string, string>

/** Columns of UUIDs in knex and Drizzle, TypeORM, and Sequelize: no other type refuses the text of an id. */
const UUID_COLUMNS =
  /\buuid\(\s*['"](\w+)['"]|Column\([^)]*['"]uuid['"][^)]*\)\s*(\w+)|(\w+):\s*(?:\{\s*type:\s*)?\w+\.UUID\b/g

export function columnsIn(texts: readonly string[]): Columns {
  const columns = new Map<string, string>()
  for (const text of texts) {
    for (const [, ...names] of text.matchAll(UUID_COLUMNS)) columns.set(names.find(Boolean)!, 'uuid')
    const plain = text.replace(/--[^\n]*/g, '')
    for (const [, body] of plain.matchAll(
      /create\s+table\s+(?:if\s+not\s+exists\s+)?[\w."]+\s*\(([\s\S]*?)\)\s*(?:;|$|`)/gi,
    )) {
      for (const [, name, type] of body!.matchAll(/(?:^|,)\s*"?(\w+)"?\s+([a-z]\w*)/gi)) {
        if (!/^(?:primary|unique|constraint|foreign|check|exclude)$/i.test(name!) && !columns.has(name!))
          columns.set(name!, type!.toLowerCase())
      }
    }
  }
  return columns
}

export const schemaFiles = (project: Project): readonly string[] =>
  project.files.filter(file => /\.sql$|(?:^|\/)migrations?\/|\.entity\.ts$/.test(file))

export function shapeOfColumn(type: string): Shape | undefined {
  if (/^(?:int|bigint|smallint|serial|bigserial|numeric|decimal|real|double|float)/.test(type))
    return { kind: 'number' }
  if (/^(?:timestamp|date)/.test(type)) return { kind: 'date' }
  if (type === 'uuid') return { kind: 'uuid' }
  if (type.startsWith('bool')) return { kind: 'flag' }
  return /^(?:text|varchar|char|citext)/.test(type) ? { kind: 'text' } : undefined
}

/** Names of fields or variables -> the type of the column that takes their value. */
export function insertedFields(
  sources: Sources,
  files: readonly string[],
  columns: Columns,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>()
  const take = (column: string, value: SyntaxNode | undefined): void => {
    const type = columns.get(column)
    const node = value && bare(value)
    const name = node && (isMember(node) ? memberName(node) : nameOf(node))
    if (type !== undefined && name !== undefined && !found.has(name)) found.set(name, type)
  }
  for (const file of files) {
    for (const { statement, given } of (sources.tree(file)?.nodes ?? []).flatMap(node => statementIn({ file, node }))) {
      const [, names = '', places = ''] =
        /insert\s+into\s+[\w."]+\s*\(([^)]*)\)\s*values\s*\(([^)]*)\)/i.exec(statement) ?? []
      const listed = names.split(',').map(name => name.trim().replaceAll('"', ''))
      places.split(',').forEach((place, index) => {
        const number = /\$(\d+)/.exec(place)?.[1]
        if (number !== undefined) take(listed[index] ?? '', given[Number(number) - 1])
      })
      for (const [, column, number] of statement.matchAll(/(\w+)\s*=\s*(?:\w+\s*[-+]\s*)?\$(\d+)/g))
        take(column!, given[Number(number) - 1])
    }
  }
  // An ORM hides its statements: there a field goes to the column with its name. A table makes its `id` itself.
  for (const [column, type] of found.size > 0 ? [] : columns)
    for (const name of [column, column.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())])
      if (name !== 'id') found.set(name, type)
  return found
}

/** A statement with `$1` for its values: `query('...', [a, b])`, or a template such as sql`... ${a}`. */
function statementIn({ node }: Code): readonly { readonly statement: string; readonly given: readonly SyntaxNode[] }[] {
  if (node.type === 'TaggedTemplateExpression') {
    const quasi = part(node, 'quasi')
    return [{ statement: templateText(quasi), given: parts(quasi, 'expressions') }]
  }
  if (!isCall(node)) return []
  const [first, second] = parts(node, 'arguments')
  // `query({ text: '...', values: [a, b] })`
  const text = valueAt(first, 'text') ?? first
  const values = valueAt(first, 'values') ?? second
  const statement =
    text?.type === 'TemplateLiteral' ? templateText(text) : text?.type === 'StringLiteral' ? text['value'] : ''
  return typeof statement === 'string' && statement !== '' ? [{ statement, given: parts(values, 'elements') }] : []
}

const templateText = (node: SyntaxNode | undefined): string =>
  parts(node, 'quasis')
    .map((quasi, index) => (index === 0 ? '' : `$${index}`) + (quasi['value'] as { readonly raw: string }).raw)
    .join('')
