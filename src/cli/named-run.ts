/** Finds the run that a command names, in the folders in which runs of this project are kept. */
import { resolve } from 'node:path'
import type { Reproduction } from '../replay/reproduction.ts'
import { findSource, reproductionOf, type RunSource } from '../campaign/replay/find-target.ts'
import { DEFAULT_OUT } from '../replay/run-store/write-artifacts.ts'
import { isPortableSeed } from '../base/names/token-form.ts'
import { PLAN_FILE } from '../stored/run-folders/run-folder.ts'
import { findStoredReport, hasOwnPlan, type StoredReport } from '../replay/run-store/find-folder.ts'
import { findConfigFile, loadConfig, type TrialConfig } from '../trial/input/load-config.ts'
import type { CommonFlags } from './command-context.ts'
import { type LoadedConfig, loadWorkloads } from './load-workloads.ts'
import type { CliOutput } from './output.ts'

type Flags = CommonFlags & { readonly out?: string | undefined }

export type NamedRun = LoadedConfig & RunSource

/** A seed brings the config file of its campaign. @throws TrialError('input') when there is no latest run */
export async function findRun(name: string, flags: Flags, output: CliOutput): Promise<NamedRun> {
  const loaded = await loadWorkloads(flags)
  const source = findSource(name, foldersOfRuns(flags.out, loaded.config), text => output.warn(text))
  const config = flags.config ?? (typeof source === 'string' || 'short' in source ? undefined : source.config)
  const isLoaded = config === undefined || (loaded.file !== undefined && resolve(config) === resolve(loaded.file))
  return { ...(isLoaded ? loaded : await loadWorkloads({ ...flags, config })), source }
}

/** @param name as users type it. @throws TrialError for a run that cannot be found or read */
export async function openRun(
  name: string,
  flags: Flags,
  output: CliOutput,
): Promise<LoadedConfig & { readonly reproduction: Reproduction }> {
  const run = await findRun(name, flags, output)
  return { ...run, reproduction: await reproductionOf(run, text => output.warn(text)) }
}

/**
 * The folder that has recorded this very run. A whole seed has none, because it names the trial before shrinking, and
 * neither has a plan file, which the user may have edited.
 */
export async function findStoredRun(name: string, flags: Flags): Promise<StoredReport | undefined> {
  if (isPortableSeed(name) || name.endsWith(PLAN_FILE)) return undefined
  const found = findStoredReport(name, foldersOfRuns(flags.out, await configForFolders(flags)))
  // Real brokers give no events, so commands simulate their plan.
  return found && found.model.realKafka === undefined && hasOwnPlan(found.folder) ? found : undefined
}

/** A stored run can be read even if the config file has a mistake. */
export async function configForFolders({ config: file = findConfigFile(process.cwd()) }: Flags): Promise<TrialConfig> {
  return file === undefined ? {} : loadConfig(file).catch(() => ({}))
}

/** The folder given by `--out`, then the folder that `trial run` uses here, then the default folder. */
export function foldersOfRuns(out: string | undefined, config: TrialConfig): string[] {
  const given = out === DEFAULT_OUT ? undefined : out
  const folders = [given, process.env['TRIAL_OUT'], config.run?.['out'], DEFAULT_OUT]
  return [...new Set(folders.filter(folder => typeof folder === 'string' && folder !== ''))] as string[]
}

/** Commands that repeat a run do so in the simulation, whatever it ran on. */
export function noteSimulated({ name, realKafka }: Reproduction, output: CliOutput): void {
  if (realKafka === undefined) return
  output.warn(`${name} ran on Kafka ${realKafka.version}; what follows is another run, the simulation of its plan`)
}
