/**
 * Converts an ES module into the body of a generator function, since Node can load each ES module only once. The text
 * keeps its lines, and mostly its columns: imported names become properties of the modules that they come from, so they
 * stay live in cycles, too. TypeScript loses its types first.
 */
import { rewriteDecorators } from './module-decorators.ts'
import { Edits, nameOf, type Node, type Path, type Visit, withSyntax } from './module-syntax.ts'

export interface Converted {
  readonly text: string
  /** Modules that the module imports, in order. */
  readonly requests: readonly string[]
  /** Names that it imports from each of them. */
  readonly names: readonly (readonly string[])[]
  /** Exported names whose values may change after the module has run. */
  readonly changing: readonly string[]
  /** Exported names that come from other modules: the index of the module, and the name there. */
  readonly passed: Readonly<Record<string, readonly [number, string]>>
  /** Indexes of modules whose names it exports, too: `export * from`. */
  readonly stars: readonly number[]
  /** It has `for await` outside of functions. A simple `await` there is a `yield` of the generator. */
  readonly isAsync: boolean
}

/** Names in converted text. */
export const IMPORT = '$trialImport'
export const META = '$trialMeta'
export const EXPORT = '$trialExport'
export const moduleName = (index: number): string => `$trialModule${index}`
const DEFAULT = '$trialDefault'

/** Fields without a value exist only in types, where TypeScript assigns fields instead of defining them. */
const removeBareFields: Visit = program =>
  program.traverse({
    ClassProperty(path) {
      if (path.node['value'] === null) path.remove()
    },
  })

/** @param definesFields `useDefineForClassFields` of tsconfig.json */
export function withoutTypes(file: string, source: string, definesFields: boolean): string {
  const edits = new Edits()
  let prologue = ''
  const visit: Visit = program => {
    prologue = rewriteDecorators(program, source, edits)
    program.stop()
  }
  // Addresses of mail contain the character, too.
  if (/(?:^|[\s(])@\w/.test(source)) withSyntax(file, source, visit, { isTyped: true })
  const text = prologue + edits.applied(source)
  const fix = definesFields ? () => undefined : removeBareFields
  return withSyntax(file, text, fix, { isTyped: true, converts: true })
}

const importsAndMeta = (edits: Edits): Readonly<Record<string, Visit>> => ({
  Import: ({ node }) => edits.replace(node.start, node.end, IMPORT),
  MetaProperty({ node }) {
    if ((node['meta'] as Node)['name'] === 'import') edits.replace(node.start, node.end, META)
  },
  Identifier(path) {
    const { node, parent, scope } = path
    if (node['name'] !== 'eval' || !path.isReferencedIdentifier() || scope.getBinding('eval') !== undefined) return
    const [code] = parent.type === 'CallExpression' && parent['callee'] === node ? (parent['arguments'] as Node[]) : []
    if (code === undefined || code.type === 'SpreadElement')
      return edits.replace(node.start, node.end, `${parent['shorthand'] === true ? 'eval:' : ''}${IMPORT}.eval`)
    // A direct call must stay one, because its code sees the variables around it.
    edits.insert(code.start, `${IMPORT}.code((`)
    edits.insert(code.end, '))')
  },
})

/** Whether a script may contain `import()`, or `eval`, whose code may. */
export const needsConversion = (source: string): boolean =>
  /\bimport\s*(?:\(|\/[*/])|(?<![.$'"`-])\beval\s*(?:[(),;?}\]]|$)/m.test(source)

/** CommonJS can only contain `import()` and `eval`. */
export function convertScript(file: string, source: string): string {
  const edits = new Edits()
  const visit: Visit = path => {
    path.traverse(importsAndMeta(edits))
    path.stop()
  }
  withSyntax(file, source, visit, { isScript: true })
  return edits.applied(source)
}

export function convertModule(file: string, source: string): Converted {
  const module = new Conversion(source)
  withSyntax(file, source, path => module.convert(path), {})
  return module.converted()
}

const property = (name: string): string => (/^[A-Za-z_$][\w$]*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`)

class Conversion {
  private readonly source: string
  private readonly edits = new Edits()
  private readonly requests: string[] = []
  private readonly names: Set<string>[] = []
  private readonly stars: number[] = []
  /** Exported name -> expression. */
  private readonly exported = new Map<string, string>()
  /** Imported names, as they are called here. `name` is undefined for `import * as`. */
  private readonly imported = new Map<string, { readonly index: number; readonly name: string | undefined }>()
  private readonly changing: string[] = []
  private readonly passed: Record<string, readonly [number, string]> = {}
  private prologue = ''
  private isAsync = false

  constructor(source: string) {
    this.source = source
  }

  convert(program: Path): void {
    const body = program.node['body'] as readonly Node[]
    for (const node of body) if (node.type === 'ImportDeclaration') this.importFrom(node)
    const { edits } = this
    // Edits at one place are applied in the order in which they are made: the inner expression ends first.
    program.traverse({
      ...importsAndMeta(edits),
      ForOfStatement: path => {
        if (path.node['await'] === true && path.getFunctionParent() === null) this.isAsync = true
      },
    })
    if (!this.isAsync)
      program.traverse({
        AwaitExpression(path) {
          const { start, end } = path.node
          if (path.getFunctionParent() !== null) return
          edits.replace(start, start + 'await'.length, `${beginsStatement(path.parentPath, start) ? ';' : ''}(yield`)
          edits.insert(end, ')')
        },
      })
    for (const node of body) this.exportFrom(node)
    for (const [name, { index, name: there }] of this.imported)
      for (const reference of program.scope.getBinding(name)?.referencePaths ?? [])
        this.refer(reference, this.of(index, there))
    for (const [name, expression] of this.exported) {
      const assigned = program.scope.getBinding(expression)?.constantViolations ?? []
      // The module itself assigns before others see the value.
      if (assigned.some(path => path.getFunctionParent() !== null)) this.changing.push(name)
    }
    program.stop()
  }

  converted(): Converted {
    const getters = [...this.exported].map(([name, expression]) => `${JSON.stringify(name)}:()=>${expression}`)
    const text = this.edits.applied(this.source).replace(/^#!/, '//')
    // Modules in CommonJS give their exports when they have run.
    const modules = this.requests.map((_, index) => moduleName(index))
    const begin = modules.length === 0 ? 'yield' : `[${modules.join(',')}]=yield`
    return {
      text: `"use strict";${EXPORT}({${getters.join(',')}});${this.prologue}${begin};${text}`,
      requests: this.requests,
      names: this.names.map(names => [...names]),
      changing: this.changing,
      passed: this.passed,
      stars: this.stars,
      isAsync: this.isAsync,
    }
  }

  private request({ source }: Node): number {
    const name = nameOf(source)
    const known = this.requests.indexOf(name)
    if (known >= 0) return known
    this.names.push(new Set())
    return this.requests.push(name) - 1
  }

  /** The expression for a name of another module. */
  private of(index: number, name: string | undefined): string {
    if (name === undefined) return moduleName(index)
    this.names[index]!.add(name)
    return `${moduleName(index)}${property(name)}`
  }

  private blank({ start, end }: Node): void {
    this.edits.replace(start, start + 1, ';')
    this.edits.blank(this.source, start + 1, end)
  }

  private importFrom(node: Node): void {
    const index = this.request(node)
    for (const specifier of node['specifiers'] as readonly Node[]) {
      const isWhole = specifier.type === 'ImportNamespaceSpecifier'
      const name = specifier.type === 'ImportSpecifier' ? nameOf(specifier['imported']) : 'default'
      if (!isWhole) this.names[index]!.add(name)
      this.imported.set(nameOf(specifier['local']), { index, name: isWhole ? undefined : name })
    }
    this.blank(node)
  }

  private exportFrom(node: Node): void {
    if (node.type === 'ExportAllDeclaration') {
      this.stars.push(this.request(node))
      this.blank(node)
    } else if (node.type === 'ExportDefaultDeclaration') this.exportDefault(node)
    else if (node.type === 'ExportNamedDeclaration') this.exportNames(node)
  }

  private exportNames(node: Node): void {
    const declaration = node['declaration'] as Node | null | undefined
    if (declaration) {
      for (const name of declaredNames(declaration)) this.exported.set(name, name)
      this.edits.blank(this.source, node.start, declaration.start)
      return
    }
    const index = node['source'] ? this.request(node) : undefined
    for (const specifier of node['specifiers'] as readonly Node[]) {
      const local = specifier.type === 'ExportNamespaceSpecifier' ? undefined : nameOf(specifier['local'])
      const from = index === undefined ? this.imported.get(local!) : { index, name: local }
      const name = nameOf(specifier['exported'])
      this.exported.set(name, from === undefined ? local! : this.of(from.index, from.name))
      if (from?.name !== undefined) this.passed[name] = [from.index, from.name]
    }
    this.blank(node)
  }

  private exportDefault(node: Node): void {
    const { edits, source } = this
    const declaration = node['declaration'] as Node
    const { id, type } = declaration
    const isDeclared = type === 'FunctionDeclaration' || type === 'ClassDeclaration'
    this.exported.set('default', isDeclared && id ? nameOf(id) : DEFAULT)
    if (isDeclared && id) return edits.blank(source, node.start, declaration.start)
    if (type === 'FunctionDeclaration') {
      // It is hoisted, so it must stay a declaration.
      edits.blank(source, node.start, declaration.start)
      const [head] = /^(?:async\s+)?function\s*\*?/.exec(source.slice(declaration.start))!
      edits.insert(declaration.start + head.length, ` ${DEFAULT}`)
      this.prologue += `Object.defineProperty(${DEFAULT},"name",{value:"default"});`
      return
    }
    // A property gives functions and classes the name "default", as `export default` does.
    const [keywords] = /^export(?:\s|\/\*.*?\*\/)*default/s.exec(source.slice(node.start))!
    edits.replace(node.start, node.start + keywords.length, `const ${DEFAULT}={default:`)
    edits.insert(source[node.end - 1] === ';' ? node.end - 1 : node.end, '}.default;')
  }

  private refer({ node, parent, parentPath }: Path, expression: string): void {
    const { edits } = this
    if (parent.type === 'ExportSpecifier') return
    if (parent.type === 'ObjectProperty' && parent['shorthand'] === true)
      return edits.insert(node.end, `: ${expression}`)
    const isCalled =
      (parent.type === 'CallExpression' || parent.type === 'OptionalCallExpression') && parent['callee'] === node
    const isTag = parent.type === 'TaggedTemplateExpression' && parent['tag'] === node
    if (!isCalled && !isTag) return edits.replace(node.start, node.end, expression)
    // The function must not get the module as `this`.
    edits.replace(node.start, node.end, `${beginsStatement(parentPath, node.start) ? ';' : ''}(0, ${expression})`)
  }
}

/** Without a semicolon, a parenthesis would continue the statement before. */
function beginsStatement(path: Path, start: number): boolean {
  let statement = path
  while (!statement.node.type.endsWith('Statement') && statement.node.start === start) statement = statement.parentPath
  return (
    statement.node.type === 'ExpressionStatement' &&
    statement.node.start === start &&
    (statement.listKey === 'body' || statement.listKey === 'consequent')
  )
}

/** Names that a declaration makes, those in patterns too. */
function declaredNames(node: Node | null): string[] {
  if (node === null) return []
  const each = (nodes: unknown): string[] => (nodes as readonly (Node | null)[]).flatMap(declaredNames)
  switch (node.type) {
    case 'Identifier':
      return [nameOf(node)]
    case 'VariableDeclaration':
      return each(node['declarations'])
    case 'ObjectPattern':
      return each(node['properties'])
    case 'ArrayPattern':
      return each(node['elements'])
    case 'ObjectProperty':
      return declaredNames(node['value'] as Node)
    case 'AssignmentPattern':
      return declaredNames(node['left'] as Node)
    case 'RestElement':
      return declaredNames(node['argument'] as Node)
    default:
      return declaredNames(node['id'] as Node)
  }
}
