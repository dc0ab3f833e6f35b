/** Decides how much of the comparison with reference runs a smaller plan needs in order to show the same finding. */
import type { Finding } from '../../checkers/contract.ts'
import { builtInEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { StateCheck } from '../../workloads/contract.ts'

/** Only the whole comparison measures damage, such as a request with some of its results. */
export function stateCheckFor(finding: Finding): StateCheck {
  if (builtInEvidence(finding).limit !== undefined) return 'full'
  return stateEvidenceOf(finding) === undefined ? 'none' : 'unconfirmed'
}

export const isFoundByIds = (finding: Finding): boolean =>
  stateCheckFor(finding) === 'none' && builtInEvidence(finding).isWithoutFaults !== true
