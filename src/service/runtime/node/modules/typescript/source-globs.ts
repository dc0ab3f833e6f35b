/**
 * ORMs find entities and migrations by patterns that name built files. A service that runs from its sources has none,
 * or has old ones with classes of their own, so the packages for patterns get those of the sources instead.
 */
import { existsSync } from 'node:fs'
import { isAbsolute, join, relative, resolve } from 'node:path'
import { withSlashes } from '../../../../../base/native-path.ts'
import { hasNames } from '../module-namespace.ts'
import { buildFoldersOf } from './settings.ts'

export const GLOB_PACKAGES: ReadonlySet<string> = new Set(['glob', 'fast-glob', 'tinyglobby'])
const SEARCHES = /^(?:default|glob|globSync|sync|async|stream|globStream|iterate|globIterate)$/
/** `.js`, `.{js,ts}` and `{.ts,.js}` */
const SCRIPT_ENDING = /(?:\.js|\.?\{(?:\.?\w+,)*\.?js(?:,\.?\w+)*\})$/

/** @param folder relative patterns begin here */
function sourcePattern(pattern: string, program: string, folder: string): string {
  if (!SCRIPT_ENDING.test(pattern) || pattern.startsWith('!')) return pattern
  const { built, sources } = buildFoldersOf(program)
  const path = resolve(folder, pattern)
  const below = relative(built, path)
  const candidates = below.startsWith('..') ? [] : sources.map(source => join(source, below))
  const source = candidates.find(one => existsSync(one.replace(/[/\\][^/\\]*(?:[*?{[(].*)?$/, '')))
  if (source !== undefined)
    return withSlashes(isAbsolute(pattern) ? source : relative(folder, source)).replace(SCRIPT_ENDING, '.{js,ts}')
  // `__dirname` is that of the sources.
  const isBesideSources = isAbsolute(pattern) && !relative(sources.at(-1)!, path).startsWith('..')
  return isBesideSources && !pattern.includes('node_modules') ? pattern.replace(/\.js$/, '.{js,ts}') : pattern
}

/** A view of the package's exports whose searches get the patterns of the sources. */
export function searchingSources(exported: unknown, program: string, cwd: () => string): unknown {
  if (!hasNames(exported)) return exported
  const get = (name: string | symbol): unknown => {
    const value: unknown = Reflect.get(exported, name)
    return SEARCHES.test(String(name)) ? searchingSources(value, program, cwd) : value
  }
  // Not the exports themselves, whose properties may be fixed.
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
      const folder = resolve(cwd(), typeof given === 'string' ? given : '')
      const map = (one: unknown): unknown => (typeof one === 'string' ? sourcePattern(one, program, folder) : one)
      const mapped = Array.isArray(patterns) ? patterns.map(map) : map(patterns)
      return Reflect.apply(exported as unknown as Function, self, [mapped, ...rest]) as unknown
    },
  })
}
