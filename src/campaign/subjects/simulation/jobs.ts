/** From the index of a trial to its job, and from the job to its plan. */
import type { GenerateOptions } from '../../../plan/generate-options.ts'
import { generatePlan } from '../../../plan/generate-plan.ts'
import type { Plan } from '../../../plan/plan.ts'
import type { WorkloadGenerator } from '../../../plan/plan-basis.ts'
import { trialSeed } from '../../../plan/seed-random.ts'
import { variedPlan } from '../../../plan/vary-plan.ts'
import type { SearchOptions } from './search/block-search.ts'
import { type Search, blockOf } from './search/blocks.ts'
import { indexInCampaign, type CampaignShard, WHOLE } from '../core/shards.ts'
import { LearningSearch } from './search/learning-search.ts'
import type { CampaignJob } from '../trial-summary.ts'

/**
 * @param learning undefined in a random search
 * @returns undefined while a trial has not ended from which the search learns first
 */
export function jobOf(
  index: number,
  baseSeed: string,
  workloads: readonly string[],
  learning: LearningSearch | undefined,
): CampaignJob | undefined {
  const name = trialSeed(baseSeed, index)
  if (learning === undefined) return { index, seed: name, workload: workloads[index % workloads.length]! }
  const recipe = learning.recipeOf(index)
  if (recipe === undefined) return undefined
  const { workload, ...descent } = recipe
  return descent.variations.length === 0
    ? { index, seed: descent.seed, workload }
    : { index, seed: name, workload, descent }
}

interface Campaign extends SearchOptions {
  readonly trials: number
  readonly search: Search
  readonly shard: CampaignShard | undefined
}

/** The jobs of a shard, as far as they are known before any trial has run. */
export function* plannedJobs(campaign: Campaign): Generator<CampaignJob> {
  const { baseSeed, workloads, trials, search, shard = WHOLE } = campaign
  const learning = search === 'learning' ? new LearningSearch(campaign) : undefined
  for (let nth = 0; ; nth++) {
    const index = indexInCampaign(nth, blockOf(search), shard)
    const job = index < trials ? jobOf(index, baseSeed, workloads, learning) : undefined
    if (job === undefined) return
    yield job
  }
}

export function planOfJob({ seed, descent }: CampaignJob, options: GenerateOptions, workload: WorkloadGenerator): Plan {
  return descent === undefined ? generatePlan(seed, options, workload) : variedPlan(seed, descent, options, workload)
}
