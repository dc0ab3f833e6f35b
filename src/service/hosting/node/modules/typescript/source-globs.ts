/**
 * Redirects glob patterns from built files to TypeScript sources. ORMs find entities and migrations with patterns such
 * as `dist/*.entity.js`. A service that runs from its sources has no built files, or stale ones that define separate
 * classes, so the glob packages are given patterns for the sources instead.
 */
import { existsSync } from 'node:fs'
import { isAbsolute, join, relative, resolve } from 'node:path/posix'
import { hasNames } from '../module-namespace.ts'
import type { ModuleMounts } from '../module-paths.ts'
import { buildFoldersOf } from './settings.ts'

export const GLOB_PACKAGES: ReadonlySet<string> = new Set(['glob', 'fast-glob', 'tinyglobby'])
const SEARCHES = /^(?:default|glob|globSync|sync|async|stream|globStream|iterate|globIterate)$/
/** Matches endings such as `.js`, `.{js,ts}` and `{.ts,.js}`. */
const SCRIPT_ENDING = /(?:\.js|\.?\{(?:\.?\w+,)*\.?js(?:,\.?\w+)*\})$/

interface Searcher {
  /** The entry file on the host. */
  readonly program: string
  readonly cwd: () => string
  readonly mounts: ModuleMounts
}

/** @param folder the base of a relative pattern */
function sourcePattern(pattern: string, { program, mounts }: Searcher, folder: string): string {
  if (!SCRIPT_ENDING.test(pattern) || pattern.startsWith('!')) return pattern
  const onHost = buildFoldersOf(program)
  const built = mounts.seen(onHost.built)
  const sources = onHost.sources.map(mounts.seen)
  const path = resolve(folder, pattern)
  const below = relative(built, path)
  const candidates = below.startsWith('..') ? [] : sources.map(source => join(source, below))
  const source = candidates.find(one => existsSync(mounts.onHost(one.replace(/\/[^/]*(?:[*?{[(].*)?$/, '')) ?? ''))
  if (source !== undefined)
    return (isAbsolute(pattern) ? source : relative(folder, source)).replace(SCRIPT_ENDING, '.{js,ts}')
  // A pattern built from `__dirname` already points into the sources, and needs only the other extension.
  const isBesideSources = isAbsolute(pattern) && !relative(sources.at(-1)!, path).startsWith('..')
  return isBesideSources && !pattern.includes('node_modules') ? pattern.replace(/\.js$/, '.{js,ts}') : pattern
}

/** Wraps the exports of a glob package, so that its search functions get the patterns for the sources. */
export function searchingSources(exported: unknown, searcher: Searcher): unknown {
  if (!hasNames(exported)) return exported
  const get = (name: string | symbol): unknown => {
    const value: unknown = Reflect.get(exported, name)
    return SEARCHES.test(String(name)) ? searchingSources(value, searcher) : value
  }
  // The target is a dummy, because a proxy cannot replace frozen properties of the real exports.
  return new Proxy(typeof exported === 'function' ? () => {} : {}, {
    get: (_, name) => get(name),
    has: (_, name) => name in exported,
    ownKeys: () => Object.keys(exported),
    getOwnPropertyDescriptor: (_, name) =>
      Object.keys(exported).includes(name as string)
        ? { enumerable: true, configurable: true, get: () => get(name) }
        : undefined,
    apply(_, self, [patterns, ...rest]: unknown[]) {
      const given = (rest[0] as { readonly cwd?: unknown } | undefined)?.cwd
      const folder = resolve(searcher.cwd(), typeof given === 'string' ? given : '')
      const map = (one: unknown): unknown => (typeof one === 'string' ? sourcePattern(one, searcher, folder) : one)
      const mapped = Array.isArray(patterns) ? patterns.map(map) : map(patterns)
      return Reflect.apply(exported as unknown as Function, self, [mapped, ...rest]) as unknown
    },
  })
}
