/**
 * Resolves the imports of a Node.js project without running it, so that `trial init` knows which files belong to a
 * program.
 */
import { posix } from 'node:path'
import { nearestFolder, packagesOf } from './packages.ts'
import { importsIn } from '../parsers/code/typescript.ts'
import { type Project, readJson } from './project.ts'
import { pathAliases } from './typescript-project.ts'

export const SOURCE = /\.[cm]?[jt]sx?$/
const ENDINGS = ['', '.ts', '.js', '.mts', '.mjs', '.cts', '.cjs', '.tsx', '.jsx']

export class Sources {
  readonly project: Project
  private readonly files: ReadonlySet<string>
  private readonly reached = new Map<string, readonly string[]>()
  private readonly imported = new Map<string, readonly string[]>()
  private readonly requests = new Map<string, ReturnType<typeof importsIn>>()
  /** The path aliases, by the folder of their `tsconfig.json`. */
  private readonly aliases = new Map<string, ReturnType<typeof pathAliases>>()

  private packages: ReturnType<typeof packagesOf> | undefined = undefined

  constructor(project: Project) {
    this.project = project
    this.files = new Set(project.files)
  }

  /** Resolves a path to a source file, trying extensions and index files as Node.js and TypeScript do. */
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

  /** Returns the project file that an import names, or undefined for an external package. */
  resolve(specifier: string, from: string): string | undefined {
    if (specifier.startsWith('.')) return this.fileAt(posix.join(posix.dirname(from), specifier))
    const paths = this.aliasesIn(nearestFolder(this.files, from, 'tsconfig.json') ?? '')(specifier)
    for (const path of [...paths, ...this.byManifest(specifier, from), ...this.inPackages(specifier)]) {
      const file = this.fileAt(path)
      if (file !== undefined) return file
    }
    return undefined
  }

  private aliasesIn(folder: string): (specifier: string) => readonly string[] {
    let aliases = this.aliases.get(folder)
    if (aliases === undefined) {
      aliases = pathAliases(this.project, folder)
      this.aliases.set(folder, aliases)
    }
    return aliases
  }

  /** Resolves a specifier by `imports` in package.json, or by `_moduleAliases` of the package module-alias. */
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

  /** Resolves an import of another package in a monorepo, such as `@shop/topics` to `packages/topics/src`. */
  private inPackages(specifier: string): readonly string[] {
    this.packages ??= packagesOf(this.project)
    return this.packages.flatMap(({ folder, name }) => {
      if (name === undefined || folder === '' || !`${specifier}/`.startsWith(`${name}/`)) return []
      const rest = specifier.slice(name.length + 1)
      return [posix.join(folder, 'src', rest), posix.join(folder, rest)]
    })
  }

  /** Returns the specifiers that a module imports, except computed ones. */
  importsOf(file: string): readonly string[] {
    return this.requestsOf(file).flatMap(parts => (parts.length === 1 ? parts : []))
  }

  private requestsOf(file: string): ReturnType<typeof importsIn> {
    if (!this.requests.has(file))
      this.requests.set(file, SOURCE.test(file) ? importsIn(file, this.project.text(file) ?? '') : [])
    return this.requests.get(file)!
  }

  /** Returns all files that a computed import may load, such as one of `./${mode}.config`. */
  private computedImports(file: string): readonly string[] {
    return this.requestsOf(file).flatMap(([start, ...others]) => {
      const end = others.at(-1)
      if (end === undefined || !start!.startsWith('.')) return []
      const prefix = posix.join(posix.dirname(file), start!).replace(/^\.\/?$/, '')
      const fits = (one: string): boolean => one.replace(SOURCE, '').endsWith(end.replace(SOURCE, ''))
      return this.project.files.filter(
        one => one.startsWith(prefix) && SOURCE.test(one) && !one.includes('/', prefix.length) && fits(one),
      )
    })
  }

  /** Returns the file and all project files that it imports directly or indirectly, the nearest first. */
  reachable(entry: string): readonly string[] {
    let known = this.reached.get(entry)
    if (known === undefined) this.reached.set(entry, (known = this.reachableAnew(entry)))
    return known
  }

  private reachableAnew(entry: string): readonly string[] {
    const found = new Set([entry])
    for (const file of found) {
      let targets = this.imported.get(file)
      if (targets === undefined)
        this.imported.set(
          file,
          (targets = [
            ...this.importsOf(file).flatMap(one => this.resolve(one, file) ?? []),
            ...this.computedImports(file),
          ]),
        )
      for (const target of targets) found.add(target)
    }
    return [...found]
  }
}
