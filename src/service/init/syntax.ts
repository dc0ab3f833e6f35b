/** Syntax trees of JavaScript and TypeScript, from the parser inside jiti, which also loads config files. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Jiti } from 'jiti'
import { PACKAGE } from '../../base/package-folder.ts'

/** A node as Babel describes it. */
export interface SyntaxNode {
  readonly type: string
  readonly loc?: { readonly start: { readonly line: number } }
  readonly [part: string]: unknown
}

export interface SyntaxTree {
  readonly root: SyntaxNode
  /** All nodes, in the order of the text. */
  readonly nodes: readonly SyntaxNode[]
  readonly parents: ReadonlyMap<SyntaxNode, SyntaxNode>
}

let jiti: Jiti | undefined

/** What the parser returned last: Babel keeps plugins, so all texts share one. */
let parsed: SyntaxNode | undefined

const takeTree = () => ({
  name: 'take-tree',
  parserOverride(text: string, options: unknown, parse: (text: string, options: unknown) => SyntaxNode): never {
    parsed = part(parse(text, options), 'program')
    // Only the tree is needed: this ends the conversion, and jiti returns the error as code.
    throw new Error('parsed')
  },
  visitor: {},
})

/** @returns undefined for text with errors */
export function parseSource(text: string, file: string): SyntaxTree | undefined {
  jiti ??= (createRequire(import.meta.url)('jiti') as typeof import('jiti')).createJiti(join(PACKAGE, 'package.json'))
  parsed = undefined
  try {
    jiti.transform({
      source: text.replace(/^#!.*/, ''),
      filename: file,
      ts: /\.[cm]?tsx?$/.test(file),
      jsx: !/\.[cm]?ts$/.test(file),
      babel: { plugins: [takeTree] },
    })
  } catch {
    return undefined
  }
  return parsed === undefined ? undefined : treeOf(parsed)
}

function treeOf(root: SyntaxNode): SyntaxTree {
  const nodes: SyntaxNode[] = []
  const parents = new Map<SyntaxNode, SyntaxNode>()
  const visit = (node: SyntaxNode): void => {
    nodes.push(node)
    for (const [part, value] of Object.entries(node)) {
      if (part === 'loc' || /comments$/i.test(part)) continue
      for (const inner of Array.isArray(value) ? value : [value]) {
        if (!isNode(inner)) continue
        parents.set(inner, node)
        visit(inner)
      }
    }
  }
  visit(root)
  return { root, nodes, parents }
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
  if (node?.type === 'PrivateName') return nameOf(part(node, 'id'))
  return undefined
}

export const lineOfNode = (node: SyntaxNode): number => node.loc?.start.line ?? 1

const WRAPPERS: Readonly<Record<string, string>> = {
  TSAsExpression: 'expression',
  TSSatisfiesExpression: 'expression',
  TSNonNullExpression: 'expression',
  TSTypeAssertion: 'expression',
  ParenthesizedExpression: 'expression',
  AwaitExpression: 'argument',
}

/** The expression without types and `await` around it. */
export function bare(node: SyntaxNode): SyntaxNode {
  const inner = part(node, WRAPPERS[node.type] ?? '')
  return inner === undefined ? node : bare(inner)
}

export const isWrapper = (node: SyntaxNode): boolean => node.type in WRAPPERS

export const isCall = (node: SyntaxNode): boolean =>
  node.type === 'CallExpression' || node.type === 'OptionalCallExpression' || node.type === 'NewExpression'

export const isMember = (node: SyntaxNode): boolean =>
  node.type === 'MemberExpression' || node.type === 'OptionalMemberExpression'

export const isFunction = (node: SyntaxNode): boolean =>
  /^(?:FunctionDeclaration|FunctionExpression|ArrowFunctionExpression|ObjectMethod|ClassMethod|ClassPrivateMethod)$/.test(
    node.type,
  )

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
