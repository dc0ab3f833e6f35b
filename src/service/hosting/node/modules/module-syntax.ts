/** Gives the module loader its syntax tools: parsing with oxc, walking trees, and edits that keep line numbers. */
import type * as Oxc from 'oxc-parser'
import { oxcPackages } from './oxc-packages.ts'

const oxc = (): typeof Oxc => oxcPackages()['oxc-parser']

export type Node = Oxc.Node
export type NodeOf<T extends string> = Node & { readonly type: T }

export function parse(file: string, source: string, options: Oxc.ParserOptions = {}): Oxc.ParseResult {
  const result = oxc().parseSync(file, source, options)
  throwFirst(result.errors, file, source)
  return result
}

/** Parses despite syntax errors, for questions about files that may never run. */
export const parseLeniently = (file: string, source: string, options?: Oxc.ParserOptions): Oxc.Program =>
  oxc().parseSync(file, source, options).program

interface Diagnostic {
  readonly severity: string
  readonly message: string
  readonly labels: readonly { readonly start: number }[]
}

export function throwFirst(diagnostics: readonly Diagnostic[], file: string, source: string): void {
  const error = diagnostics.find(({ severity }) => severity === 'Error')
  if (error === undefined) return
  throw new SyntaxError(`${error.message} (${file}:${lineAt(source, error.labels[0]?.start ?? 0)})`)
}

export const lineAt = (source: string, offset: number): number => source.slice(0, offset).split('\n').length

export function eachChild(node: Node, visit: (child: Node, key: string) => void): void {
  for (const key of oxc().visitorKeys[node.type] ?? []) {
    const value = Reflect.get(node, key) as Node | readonly (Node | null)[] | null | undefined
    if (Array.isArray(value)) {
      for (const child of value as readonly (Node | null)[]) if (child !== null) visit(child, key)
    } else if (value) visit(value as Node, key)
  }
}

export const isFunction = ({ type }: Node): boolean =>
  type === 'FunctionDeclaration' || type === 'FunctionExpression' || type === 'ArrowFunctionExpression'

/** Returns the name of an identifier, or the value of a literal. */
export const nameOf = (node: Node): string => String(Reflect.get(node, 'name') ?? Reflect.get(node, 'value'))

/** A flat, ascending list of pairs: an offset in the edited text, then the same place in the original. */
export type Shifts = readonly number[]

export function offsetBeforeEdits(shifts: Shifts, offset: number): number {
  let index = 0
  while (index < shifts.length && shifts[index]! <= offset) index += 2
  const original = index === 0 ? offset : shifts[index - 1]! + offset - shifts[index - 2]!
  // An offset inside a longer replacement must not map past the text that was replaced.
  return Math.min(original, shifts[index + 1] ?? Infinity)
}

/** Collects replacements in a text. All lines keep their numbers. */
export class Edits {
  private readonly source: string
  private readonly edits: { readonly start: number; readonly end: number; readonly text: string }[] = []

  constructor(source: string) {
    this.source = source
  }

  /** Pads a shorter replacement with spaces, so that the following columns are kept too. */
  replace(start: number, end: number, text: string): void {
    const blank = this.source.slice(start, end).replace(/[^\n]/g, ' ')
    const covered = Math.min(text.length, blank.includes('\n') ? blank.indexOf('\n') : blank.length)
    this.edits.push({ start, end, text: text + blank.slice(covered) })
  }

  insert(at: number, text: string): void {
    this.replace(at, at, text)
  }

  applied(): { readonly text: string; readonly shifts: Shifts } {
    const shifts: number[] = []
    let text = ''
    let at = 0
    // Insertions at one place stay in the order in which they were made.
    for (const edit of this.edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
      text += this.source.slice(at, edit.start) + edit.text
      at = edit.end
      if (edit.text.length !== edit.end - edit.start) shifts.push(text.length, at)
    }
    return { text: text + this.source.slice(at), shifts }
  }
}
