/** Reads the names and constant values of expressions without running them, for the coverage instrumentation. */
import { declaredNames } from '../module-scopes.ts'
import { isFunction, nameOf, type Node } from '../module-syntax.ts'

/** Limits recursion, because constants may refer to each other in a cycle. */
export const MAX_DEPTH = 8

/** Strips parentheses, and the `0,` that compilers put before an imported function. */
export function bare(node: Node): Node {
  if (node.type === 'ParenthesizedExpression' || node.type === 'ChainExpression') return bare(node.expression)
  return node.type === 'SequenceExpression' ? bare(node.expressions.at(-1)!) : node
}

/** Returns the name of a variable or property (`c` for `a.b.c`), unless a compiler generated it. */
export function lastName(given: Node): string | undefined {
  const node = bare(given)
  if (node.type === 'MemberExpression') return node.computed ? undefined : lastName(node.property)
  const isName = node.type === 'Identifier' || node.type === 'PrivateIdentifier'
  return isName && !/^\$trial|^default$/.test(node.name) ? node.name : undefined
}

export function fieldOf(object: Node, name: string | undefined): Node | undefined {
  if (object.type !== 'ObjectExpression') return undefined
  const field = object.properties.find(one => one.type === 'Property' && !one.computed && nameOf(one.key) === name)
  return field?.type === 'Property' ? field.value : undefined
}

export class Constants {
  private readonly parents: ReadonlyMap<Node, Node>
  private readonly scopes = new Map<Node, ReadonlyMap<string, Node | undefined>>()

  constructor(parents: ReadonlyMap<Node, Node>) {
    this.parents = parents
  }

  /** Follows a constant of the same file, or a property of one, to its value. Other nodes are returned as is. */
  resolve(given: Node, depth = 0): Node {
    const node = bare(given)
    if (depth > MAX_DEPTH) return node
    const value =
      node.type === 'MemberExpression'
        ? fieldOf(this.resolve(node.object, depth + 1), lastName(node))
        : node.type === 'Identifier' && this.valueOf(node.name, node)
    return value ? this.resolve(value, depth + 1) : node
  }

  /** Returns the text of a string expression, with `_` for each part that is computed at run time. */
  textOf(given: Node, depth = 0): string | undefined {
    const node = this.resolve(given)
    if (node.type === 'Literal') return typeof node.value === 'string' ? node.value : undefined
    if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked).join('_')
    if (node.type === 'TaggedTemplateExpression') return this.textOf(node.quasi)
    if (node.type !== 'BinaryExpression' || node.operator !== '+' || depth > MAX_DEPTH) return undefined
    const left = this.textOf(node.left, node === given ? depth : depth + 1)
    return left && left + (this.textOf(node.right, depth + 1) ?? '_')
  }

  private valueOf(name: string, from: Node): Node | undefined {
    for (let scope = this.parents.get(from); scope !== undefined; scope = this.parents.get(scope)) {
      if (scope.type !== 'BlockStatement' && !isFunction(scope)) continue
      if (!this.scopes.has(scope)) this.scopes.set(scope, new Map(declaredIn(scope)))
      if (this.scopes.get(scope)!.has(name)) return this.scopes.get(scope)!.get(name)
    }
    return undefined
  }
}

type Declared = readonly [name: string, value: Node | undefined]

function declaredIn(scope: Node): readonly Declared[] {
  const unknown = (node: Node) => declaredNames(node).map((name): Declared => [name, undefined])
  if (scope.type !== 'BlockStatement') return (Reflect.get(scope, 'params') as Node[]).flatMap(unknown)
  return (scope.body as Node[]).flatMap((node): readonly Declared[] => {
    if (node.type === 'FunctionDeclaration') return [[node.id!.name, node]]
    if (node.type !== 'VariableDeclaration') return []
    return node.declarations.flatMap(({ id, init }): readonly Declared[] =>
      node.kind === 'const' && id.type === 'Identifier' ? [[id.name, init ?? undefined]] : unknown(id),
    )
  })
}
