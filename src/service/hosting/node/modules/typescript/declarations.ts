/**
 * Follows a TypeScript name through imports and exports to its declarations, also into packages. The single-file
 * compiler needs this to tell classes, enums and types apart.
 */
import { readFileSync } from 'node:fs'
import { decodeLeniently } from '../../../../../base/files/file-text.ts'
import { declaredNames } from '../module-scopes.ts'
import { nameOf, type Node, type NodeOf, parseLeniently } from '../module-syntax.ts'

/** A name can have several declarations, such as a constant and a type. */
export interface Declared {
  readonly file: string
  readonly nodes: readonly Node[]
}

/** Refers to an export of another module, or to the whole module if `name` is missing. */
interface Foreign {
  readonly id: string
  readonly name?: string
}

interface Names {
  readonly declared: Map<string, Node[]>
  readonly imported: Map<string, Foreign>
  /** Maps an exported name to a re-export, or to a local name. */
  readonly exported: Map<string, Foreign | string>
  readonly stars: string[]
}

/** Selects the names among which the first part of a dotted name is looked up. */
type Table = 'local' | 'exported'

export class Declarations {
  private readonly files = new Map<string, Names>()
  private readonly typesOf: (id: string, from: string) => string | undefined

  /** @param typesOf returns the source file or declaration file of an imported module */
  constructor(typesOf: Declarations['typesOf']) {
    this.typesOf = typesOf
  }

  /** Registers a file that is already parsed, to avoid parsing it again. */
  note(file: string, program: NodeOf<'Program'>): void {
    if (!this.files.has(file)) this.files.set(file, namesOf(program))
  }

  /**
   * Finds the declarations of a name, or undefined for globals and other names that no module declares.
   * @param path the parts of a name such as `a.b.C`. For a member of an enum, the result is the enum.
   */
  find(file: string, path: readonly string[]): Declared | undefined {
    return this.lookUp(file, 'local', path, new Set())
  }

  findExported(file: string, name: string): Declared | undefined {
    return this.lookUp(file, 'exported', [name], new Set())
  }

  private lookUp(file: string, table: Table, path: readonly string[], visited: Set<string>): Declared | undefined {
    const [first, ...rest] = path
    const key = `${table} ${path.join('.')} ${file}`
    if (first === undefined || visited.has(key)) return undefined
    visited.add(key)
    const { declared, imported, exported, stars } = this.namesIn(file)
    const follow = ({ id, name }: Foreign): Declared | undefined => {
      const there = this.typesOf(id, file)
      return there === undefined ? undefined : this.lookUp(there, 'exported', name ? [name, ...rest] : rest, visited)
    }
    if (table === 'local') {
      const nodes = declared.get(first)
      const foreign = imported.get(first)
      if (nodes === undefined) return foreign && follow(foreign)
      return rest.length === 0 || nodes.every(({ type }) => type === 'TSEnumDeclaration') ? { file, nodes } : undefined
    }
    const named = exported.get(first)
    if (typeof named === 'string') return this.lookUp(file, 'local', [named, ...rest], visited)
    if (named !== undefined) return follow(named)
    for (const id of stars) {
      const found = follow({ id, name: first })
      if (found !== undefined) return found
    }
    return undefined
  }

  private namesIn(file: string): Names {
    if (!this.files.has(file)) this.note(file, parseLeniently(file, decodeLeniently(readFileSync(file))))
    return this.files.get(file)!
  }
}

function namesOf(program: NodeOf<'Program'>): Names {
  const names: Names = { declared: new Map(), imported: new Map(), exported: new Map(), stars: [] }
  const { declared, imported, exported, stars } = names
  const declare = (node: Node): string[] =>
    (node.type === 'VariableDeclaration' ? node.declarations : [node]).flatMap((one: Node) =>
      declaredNames(one).map(name => (declared.set(name, [...(declared.get(name) ?? []), summaryOf(one)]), name)),
    )
  for (const node of program.body) {
    if (node.type === 'ImportDeclaration') {
      for (const one of node.specifiers) {
        const name = one.type === 'ImportSpecifier' ? nameOf(one.imported) : 'default'
        imported.set(one.local.name, {
          id: node.source.value,
          ...(one.type !== 'ImportNamespaceSpecifier' && { name }),
        })
      }
    } else if (node.type === 'ExportAllDeclaration') {
      if (node.exported === null) stars.push(node.source.value)
      else exported.set(nameOf(node.exported), { id: node.source.value })
    } else if (node.type === 'ExportNamedDeclaration') {
      for (const name of node.declaration ? declare(node.declaration) : []) exported.set(name, name)
      for (const one of node.specifiers) {
        const name = nameOf(one.local)
        exported.set(nameOf(one.exported), node.source ? { id: node.source.value, name } : name)
      }
    } else if (node.type === 'ExportDefaultDeclaration') {
      const { declaration } = node
      const [name] = declaration.type.endsWith('Declaration') ? declare(declaration) : []
      if (name !== undefined || declaration.type === 'Identifier') exported.set('default', name ?? nameOf(declaration))
    } else declare(node)
  }
  return names
}

/** The trees of classes, interfaces and functions are large, and only their kind matters. */
const summaryOf = (node: Node): Node =>
  /^(?:TSEnum|TSTypeAlias|Variable)/.test(node.type) ? node : ({ type: node.type } as Node)

/** Splits `a.b.C` into its parts. Other expressions give an empty list. */
export function pathOf(node: Node): string[] {
  if (node.type === 'Identifier') return [node.name]
  return node.type === 'TSQualifiedName' ? [...pathOf(node.left), node.right.name] : []
}

/** Returns the values of an enum's members, with undefined for a computed member. */
export function enumValues(node: NodeOf<'TSEnumDeclaration'>): Map<string, string | number | undefined> {
  const values = new Map<string, string | number | undefined>()
  let last: string | number | undefined = -1
  for (const { id, initializer } of node.body.members) {
    last = initializer ? constantOf(initializer) : typeof last === 'number' ? last + 1 : undefined
    values.set(nameOf(id), last)
  }
  return values
}

export function constantOf(node: Node): string | number | undefined {
  if (node.type === 'TemplateLiteral' && node.quasis.length === 1) return node.quasis[0]!.value.cooked ?? undefined
  const isNegated = node.type === 'UnaryExpression' && node.operator === '-'
  const value: unknown = Reflect.get(isNegated ? node.argument : node, 'value')
  if (typeof value === 'number') return isNegated ? -value : value
  return typeof value === 'string' ? value : undefined
}
