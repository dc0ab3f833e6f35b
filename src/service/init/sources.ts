/** The modules of a project: their syntax trees, what they import, and what they export. */
import { posix } from 'node:path'
import { isNode, nameOf, part, parseSource, parts, type SyntaxNode, type SyntaxTree } from './syntax.ts'
import { lineOfNode } from './syntax.ts'
import { nearestFolder, packagesOf } from './packages.ts'
import { type Place, type Project, projectBelow, readJson } from './project.ts'
import { pathAliases } from './typescript-project.ts'

/** A piece of code, and the module that holds it. */
export interface Code {
  readonly file: string
  readonly node: SyntaxNode
}

export const placeOf = ({ file, node }: Code): Place => ({ file, line: lineOfNode(node) })

export const SOURCE = /\.[cm]?[jt]sx?$/
const IMPORT = /\b(?:from|import|require\s*\(|import\s*\()\s*(['"])([^'"\n]+)\1/g
const ENDINGS = ['', '.ts', '.js', '.mts', '.mjs', '.cts', '.cjs', '.tsx', '.jsx']

export class Sources {
  readonly project: Project
  private readonly files: ReadonlySet<string>
  private readonly reached = new Map<string, readonly string[]>()
  private readonly trees = new Map<string, SyntaxTree | undefined>()
  /** By the folder of `tsconfig.json`. */
  private readonly aliases = new Map<string, ReturnType<typeof pathAliases>>()

  private packages: ReturnType<typeof packagesOf> | undefined = undefined

  constructor(project: Project) {
    this.project = project
    this.files = new Set(project.files)
  }

  tree(file: string): SyntaxTree | undefined {
    if (!this.trees.has(file)) {
      const text = SOURCE.test(file) && !file.endsWith('.d.ts') ? this.project.text(file) : undefined
      this.trees.set(file, text === undefined ? undefined : parseSource(text, file))
    }
    return this.trees.get(file)
  }

  /** The source file that a path means, as Node and TypeScript find it. */
  fileAt(path: string): string | undefined {
    const normal = posix.normalize(path).replace(/^\.\/|\/$/g, '')
    // TypeScript imports `./orders.js` where the file is `orders.ts`.
    const bare = normal.replace(/\.([cm]?)jsx?$/, '')
    const candidates = [
      ...ENDINGS.map(ending => normal + ending),
      ...(bare === normal ? [] : ENDINGS.slice(1).map(ending => bare + ending)),
      ...ENDINGS.slice(1).map(ending => posix.join(normal, `index${ending}`)),
    ]
    return candidates.find(candidate => this.files.has(candidate) && SOURCE.test(candidate))
  }

  /** The file of the project that an import names; undefined for packages. */
  resolve(specifier: string, from: string): string | undefined {
    if (specifier.startsWith('.')) return this.fileAt(posix.join(posix.dirname(from), specifier))
    const folder = nearestFolder(this.files, from, 'tsconfig.json')
    const paths = folder === undefined ? [] : this.aliasesIn(folder)(specifier).map(path => posix.join(folder, path))
    for (const path of [...paths, ...this.byManifest(specifier, from), ...this.inPackages(specifier)]) {
      const file = this.fileAt(path)
      if (file !== undefined) return file
    }
    return undefined
  }

  private aliasesIn(folder: string): (specifier: string) => readonly string[] {
    let aliases = this.aliases.get(folder)
    if (aliases === undefined) {
      aliases = pathAliases(folder === '' ? this.project : projectBelow(this.project, folder))
      this.aliases.set(folder, aliases)
    }
    return aliases
  }

  /** `imports` of package.json, and `_moduleAliases` of the package module-alias. */
  private byManifest(specifier: string, from: string): readonly string[] {
    const folder = nearestFolder(this.files, from, 'package.json') ?? ''
    const { imports, _moduleAliases: aliases } = readJson(this.project, posix.join(folder, 'package.json')) ?? {}
    return Object.entries({ ...(imports as object), ...(aliases as object) }).flatMap(([name, target]) => {
      const [start] = name.split('*') as [string]
      const fits = name.includes('*') ? specifier.startsWith(start) : `${specifier}/`.startsWith(`${name}/`)
      if (!fits || typeof target !== 'string') return []
      return posix.join(folder, target.split('*')[0] + specifier.slice(start.length))
    })
  }

  /** Other packages of a monorepo: `@shop/topics` -> `packages/topics/src`. */
  private inPackages(specifier: string): readonly string[] {
    this.packages ??= packagesOf(this.project)
    return this.packages.flatMap(({ folder, name }) => {
      if (name === undefined || folder === '' || !`${specifier}/`.startsWith(`${name}/`)) return []
      const rest = specifier.slice(name.length + 1)
      return [posix.join(folder, 'src', rest), posix.join(folder, rest)]
    })
  }

  /**
   * What a module imports, by the text of the import. A search in the text is enough, and most files are not parsed.
   */
  importsOf(file: string): readonly string[] {
    const text = SOURCE.test(file) ? (this.project.text(file) ?? '') : ''
    return [...text.matchAll(IMPORT)].map(([, , specifier]) => specifier!)
  }

  /** The file itself and all files of the project that it imports, the nearest first. */
  reachable(entry: string): readonly string[] {
    let known = this.reached.get(entry)
    if (known === undefined) this.reached.set(entry, (known = this.reachableAnew(entry)))
    return known
  }

  private reachableAnew(entry: string): readonly string[] {
    const found = new Set([entry])
    for (const file of found) {
      for (const specifier of this.importsOf(file)) {
        const target = this.resolve(specifier, file)
        if (target !== undefined) found.add(target)
      }
    }
    return [...found]
  }

  /** The definition that a module exports under a name. */
  exported(file: string, name: string, depth = 0): Code | undefined {
    const tree = this.tree(file)
    if (tree === undefined || depth > 8) return undefined
    for (const statement of parts(tree.root, 'body')) {
      const found = exportIn(statement, name)
      if (isNode(found)) return { file, node: found }
      const source = nameOf(part(statement, 'source'))
      const target = source === undefined ? undefined : this.resolve(source, file)
      const from = typeof found === 'string' ? found : statement.type === 'ExportAllDeclaration' ? name : undefined
      if (from === undefined) continue
      const inner = target === undefined ? localIn(tree, from, file) : this.exported(target, from, depth + 1)
      if (inner !== undefined) return inner
    }
    return assignedExport(tree, name, file)
  }
}

/** The exported node, or the name under which it is known in its module. */
function exportIn(statement: SyntaxNode, name: string): SyntaxNode | string | undefined {
  if (statement.type === 'ExportDefaultDeclaration' && name === 'default') return part(statement, 'declaration')
  if (statement.type !== 'ExportNamedDeclaration') return undefined
  const declaration = part(statement, 'declaration')
  if (declaration !== undefined) return declared(declaration, name)
  const specifier = parts(statement, 'specifiers').find(one => nameOf(part(one, 'exported')) === name)
  return nameOf(part(specifier, 'local'))
}

/** What a statement declares under a name: the value of a variable, a function, a class, an enumeration or a type. */
export function declared(statement: SyntaxNode, name: string): SyntaxNode | undefined {
  if (statement.type === 'VariableDeclaration') {
    const declarator = parts(statement, 'declarations').find(one => nameOf(part(one, 'id')) === name)
    return declarator === undefined ? undefined : (part(declarator, 'init') ?? declarator)
  }
  return statement.type.endsWith('Declaration') && nameOf(part(statement, 'id')) === name ? statement : undefined
}

function localIn(tree: SyntaxTree, name: string, file: string): Code | undefined {
  for (const statement of parts(tree.root, 'body')) {
    const node = declared(part(statement, 'declaration') ?? statement, name)
    if (node !== undefined) return { file, node }
  }
  return undefined
}

/** `module.exports = { name }`, `exports.name = ...` */
function assignedExport({ nodes }: SyntaxTree, name: string, file: string): Code | undefined {
  for (const node of nodes) {
    if (node.type !== 'AssignmentExpression') continue
    const left = part(node, 'left')
    const right = part(node, 'right')!
    const of = nameOf(part(left, 'object'))
    const property = nameOf(part(left, 'property'))
    const isWhole = of === 'module' && property === 'exports'
    if (isWhole && name === 'default') return { file, node: right }
    const isOne =
      property === name && (of === 'exports' || nameOf(part(part(left, 'object'), 'property')) === 'exports')
    if (isOne) return { file, node: right }
    const value = isWhole ? parts(right, 'properties').find(one => nameOf(part(one, 'key')) === name) : undefined
    if (value !== undefined) return { file, node: part(value, 'value') ?? value }
  }
  return undefined
}
