/**
 * Walks the syntax tree of a module and finds the references to given top-level names, skipping scopes that shadow
 * them. The loader uses it to rewrite references to imports.
 */
import { eachChild, isFunction, type Node, type NodeOf } from './module-syntax.ts'

export interface ScopeVisitor {
  /** Is called for each reference. `above` holds the ancestors of the node, with the nearest last. */
  readonly reference: (node: NodeOf<'Identifier'>, above: readonly Node[]) => void
  readonly enter?: (node: Node, above: readonly Node[]) => void
}

export function walkScopes(program: Node, names: ReadonlySet<string>, { reference, enter }: ScopeVisitor): void {
  const above: Node[] = []
  const visit = (node: Node, outer: ReadonlySet<string>): void => {
    if (node.type === 'Identifier' && outer.has(node.name)) reference(node, above)
    enter?.(node, above)
    const hidden = declaredInScope(node, above.at(-1)).filter(name => outer.has(name))
    const inner = hidden.length === 0 ? outer : new Set([...outer].filter(name => !hidden.includes(name)))
    above.push(node)
    eachChild(node, (child, key) => {
      if (!isOnlyName(node, key)) visit(child, key === 'discriminant' ? outer : inner)
    })
    above.pop()
  }
  visit(program, names)
}

/** Tells whether the child under `key` is a name that refers to no variable, such as a property or label. */
function isOnlyName(node: Node, key: string): boolean {
  if (key === 'key' || key === 'property') return Reflect.get(node, 'computed') !== true
  return key === 'label' || key === 'meta' || key === 'specifiers' || key === 'exported'
}

const NONE: readonly string[] = []

function declaredInScope(node: Node, parent: Node | undefined): readonly string[] {
  switch (node.type) {
    case 'FunctionExpression':
      return [node.id, ...node.params].flatMap(declaredNames)
    case 'FunctionDeclaration':
    case 'ArrowFunctionExpression':
      return node.params.flatMap(declaredNames)
    case 'ClassExpression':
      return declaredNames(node.id)
    case 'CatchClause':
      return declaredNames(node.param)
    case 'ForStatement':
      return declaredByStatements([node.init])
    case 'ForInStatement':
    case 'ForOfStatement':
      return declaredByStatements([node.left])
    case 'SwitchStatement':
      return declaredByStatements(node.cases.flatMap(one => one.consequent))
    case 'StaticBlock':
    case 'BlockStatement': {
      const hoists = node.type === 'StaticBlock' || isFunction(parent!)
      return [...declaredByStatements(node.body), ...(hoists ? hoistedNames(node) : NONE)]
    }
    default:
      return NONE
  }
}

const declaredByStatements = (nodes: readonly (Node | null)[]): string[] =>
  nodes.flatMap(node => (node?.type.endsWith('Declaration') === true ? declaredNames(node) : NONE))

/** Returns the names declared with `var` at any depth, except inside nested functions. */
export function hoistedNames(node: Node, found: string[] = []): string[] {
  eachChild(node, child => {
    if (child.type === 'VariableDeclaration' && child.kind === 'var') found.push(...declaredNames(child))
    else if (/(?:Statement|Case|Clause)$/.test(child.type)) hoistedNames(child, found)
  })
  return found
}

/** Returns the names that a declaration introduces or a pattern assigns. */
export function declaredNames(node: Node | null | undefined): string[] {
  switch (node?.type) {
    case undefined:
      return []
    case 'Identifier':
      return [node.name]
    case 'VariableDeclaration':
      return node.declarations.flatMap(declaredNames)
    case 'ObjectPattern':
      return (node.properties as readonly Node[]).flatMap(declaredNames)
    case 'ArrayPattern':
      return (node.elements as readonly (Node | null)[]).flatMap(declaredNames)
    case 'Property':
      return declaredNames(node.value)
    case 'AssignmentPattern':
      return declaredNames(node.left)
    case 'RestElement':
      return declaredNames(node.argument)
    case 'TSParameterProperty':
      return declaredNames(node.parameter)
    default:
      return declaredNames(Reflect.get(node!, 'id') as Node | null | undefined)
  }
}
