/** Names each run of a trial by the origin of its plan, and by its place in the campaign. */
import { hasUserCode } from '../../../config/workload-kind.ts'
import { trialSeed } from '../../../plan/seed-random.ts'
import { originOf } from '../../../replay/plan-of-origin.ts'
import type { CampaignPlace, SeedOrigin } from '../../../stored/seeds/seed-origin.ts'
import { runBitsOf } from '../../../stored/seeds/short-seed.ts'
import { type DecidingOptions, settingsOfOptions } from '../../../replay/seed-settings.ts'
import type { WorkerOptions } from './options.ts'
import type { TrialContext, TrialRun } from './trial-context.ts'

type Context = Pick<TrialContext, 'job' | 'options' | 'workload'>

export function originOfRun({ seed, choice, experiment }: TrialRun, context: Context): SeedOrigin {
  const { job, options, workload } = context
  const origin = originOf({ ...job, seed, choice, experiment }, options, workload)
  const place = placeOf(origin, context)
  return { ...origin, ...(options.generate.conditions && { requiresConditions: true }), ...(place && { place }) }
}

/** The options under which the trial at this place has the runs that it had in its campaign. */
export const optionsAt = (
  place: CampaignPlace,
  { generate, checkers, skipsRisks }: DecidingOptions,
): WorkerOptions => ({
  generate,
  baseSeed: place.baseSeed,
  sweepsEvery: place.workloads,
  checkers,
  skipsRisks: skipsRisks === true,
  hasOneFailure: true,
  shrinkBudget: 0,
  verifyEvery: 0,
})

/** @returns undefined if the index does not decide the trial, as in a search that learns from earlier trials */
function placeOf(origin: SeedOrigin, { job, options, workload }: Context): CampaignPlace | undefined {
  const { baseSeed, sweepsEvery, search } = options
  if (baseSeed === undefined || sweepsEvery === undefined || search === 'learning') return undefined
  if (job.seed !== trialSeed(baseSeed, job.index)) return undefined
  const settings = settingsOfOptions(options, workload)
  if (settings === undefined) return undefined
  // The other workloads have random trials only, whatever the campaign has beside them.
  const isScheduled = hasUserCode(workload)
  return {
    baseSeed,
    index: job.index,
    workloads: isScheduled ? sweepsEvery : 1,
    runBits: runBitsOf(origin),
    ...(Object.keys(settings).length > 0 && { settings }),
  }
}
