/** Parses a source file, walks its tree, and puts text around its nodes. */
import { type Comment, type Node, parseSync, type Program, visitorKeys } from 'oxc-parser'

/** Replaces the text from `start` to `end`. Several edits at one position nest by `width`, the length of their node. */
export interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
  readonly closes?: true
  readonly width: number
}

export class Source {
  /** From the root of the repository, with slashes. */
  readonly path: string
  readonly text: string
  readonly program: Program
  readonly comments: readonly Comment[]
  /** All nodes, each before its children. */
  readonly nodes: Node[] = []
  private readonly parents = new Map<Node, Node>()
  private readonly lineStarts: readonly number[]

  constructor(path: string, text: string) {
    const { program, comments, errors } = parseSync(path, text, { preserveParens: true })
    if (errors.length > 0) throw new SyntaxError(`${path}: ${errors[0]!.message}`)
    this.path = path
    this.text = text
    this.program = program
    this.comments = comments
    this.lineStarts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
    this.add(program)
  }

  parentOf(node: Node): Node | undefined {
    return this.parents.get(node)
  }

  /** The node and those around it, the innermost first. */
  outwards(node: Node): Node[] {
    const found: Node[] = []
    for (let at: Node | undefined = node; at !== undefined; at = this.parents.get(at)) found.push(at)
    return found
  }

  /** From 1. */
  lineAt(position: number): number {
    return this.lineStarts.findLastIndex(start => start <= position) + 1
  }

  textOf({ start, end }: Node): string {
    return this.text.slice(start, end)
  }

  /** The text on one line, without comments, and cut after `length` characters. */
  excerpt(node: Node, length = 110): string {
    const text = this.textOf(node)
      .replaceAll(/(^|\s)\/\/ .*/g, '')
      .replaceAll(/\s+/g, ' ')
    return text.length > length ? `${text.slice(0, length)}…` : text
  }

  /** The name of the innermost named function around the node. */
  functionAround(node: Node): string {
    const names = this.outwards(node).map(outer => (isFunction(outer) ? this.nameOf(outer) : undefined))
    return names.find(name => name !== undefined) ?? ''
  }

  /** The name of a function, or of the method, property or variable that holds it. */
  nameOf(node: Node): string | undefined {
    const holder = node.type === 'FunctionDeclaration' ? node : this.parents.get(node)!
    const name = 'key' in holder ? holder.key : 'id' in holder && !isFunctionValue(holder) ? holder.id : undefined
    return name?.type === 'Identifier' ? name.name : undefined
  }

  /** Of equally wide edits at one position, the first lies outside. */
  edited(edits: readonly Edit[]): string {
    const ordered = edits
      .map((edit, order) => ({ ...edit, order }))
      .sort(
        (a, b) =>
          a.start - b.start ||
          Number(b.closes === true) - Number(a.closes === true) ||
          (b.width - a.width || a.order - b.order) * (a.closes === true ? -1 : 1),
      )
    let result = ''
    let done = 0
    for (const { start, end, text } of ordered) {
      result += this.text.slice(done, start) + text
      done = end
    }
    return result + this.text.slice(done)
  }

  private add(node: Node): void {
    this.nodes.push(node)
    for (const child of childrenOf(node)) {
      this.parents.set(child, node)
      this.add(child)
    }
  }
}

function childrenOf(node: Node): Node[] {
  const fields = node as unknown as Record<string, Node | readonly (Node | null)[] | null | undefined>
  return (visitorKeys[node.type] ?? []).flatMap(key => fields[key] ?? []).filter(child => child !== null)
}

/** The node and all below it, but nothing below those for which `stopsAt` holds. */
export function below(node: Node, stopsAt: (node: Node) => boolean = () => false): Node[] {
  return [node, ...(stopsAt(node) ? [] : childrenOf(node).flatMap(child => below(child, stopsAt)))]
}

const isFunctionValue = ({ type }: Node): boolean => type === 'FunctionExpression' || type === 'ArrowFunctionExpression'

export const isFunction = (node: Node): boolean => node.type === 'FunctionDeclaration' || isFunctionValue(node)

/** Without parentheses, `!` of TypeScript, `yield*`, `void` and the wrapper of `?.`. */
export function bare(node: Node): Node {
  if (node.type === 'ParenthesizedExpression' || node.type === 'ChainExpression') return bare(node.expression)
  if (node.type === 'TSNonNullExpression') return bare(node.expression)
  if (node.type === 'YieldExpression' && node.delegate && node.argument !== null) return bare(node.argument)
  return node.type === 'UnaryExpression' && node.operator === 'void' ? bare(node.argument) : node
}

/** The last name in `a.b.c` or in `a.b.c()`. */
export function lastName(given: Node): string | undefined {
  const node = bare(given)
  if (node.type === 'CallExpression' || node.type === 'NewExpression') return lastName(node.callee)
  if (node.type === 'MemberExpression') return node.computed ? undefined : lastName(node.property)
  return node.type === 'Identifier' ? node.name : undefined
}

export function around({ start, end }: Pick<Node, 'start' | 'end'>, before: string, after: string): Edit[] {
  const width = end - start
  return [
    { start, end: start, text: before, width },
    { start: end, end, text: after, closes: true, width },
  ]
}

/** Replaces what stands between two nodes, such as an operator. */
export function between(left: Node, right: Node, text: string): Edit {
  return { start: left.end, end: right.start, text, width: 0 }
}
