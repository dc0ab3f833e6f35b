/** Finds what a token, a seed, a plan file, a run folder or the id of a stored run stands for. */
import { existsSync } from 'node:fs'
import type { Workload } from '../../../workloads/contract.ts'
import { isExperimentToken, isLibraryToken, isPortableSeed, isToken } from '../../base/names/token-form.ts'
import {
  findPortableSeed,
  findSeed,
  type FoundSeed,
  reproductionOfSeed,
  seedOfOrigin,
  type UnloggedSeed,
} from '../../replay/run-store/find-seed.ts'
import { shortSeedIn } from '../../stored/seeds/short-seed.ts'
import { findShortId } from '../../stored/run-folders/short-ids.ts'
import { storedRun, tokenIn } from '../../stored/run-folders/stored-runs.ts'
import { findReproduction, type Reproduction, UnknownWorkload } from '../../replay/reproduction.ts'
import { supports } from '../../config/service-runtimes.ts'
import type { GivenOptions } from './find-origin.ts'

export interface RunSource {
  /** A token or a path, or the trial of a seed. */
  readonly source: string | FoundSeed | UnloggedSeed
  readonly workloads: readonly Workload[]
  /** For a short seed whose campaign had options. */
  readonly options?: GivenOptions | undefined
}

/** A plan runs in the simulation, even if it is a recording. The other kinds start real processes. */
export type ReplayTarget =
  | { readonly kind: 'plan'; readonly reproduction: Reproduction }
  | { readonly kind: 'service' | 'library'; readonly token: string; readonly isolate?: boolean | undefined }

type Warn = (sentence: string) => void

/**
 * A stored run becomes its token, or its folder if it has no token.
 * @param outs the folders in which runs are kept
 * @throws TrialError('input') if there is no latest run
 */
export function findSource(name: string, outs: readonly string[], warn: Warn): RunSource['source'] {
  if (isToken(name) || isExperimentToken(name) || isLibraryToken(name)) return name
  const folder = storedRun(name, outs)
  if (folder !== undefined) return tokenIn(folder) ?? folder
  if (existsSync(name)) return name
  if (shortSeedIn(name) !== undefined) return findPortableSeed(name, outs)
  const found = findShortId(name, outs)?.token ?? findSeed(name, outs, warn)
  return found ?? (isPortableSeed(name) ? findPortableSeed(name, outs) : name)
}

/** @throws TrialError if the source has no plan that can be read */
export async function reproductionOf(run: RunSource, warn: Warn): Promise<Reproduction> {
  const { source, workloads } = await withOrigin(run)
  // Only a recording can come from `trial client`, and its workload takes a while to load.
  const all = existsSync(typeof source === 'string' ? source : (source.run ?? ''))
    ? [...workloads, (await import('../subjects/client/library-workload.ts')).libraryWorkload]
    : workloads
  return typeof source === 'string' ? findReproduction(source, all) : reproductionOfSeed(source, all, warn)
}

/**
 * A stored failure of real processes has both a recording and a token that starts the current code.
 * @param prefers absent: a path stands for the recording, and a seed for the token
 */
export async function findTarget(given: RunSource, warn: Warn, prefers?: 'code' | 'recording'): Promise<ReplayTarget> {
  const run = await withOrigin(given)
  const { source, workloads } = run
  const processes = typeof source === 'string' ? processesOf(source) : processesOf(source.token, source.isolate)
  if (processes !== undefined) {
    if (typeof source === 'string') return processes
    if (!workloads.some(({ name }) => name === source.workload))
      throw new UnknownWorkload(
        'config',
        `no config file here defines the service '${source.workload}'`,
        source.command,
      )
    if (prefers !== 'recording' || source.run === undefined) return processes
  }
  const reproduction = await reproductionOf(run, warn)
  const { workload, experiment, name } = reproduction
  if (prefers === 'code' && (supports(workload, 'real-processes') || workload.kind === 'library')) {
    const pinned = processesOf(experiment)
    if (pinned !== undefined) return pinned
    warn(`'${name}' is only a recording, and does not run your code: keep the token of the failure`)
  }
  return { kind: 'plan', reproduction }
}

async function withOrigin({ source, workloads, options }: RunSource) {
  if (typeof source === 'string' || !('short' in source)) return { source, workloads }
  // It loads all that a campaign needs, which no other replay has to wait for.
  const { originOfShortSeed } = await import('./find-origin.ts')
  return { source: seedOfOrigin(await originOfShortSeed(source.word, source.short, workloads, options)), workloads }
}

function processesOf(token = '', isolate?: boolean): ReplayTarget | undefined {
  if (existsSync(token)) return undefined
  if (isLibraryToken(token)) return { kind: 'library', token }
  return isExperimentToken(token) ? { kind: 'service', token, isolate } : undefined
}
