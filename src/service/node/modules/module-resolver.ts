/**
 * Finds the file of a module by its name, as Node does for `import` and `require`, and as runners of TypeScript do for
 * its files. The result is the same on all versions of Node.
 */
import { realpathSync, statSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import { dirname, extname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { isInPackages } from '../../../base/native-path.ts'
import { codedError, exportedFile, importedName, type Kind, type Package, Packages } from './module-packages.ts'
import { settingsOf } from './module-settings.ts'

export const TYPED = /\.[cm]?tsx?$/
const SCRIPTS = ['.js', '.json', '.node']
const TYPED_SCRIPTS = ['.ts', '.tsx', ...SCRIPTS, '.jsx', '.mts', '.cts', '.mjs', '.cjs', '.d.ts']
/** The sources that the name of a compiled file may mean. */
const SOURCES: Readonly<Record<string, readonly string[]>> = {
  '.js': ['.ts', '.tsx', '.d.ts'],
  '.jsx': ['.tsx'],
  '.mjs': ['.mts'],
  '.cjs': ['.cts'],
}

const builtins: ReadonlySet<string> = new Set(builtinModules)
export const isBuiltin = (id: string): boolean => builtins.has(id) || id.startsWith('node:')

type FileKind = 'file' | 'folder' | undefined

export class ModuleResolver {
  readonly packages = new Packages()
  /** By the importing file, then by kind and name. */
  private readonly resolved = new Map<string, { readonly [kind in Kind]: Map<string, string> }>()

  /** @returns the path, without links. @throws Error as Node does */
  resolve(id: string, from: string, kind: Kind): string {
    let known = this.resolved.get(from)
    if (known === undefined) this.resolved.set(from, (known = { import: new Map(), require: new Map() }))
    let path = known[kind].get(id)
    if (path === undefined) known[kind].set(id, (path = this.resolveAnew(id, from, kind)))
    return path
  }

  private resolveAnew(id: string, from: string, kind: Kind): string {
    const found = this.find(id, from, kind)
    if (found !== undefined) return realpathSync(found)
    // Node's own search fails, too, and has its own words.
    if (kind === 'require') return createRequire(from).resolve(id)
    throw /^(?:\.|\/|file:)/.test(id)
      ? this.notFound(pathOf(id, from, kind), id, from)
      : codedError('ERR_MODULE_NOT_FOUND', `Cannot find package '${packageName(id)[0]}' imported from ${from}`)
  }

  private notFound(path: string, id: string, from: string): Error {
    const suggested = this.find(id, from, 'require')
    const isFolder = kindOf(path) === 'folder'
    const text = isFolder
      ? `Directory import '${path}' is not supported resolving ES modules`
      : `Cannot find module '${path}'`
    return codedError(
      isFolder ? 'ERR_UNSUPPORTED_DIR_IMPORT' : 'ERR_MODULE_NOT_FOUND',
      `${text} imported from ${from}${suggested === undefined ? '' : `\nDid you mean to import ${JSON.stringify(shortName(suggested, id, from))}?`}`,
    )
  }

  private find(id: string, from: string, kind: Kind): string | undefined {
    const isTyped = TYPED.test(from)
    const isLoose = kind === 'require' || isTyped
    if (/^\.\.?(?:\/|$)|^file:/.test(id) || isAbsolute(id)) return this.fileAt(pathOf(id, from, kind), isLoose, isTyped)
    if (id.startsWith('#')) {
      const own = this.packages.of(from)
      const name = importedName(own, id, kind, from)
      return name.startsWith('./') ? this.fileAt(join(own!.folder, name), false, true) : this.find(name, from, kind)
    }
    return (isTyped ? this.mappedBySettings(id, from) : undefined) ?? this.inPackages(id, from, kind)
  }

  /** `paths` and `baseUrl` of tsconfig.json. */
  private mappedBySettings(id: string, from: string): string | undefined {
    if (isInPackages(from)) return undefined
    const { paths, baseUrl } = settingsOf(dirname(from))
    const exact = paths.filter(([name]) => name === id)
    const patterns = paths
      .filter(([name]) => name.includes('*'))
      .sort(([a], [b]) => b.indexOf('*') - a.indexOf('*'))
      .filter(([name]) => id.startsWith(name.split('*')[0]!) && id.endsWith(name.split('*')[1]!))
    for (const [name, places] of [...exact, ...patterns]) {
      const [head, tail] = name.split('*')
      const star = tail === undefined ? '' : id.slice(head!.length, id.length - tail.length)
      for (const place of places) {
        const found = this.fileAt(
          place.replace('*', () => star),
          true,
          true,
        )
        if (found !== undefined) return found
      }
    }
    return baseUrl === undefined ? undefined : this.fileAt(join(baseUrl, id), true, true)
  }

  private inPackages(id: string, from: string, kind: Kind): string | undefined {
    const [name, rest] = packageName(id)
    const own = this.packages.of(from)
    if (own?.name === name && own.exports !== undefined) return this.exported(own, rest, kind, from)
    for (let folder = dirname(from); ; folder = dirname(folder)) {
      const place = join(folder, 'node_modules', name)
      if (!folder.endsWith('node_modules') && kindOf(place) === 'folder') {
        const one = this.packages.at(place)
        if (one?.exports !== undefined && one.exports !== null) return this.exported(one, rest, kind, from)
        const found = this.fileAt(join(place, rest), kind === 'require' || rest === '' || TYPED.test(from), false)
        const source = found ?? this.unbuilt(place, rest === '' ? (one?.main ?? 'dist/index.js') : rest)
        if (source !== undefined) return source
        if (kind === 'import') throw this.notFound(join(place, rest), id, from)
      }
      if (folder === dirname(folder)) break
    }
    // Types of packages that contain no code: what is imported from there has no value.
    const types = `@types/${name.replace('@', '').replace('/', '__')}`
    return TYPED.test(from) && !name.startsWith('@types/') ? this.inPackages(types, from, kind) : undefined
  }

  private exported(one: Package, rest: string, kind: Kind, from: string): string | undefined {
    const file = exportedFile(one, rest === '' ? '.' : `./${rest}`, kind, from)
    return this.fileAt(file, false, true) ?? this.unbuilt(one.folder, relative(one.folder, file))
  }

  /** A package of a workspace that is not built yet: the source of one of its files, `src/a.ts` for `dist/a.js`. */
  private unbuilt(link: string, built: string): string | undefined {
    const folder = realpathSync(link)
    if (folder.split(sep).includes('node_modules')) return undefined
    const { outDir = 'dist', rootDir = 'src' } = settingsOf(folder)
    const path = relative(join(folder, outDir), join(folder, built))
    if (path.startsWith('..')) return undefined
    return this.fileAt(join(folder, rootDir, path), true, true) ?? this.fileAt(join(folder, path), true, true)
  }

  /** @param isLoose extensions may be missing, and a folder stands for its main file */
  private fileAt(path: string, isLoose: boolean, isTyped: boolean): string | undefined {
    if (kindOf(path) === 'file' && !path.endsWith('/')) return path
    const extension = extname(path)
    if (isTyped) {
      const stem = path.slice(0, path.length - extension.length)
      const source = SOURCES[extension]?.map(one => stem + one).find(one => kindOf(one) === 'file')
      if (source !== undefined) return source
    }
    if (!isLoose) return undefined
    const extensions = isTyped ? TYPED_SCRIPTS : SCRIPTS
    const at = (stem: string): string | undefined =>
      extensions.map(one => stem + one).find(one => kindOf(one) === 'file')
    const found = path.endsWith('/') ? undefined : at(path)
    if (found !== undefined || kindOf(path) !== 'folder') return found
    const { main } = this.packages.at(path) ?? {}
    const named = main === undefined ? undefined : join(path, main)
    return (
      (named === undefined ? undefined : kindOf(named) === 'file' ? named : (at(named) ?? at(join(named, 'index')))) ??
      at(join(path, 'index'))
    )
  }
}

function kindOf(path: string): FileKind {
  try {
    const found = statSync(path, { throwIfNoEntry: false })
    return found?.isFile() === true ? 'file' : found?.isDirectory() === true ? 'folder' : undefined
  } catch {
    return undefined
  }
}

/** As the file could be named in `import`. */
function shortName(file: string, id: string, from: string): string {
  if (!id.startsWith('.')) return file.slice(Math.max(0, file.indexOf(id.split('/')[0]!)))
  const path = relative(dirname(from), file)
  return path.startsWith('../') ? path : `./${path}`
}

/** `@scope/name/rest` -> [`@scope/name`, `rest`] */
function packageName(id: string): readonly [string, string] {
  const [, name, rest = ''] = /^((?:@[^/]+\/)?[^/]+)\/?(.*)$/s.exec(id)!
  return [name!, rest]
}

function pathOf(id: string, from: string, kind: Kind): string {
  // Names in `import` are addresses, so they can have a query, which does not belong to the file.
  if (kind === 'import' || id.startsWith('file:')) return fileURLToPath(new URL(id, pathToFileURL(from)))
  const path = resolve(dirname(from), id)
  return id.endsWith('/') || id === '.' || id === '..' ? `${path}/` : path
}
