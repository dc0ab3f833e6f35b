/**
 * Finds the run that a short seed names. A trial of a service may have several runs, of which the later ones depend on
 * the results of the earlier ones. So the trial runs as in its campaign, until it is about to begin the named run.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { TrialError } from '../../base/trial-error.ts'
import { supports } from '../../config/service-runtimes.ts'
import { trialSeed } from '../../plan/seed-random.ts'
import { OtherOptions, UnknownWorkload } from '../../replay/reproduction.ts'
import type { SeedOrigin } from '../../stored/seeds/seed-origin.ts'
import { settingsBitsOf, type ShortSeed, workloadBitsOf } from '../../stored/seeds/short-seed.ts'
import { type DecidingOptions, optionsOfFlags, settingsOfOptions } from '../../replay/seed-settings.ts'
import { createTrialRunner } from '../subjects/simulation/campaign-trial.ts'
import { optionsAt } from '../subjects/simulation/run-origin.ts'

/** The options that the campaign of a seed may have had, as the user has repeated them. */
export type GivenOptions = (workload: Workload) => Promise<readonly DecidingOptions[]>

/** @throws TrialError if no workload has that run, so that no other trial is ever taken for it */
export async function originOfShortSeed(
  word: string,
  { workloadBits, settingsBits, isSeededByName, place, ...recorded }: ShortSeed,
  workloads: readonly Workload[],
  given?: GivenOptions,
): Promise<SeedOrigin> {
  const named = workloads.filter(one => workloadBitsOf(one.name) === workloadBits && supports(one, 'deterministic'))
  // A built-in workload may have the hash of another one's name by chance, and may refuse that one's options.
  const owned = named.filter(one => one !== findWorkload(one.name))
  let hasOptions = false
  let refusal: unknown
  for (const workload of new Set([...owned, ...named])) {
    const all = settingsBits === 0 ? [optionsOfFlags({}, workload)] : ((await given?.(workload)) ?? [])
    for (const options of all.filter(one => settingsBitsOf(settingsOfOptions(one, workload)) === settingsBits)) {
      hasOptions = true
      const at = isSeededByName ? { ...place, baseSeed: workload.name } : place
      const origin = await originAt(at, workload, options).catch((error: unknown) => {
        if (owned.length === 0 || owned.includes(workload)) refusal ??= error
      })
      if (origin !== undefined) return { ...origin, ...recorded }
    }
  }
  if (refusal !== undefined) throw refusal
  if (named.length > 0 && !hasOptions)
    throw new OtherOptions(
      'usage',
      `seed ${word} needs the options that its campaign had`,
      'give them as they are printed beside the seed, to `trial replay` or to runTrials; a token needs none',
    )
  const [own] = owned
  if (own !== undefined)
    throw new TrialError(
      'token',
      `seed ${word} no longer gives its trial: '${own.name}' or the version of Kafka Trial has changed`,
      'give the token of the trial, which keeps its plan, or go back to the code that failed',
    )
  throw new UnknownWorkload(
    'config',
    `no workload here has the trial of seed ${word}`,
    'give --config the file that defines it; if a test defines it, run that test with TRIAL_REPLAY=SEED',
  )
}

async function originAt(
  place: ShortSeed['place'],
  workload: Workload,
  options: DecidingOptions,
): Promise<SeedOrigin | undefined> {
  let found: SeedOrigin | undefined
  const runTrial = await createTrialRunner(optionsAt(place, options), [workload], {
    onRun(origin) {
      if (origin.place?.runBits === place.runBits) found ??= origin
      if (found !== undefined) throw new Error('the run is found')
    },
    isInterrupted: () => found !== undefined,
    onFailure: async () => false,
    onExecution() {},
    needsNoEntries: true,
  })
  const { baseSeed, index } = place
  const { mistake, reasonCode, reason } = await runTrial({
    index,
    seed: trialSeed(baseSeed, index),
    workload: workload.name,
  })
  if (found === undefined && reasonCode === 'trial-error')
    throw new TrialError(mistake ? 'config' : 'input', mistake?.message ?? reason!, mistake?.hint)
  return found
}
