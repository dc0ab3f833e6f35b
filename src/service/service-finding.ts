/**
 * Declares what a built-in check of services reports: a finding like those of users' checks, with typed evidence. It
 * says what happened and why that is wrong. It does not know the mistake, so only a cause may advise a change of code.
 */
import type { EvidenceByAnomaly } from '../../checkers/evidence/evidence.ts'
import type { ServiceEvidence } from '../../checkers/evidence/of-services.ts'
import type { UserFinding } from '../../workloads/user/scripts/finished-trial.ts'

export interface ServiceFinding<A extends keyof ServiceEvidence | 'no-progress'> extends UserFinding {
  readonly anomaly: A
  readonly evidence: EvidenceByAnomaly[A]
}

/** For a feed of which no record has a result. */
export const ON_PURPOSE =
  'If this input needs no result, as when it only fills a cache, give it `checked: false`, which hides every loss of it.'
