/** Warnings about the user's settings that only the trials of a campaign reveal. */
import { count } from '../base/text/words.ts'
import { DEFAULT_TRIALS } from './subjects/simulation/campaign-length.ts'
import { DELIVERY_TIMEOUT_RAISED } from '../config/client-problems.ts'
import type { CampaignTotals } from './subjects/totals.ts'
import type { CampaignOutcome } from './campaign-outcome.ts'
import { namingOf } from './setting-names.ts'
import { unmetLines } from './summary/expected-lines.ts'

/** The warnings about trials that did not run, and failures that did not occur. Every reporter shows them. */
export const warningLines = (outcome: CampaignOutcome): readonly string[] => [
  ...(outcome.withoutTrial ?? []).map(
    name => `warning: ${name} got no trial, so it was not tested: raise ${namingOf(outcome)('seeds')}`,
  ),
  ...scheduleWarnings(outcome),
  ...unmetLines(outcome),
]

/**
 * Two kinds of campaign look whole, although they may lack probes or bounds: one whose sweep is complete, and one with
 * 100 trials, within which earlier releases ran all probes.
 */
function scheduleWarnings(outcome: CampaignOutcome): readonly string[] {
  const { passes = [], workloads, totals, campaign, ended } = outcome
  if (campaign.shard !== null || ended !== 'complete') return []
  return passes.flatMap(({ workload, trialsLeft, isComplete }) =>
    trialsLeft !== undefined && workloads[workload]!.invalid === 0 && (isComplete || totals.trials >= DEFAULT_TRIALS)
      ? `warning: ${count(trialsLeft, 'planned trial')} of ${workload} did not run, ` +
        `so conditions or faults may be missing: ${scheduleRemedy(outcome)}`
      : [],
  )
}

export function scheduleRemedy(outcome: CampaignOutcome): string {
  const named = namingOf(outcome)
  const hasNoCount = outcome.ended === 'time' || outcome.campaign.trials === null
  return hasNoCount ? `raise ${named('time')}` : `run without ${named('seeds')}`
}

export function campaignWarnings({ marks }: CampaignTotals): readonly string[] {
  if ((marks[DELIVERY_TIMEOUT_RAISED] ?? 0) === 0) return []
  return [
    "a producer's deliveryTimeoutMs is below lingerMs plus requestTimeoutMs, which Kafka's producer refuses; it " +
      'ran with that sum instead. Raise deliveryTimeoutMs, or set a lower requestTimeoutMs',
  ]
}
