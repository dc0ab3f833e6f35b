/** A finding of the built-in checks of services. It has the form of a user's finding, with typed evidence. */
import type { EvidenceByAnomaly } from '../../checkers/evidence/evidence.ts'
import type { ServiceEvidence } from '../../checkers/evidence/of-services.ts'
import type { UserFinding } from '../../workloads/user/scripts/finished-trial.ts'

export interface ServiceFinding<A extends keyof ServiceEvidence | 'no-progress'> extends UserFinding {
  readonly anomaly: A
  readonly evidence: EvidenceByAnomaly[A]
}
