/** Syntax trees of JavaScript and TypeScript, from oxc's parser. */
import { createRequire } from 'node:module'

/**
 * A node of ESTree, but with a type for each kind of literal and member, as Babel has them: `StringLiteral`,
 * `ObjectProperty`, `ObjectMethod`, `ClassProperty`, `ClassMethod`.
 */
export interface SyntaxNode {
  readonly type: string
  readonly line?: number
  readonly [part: string]: unknown
}

export interface SyntaxTree {
  readonly root: SyntaxNode
  /** All nodes, in the order of the text. */
  readonly nodes: readonly SyntaxNode[]
  readonly parents: ReadonlyMap<SyntaxNode, SyntaxNode>
}

let oxc: typeof import('oxc-parser') | undefined

/** @returns undefined for text with errors */
export function parseSource(text: string, file: string): SyntaxTree | undefined {
  // Loaded here, because it is an add-on that other commands do not need.
  oxc ??= createRequire(import.meta.url)('oxc-parser') as typeof import('oxc-parser')
  const lang = /\.[cm]?ts$/.test(file) ? 'ts' : file.endsWith('.tsx') ? 'tsx' : 'jsx'
  const { program, errors } = oxc.parseSync(file, text, { lang, sourceType: 'unambiguous', preserveParens: false })
  // The parser goes on after errors that only break a rule, such as a `return` outside of functions.
  return errors.length > 0 && program.body.length === 0 ? undefined : treeOf(program as unknown as SyntaxNode, text)
}

function treeOf(program: SyntaxNode, text: string): SyntaxTree {
  const nodes: SyntaxNode[] = []
  const parents = new Map<SyntaxNode, SyntaxNode>()
  const lineEnds = [...text.matchAll(/\r\n?|\n/g)].map(({ index }) => index)
  const visit = (given: SyntaxNode, parent: SyntaxNode | undefined): SyntaxNode => {
    const node: Record<string, unknown> & SyntaxNode = {
      ...specific(given),
      line: countBelow(lineEnds, given['start'] as number) + 1,
    }
    nodes.push(node)
    if (parent !== undefined) parents.set(node, parent)
    for (const [name, value] of Object.entries(node)) {
      if (Array.isArray(value)) node[name] = value.map((one: unknown) => (isNode(one) ? visit(one, node) : one))
      else if (isNode(value)) node[name] = visit(value, node)
    }
    return node
  }
  return { root: visit(program, undefined), nodes, parents }
}

function countBelow(sorted: readonly number[], limit: number): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (sorted[middle]! < limit) low = middle + 1
    else high = middle
  }
  return low
}

const LITERALS: Readonly<Record<string, string>> = {
  string: 'StringLiteral',
  number: 'NumericLiteral',
  boolean: 'BooleanLiteral',
  bigint: 'BigIntLiteral',
}

function specific(node: SyntaxNode): SyntaxNode {
  const { value, typeArguments, ...rest } = node
  const method = (type: string): SyntaxNode => ({ ...part(node, 'value'), ...rest, type })
  switch (node.type) {
    case 'Literal':
      return { ...node, type: LITERALS[typeof value] ?? ('regex' in node ? 'RegExpLiteral' : 'NullLiteral') }
    case 'Property':
      return node['method'] === true || node['kind'] !== 'init'
        ? method('ObjectMethod')
        : { ...node, type: 'ObjectProperty' }
    case 'MethodDefinition':
      return method('ClassMethod')
    case 'PropertyDefinition':
      return { ...node, type: 'ClassProperty' }
    case 'PrivateIdentifier':
      return { ...node, type: 'Identifier' }
    case 'ChainExpression':
      return specific(part(node, 'expression')!)
    case 'TSEnumDeclaration':
      return { ...node, body: undefined, members: parts(part(node, 'body'), 'members') }
    default:
      return isNode(typeArguments) ? { ...rest, value, typeParameters: typeArguments } : node
  }
}

export const isNode = (value: unknown): value is SyntaxNode =>
  typeof value === 'object' && value !== null && typeof (value as { readonly type?: unknown }).type === 'string'

/** A part of a node that is a node. */
export function part(node: SyntaxNode | undefined, name: string): SyntaxNode | undefined {
  const value = node?.[name]
  return isNode(value) ? value : undefined
}

/** A part of a node that is a list of nodes. */
export function parts(node: SyntaxNode | undefined, name: string): readonly SyntaxNode[] {
  const value = node?.[name]
  return Array.isArray(value) ? value.filter(isNode) : []
}

/** The text of a name or of a literal, as keys of objects are written. */
export function nameOf(node: SyntaxNode | undefined): string | undefined {
  if (node?.type === 'Identifier') return node['name'] as string
  if (node?.type === 'StringLiteral') return node['value'] as string
  return undefined
}

export const lineOfNode = (node: SyntaxNode): number => node.line ?? 1

const WRAPPERS: Readonly<Record<string, string>> = {
  TSAsExpression: 'expression',
  TSSatisfiesExpression: 'expression',
  TSNonNullExpression: 'expression',
  TSTypeAssertion: 'expression',
  AwaitExpression: 'argument',
}

/** The expression without types and `await` around it. */
export function bare(node: SyntaxNode): SyntaxNode {
  const inner = part(node, WRAPPERS[node.type] ?? '')
  return inner === undefined ? node : bare(inner)
}

export const isWrapper = (node: SyntaxNode): boolean => node.type in WRAPPERS

export const isCall = (node: SyntaxNode): boolean => node.type === 'CallExpression' || node.type === 'NewExpression'

export const isMember = (node: SyntaxNode): boolean => node.type === 'MemberExpression'

export const isFunction = (node: SyntaxNode): boolean =>
  /^(?:FunctionDeclaration|FunctionExpression|ArrowFunctionExpression|ObjectMethod|ClassMethod)$/.test(node.type)

/** `subscribe` for `a.b.subscribe(...)` and `subscribe(...)`. */
export function calledName(node: SyntaxNode): string | undefined {
  const callee = part(node, 'callee')
  return callee !== undefined && isMember(callee) ? nameOf(part(callee, 'property')) : nameOf(callee)
}

/** The name of a member: `a.b`, `a['b']`; undefined for `a[b]`. */
export function memberName(node: SyntaxNode): string | undefined {
  const property = part(node, 'property')
  return node['computed'] === true && property?.type !== 'StringLiteral' ? undefined : nameOf(property)
}

/** The value of a key of an object literal. */
export function valueAt(node: SyntaxNode | undefined, key: string): SyntaxNode | undefined {
  const found = parts(node, 'properties').find(
    property => property['computed'] !== true && nameOf(part(property, 'key')) === key,
  )
  return found === undefined ? undefined : found.type === 'ObjectMethod' ? found : part(found, 'value')
}
