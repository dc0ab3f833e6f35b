/**
 * Turns the syntax tree of a Lezer parser into plain nodes, for the Java, Go and Python readers of `trial init`. Lezer
 * parsers recover from errors, so syntax that is newer than a grammar spoils only a small part of the tree.
 */
import type { Parser } from '@lezer/common'
import type { SourceFile } from './syntax.ts'

const PUNCTUATION: ReadonlySet<string> = new Set(['(', ')', '[', ']', '{', '}', ',', ';', '.', ':', '⚠'])

export class TreeNode {
  readonly type: string
  readonly from: number
  readonly to: number
  /** All child nodes except comments. */
  readonly tokens: TreeNode[] = []
  private readonly code: string

  constructor(type: string, from: number, to: number, code: string) {
    this.type = type
    this.from = from
    this.to = to
    this.code = code
  }

  get text(): string {
    return this.code.slice(this.from, this.to)
  }

  /** The child nodes without punctuation. */
  get children(): readonly TreeNode[] {
    return this.tokens.filter(({ type }) => !PUNCTUATION.has(type))
  }

  all(...types: readonly string[]): readonly TreeNode[] {
    return this.tokens.filter(({ type }) => types.includes(type))
  }

  first(...types: readonly string[]): TreeNode | undefined {
    return this.tokens.find(({ type }) => types.includes(type))
  }

  /** Returns the child that follows the first child of this type. */
  after(type: string): TreeNode | undefined {
    const at = this.tokens.findIndex(token => token.type === type)
    return at < 0 ? undefined : this.tokens.slice(at + 1).find(token => !PUNCTUATION.has(token.type))
  }
}

/** Splits a list of nodes at each node of the given type, such as a comma. */
export function splitAt(nodes: readonly TreeNode[], type: string): readonly (readonly TreeNode[])[] {
  const groups: TreeNode[][] = [[]]
  for (const node of nodes)
    if (node.type === type) groups.push([])
    else groups.at(-1)!.push(node)
  return groups.filter(group => group.length > 0)
}

/** Parses the code. It also notes all type names in `source`, including those in places that the readers skip. */
export function treeOf(parser: Parser, code: string, source: SourceFile): TreeNode {
  const open = [new TreeNode('', 0, code.length, code)]
  parser.parse(code).iterate({
    enter({ name, from, to }) {
      if (name.endsWith('Comment')) return false
      if (name === 'TypeName') source.mention(code.slice(from, to), from)
      const node = new TreeNode(name, from, to, code)
      open.at(-1)!.tokens.push(node)
      open.push(node)
      return true
    },
    leave: () => void open.pop(),
  })
  return open[0]!.tokens[0]!
}
