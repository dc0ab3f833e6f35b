/** Every service with at-least-once delivery and plain writes repeats work, so a search goes on after such a finding. */
import type { Finding } from '../../checkers/contract.ts'
import type { StateEvidence } from '../../checkers/sinks.ts'

export const isDuplicate = ({ anomaly, evidence, isBuiltIn }: Finding): boolean =>
  anomaly === 'handled-twice' ||
  (anomaly === 'wrong-state' && isBuiltIn === true && (Object(evidence) as Partial<StateEvidence>).drift === 'surplus')
