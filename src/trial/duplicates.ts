/** Every service with at-least-once delivery and plain writes repeats work, so a search goes on after such a finding. */
import type { Finding } from '../../checkers/contract.ts'
import { builtInEvidence } from '../../checkers/evidence/evidence.ts'

export const isDuplicate = (finding: Finding): boolean =>
  finding.anomaly === 'handled-twice' ||
  (finding.anomaly === 'wrong-state' && builtInEvidence(finding).drift === 'surplus')
