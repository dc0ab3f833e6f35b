/** Warnings about the user's settings that only the trials of a campaign reveal. */
import { DELIVERY_TIMEOUT_RAISED } from '../config/client-problems.ts'
import { warningsOn } from '../trial/users/notes.ts'
import type { CampaignTotals } from '../subjects/totals.ts'
import type { CampaignOutcome } from './campaign-outcome.ts'

export const NOT_STRICT = 'some violations are only warnings or risks. A config with `strict: true` fails on them'

/** The warnings that limit the verdict on a service. Every reporter shows them. */
export const warningLines = ({ workloads, withoutTrial = [] }: CampaignOutcome): readonly string[] => [
  ...withoutTrial.map(name => `warning: ${name} got no trial, so it was not tested: raise --seeds`),
  ...Object.entries(workloads).flatMap(([name, { notes }]) => warningsOn(name, notes)),
]

export function campaignWarnings({ marks }: CampaignTotals): readonly string[] {
  if ((marks[DELIVERY_TIMEOUT_RAISED] ?? 0) === 0) return []
  return [
    "a producer's deliveryTimeoutMs is below lingerMs plus requestTimeoutMs, which Kafka's producer refuses; it " +
      'ran with that sum instead. Raise deliveryTimeoutMs, or set a lower requestTimeoutMs',
  ]
}
