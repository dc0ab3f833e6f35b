/** What `tsconfig.json` says: where the sources of built files are, and which names stand for folders. */
import { posix } from 'node:path'
import { type Project, readJson } from './project.ts'

interface CompilerOptions {
  readonly outDir?: string
  readonly rootDir?: string
  readonly baseUrl?: string
  readonly paths?: Readonly<Record<string, readonly string[]>>
}

/** Comments and commas at the end of lists are allowed in `tsconfig.json`. */
function optionsOf(project: Project, file = 'tsconfig.json', depth = 0): CompilerOptions {
  const text = project.text(file)
  if (text === undefined || depth > 5) return {}
  const json = text
    .replace(/("(?:[^"\\]|\\.)*")|\/\/[^\n]*|\/\*[\s\S]*?\*\//g, (_, literal?: string) => literal ?? '')
    .replace(/,(\s*[}\]])/g, '$1')
  const plain = readJson({ files: [], text: () => json }, file)
  const base = plain?.['extends']
  const inherited =
    typeof base === 'string' && base.startsWith('.')
      ? optionsOf(project, posix.join(posix.dirname(file), base.replace(/(?:\.json)?$/, '.json')), depth + 1)
      : {}
  return { ...inherited, ...(plain?.['compilerOptions'] as CompilerOptions | undefined) }
}

/** Folders of sources that may belong to a built file, the most likely first: `dist/main.js` -> `src/main`, `main`. */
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
  return [...new Set(roots.map(root => posix.join(root, rest)))]
}

/** Returns a function that gives the paths that an import may mean: `@/topics` -> `src/topics`. */
export function pathAliases(project: Project): (specifier: string) => readonly string[] {
  const { paths = {}, baseUrl } = optionsOf(project)
  const patterns = Object.entries(paths).map(([name, targets]) => {
    const [start, end] = name.split('*') as [string, string?]
    return { start, end, targets }
  })
  return specifier => [
    ...patterns.flatMap(({ start, end, targets }) => {
      if (end === undefined ? specifier !== start : !specifier.startsWith(start)) return []
      const inner = specifier.slice(start.length)
      return targets.map(target => posix.join(baseUrl ?? '.', target.replace('*', inner)))
    }),
    ...(baseUrl === undefined ? [] : [posix.join(baseUrl, specifier)]),
  ]
}
