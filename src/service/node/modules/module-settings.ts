/** The settings of `tsconfig.json` that change which modules TypeScript loads, and what its classes do. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { runInNewContext } from 'node:vm'
import { decodeLeniently } from '../../../base/file-text.ts'

interface CompilerOptions {
  readonly baseUrl?: string
  readonly paths?: Readonly<Record<string, readonly string[]>>
  readonly target?: string
  readonly outDir?: string
  readonly rootDir?: string
  readonly useDefineForClassFields?: boolean
}

export interface Settings {
  /** Where names without a dot may also lie. */
  readonly baseUrl: string | undefined
  /** Names, with at most one `*`, and the paths that they stand for. */
  readonly paths: readonly (readonly [string, readonly string[]])[]
  readonly definesFields: boolean
  /** Folders of the built files and of their sources, relative to a package. */
  readonly outDir?: string | undefined
  readonly rootDir?: string | undefined
}

const WITHOUT_FILE: Settings = { baseUrl: undefined, paths: [], definesFields: true }

const known = new Map<string, Settings>()

/** Those of the nearest `tsconfig.json`. */
export function settingsOf(folder: string): Settings {
  let found = known.get(folder)
  if (found === undefined) {
    const parent = dirname(folder)
    const options = read(join(folder, 'tsconfig.json'))
    if (options !== undefined) found = settingsFrom(options)
    else found = parent === folder ? WITHOUT_FILE : settingsOf(parent)
    known.set(folder, found)
  }
  return found
}

function settingsFrom(options: CompilerOptions): Settings {
  const { baseUrl, paths = {}, target = 'es5', useDefineForClassFields, outDir, rootDir } = options
  return {
    outDir,
    rootDir,
    baseUrl,
    paths: Object.entries(paths),
    definesFields: useDefineForClassFields ?? /^es(?:next|20(?:2[2-9]|[3-9]\d))$/i.test(target),
  }
}

/** The options with absolute paths, those of extended files included. */
function read(file: string): CompilerOptions | undefined {
  let text: string
  try {
    text = decodeLeniently(readFileSync(file))
  } catch {
    return undefined
  }
  // Comments and commas at the end are allowed there, as in JavaScript.
  const { extends: bases = [], compilerOptions: own = {} } = runInNewContext(`(${text}\n)`) as {
    readonly extends?: string | readonly string[]
    readonly compilerOptions?: CompilerOptions
  }
  const folder = dirname(file)
  const inherited = [bases].flat().map(base => read(extended(base, file)) ?? {})
  const baseUrl = own.baseUrl === undefined ? undefined : resolve(folder, own.baseUrl)
  const paths =
    own.paths === undefined
      ? undefined
      : Object.fromEntries(
          Object.entries(own.paths).map(([name, places]) => [name, places.map(at => resolve(baseUrl ?? folder, at))]),
        )
  const options = { ...own, ...(baseUrl && { baseUrl }), ...(paths && { paths }) }
  return Object.assign({}, ...inherited, options) as CompilerOptions
}

function extended(base: string, file: string): string {
  if (/^\.|^\//.test(base)) return resolve(dirname(file), base.endsWith('.json') ? base : `${base}.json`)
  const require = createRequire(file)
  for (const name of [base, `${base}.json`, `${base}/tsconfig.json`]) {
    try {
      return require.resolve(name)
    } catch {
      // Another form of the name may be meant.
    }
  }
  return join(dirname(file), base)
}
