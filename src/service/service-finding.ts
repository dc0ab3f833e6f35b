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

/**
 * This hint avoids two options: `checked: false` would keep faults away from the topic, and `allowed` would accept real
 * losses too.
 */
export const ON_PURPOSE = 'If the service drops such input on purpose, leave it out, or give its feed `filtered: true`.'
