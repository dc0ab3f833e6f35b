/** A finding of the built-in checks of services. It has the form of a user's finding, with typed evidence. */
import type { EvidenceByAnomaly } from '../../checkers/evidence/evidence.ts'
import type { ServiceEvidence } from '../../checkers/evidence/of-services.ts'
import type { UserFinding } from '../../workloads/user/scripts/finished-trial.ts'

export interface ServiceFinding<A extends keyof ServiceEvidence | 'no-progress'> extends UserFinding {
  readonly anomaly: A
  readonly evidence: EvidenceByAnomaly[A]
}

/** With `checked: false` the sweep would aim no fault at the feed, and `allowed` would accept real losses too. */
export const ON_PURPOSE =
  "If the service drops such records on purpose, leave them out of the feed's `value` or `samples`."
