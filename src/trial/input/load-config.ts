/**
 * Loads `trial.config.ts` through jiti (Node 20 does not strip types): profiles of flags, and the user's own
 * workloads.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Workload } from '../../../workloads/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { thrownAt } from '../../../workloads/user/scripts/thrown-at.ts'
import { withChangesUntilReturn } from '../../base/runtime/borrowed-thread.ts'
import { isInspected } from '../../base/runtime/debugging.ts'
import { IS_COMPILED, programFile } from '../../base/package-folder.ts'
import { upToDate } from '../../base/runtime/reload.ts'
import { shownValue as shown } from '../../base/text/shown-value.ts'
import { TrialError, type TrialErrorCode } from '../../base/trial-error.ts'
import type { MetadataMode } from '../../config/cluster.ts'
import { isFields } from '../../base/kinds.ts'
import { checkShape, type Refuse, refuserFor } from '../../definition/refusal.ts'
import { configSchema } from '../../definition/config-schema.ts'

/** The default export of `trial.config.ts`. */
export interface TrialConfig {
  /**
   * Where the clusters of `run`, `serve` and `guarantees` keep their metadata: `kraft` or `zookeeper`.
   * @default 'kraft'
   */
  readonly metadata?: MetadataMode
  /** Default flags of `trial run`, by their long names, and `workload`: `{ seeds: 200, workload: 'orders' }`. */
  readonly run?: Readonly<Record<string, string | number | boolean>>
  /** Named sets of flags, chosen by `--profile`. */
  readonly profiles?: Readonly<Record<string, Readonly<Record<string, string | number | boolean>>>>
  /**
   * Your own workloads, made with `defineService` or `defineWorkload`.
   * @default those that ship
   */
  readonly workloads?: readonly Workload[]
}

/**
 * Gives a config file its type; returns it unchanged.
 * @example
 * ```ts
 * import { defineConfig } from 'kafka-trial'
 *
 * export default defineConfig({ run: { seeds: 200 }, profiles: { weekend: { time: '6h' } } })
 * ```
 */
export function defineConfig(config: TrialConfig): TrialConfig {
  return config
}

export const CONFIG_FILES = ['trial.config.ts', 'trial.config.mts', 'trial.config.js', 'trial.config.mjs']

export function findConfigFile(directory: string): string | undefined {
  return CONFIG_FILES.map(name => resolve(directory, name)).find(path => existsSync(path))
}

/** @throws TrialError('config') when the file cannot be loaded or has unknown keys */
export async function loadConfig(path: string): Promise<TrialConfig> {
  if (!existsSync(path))
    throw new TrialError(
      'config',
      `config file '${path}' does not exist`,
      'give --config the path of a trial.config.ts',
    )
  const loaded = await importUsersFile(path, configIn, {
    code: 'config',
    what: 'config file',
    hint: 'correct that error; the file must load, and `export default defineConfig({ ... })`',
  })
  if (!isFields(loaded))
    throw new TrialError(
      'config',
      `config file '${path}' ${loaded === undefined ? 'has no default export' : `exports ${shown(loaded)}, which is no object`}`,
      `write \`export default defineConfig({ ... })\`${typeof loaded === 'function' ? ', or call the function' : ''}`,
    )
  const refuse = refuserFor('config file', path)
  checkShape(configSchema, loaded, refuse)
  const config = loaded as TrialConfig
  checkNames(config.workloads ?? [], refuse)
  // The file is evaluated only once in a thread, which may outlive edits of its services.
  return config.workloads === undefined ? config : { ...config, workloads: config.workloads.map(upToDate) }
}

/** Whether a file can import this package by its name. */
export function hasOwnPackage(file: string): boolean {
  try {
    createRequire(resolve(file)).resolve('kafka-trial')
    return true
  } catch {
    return false
  }
}

/** A project in another language has no `node_modules`: its config gets the package that is running. */
const aliasFor = (file: string): Record<string, string> =>
  hasOwnPackage(file) ? {} : { 'kafka-trial': fileURLToPath(programFile(`src/index.${IS_COMPILED ? 'js' : 'ts'}`)) }

/** Evaluates a config that is not written yet, as if it were the file at `path`. */
export async function evaluateConfig(text: string, path: string): Promise<TrialConfig> {
  const { createJiti } = await import('jiti')
  const filename = resolve(path)
  const jiti = createJiti(pathToFileURL(filename).href, {
    interopDefault: true,
    fsCache: false,
    moduleCache: false,
    alias: aliasFor(filename),
  })
  return configIn(await jiti.evalModule(text, { filename, async: true, forceTranspile: true })) as TrialConfig
}

/** `fsCache`: jiti keeps the compiled file in the temporary folder, which fails on a full disk. */
async function importModule(url: string, fsCache: boolean): Promise<unknown> {
  // Loaded here, because most commands find no config file.
  const { createJiti } = await import('jiti')
  const jiti = createJiti(url, { interopDefault: true, fsCache, alias: aliasFor(fileURLToPath(url)) })
  // Babel, with which jiti compiles, changes the stacks of all errors.
  return withChangesUntilReturn(Error, ['prepareStackTrace', 'stackTraceLimit'], () => jiti.import(url))
}

/** Longer than any module needs to load. */
const LOADS_WITHIN_MS = 60_000

/**
 * @param pick chooses among the exports
 * @param failure describes the error if the file fails to load
 */
export async function importUsersFile(
  path: string,
  pick: (module: unknown) => unknown,
  failure: { readonly code: TrialErrorCode; readonly what: string; readonly hint: string },
): Promise<unknown> {
  const url = pathToFileURL(resolve(path)).href
  const loaded = importModule(url, true)
    .catch((error: unknown) => {
      if (!/^(?:ENOSPC|EDQUOT|EFBIG)$/.test(String((error as NodeJS.ErrnoException).code))) throw error
      return importModule(url, false)
    })
    // If the file exports a promise, `then` also waits for that promise.
    .then(pick)
  try {
    return await finished(loaded)
  } catch (error) {
    // Check the name, not the class: the file may have loaded this package a second time.
    const own = error instanceof Error && error.name === 'TrialError' ? (error as TrialError) : undefined
    const place = thrownAt(error)
    const what = error instanceof Error ? error.message : String(error)
    throw new TrialError(
      failure.code,
      `${failure.what} '${path}' failed to load: ${what}${place === undefined ? '' : ` (${place})`}`,
      own?.hint ?? failure.hint,
    )
  }
}

/** The default export, or the module when it exports the parts of a config by their names. */
function configIn(module: unknown): unknown {
  if (!isFields(module) || 'default' in module) return isFields(module) ? module['default'] : module
  return Object.keys(configSchema.shape).some(key => key in module) ? module : undefined
}

/** @throws Error when the promise never settles: nothing is left that could settle it, or it takes too long */
async function finished<T>(promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  let giveUp = (): void => {}
  const stuck = new Promise<never>((_, reject) => {
    const refuse = (what: string) => (): void =>
      reject(new TrialError('config', what, 'look for an `await` of something that does not happen'))
    const seconds = LOADS_WITHIN_MS / 1000
    if (!isInspected()) timer = setTimeout(refuse(`it has not finished after ${seconds} s`), LOADS_WITHIN_MS).unref()
    // Without the immediate, Node would exit before the error is reported.
    giveUp = () => void setImmediate(refuse('it never finishes'))
    process.once('beforeExit', giveUp)
  })
  try {
    return await Promise.race([promise, stuck])
  } finally {
    clearTimeout(timer)
    process.off('beforeExit', giveUp)
  }
}

function checkNames(workloads: readonly Workload[], refuse: Refuse): void {
  const names = new Set(BUILT_IN_WORKLOADS.map(({ name }) => name))
  for (const { name } of workloads) {
    if (names.has(name))
      refuse(
        `has a second workload called '${name}'`,
        'that name is taken by another one of the list, or by one that ships (`trial list workloads`)',
      )
    names.add(name)
  }
}

export async function loadConfiguredWorkloads(path: string): Promise<readonly Workload[]> {
  return (await loadConfig(path)).workloads ?? []
}
