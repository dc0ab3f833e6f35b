/**
 * Lets `trial init` search the source code of a program, in any supported language, for calls, names and constants.
 * Each file is parsed once into the model of syntax.ts. Names are resolved across files by their spelling, without
 * scopes.
 */
import { posix } from 'node:path'
import { withPlainLines } from '../../../formats/read-text.ts'
import type { Project } from '../../project/project.ts'
import { readJsonData, readYamlData } from './data.ts'
import { readGo } from './go.ts'
import { readJava } from './java.ts'
import { readKotlin } from './kotlin.ts'
import { readPython } from './python.ts'
import {
  calleeOf,
  type DeclaredFunction,
  type DeclaredType,
  type Expression,
  partsOf,
  SourceFile,
  stringsAmong,
  type Variable,
} from './syntax.ts'
import { readTypeScript } from './typescript.ts'

const READERS: Readonly<Record<string, (code: string, source: SourceFile) => void>> = {
  '.java': readJava,
  '.kt': readKotlin,
  '.go': readGo,
  '.py': readPython,
  ...Object.fromEntries(['js', 'mjs', 'cjs', 'jsx', 'ts', 'mts', 'cts', 'tsx'].map(one => [`.${one}`, readTypeScript])),
}
const DATA_READERS: typeof READERS = { '.json': readJsonData, '.yml': readYamlData, '.yaml': readYamlData }

export const isSourceFile = (file: string): boolean => posix.extname(file) in READERS

/** Returns the text of a file with normalised line ends. The offsets of a `SourceFile` refer to this text. */
export const plainText = (project: Project, file: string): string => withPlainLines(project.text(file) ?? '')

const parsed = new WeakMap<Project, Map<string, SourceFile>>()

/** Returns the parsed file from a cache. The result is empty for a file in an unsupported language. */
export function sourceOf(project: Project, file: string): SourceFile {
  if (!parsed.has(project)) parsed.set(project, new Map())
  let source = parsed.get(project)!.get(file)
  if (source !== undefined) return source
  parsed.get(project)!.set(file, (source = new SourceFile(file)))
  try {
    const read = READERS[posix.extname(file)] ?? DATA_READERS[posix.extname(file)]
    read?.(plainText(project, file), source)
  } catch (error) {
    // Generated code may nest deeper than the stack allows. What was read until then is still of use.
    if (!(error instanceof RangeError)) throw error
  }
  return source
}

const MAX_STEPS = 6

export class ProgramCode {
  readonly sources: readonly SourceFile[]
  readonly expressions: readonly Expression[]
  /** All calls, including annotations. */
  readonly calls: readonly Expression[]
  readonly types: readonly DeclaredType[]
  readonly functions: readonly DeclaredFunction[]
  readonly variables: readonly Variable[]
  private readonly values = new Map<string, Expression[]>()

  constructor(project: Project, files: readonly string[]) {
    this.sources = files.map(file => sourceOf(project, file))
    this.expressions = this.sources.flatMap(source => source.expressions)
    this.calls = this.expressions.filter(({ is }) => is === 'call')
    this.types = this.sources.flatMap(source => source.types)
    this.functions = this.sources.flatMap(source => source.functions)
    this.variables = this.sources.flatMap(source => source.variables)
    for (const { name, value, isItem } of this.variables) {
      if (value === undefined || isItem) continue
      if (!this.values.has(name)) this.values.set(name, [])
      this.values.get(name)!.push(value)
    }
  }

  callsOf(...names: readonly string[]): readonly Expression[] {
    return this.calls.filter(call => names.includes(calleeOf(call)))
  }

  get strings(): readonly string[] {
    return stringsAmong(this.expressions)
  }

  /** The imported modules. Python's `from a import b` gives `a` and `a.b`. */
  get modules(): readonly string[] {
    const imports = this.sources.flatMap(source => source.imports)
    return imports.flatMap(({ module, names }) => [module, ...names.map(name => `${module}.${name}`)])
  }

  /** The imported modules, followed by all names and strings in the order in which the files have them. */
  get words(): readonly string[] {
    const own = this.sources.flatMap(({ names, expressions }) =>
      [...names, ...expressions.filter(({ is }) => is === 'string').map(({ text, at }) => [text, at] as const)]
        .sort(([, a], [, b]) => a - b || 0)
        .map(([word]) => word),
    )
    return [...this.modules, ...own]
  }

  imports(pattern: RegExp): boolean {
    return this.modules.some(module => pattern.test(module))
  }

  /** Returns whether the code uses one of these names for a variable, member, key, annotation, function or type. */
  mentions(...names: readonly string[]): boolean {
    return (
      this.sources.some(source => names.some(name => source.names.has(name))) ||
      this.functions.some(({ name }) => names.includes(name)) ||
      this.types.some(({ bases }) => bases?.some(name => names.includes(name)))
    )
  }

  /** Returns the values given to the variables, keys and named arguments whose names match the pattern. */
  valuesNamed(pattern: RegExp): readonly Expression[] {
    const ofVariables = this.variables.flatMap(({ name, value }) => (value && pattern.test(name) ? value : []))
    const ofKeys = this.expressions.flatMap(({ named }) => [...named].filter(([name]) => pattern.test(name)))
    return [...new Set([...ofVariables, ...ofKeys.map(([, value]) => value)])]
  }

  /** The calls that split a text at its commas. */
  get commaSplits(): readonly Expression[] {
    return this.callsOf('split', 'Split').filter(({ items }) =>
      items.flatMap(partsOf).some(one => this.constantOf(one)?.includes(',')),
    )
  }

  /** Returns the values that a name such as `Topics.ORDERS` may have, preferring that class and then the same file. */
  valuesOf(expression: Expression): readonly Expression[] {
    const { is, text, of, source } = expression
    // `Topics.ORDERS.value` is the value of an enum constant.
    if (is === 'member' && text === 'value' && of?.is === 'member') return this.valuesOf(of)
    if (is !== 'name' && is !== 'member') return []
    const owner = this.types.find(({ name }) => name === of?.text)
    const member = (owner?.fields ?? owner?.constants)?.find(({ name }) => name === text)
    if (member !== undefined) return member.value === undefined ? [] : [member.value]
    const all = this.values.get(text) ?? []
    const own = all.filter(value => value.source === source)
    return is === 'name' && own.length > 0 ? own : all
  }

  /** Evaluates a literal, a name whose value is a literal, or a concatenation of strings. Otherwise it is undefined. */
  constantOf(expression: Expression | undefined, steps = 0): string | undefined {
    if (expression === undefined || steps > MAX_STEPS) return undefined
    const { is, text, items } = expression
    if (is === 'string' || is === 'number' || is === 'boolean') return text
    if (is === 'operation' && text === '+' && items.every(item => item.is !== 'number')) {
      const parts = items.map(item => this.constantOf(item, steps + 1))
      return parts.includes(undefined) ? undefined : parts.join('')
    }
    for (const value of this.valuesOf(expression).slice(0, MAX_STEPS)) {
      const constant = this.constantOf(value, steps + 2)
      if (constant !== undefined) return constant
    }
    return undefined
  }
}

/** Returns the innermost function that contains an expression. */
export const functionAround = ({ source, at }: Expression): DeclaredFunction | undefined =>
  source.functions.filter(({ from, to }) => from <= at && at < to).sort((a, b) => b.from - a.from)[0]
