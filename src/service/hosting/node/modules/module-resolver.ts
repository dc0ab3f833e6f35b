/**
 * Resolves the module specifiers of a simulated service to files, with oxc-resolver. It follows Node's rules for
 * JavaScript, and those of runners such as tsx for TypeScript. The result is the same on all versions of Node.
 */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type * as Oxc from 'oxc-resolver'
import { isInPackages } from '../../../../base/files/native-path.ts'
import { SEARCHED_FOLDERS } from '../../../../base/runtime/searched-folders.ts'
import { codedError, type Kind, Packages } from './module-packages.ts'
import { oxcPackages } from './oxc-packages.ts'
import { buildFoldersOf, settingsOf } from './typescript/settings.ts'
import { HELPERS } from './typescript/transform.ts'

export const TYPED = /\.[cm]?tsx?$/
const RELATIVE = /^\.\.?(?:[/\\]|$)/
const SCRIPTS = ['.js', '.json', '.node']
const FOR_TYPESCRIPT: Oxc.NapiResolveOptions = {
  extensions: ['.ts', '.tsx', ...SCRIPTS, '.jsx', '.mts', '.cts', '.mjs', '.cjs'],
  extensionAlias: {
    '.js': ['.js', '.ts', '.tsx'],
    '.jsx': ['.jsx', '.tsx'],
    '.mjs': ['.mjs', '.mts'],
    '.cjs': ['.cjs', '.cts'],
  },
}

const require = createRequire(import.meta.url)
const builtins: ReadonlySet<string> = new Set(builtinModules)
export const isBuiltin = (id: string): boolean => builtins.has(id) || id.startsWith('node:')

/**
 * `exact` needs the full file name. `loose` also tries extensions and a folder's main file, as `require` does. `typed`
 * also tries TypeScript sources, such as `a.ts` for `a.js`.
 */
type Mode = 'exact' | 'loose' | 'typed'

export class ModuleResolver {
  readonly packages = new Packages()
  /** Caches paths by importing file, kind and specifier. */
  private readonly resolved = new Map<string, { readonly [kind in Kind]: Map<string, string> }>()
  private readonly factories = new Map<string, Oxc.ResolverFactory>()
  private readonly listings = new Map<string, readonly string[]>()
  /** All other resolvers are cloned from this one, so that they share its cache. */
  private first: Oxc.ResolverFactory | undefined = undefined

  /** Returns the real path of the module, or throws the error that Node would throw. */
  resolve(id: string, from: string, kind: Kind): string {
    let known = this.resolved.get(from)
    if (known === undefined) this.resolved.set(from, (known = { import: new Map(), require: new Map() }))
    let path = known[kind].get(id)
    if (path === undefined) known[kind].set(id, (path = this.resolveAnew(id, from, kind)))
    return path
  }

  /** Returns the TypeScript source or the declaration file of a module. */
  readonly typesOf = (id: string, from: string): string | undefined => {
    if (isBuiltin(id)) return undefined
    const source = isInPackages(from) ? undefined : this.find(id, from, 'import')
    if (source !== undefined && TYPED.test(source)) return source
    const factory = this.factory('import', 'typed')
    for (const name of [...this.mapped(id, from), id]) {
      const { path } = factory.resolveDtsSync(from, name)
      if (path !== undefined && TYPED.test(path)) return path
    }
    return undefined
  }

  private resolveAnew(id: string, from: string, kind: Kind): string {
    if (id.startsWith(HELPERS)) return require.resolve(id)
    // Specifiers of `import` are URLs, so they can have escapes and a query.
    const isUrl = id.startsWith('file:') || (kind === 'import' && /^(?:\.\.?(?:\/|$)|\/)/.test(id))
    const name = isUrl ? fileURLToPath(new URL(id, pathToFileURL(from))) : id
    // TypeScript may import from a package that has only types.
    const found = this.find(name, from, kind) ?? (TYPED.test(from) ? this.typesOf(name, from) : undefined)
    const file = found ?? this.byNode(name, id, from, kind, isUrl)
    if (this.hasOtherCase(file, from)) throw notFound(name, from, kind)
    return file
  }

  /** Windows and macOS find a name in any case, but Linux does not. The folders above `from` are taken as they are. */
  private hasOtherCase(file: string, from: string): boolean {
    for (let at = file; dirname(at) !== at && !join(from, sep).startsWith(at + sep); at = dirname(at)) {
      const names = this.namesIn(dirname(at))
      const name = basename(at)
      if (!names.includes(name) && names.some(one => one.toLowerCase() === name.toLowerCase())) return true
    }
    return false
  }

  private namesIn(folder: string): readonly string[] {
    try {
      if (!this.listings.has(folder)) this.listings.set(folder, readdirSync(folder))
    } catch {
      // A folder may let a user pass without letting them list it.
    }
    return this.listings.get(folder) ?? []
  }

  /** Node's resolver throws the authentic error, and also finds a file created after its folder was cached. */
  private byNode(name: string, id: string, from: string, kind: Kind, isUrl: boolean): string {
    if (kind === 'require') return createRequire(from).resolve(name)
    if (isUrl && statSync(name, { throwIfNoEntry: false })?.isFile() === true) return realpathSync(name)
    throw this.importError(name, id, from)
  }

  private find(id: string, from: string, kind: Kind): string | undefined {
    const inMode = (mode: Mode, name = id): string | undefined =>
      this.factory(kind, mode).sync(dirname(from), name).path
    const isPath = RELATIVE.test(id) || isAbsolute(id)
    if (SEARCHED_FOLDERS.hasSubscribers && !isInPackages(from))
      for (const path of isPath ? [resolve(dirname(from), id)] : TYPED.test(from) ? this.mapped(id, from) : [])
        for (const folder of [dirname(path), path]) SEARCHED_FOLDERS.publish(folder)
    if (!TYPED.test(from)) {
      const found = inMode(kind === 'import' ? 'exact' : 'loose')
      if (found !== undefined || (kind === 'import' && isPath)) return found
      // With a hook such as ts-node's, JavaScript files can require TypeScript sources.
      const source = kind === 'require' ? inMode('typed') : undefined
      if (source !== undefined && TYPED.test(source)) return source
      return isPath ? undefined : this.unbuilt(id, from, kind)
    }
    // module-alias may point from a source file into the build output folder.
    if (isPath) return inMode('typed') ?? inMode('loose') ?? (isAbsolute(id) ? this.unbuilt(id, from, kind) : undefined)
    for (const path of this.mapped(id, from)) {
      const found = inMode('typed', path)
      if (found !== undefined) return found
    }
    return inMode('loose') ?? inMode('typed') ?? this.unbuilt(id, from, kind)
  }

  private mapped(id: string, from: string): readonly string[] {
    return RELATIVE.test(id) || isAbsolute(id) ? [] : settingsOf(from).pathsOf(id)
  }

  private factory(kind: Kind, mode: Mode): Oxc.ResolverFactory {
    const key = `${kind} ${mode}`
    let factory = this.factories.get(key)
    if (factory === undefined) this.factories.set(key, (factory = this.factoryWith(optionsOf(kind, mode))))
    return factory
  }

  private factoryWith(options: Oxc.NapiResolveOptions): Oxc.ResolverFactory {
    this.first ??= new (oxcPackages()['oxc-resolver'].ResolverFactory)()
    return this.first.cloneWithOptions(options)
  }

  /** Resolves into a workspace package that is not built yet, by using `src/a.ts` in place of `dist/a.js`. */
  private unbuilt(id: string, from: string, kind: Kind): string | undefined {
    const link = id.startsWith('#') || isAbsolute(id) ? this.packages.of(from)?.folder : packageFolder(id, from)
    if (link === undefined) return undefined
    const folder = realpathSync(link)
    if (isInPackages(folder + sep)) return undefined
    const { built, sources } = buildFoldersOf(join(folder, 'package.json'))
    const alias = { [join(link, relative(folder, built))]: [...sources], [built]: [...sources] }
    const factory = this.factoryWith({ ...optionsOf(kind, 'typed'), alias })
    const { path } = factory.sync(dirname(from), id)
    return path ?? (id === packageName(id) ? factory.sync(folder, join(built, 'index')).path : undefined)
  }

  /** Creates Node's error for a failed `import`. `name` is `id`, converted to a path if it is a URL. */
  private importError(name: string, id: string, from: string): Error {
    const imported = `imported from ${from}`
    if (id.startsWith('#')) {
      const own = this.packages.of(from)
      const place = own === undefined ? '' : ` in package ${join(own.folder, 'package.json')}`
      const text = `Package import specifier "${id}" is not defined${place} ${imported}`
      return Object.assign(codedError('ERR_PACKAGE_IMPORT_NOT_DEFINED', text), { name: 'TypeError' })
    }
    const { error = '' } = this.factory('import', 'exact').sync(dirname(from), name)
    const [, subpath, manifest] = /^"(.*)" is not exported .*\(see exports field in (.*)\)$/s.exec(error) ?? []
    if (subpath !== undefined) {
      const what =
        subpath === '.' ? 'No "exports" main defined' : `Package subpath '${subpath}' is not defined by "exports"`
      return codedError('ERR_PACKAGE_PATH_NOT_EXPORTED', `${what} in ${manifest} ${imported}`)
    }
    const folder = isAbsolute(name) ? undefined : packageFolder(id, from)
    if (!isAbsolute(name) && folder === undefined)
      return codedError('ERR_MODULE_NOT_FOUND', `Cannot find package '${packageName(id)}' ${imported}`)
    const path = folder === undefined ? name : join(folder, id.slice(packageName(id).length))
    const suggested = this.factory('require', 'loose').sync(dirname(from), name).path
    const hint = suggested === undefined ? '' : `\nDid you mean to import "${shortName(suggested, id, from)}"?`
    return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
      ? codedError(
          'ERR_UNSUPPORTED_DIR_IMPORT',
          `Directory import '${path}' is not supported resolving ES modules ${imported}${hint}`,
        )
      : codedError('ERR_MODULE_NOT_FOUND', `Cannot find module '${path}' ${imported}${hint}`)
  }
}

function notFound(name: string, from: string, kind: Kind): Error {
  const text = `Cannot find module '${name}'`
  if (kind === 'import') return codedError('ERR_MODULE_NOT_FOUND', `${text} imported from ${from}`)
  return Object.assign(codedError('MODULE_NOT_FOUND', `${text}\nRequire stack:\n- ${from}`), { requireStack: [from] })
}

/** The condition `node-addons` is left out, as with `node --no-addons`. */
const optionsOf = (kind: Kind, mode: Mode): Oxc.NapiResolveOptions => ({
  conditionNames: ['node', 'module-sync', kind],
  extensions: SCRIPTS,
  fullySpecified: mode === 'exact',
  nodePath: false,
  ...(mode === 'typed' && FOR_TYPESCRIPT),
})

const searched = new Map<string, readonly string[]>()

/** Returns `module.paths`: the node_modules folders that are searched from this folder. */
export function modulePaths(folder: string, path = { basename, dirname, join }): string[] {
  let paths = searched.get(folder)
  if (paths === undefined) {
    const parent = path.dirname(folder)
    const own = path.basename(folder) === 'node_modules' ? [] : [path.join(folder, 'node_modules')]
    searched.set(folder, (paths = parent === folder ? own : [...own, ...modulePaths(parent, path)]))
  }
  return [...paths]
}

/** Returns `@scope/name` for `@scope/name/rest`. */
const packageName = (id: string): string => /^(?:@[^/]+\/)?[^/]*/.exec(id)![0]

const packageFolder = (id: string, from: string): string | undefined =>
  modulePaths(dirname(from))
    .map(modules => join(modules, packageName(id)))
    .find(folder => existsSync(folder))

/** Returns a specifier by which the file could be imported. */
function shortName(file: string, id: string, from: string): string {
  if (!id.startsWith('.')) return file.slice(Math.max(0, file.indexOf(id.split('/')[0]!)))
  const path = relative(dirname(from), file)
  return path.startsWith('../') ? path : `./${path}`
}
