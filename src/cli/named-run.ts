/** Finds the run that a command names, in the folders in which runs of this project are kept. */
import type { Reproduction } from '../artifacts/reproduction.ts'
import { storedRun, tokenIn } from '../artifacts/stored-runs.ts'
import { DEFAULT_OUT } from '../artifacts/write-artifacts.ts'
import type { TrialConfig } from '../trial/input/load-config.ts'
import { isToken } from '../base/token-form.ts'
import type { CliOutput } from './output.ts'

/**
 * The token of a stored run, or its folder when it has no token. Tokens stay as they are, and so do paths, except
 * `FOLDER/latest`.
 * @throws TrialError('input') when there is no latest run
 */
export function runNamed(name: string, out: string | undefined, config: TrialConfig): string {
  const folder = isToken(name) ? undefined : storedRun(name, foldersOfRuns(out, config))
  return folder === undefined ? name : (tokenIn(folder) ?? folder)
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
