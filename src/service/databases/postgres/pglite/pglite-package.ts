/**
 * Finds and loads PGlite, which is PostgreSQL compiled to WebAssembly. The package is optional. This folder depends on
 * its internals, so only the tested version is accepted. It is installed under a name of its own, which leaves a
 * project free to use and update any other version.
 */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PACKAGE } from '../../../../base/package-folder.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import type { EngineModule } from './engine-module.ts'
import type { Program } from './web-assembly.ts'

const NAME = 'kafka-trial-pglite'
const TRIED = '0.6.3'
/** The argument of `npm install`. */
export const PGLITE = `${NAME}@npm:@electric-sql/pglite@${TRIED}`

/** The options of `PGlite.create` that are used here. */
interface PgliteOptions {
  readonly fs?: object
  /** Archives with the files of extensions. */
  readonly extensions?: Readonly<Record<string, URL>>
  readonly pgliteWasmModule?: Program
  readonly fsBundle?: { arrayBuffer(): Promise<ArrayBuffer> }
  readonly initDbStartParams?: readonly string[]
  readonly startParams?: readonly string[]
  readonly onStderr?: (line: string) => boolean
}

interface Pglite {
  readonly Module: EngineModule
  close(): Promise<void>
}

export interface PglitePackage {
  /** Folder with the program and its data. */
  readonly folder: string
  readonly version: string
  readonly PGlite: {
    create(options: PgliteOptions): Promise<Pglite>
    readonly defaultStartParams: readonly string[]
  }
}

/**
 * @param project the folder of the project that uses the database
 * @throws TrialError('config') when the package is missing, or has another version
 */
export async function loadPglite(project: string): Promise<PglitePackage> {
  const found = [project, PACKAGE].flatMap(from => {
    const folder = folderSeenFrom(join(from, 'package.json'))
    return folder === undefined ? [] : [{ folder, version: versionIn(folder) }]
  })
  const hint = `run: ${installCommand(PACKAGE)}`
  if (found.length === 0) throw new TrialError('config', "'postgres' needs its own copy of PGlite", hint)
  const fitting = found.find(({ version }) => version === TRIED)
  if (fitting === undefined)
    throw new TrialError('config', `'postgres' needs its own copy of PGlite ${TRIED}, not ${found[0]!.version}`, hint)
  const loaded = (await import(pathToFileURL(join(fitting.folder, 'index.js')).href)) as Pick<PglitePackage, 'PGlite'>
  return { ...fitting, PGlite: loaded.PGlite }
}

/** Installs PGlite as the package in `folder` is installed. npm's global packages belong to no package.json. */
export function installCommand(folder: string): string {
  const [owner] = /^.*?[/\\](?=node_modules[/\\])/s.exec(folder) ?? []
  const isGlobal = owner !== undefined && !existsSync(join(owner, 'package.json'))
  return `npm install ${isGlobal ? '--global' : '--save-dev --save-exact'} ${PGLITE}`
}

function folderSeenFrom(file: string): string | undefined {
  try {
    return dirname(createRequire(file).resolve(NAME))
  } catch {
    return undefined
  }
}

function versionIn(folder: string): string {
  const file = join(folder, '..', 'package.json')
  const { version = 'of an unknown version' } = existsSync(file)
    ? (JSON.parse(readFileSync(file, 'utf8')) as { readonly version?: string })
    : {}
  return version
}
