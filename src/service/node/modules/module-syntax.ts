/** Reads the syntax of modules with the Babel that jiti brings, and edits their text in place. */
import { createRequire } from 'node:module'

/** The parts of Babel's syntax tree that matter here. */
export interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly [key: string]: unknown
}

export interface Path {
  readonly node: Node
  readonly parent: Node
  readonly parentPath: Path
  readonly scope: {
    readonly bindings: Readonly<Record<string, { readonly kind: string }>>
    getBinding(
      name: string,
    ): { readonly referencePaths: readonly Path[]; readonly constantViolations: readonly Path[] } | undefined
  }
  readonly listKey?: string
  traverse(visitor: Readonly<Record<string, Visit>>): void
  isReferencedIdentifier(): boolean
  stop(): void
  remove(): void
  getFunctionParent(): Path | null
}

export type Visit = (path: Path) => void

/** `name` of an identifier, `value` of a text. */
export const nameOf = (node: unknown): string => String((node as Node)['name'] ?? (node as Node)['value'])

export interface SyntaxOptions {
  readonly isScript?: boolean
  readonly isTyped?: boolean
  /** Removes types. Otherwise no text is made. */
  readonly converts?: boolean
}

const NAME = 'kafka-trial'

/** Shows the program to `visit`, and turns off the plugins that jiti adds, unless types are to be removed. */
export function withSyntax(file: string, source: string, visit: Visit, options: SyntaxOptions): string {
  const { createJiti } = createRequire(import.meta.url)('jiti') as typeof import('jiti')
  const { isScript = false, isTyped = false, converts = false } = options
  const isOff = (plugin: string): boolean =>
    converts ? /^(?:transform-modules-commonjs|import-meta-)/.test(plugin) : plugin !== NAME
  const text = createJiti(file, { fsCache: false }).transform({
    source,
    filename: file,
    ts: isTyped,
    jsx: isTyped && file.endsWith('x'),
    retainLines: true,
    babel: {
      sourceType: isScript ? 'script' : 'module',
      code: converts,
      parserOpts: { allowReturnOutsideFunction: isScript },
      plugins: [() => ({ name: NAME, visitor: { Program: { enter: visit } } })],
      wrapPluginVisitorMethod: (plugin: string, _type: string, method: unknown) =>
        isOff(plugin) ? () => undefined : method,
    },
  })
  const [, failure] = /^exports\.__JITI_ERROR__ = (.*)$/s.exec(text) ?? []
  if (failure === undefined) return text
  const { line, message } = JSON.parse(failure) as { readonly line: number; readonly message: string }
  throw new SyntaxError(`${message.trim()} (${file}:${line})`)
}

/** Places where text is replaced. */
export class Edits {
  private readonly edits: { readonly start: number; readonly end: number; readonly text: string }[] = []

  replace(start: number, end: number, text: string): void {
    this.edits.push({ start, end, text })
  }

  insert(at: number, text: string): void {
    this.replace(at, at, text)
  }

  /** Blank text keeps the lines and columns of what follows. */
  blank(source: string, start: number, end: number): void {
    this.replace(start, end, source.slice(start, end).replace(/[^\n]/g, ' '))
  }

  applied(source: string): string {
    let [text, at] = ['', 0]
    // The order of edits at one place is the order in which they were made.
    for (const edit of this.edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
      text += source.slice(at, edit.start) + edit.text
      at = edit.end
    }
    return text + source.slice(at)
  }
}
