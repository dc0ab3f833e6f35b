/** Names each run of a trial by the origin of its plan, and by its place in the campaign. */
import type { Workload } from '../../../../workloads/contract.ts'
import { hasUserCode } from '../../../config/workload-kind.ts'
import type { GenerateOptions } from '../../../plan/generate-options.ts'
import { trialSeed } from '../../../plan/seed-random.ts'
import { defaultsOf, originOf } from '../../../replay/plan-of-origin.ts'
import type { CampaignPlace, SeedOrigin } from '../../../stored/seeds/seed-origin.ts'
import { runBitsOf } from '../../../stored/seeds/short-seed.ts'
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
export const optionsAt = (place: CampaignPlace, workload: Workload): WorkerOptions => ({
  generate: { ...usualOptionsOf(workload), ...place.options },
  baseSeed: place.baseSeed,
  sweepsEvery: place.workloads,
  checkers: place.checkers,
  skipsRisks: place.skipsRisks === true,
  hasOneFailure: true,
  shrinkBudget: 0,
  verifyEvery: 0,
})

/** Those of a campaign to which the user has given no options. */
const usualOptionsOf = (workload: Workload): GenerateOptions => ({
  ...defaultsOf(workload),
  givesRequired: workload.kind === 'script' && workload.needsCleanElections,
})

/** @returns undefined if the index does not decide the trial, as in a search that learns from earlier trials */
function placeOf(origin: SeedOrigin, { job, options, workload }: Context): CampaignPlace | undefined {
  const { baseSeed, sweepsEvery, search, generate, checkers, skipsRisks } = options
  if (baseSeed === undefined || sweepsEvery === undefined || search === 'learning') return undefined
  if (job.seed !== trialSeed(baseSeed, job.index)) return undefined
  const usual = usualOptionsOf(workload)
  const given = Object.entries({ givesRequired: false, ...generate }).filter(
    ([name, value]) => JSON.stringify(value) !== JSON.stringify(Reflect.get(usual, name)),
  )
  // The other workloads have random trials only, whatever the campaign has beside them.
  const isScheduled = hasUserCode(workload)
  return {
    baseSeed,
    index: job.index,
    workloads: isScheduled ? sweepsEvery : 1,
    runBits: runBitsOf(origin),
    ...(given.length > 0 && { options: Object.fromEntries(given) }),
    ...(checkers && { checkers }),
    ...(isScheduled && skipsRisks && { skipsRisks }),
  }
}
