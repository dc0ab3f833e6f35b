/** Finds the files that a config file imports. Does not run the file, so that this works even if it has a mistake. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, resolve, sep } from 'node:path'
import { createPathsMatcher, getTsconfig } from 'get-tsconfig'
import { decodeLeniently } from './file-text.ts'

const IMPORT = /(?:\bfrom|\bimport|\brequire)\s*\(?\s*['"]([^'"\n]+)['"]/g
const ENDINGS = ['', '.ts', '.mts', '.cts', '.js', '.mjs', '.cjs', '.tsx', '.json', '/index.ts', '/index.js']
const SCRIPT = /\.[cm]?[jt]sx?$/

/** The files and everything that they import, but for installed packages and files that are not `isWanted`. */
export function withImports(files: string | readonly string[], isWanted = (_path: string) => true): string[] {
  const found = new Set([files].flat().map(file => resolve(file)))
  // The loop also reaches the files that it adds to the set.
  for (const path of found) for (const imported of importsOf(path).filter(isWanted)) found.add(imported)
  return [...found]
}

/** What a file imports, as it is written there. */
export function importedNames(path: string): string[] {
  if (!SCRIPT.test(path) || !existsSync(path)) return []
  return [...decodeLeniently(readFileSync(path)).matchAll(IMPORT)].map(([, name]) => name!)
}

function importsOf(path: string): string[] {
  return importedNames(path).flatMap(name => {
    const imported = name.startsWith('.')
      ? relativeFile(path, name)
      : (packageFile(path, name) ?? aliasedFile(path, name))
    return imported === undefined ? [] : [imported]
  })
}

/** `./orders` and `./orders.js` may both mean `orders.ts`. */
function relativeFile(path: string, name: string): string | undefined {
  const target = resolve(dirname(path), name)
  const stems = [target, target.replace(/\.([cm]?)jsx?$/, '.$1ts')]
  return stems
    .flatMap(stem => ENDINGS.map(ending => stem + ending))
    .find(candidate => statSync(candidate, { throwIfNoEntry: false })?.isFile() === true)
}

const tsconfigs = new Map()

/** A name such as `@/orders`, by the `paths` of the nearest tsconfig.json. */
function aliasedFile(path: string, name: string): string | undefined {
  try {
    const tsconfig = getTsconfig(dirname(path), undefined, tsconfigs)
    const targets = (tsconfig && createPathsMatcher(tsconfig)?.(name)) ?? []
    return targets.map(target => relativeFile(path, target)).find(file => file !== undefined)
  } catch {
    // Whoever loads the file reports a broken tsconfig.json.
    return undefined
  }
}

/** A file of a package of the same repository, to which `node_modules` has only a link. */
function packageFile(path: string, name: string): string | undefined {
  try {
    const file = realpathSync(createRequire(path).resolve(name))
    return file.includes(`${sep}node_modules${sep}`) ? undefined : file
  } catch {
    return undefined
  }
}
