/**
 * Finds the entry files of a Node.js package for `trial init`. It looks at the scripts and fields of package.json, at
 * container files, and at the usual names of main files.
 */
import { posix } from 'node:path'
import { lineAt } from '../../formats/read-text.ts'
import { plainText, sourceOf as syntaxOf } from '../parsers/code/program-code.ts'
import { startLinesOf } from '../parsers/start-lines.ts'
import { type Place, type Project, readJson } from './project.ts'
import type { Sources } from './sources.ts'
import { startedFile } from './start-command.ts'
import { sourcePaths } from './typescript-project.ts'

export interface Entry {
  readonly file: string
  readonly args: readonly string[]
  readonly preload?: readonly string[]
  readonly variables: Readonly<Record<string, string>>
  /** Why the file is treated as an entry, such as "`npm start` starts it". */
  readonly because: string
  readonly place?: Place
  /** The compiled file that the command names, if `file` is its source. */
  readonly built?: string
}

/** True if a script or a container file starts the entry. */
export const isStarted = ({ because }: Entry): boolean => because.endsWith('starts it')

/** Matches the names of scripts that may start a service. `FIRST` lists the likeliest names in order. */
const SCRIPTS =
  /^(?:start(?::prod(?:uction)?)?|serve|worker|consumer|consume|dev|start:dev|develop|.*(?:start|work|consum|dev|service|listen|subscri|process|kafka).*)$/
const FIRST = ['start:prod', 'start', 'serve', 'worker', 'consumer', 'dev', 'start:dev']
/** Scripts that start no service. */
const OTHERS = /test|lint|format|build|migrat|seed|docker|compose|typecheck|generate|debug|^(?:pre|post)/
const USUAL = ['main', 'index', 'server', 'app', 'worker', 'consumer', 'service', 'start'].flatMap(name => [
  `src/${name}`,
  name,
])

export function findEntries(sources: Sources): readonly Entry[] {
  const { project } = sources
  const entries = [
    ...fromScripts(project),
    ...fromContainers(project),
    ...fromPackage(project),
    ...USUAL.map((path): Entry => ({ file: path, args: [], variables: {}, because: 'the usual name of a main file' })),
  ]
  const found = new Map<string, Entry>()
  for (const entry of entries) {
    const file = sourceOf(sources, entry.file)
    if (file === undefined) continue
    // One file may be the server with one argument or variable, and the consumer with another.
    const mode = [
      ...entry.args,
      ...Object.entries(entry.variables).filter(([name]) => !/^(?:TS_)?NODE_|DEBUG/.test(name)),
    ]
    const key = `${file} ${mode.join()}`
    if (found.has(key) || (entry.place === undefined && [...found.values()].some(one => one.file === file))) continue
    const built = `${posix.normalize(entry.file).replace(/\.js$/, '')}.js`
    found.set(key, { ...entry, file, ...(built !== file && project.text(built) !== undefined ? { built } : {}) })
  }
  return [...found.values()]
}

/** Returns the source file for a path, which may name a compiled file. */
function sourceOf(sources: Sources, path: string): string | undefined {
  const normal = posix.normalize(path).replace(/^\.\//, '')
  for (const source of sourcePaths(sources.project, normal)) {
    const file = sources.fileAt(source)
    if (file !== undefined) return file
  }
  return sources.fileAt(normal === '.' ? 'index' : normal)
}

function placeInManifest(project: Project, ...keys: readonly string[]): Place {
  const file = 'package.json'
  const value = keys.reduce((outer, key) => outer?.named.get(key), syntaxOf(project, file).expressions.at(-1))
  return { file, line: lineAt(plainText(project, file), value?.at ?? 0) }
}

function fromScripts(project: Project): Entry[] {
  const scripts = (readJson(project, 'package.json')?.['scripts'] ?? {}) as Readonly<Record<string, string>>
  const order = (name: string): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length)
  return Object.keys(scripts)
    .filter(name => SCRIPTS.test(name) && !OTHERS.test(name))
    .sort((a, b) => order(a) - order(b))
    .flatMap(name => {
      const started = startedFile(scripts[name]!, scripts)
      if (started === undefined) return []
      const because = `\`npm ${name === 'start' ? '' : 'run '}${name}\` starts it`
      return { ...started, file: started.path, because, place: placeInManifest(project, 'scripts', name) }
    })
}

/** Reads `CMD` in a Dockerfile, the lines of a Procfile, and `command:` in a Compose file. */
function fromContainers(project: Project): Entry[] {
  const scripts = (readJson(project, 'package.json')?.['scripts'] ?? {}) as Readonly<Record<string, string>>
  return startLinesOf(project).flatMap(({ file, line, command, isBuild }) => {
    const started = isBuild ? undefined : startedFile(command, scripts)
    if (started === undefined) return []
    return { ...started, file: started.path, because: `${posix.basename(file)} starts it`, place: { file, line } }
  })
}

function fromPackage(project: Project): Entry[] {
  const json = readJson(project, 'package.json')
  const bin = json?.['bin']
  const named = [
    ['main', json?.['main']],
    ...(typeof bin === 'object' && bin !== null ? Object.values(bin) : [bin]).map(path => ['bin', path]),
  ] as unknown as readonly (readonly [string, unknown])[]
  return named.flatMap(([key, path]) =>
    typeof path === 'string'
      ? {
          file: path,
          args: [],
          variables: {},
          because: `\`${key}\` of the package`,
          place: placeInManifest(project, key),
        }
      : [],
  )
}
