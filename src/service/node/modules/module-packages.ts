/** `package.json` as Node reads it: the type of modules, and what `exports` and `imports` name. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { decodeLeniently } from '../../../base/file-text.ts'

export interface Package {
  readonly folder: string
  readonly name?: string
  readonly type?: string
  readonly main?: string
  readonly exports?: Target
  readonly imports?: Readonly<Record<string, Target>>
}

/** A path, one for each condition, or several to try in order. */
type Target = string | null | readonly Target[] | { readonly [key: string]: Target }

/** Which of the targets of a package are for `import` and for `require`. The same for all versions of Node. */
export type Kind = 'import' | 'require'

export class Packages {
  private readonly read = new Map<string, Package | undefined>()

  /** The package.json in this folder. */
  at(folder: string): Package | undefined {
    if (this.read.has(folder)) return this.read.get(folder)
    const found = readPackage(folder)
    this.read.set(folder, found)
    return found
  }

  /** The nearest package.json. */
  of(file: string): Package | undefined {
    for (let folder = dirname(file); ; folder = dirname(folder)) {
      if (folder.endsWith('node_modules')) return undefined
      const found = this.at(folder)
      if (found !== undefined || folder === dirname(folder)) return found
    }
  }
}

function readPackage(folder: string): Package | undefined {
  const path = join(folder, 'package.json')
  let text: string
  try {
    text = decodeLeniently(readFileSync(path))
  } catch {
    return undefined
  }
  try {
    return { ...(JSON.parse(text) as Package), folder }
  } catch (error) {
    throw codedError('ERR_INVALID_PACKAGE_CONFIG', `Invalid package config ${path}. ${(error as Error).message}`)
  }
}

export const codedError = (code: string, message: string): Error => {
  const error = Object.assign(new Error(message), { code })
  // Node's errors show their code in the stack.
  error.stack = String(error.stack).replace(/^Error:/, `Error [${code}]:`)
  return error
}

/** The file for `./subpath` (or `.`) of a package with `exports`. @throws Error in the words of Node */
export function exportedFile(one: Package, subpath: string, kind: Kind, from: string): string {
  const { exports, folder } = one
  const isSugar = typeof exports !== 'object' || exports === null || !Object.keys(exports)[0]?.startsWith('.')
  const table = (isSugar ? { '.': exports ?? null } : exports) as Readonly<Record<string, Target>>
  const found = matching(table, subpath, kind)
  if (found !== undefined) return join(folder, found)
  const file = join(folder, 'package.json')
  const imported = kind === 'import' ? ` imported from ${from}` : ''
  throw codedError(
    'ERR_PACKAGE_PATH_NOT_EXPORTED',
    subpath === '.'
      ? `No "exports" main defined in ${file}${imported}`
      : `Package subpath '${subpath}' is not defined by "exports" in ${file}${imported}`,
  )
}

/** What `#name` stands for: a path that begins with `./`, or the name of another package. */
export function importedName(one: Package | undefined, name: string, kind: Kind, from: string): string {
  const found = one?.imports === undefined ? undefined : matching(one.imports, name, kind)
  if (found !== undefined) return found
  const place = one === undefined ? '' : ` in package ${join(one.folder, 'package.json')}`
  throw Object.assign(
    codedError(
      'ERR_PACKAGE_IMPORT_NOT_DEFINED',
      `Package import specifier "${name}" is not defined${place} imported from ${from}`,
    ),
    { name: 'TypeError', url: pathToFileURL(from).href },
  )
}

/** An exact name wins, then the pattern with the longest beginning. */
function matching(table: Readonly<Record<string, Target>>, name: string, kind: Kind): string | undefined {
  if (Object.hasOwn(table, name) && !name.includes('*')) return chosen(table[name]!, kind, '')
  const patterns = Object.keys(table).filter(key => {
    const [head, tail] = key.split('*')
    return tail !== undefined && name.length >= key.length && name.startsWith(head!) && name.endsWith(tail)
  })
  const [best] = patterns.sort((a, b) => b.indexOf('*') - a.indexOf('*') || b.length - a.length)
  if (best === undefined) return undefined
  const [head, tail] = best.split('*')
  return chosen(table[best]!, kind, name.slice(head!.length, name.length - tail!.length))
}

/** The first target whose conditions hold. */
function chosen(target: Target, kind: Kind, star: string): string | undefined {
  if (typeof target === 'string') return target.replaceAll('*', () => star)
  if (target === null) return undefined
  const conditions = ['node', kind, 'node-addons', 'default']
  const targets = Array.isArray(target)
    ? (target as readonly Target[])
    : Object.entries(target).flatMap(([key, value]) => (conditions.includes(key) ? [value] : []))
  for (const one of targets) {
    // A target that is null closes the path for all conditions after it.
    if (one === null && !Array.isArray(target)) return undefined
    const found = chosen(one, kind, star)
    if (found !== undefined) return found
  }
  return undefined
}
