/**
 * The type of a finding's `evidence` for each anomaly. Checkers must give this type, and readers get it from the
 * functions below. The fields are released JSON. Only a user's `check` may give any other JSON, under any name.
 */
import type { Finding } from '../contract.ts'
import type { StateEvidence } from '../sinks.ts'
import type { HistoryEvidence } from './of-histories.ts'
import type { LivenessEvidence, MonitorEvidence } from './of-monitors.ts'
import type { CallEvidence, ServiceEvidence, StalledServiceEvidence } from './of-services.ts'

export type EvidenceByAnomaly = HistoryEvidence &
  MonitorEvidence &
  ServiceEvidence & { 'no-progress': LivenessEvidence | StalledServiceEvidence }

type KeysOf<Union> = Union extends object ? keyof Union : never
type FieldOf<Union, Key> = Union extends object ? Union[Key & keyof Union] : never
/** Each field that a member of the union has, with the types that the members give it. */
type FieldsOf<Union> = { readonly [Key in KeysOf<Union>]?: FieldOf<Union, Key> }

/** `role` is added to findings about a client library, and names the client that is at fault. */
type AnyFields = FieldsOf<EvidenceByAnomaly[keyof EvidenceByAnomaly] | { role: string }>
type ServiceFields = FieldsOf<ServiceEvidence[Exclude<keyof ServiceEvidence, 'check-failed'>] | StalledServiceEvidence>

const fieldsIn = ({ evidence }: Partial<Finding>): object =>
  typeof evidence === 'object' && evidence !== null && !Array.isArray(evidence) ? evidence : {}

/** For rules that hold for many anomalies, such as all those that name `offsets`. */
export const evidenceOf: (finding: Pick<Finding, 'evidence'>) => AnyFields = fieldsIn

/** For a finding about a service. A user's `check` may give the same fields, such as `id`. */
export const serviceEvidence: (finding: Partial<Pick<Finding, 'evidence'>>) => ServiceFields = fieldsIn

/** Empty unless a built-in check of services has made the finding. */
export const builtInEvidence = (finding: Finding): ServiceFields => (finding.isBuiltIn ? fieldsIn(finding) : {})

/** Undefined unless the state comparison has made the finding. */
export const stateEvidenceOf = (finding: Finding): StateEvidence | undefined =>
  'difference' in builtInEvidence(finding) ? (finding.evidence as StateEvidence) : undefined

/** Undefined unless the finding is about the calls of a service's API. */
export const callEvidenceOf = (finding: Finding): CallEvidence | undefined =>
  'impossible' in builtInEvidence(finding) ? (finding.evidence as CallEvidence) : undefined

/** Undefined if the finding has another anomaly, or if a user's `check` has only chosen the same name. */
export function evidenceFor<A extends keyof EvidenceByAnomaly>(
  anomaly: A,
  finding: Finding,
): EvidenceByAnomaly[A] | undefined {
  const isOurs = finding.isUsers !== true || finding.isBuiltIn === true
  return isOurs && finding.anomaly === anomaly ? (finding.evidence as EvidenceByAnomaly[A]) : undefined
}
