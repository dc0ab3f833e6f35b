/** Reads `tsconfig.json` for `trial init`, to map compiled files back to their sources and to resolve path aliases. */
import { posix } from 'node:path'
import { jsonWithCommentsIn } from '../parsers/code/data.ts'
import type { Project } from './project.ts'

interface CompilerOptions {
  readonly outDir?: string
  readonly rootDir?: string
  readonly baseUrl?: string
  readonly paths?: Readonly<Record<string, readonly string[]>>
  /** The folder of the tsconfig file that defines `paths`. */
  readonly pathsFolder?: string
}

function optionsOf(project: Project, file = 'tsconfig.json', depth = 0): CompilerOptions {
  const text = project.text(file)
  if (text === undefined || depth > 5) return {}
  const plain = jsonWithCommentsIn(text)
  const base = plain?.['extends']
  const inherited =
    typeof base === 'string' && base.startsWith('.')
      ? optionsOf(project, posix.join(posix.dirname(file), base.replace(/(?:\.json)?$/, '.json')), depth + 1)
      : {}
  const own = (plain?.['compilerOptions'] ?? {}) as CompilerOptions
  const folder = posix.dirname(file)
  return {
    ...inherited,
    ...own,
    ...(own.baseUrl === undefined ? {} : { baseUrl: posix.join(folder, own.baseUrl) }),
    ...(own.paths === undefined ? {} : { pathsFolder: folder }),
  }
}

/** Returns the possible sources of a compiled file, the likeliest first: `dist/main.js` gives `src/main` and `main`. */
export function sourcePaths(project: Project, built: string): readonly string[] {
  const { outDir, rootDir } = optionsOf(project, 'tsconfig.build.json')
  const other = optionsOf(project)
  const folders = [outDir, other.outDir, 'dist', 'build', 'out', 'lib'].flatMap(folder =>
    folder === undefined ? [] : posix.normalize(folder).replace(/^\.\/|\/$/g, ''),
  )
  const folder = folders.find(one => built.startsWith(`${one}/`))
  if (folder === undefined) return []
  const rest = built.slice(folder.length + 1).replace(/\.[cm]?js$/, '')
  const roots = [rootDir, other.rootDir, 'src', '.'].flatMap(root => root ?? [])
  // Workspaces of NestJS and Nx build `apps/a/src/main.ts` to `dist/apps/a/main.js`.
  const inApp = posix.join(posix.dirname(rest), 'src', posix.basename(rest))
  return [...new Set([...roots.map(root => posix.join(root, rest)), inApp])]
}

/** Returns a function that gives the paths that an import may mean: `@/topics` -> `src/topics`. */
export function pathAliases(project: Project, folder: string): (specifier: string) => readonly string[] {
  const [own, shared] = ['tsconfig.json', 'tsconfig.base.json'].map(name =>
    optionsOf(project, posix.join(folder, name)),
  )
  const { paths = {}, baseUrl, pathsFolder = '.' } = { ...shared, ...own }
  const patterns = Object.entries(paths).map(([name, targets]) => {
    const [start, end] = name.split('*') as [string, string?]
    return { start, end, targets }
  })
  return specifier => [
    ...patterns.flatMap(({ start, end, targets }) => {
      if (end === undefined ? specifier !== start : !specifier.startsWith(start)) return []
      const inner = specifier.slice(start.length)
      return targets.map(target => posix.join(baseUrl ?? pathsFolder, target.replace('*', inner)))
    }),
    ...(baseUrl === undefined ? [] : [posix.join(baseUrl, specifier)]),
  ]
}
