/** Reads the `tsconfig.json` settings that affect how a service's TypeScript files are resolved and compiled. */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import type * as Tsconfig from 'get-tsconfig'
import { decodeLeniently } from '../../../../../base/files/file-text.ts'
import { isInPackages } from '../../../../../base/files/native-path.ts'
import { onReload } from '../../../../../base/runtime/reload.ts'

export interface Settings {
  /** The folder of `tsconfig.json`, or undefined if there is none. */
  readonly folder: string | undefined
  /** Returns the candidate paths for a specifier, according to `paths` and `baseUrl`. */
  readonly pathsOf: (id: string) => readonly string[]
  /** `tsc` would emit CommonJS, unless the package has `"type": "module"`. */
  readonly compilesToCommonJs: boolean
  /** `tsc` would also turn `import()` into `require`. */
  readonly requiresDynamically: boolean
  readonly esModuleInterop: boolean
  readonly definesFields: boolean
  readonly keepsImports: boolean
  readonly strictNullChecks: boolean
  readonly hasLegacyDecorators: boolean
  readonly emitsMetadata: boolean
  readonly options: Tsconfig.TsConfigJson.CompilerOptions
}

const require = createRequire(import.meta.url)
const library = (): typeof Tsconfig => require('get-tsconfig') as typeof Tsconfig

/** Without a `tsconfig.json`, the defaults of TypeScript runners apply. */
const WITHOUT_FILE: Settings = {
  ...settingsFrom({ module: 'esnext', target: 'esnext', esModuleInterop: true }, false),
  folder: undefined,
  pathsOf: () => [],
}

interface Project {
  readonly settings: Settings
  readonly includes: (file: string) => boolean
  readonly references: readonly string[]
}

const nearest = new Map<string, string | undefined>()
const projects = new Map<string, Project>()
const ofFiles = new Map<string, Settings>()
onReload(() => [nearest, projects, ofFiles].forEach(cache => cache.clear()))

/** Returns the settings of the nearest `tsconfig.json`, or of the referenced project that includes the file. */
export function settingsOf(file: string): Settings {
  let settings = ofFiles.get(file)
  if (settings === undefined) {
    const path = isInPackages(file) ? undefined : configAbove(dirname(file))
    settings = path === undefined ? WITHOUT_FILE : (including(file, path) ?? projectAt(path)).settings
    ofFiles.set(file, settings)
  }
  return settings
}

function configAbove(folder: string): string | undefined {
  if (!nearest.has(folder)) {
    const path = join(folder, 'tsconfig.json')
    const parent = dirname(folder)
    nearest.set(folder, existsSync(path) ? path : parent === folder ? undefined : configAbove(parent))
  }
  return nearest.get(folder)
}

function including(file: string, path: string, visited = new Set<string>()): Project | undefined {
  if (visited.has(path) || !existsSync(path)) return undefined
  visited.add(path)
  const project = projectAt(path)
  if (project.includes(file)) return project
  for (const reference of project.references) {
    const found = including(file, reference, visited)
    if (found !== undefined) return found
  }
  return undefined
}

/** get-tsconfig reads files as UTF-8, but `tsc` also accepts UTF-16. This fake cache supplies the decoded text. */
class DecodedFiles extends Map<string, string> {
  override get(key: string): string | undefined {
    const [, path] = /^readFileSync:(.*):utf8$/s.exec(key) ?? []
    return path === undefined ? super.get(key) : decodeLeniently(readFileSync(path))
  }
}

function projectAt(path: string): Project {
  let project = projects.get(path)
  if (project === undefined) projects.set(path, (project = readProject(path)))
  return project
}

function readProject(path: string): Project {
  const { parseTsconfig, createFilesMatcher, createPathsMatcher } = library()
  const folder = dirname(path)
  try {
    const config = parseTsconfig(path, new DecodedFiles())
    const { compilerOptions = {}, references = [] } = config
    const matches = createFilesMatcher({ path, config }, true)
    const mapped = createPathsMatcher({ path, config })
    const { baseUrl } = compilerOptions
    const pathsOf = (id: string): string[] => [
      ...(mapped?.(id) ?? []),
      ...(baseUrl === undefined ? [] : [resolve(folder, baseUrl, id)]),
    ]
    return {
      settings: { ...settingsFrom(compilerOptions, compilerVersion(path) >= 6), folder, pathsOf },
      includes: file => matches(file) !== undefined,
      references: references.map(one => resolve(folder, one.path, one.path.endsWith('.json') ? '' : 'tsconfig.json')),
    }
  } catch (error) {
    throw new Error(`${path} cannot be used, so it is not known how to compile the service: ${String(error)}`)
  }
}

function compilerVersion(from: string): number {
  try {
    return Number.parseInt((createRequire(from)('typescript/package.json') as { version: string }).version)
  } catch {
    return 5
  }
}

/** @param hasNewDefaults whether the defaults of TypeScript 6 apply */
function settingsFrom(options: Settings['options'], hasNewDefaults: boolean): Omit<Settings, 'folder' | 'pathsOf'> {
  const isForNode = /^node/i.test(options.module ?? '')
  const target = options.target ?? (isForNode || hasNewDefaults ? 'esnext' : 'es5')
  const module = options.module?.toLowerCase() ?? (/^es[35]$/i.test(target) ? 'commonjs' : 'esnext')
  return {
    options,
    compilesToCommonJs: isForNode || module === 'commonjs',
    requiresDynamically: module === 'commonjs',
    esModuleInterop: options.esModuleInterop ?? (module !== 'commonjs' || hasNewDefaults),
    definesFields: options.useDefineForClassFields ?? /^es(?:next|20(?:2[2-9]|[3-9]\d))$/i.test(target),
    keepsImports: options.verbatimModuleSyntax === true || options.preserveValueImports === true,
    strictNullChecks: options.strictNullChecks ?? options.strict ?? hasNewDefaults,
    hasLegacyDecorators: options.experimentalDecorators === true,
    emitsMetadata: options.emitDecoratorMetadata === true,
  }
}

/** Returns the output folder of the project that contains the file, and the folders where its sources may be. */
export function buildFoldersOf(file: string): { readonly built: string; readonly sources: readonly string[] } {
  const { folder = dirname(file), options } = settingsOf(file)
  const { outDir = 'dist', rootDir = 'src' } = options
  const sources = [...new Set([rootDir, 'src', '.'].map(one => resolve(folder, one)))]
  return { built: resolve(folder, outDir), sources }
}
