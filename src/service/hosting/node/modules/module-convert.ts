/**
 * Converts an ES module of a service into a function body, because Node evaluates an ES module only once, and each
 * restart of the service must run it again. The result is either a generator that module-graph.ts links, or CommonJS
 * like that of `tsc`. Line numbers are kept. Imported names become property reads, so they stay live in cycles. (The
 * module runner transform of oxc does not fit: it awaits each import, so `require` could not load its result.)
 */
import { declaredNames, hoistedNames, walkScopes } from './module-scopes.ts'
import { Edits, isFunction, nameOf, type Node, type NodeOf, parse, type Shifts } from './module-syntax.ts'

export interface Edited {
  /** This code goes before the text, on its first line. */
  readonly prologue: string
  readonly text: string
  readonly shifts: Shifts
}

export interface Converted extends Edited {
  /** The text is CommonJS, which finds `CompiledModule` under the name `COMPILED`. */
  readonly isCompiled: boolean
  /** The specifiers of the imported modules, in order. */
  readonly requests: readonly string[]
  /** The names imported from each module in `requests`. */
  readonly names: readonly (readonly string[])[]
  /** Exported names whose values may change after the module has run. */
  readonly changing: readonly string[]
  /** For each re-exported name, the index of its module in `requests` and its name in that module. */
  readonly passed: Readonly<Record<string, readonly [number, string]>>
  /** The indexes in `requests` of the modules named by `export * from`. */
  readonly stars: readonly number[]
  /** The module has a top-level `for await`. Otherwise each top-level `await` becomes a `yield`. */
  readonly isAsync: boolean
}

/** Converted code uses these identifiers. */
export const IMPORT = '$trialImport'
export const META = '$trialMeta'
export const EXPORT = '$trialExport'
export const COMPILED = '$trialCompiled'
export const moduleName = (index: number): string => `$trialModule${index}`
const DEFAULT = '$trialDefault'

const MAY_IMPORT = /\bimport\s*(?:\(|\/[*/])/
const MAY_EVAL = /(?<![.$'"`-])\beval\s*(?:[(),;?}\]]|$)/m

/** Tells whether a script may contain `import()`, or an `eval` whose code may contain it. */
export const needsConversion = (source: string): boolean => MAY_IMPORT.test(source) || MAY_EVAL.test(source)

export function convertScript(file: string, source: string): Edited {
  const edits = new Edits(source)
  const parsed = parse(file, source, { lang: 'js', sourceType: 'commonjs' })
  for (const { start } of parsed.module.dynamicImports) edits.replace(start, start + 'import'.length, IMPORT)
  // Only `eval` needs the syntax tree, which is the slow part of parsing.
  if (MAY_EVAL.test(source))
    walkScopes(parsed.program, new Set(['eval']), { reference: (node, above) => convertEval(edits, node, above) })
  return { prologue: '', ...edits.applied() }
}

/** Returns the names that a script would add to the global object. */
export function globalsDeclaredIn(file: string, source: string): string[] {
  const { program } = parse(file, source, { lang: 'js', sourceType: 'commonjs' })
  const functions = program.body.filter(isFunction).flatMap(declaredNames)
  return [...new Set([...hoistedNames(program), ...functions])]
}

function convertEval(edits: Edits, node: Node, above: readonly Node[]): void {
  const parent = above.at(-1)!
  if (Reflect.get(parent, 'id') === node) return
  const [code] = parent.type === 'CallExpression' && parent.callee === node ? parent.arguments : []
  if (code === undefined || code.type === 'SpreadElement')
    return edits.replace(node.start, node.end, `${isShorthand(parent) ? 'eval:' : ''}${IMPORT}.eval`)
  // A direct `eval` must stay direct, because its code sees the variables around it.
  edits.insert(code.start, `${IMPORT}.code((`)
  edits.insert(code.end, '))')
}

/** With `compiles`, the result is CommonJS unless the module uses `import.meta` or top-level `await`. */
export const convertModule = (file: string, source: string, compiles = false): Converted =>
  new Conversion(file, source, compiles).converted()

const property = (name: string): string => (/^[A-Za-z_$][\w$]*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`)

const isShorthand = (node: Node): boolean => node.type === 'Property' && node.shorthand

/** `name` is undefined for `import * as`. */
interface Imported {
  readonly index: number
  readonly name: string | undefined
}

class Conversion {
  private readonly source: string
  private readonly edits: Edits
  private readonly requests: string[] = []
  private readonly names: Set<string>[] = []
  private readonly stars: number[] = []
  /** Maps each exported name to the expression that gives its value. */
  private readonly exported = new Map<string, string>()
  /** Maps the local name of each import to its origin. */
  private readonly imported = new Map<string, Imported>()
  /** Names assigned inside functions. Top-level assignments are over before importers see the value. */
  private readonly assigned = new Set<string>()
  private readonly passed: Record<string, readonly [number, string]> = {}
  private readonly isCompiled: boolean
  private prologue = ''
  private isAsync = false

  constructor(file: string, source: string, compiles: boolean) {
    this.source = source
    this.edits = new Edits(source)
    const { program } = parse(file, source, { lang: 'js', sourceType: 'module' })
    for (const node of program.body) {
      const index = 'source' in node && node.source ? this.request(node.source) : undefined
      if (node.type === 'ImportDeclaration') for (const one of node.specifiers) this.noteImport(one, index!)
    }
    const references: (() => void)[] = []
    const found = new SpecialSyntax(this.edits, this.assigned)
    walkScopes(program, new Set([...this.imported.keys(), 'eval']), {
      enter: (node, above) => found.note(node, above),
      reference: (node, above) =>
        node.name === 'eval' ? convertEval(this.edits, node, above) : references.push(this.referring(node, above)),
    })
    this.isAsync = found.hasForAwait
    this.isCompiled = compiles && !found.needsModule
    found.convert(this.isCompiled)
    for (const refer of references) refer()
    for (const node of program.body) this.convertStatement(node)
  }

  converted(): Converted {
    const { exported, isCompiled, requests, passed, stars, isAsync } = this
    const getters = [...exported].map(([name, expression]) => `${JSON.stringify(name)}:()=>${expression}`).join(',')
    // The imports arrive through `yield`, because a CommonJS module has exports only after it has run.
    const modules = requests.map((_, index) => moduleName(index))
    const begin = isCompiled ? '' : modules.length === 0 ? 'yield;' : `[${modules.join(',')}]=yield;`
    return {
      ...this.edits.applied(),
      prologue: `"use strict";${isCompiled ? `${COMPILED}.export` : EXPORT}({${getters}});${this.prologue}${begin}`,
      names: this.names.map(names => [...names]),
      changing: [...exported].filter(([, expression]) => this.assigned.has(expression)).map(([name]) => name),
      isCompiled,
      requests,
      passed,
      stars,
      isAsync,
    }
  }

  private request(source: Node): number {
    const known = this.requests.indexOf(nameOf(source))
    if (known >= 0) return known
    this.names.push(new Set())
    return this.requests.push(nameOf(source)) - 1
  }

  private noteImport(specifier: NodeOf<'ImportDeclaration'>['specifiers'][number], index: number): void {
    const { type, local } = specifier
    const name = type === 'ImportSpecifier' ? nameOf(specifier.imported) : 'default'
    if (type !== 'ImportNamespaceSpecifier') this.names[index]!.add(name)
    this.imported.set(local.name, { index, name: type === 'ImportNamespaceSpecifier' ? undefined : name })
  }

  /** Returns the expression that reads an imported name. */
  private of({ index, name }: Imported): string {
    const module = moduleName(index)
    if (name === undefined) return this.isCompiled ? `${module}Whole` : module
    this.names[index]!.add(name)
    return `${module}${this.isCompiled && name === 'default' ? 'Default' : ''}${property(name)}`
  }

  private convertStatement(node: Node): void {
    if (node.type === 'ImportDeclaration') this.load(node)
    else if (node.type === 'ExportDefaultDeclaration') this.exportDefault(node)
    else if (node.type === 'ExportNamedDeclaration') this.exportNames(node)
    else if (node.type === 'ExportAllDeclaration') {
      const index = this.request(node.source)
      if (node.exported === null) this.stars.push(index)
      else this.exported.set(nameOf(node.exported), this.of({ index, name: undefined }))
      this.load(node)
    }
  }

  /** Replaces the declaration. CommonJS requires the module at that very place, so earlier code runs first. */
  private load(node: NodeOf<'ImportDeclaration' | 'ExportNamedDeclaration' | 'ExportAllDeclaration'>): void {
    if (!this.isCompiled || node.source === null) return this.edits.replace(node.start, node.end, ';')
    const module = moduleName(this.request(node.source))
    const isAll = node.type === 'ExportAllDeclaration'
    const isWhole = isAll ? node.exported : node.specifiers.some(({ type }) => type === 'ImportNamespaceSpecifier')
    const statements = [
      `;var ${module}=${COMPILED}.require(${JSON.stringify(node.source.value)})`,
      `,${module}Default=${COMPILED}.withDefault(${module})`,
      isWhole ? `,${module}Whole=${COMPILED}.whole(${module});` : ';',
      isAll && !isWhole ? `${COMPILED}.exportAll(${module});` : '',
    ]
    this.edits.replace(node.start, node.end, statements.join(''))
  }

  private exportNames(node: NodeOf<'ExportNamedDeclaration'>): void {
    const { declaration, source, specifiers } = node
    if (declaration) {
      for (const name of declaredNames(declaration)) this.exported.set(name, name)
      return this.edits.replace(node.start, declaration.start, '')
    }
    for (const specifier of specifiers) {
      const local = nameOf(specifier.local)
      const name = nameOf(specifier.exported)
      const from = source === null ? this.imported.get(local) : { index: this.request(source), name: local }
      this.exported.set(name, from === undefined ? local : this.of(from))
      if (from?.name !== undefined) this.passed[name] = [from.index, from.name]
    }
    this.load(node)
  }

  private exportDefault({ declaration, start, end }: NodeOf<'ExportDefaultDeclaration'>): void {
    const { edits, source } = this
    const { type } = declaration
    const id = type === 'FunctionDeclaration' || type === 'ClassDeclaration' ? declaration.id : null
    this.exported.set('default', id?.name ?? DEFAULT)
    if (id) return edits.replace(start, declaration.start, '')
    if (type === 'FunctionDeclaration') {
      // A function declaration is hoisted, so it must stay a declaration.
      edits.replace(start, declaration.start, '')
      const [head] = /^(?:async\s+)?function\s*\*?/.exec(source.slice(declaration.start))!
      edits.insert(declaration.start + head.length, ` ${DEFAULT}`)
      this.prologue += `Object.defineProperty(${DEFAULT},"name",{value:"default"});`
      return
    }
    // A property gives functions and classes the name "default", as `export default` does.
    edits.replace(start, declaration.start, `const ${DEFAULT}={default:`)
    edits.insert(source[end - 1] === ';' ? end - 1 : end, '}.default;')
  }

  /** Defers the rewriting of a reference, because the output format is known only after the whole walk. */
  private referring(node: NodeOf<'Identifier'>, above: readonly Node[]): () => void {
    const parent = above.at(-1)!
    const isCalled =
      (parent.type === 'CallExpression' && parent.callee === node) ||
      (parent.type === 'TaggedTemplateExpression' && parent.tag === node)
    const guard = isCalled ? guardOf(node, above) : ''
    return () => {
      const expression = this.of(this.imported.get(node.name)!)
      const key = isShorthand(parent) ? `${node.name}: ` : ''
      // The function must not get the module as `this`.
      this.edits.replace(node.start, node.end, isCalled ? `${guard}(0, ${expression})` : key + expression)
    }
  }
}

/** Finds and rewrites `import()`, `import.meta` and top-level `await`. */
class SpecialSyntax {
  hasForAwait = false
  private hasMeta = false
  private readonly awaits: (readonly [Node, string])[] = []
  private readonly imports: Node[] = []
  private readonly edits: Edits
  private readonly assigned: Set<string>

  constructor(edits: Edits, assigned: Set<string>) {
    this.edits = edits
    this.assigned = assigned
  }

  get needsModule(): boolean {
    return this.hasMeta || this.hasForAwait || this.awaits.length > 0
  }

  note(node: Node, above: readonly Node[]): void {
    if (node.type === 'ImportExpression') this.imports.push(node)
    else if (node.type === 'MetaProperty' && node.meta.name === 'import') {
      this.hasMeta = true
      this.edits.replace(node.start, node.end, META)
    } else if (node.type === 'AwaitExpression') {
      if (!above.some(isFunction)) this.awaits.push([node, guardOf(node, above)])
    } else if (node.type === 'ForOfStatement' && node.await && !above.some(isFunction)) this.hasForAwait = true
    else if (node.type === 'AssignmentExpression' || node.type === 'UpdateExpression') {
      const names = declaredNames(node.type === 'UpdateExpression' ? node.argument : node.left)
      if (names.length > 0 && above.some(isDeferred)) for (const name of names) this.assigned.add(name)
    }
  }

  convert(isCompiled: boolean): void {
    const { edits } = this
    for (const { start } of this.imports)
      edits.replace(start, start + 'import'.length, isCompiled ? `${COMPILED}.import` : IMPORT)
    for (const [{ start, end }, guard] of this.hasForAwait ? [] : this.awaits) {
      edits.replace(start, start + 'await'.length, `${guard}(yield(`)
      edits.insert(end, '))')
    }
  }
}

const isDeferred = (node: Node): boolean => isFunction(node) || node.type === 'PropertyDefinition'

/** Without a semicolon, a parenthesis at the start of a statement would continue the statement before. */
function guardOf({ start }: Node, above: readonly Node[]): string {
  const index = above.findLastIndex(node => node.type === 'ExpressionStatement' && node.start === start)
  return index > 0 && /^(?:Program|BlockStatement|StaticBlock|SwitchCase)$/.test(above[index - 1]!.type) ? ';' : ''
}
