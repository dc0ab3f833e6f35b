/** Finds the run that a command names, in the folders in which runs of this project are kept. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { findReproduction, type Reproduction } from '../replay/reproduction.ts'
import { findSeed, type FoundSeed, reproductionOfSeed } from '../run-store/find-seed.ts'
import { storedRun, tokenIn } from '../run-store/stored-runs.ts'
import { DEFAULT_OUT } from '../run-store/write-artifacts.ts'
import { isExperimentToken, isLibraryToken, isToken } from '../base/token-form.ts'
import { TrialError } from '../base/trial-error.ts'
import type { TrialConfig } from '../trial/input/load-config.ts'
import type { CommonFlags } from './command-context.ts'
import { type LoadedConfig, loadWorkloads } from './load-workloads.ts'
import type { CliOutput } from './output.ts'

type Flags = CommonFlags & { readonly out?: string | undefined }

export interface NamedRun extends LoadedConfig {
  /** A token or a path, or the trial of a seed. */
  readonly source: string | FoundSeed
}

/**
 * A stored run becomes its token, or its folder when it has no token. A seed brings the config file of its campaign.
 * @throws TrialError('input') when there is no latest run
 */
export async function findRun(name: string, flags: Flags, output: CliOutput): Promise<NamedRun> {
  if (isLibraryToken(name) && !existsSync(name))
    throw new TrialError(
      'input',
      'this token starts the programs of a client library again, which only `trial client` does',
      "use trial client TOKEN --producer 'COMMAND' --consumer 'COMMAND'; the folder of its report has the recording",
    )
  const loaded = await loadWorkloads(flags)
  if (isToken(name) || isExperimentToken(name)) return { ...loaded, source: name }
  const outs = foldersOfRuns(flags.out, loaded.config)
  const folder = storedRun(name, outs)
  if (folder !== undefined) return { ...loaded, source: tokenIn(folder) ?? folder }
  const seed = existsSync(name) ? undefined : findSeed(name, outs, text => output.warn(text))
  const config = flags.config ?? seed?.config
  const isLoaded = config === undefined || (loaded.file !== undefined && resolve(config) === resolve(loaded.file))
  return { ...(isLoaded ? loaded : await loadWorkloads({ ...flags, config })), source: seed ?? name }
}

export async function reproductionOf({ source, workloads }: NamedRun, output: CliOutput): Promise<Reproduction> {
  if (typeof source !== 'string') return reproductionOfSeed(source, workloads, text => output.warn(text))
  // Only a recording can be of `trial client`, and its workload takes a while to load.
  const ofRecordings = existsSync(source)
    ? [(await import('../subjects/client/library-workload.ts')).libraryWorkload]
    : []
  return findReproduction(source, [...workloads, ...ofRecordings])
}

/** @param name as users type it. @throws TrialError for a run that cannot be found or read */
export async function openRun(
  name: string,
  flags: Flags,
  output: CliOutput,
): Promise<LoadedConfig & { readonly reproduction: Reproduction }> {
  const run = await findRun(name, flags, output)
  return { ...run, reproduction: await reproductionOf(run, output) }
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
