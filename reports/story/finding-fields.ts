/**
 * What a finding is about. The findings of this package say it in fields, so their sentences can be reworded freely.
 * A user's `check` need not give more than a title, so only text that the user wrote is searched.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { BaselineEvidence, StateEvidence } from '../../checkers/sinks.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { Json } from '../../src/history/operation.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Attempt } from './attempts.ts'
import { isInSink } from './row-match.ts'

/** The evidence of the checks in src/service/verdict. */
interface BuiltInEvidence extends BaselineEvidence {
  readonly id?: number
  /** The record that overtook the record `id`. */
  readonly later?: { readonly id: number }
  /** Only in a report: the finding is told as one about the record that another program has sent for it. */
  readonly isHandedOn?: boolean
  readonly copies?: readonly string[]
  readonly crashes?: readonly { readonly reason: string }[]
}

const builtInEvidence = ({ isBuiltIn, evidence }: Finding): BuiltInEvidence => (isBuiltIn ? Object(evidence) : {})

/** Undefined unless the state comparison has made the finding. */
export const stateEvidenceOf = (finding: Finding): StateEvidence | undefined =>
  'difference' in builtInEvidence(finding) ? (finding.evidence as StateEvidence) : undefined

/** The entry of `sinks` that would accept a failure. */
export const acceptingEntry = (finding: Finding): string | undefined =>
  finding.status === 'bad' ? builtInEvidence(finding).accept : undefined

/** Whether the service also gets this error without faults. An error begins with its code, or is an HTTP status. */
export function isBaselineError(finding: Finding, { place, error }: Pick<Attempt, 'place' | 'error'>): boolean {
  const { baselineErrors = [] } = builtInEvidence(finding)
  const code = error?.replace(/^status /, '').split(' ', 1)[0]
  return baselineErrors.some(known => known.code === code && isInSink(place, known.place))
}

/** For a finding about a user's code: the title from the user's `check`, or the error with which a service crashed. */
export const userText = (finding: Finding): string =>
  finding.isBuiltIn ? (builtInEvidence(finding).crashes?.[0]?.reason ?? '') : finding.title

/** The user's `check` has named the anomaly. Our catalogue may have the same name for something else. */
export const isOwnAnomaly = ({ isUsers, isBuiltIn }: Finding): boolean => isUsers === true && isBuiltIn !== true

/** The ids of the records or requests that a built-in check reports. */
export function reportedIds(finding: Finding): readonly string[] {
  const { id, later } = builtInEvidence(finding)
  return [id, later?.id].flatMap(one => (one === undefined ? [] : String(one)))
}

export const isAboutId = (finding: Finding, id: number): boolean =>
  reportedIds(finding).includes(String(id)) || hasName(userText(finding), String(id))

export const isHandedOn = (finding: Finding): boolean => builtInEvidence(finding).isHandedOn === true

export const isOfMissingResult = ({ isBuiltIn, anomaly }: Finding): boolean =>
  isBuiltIn === true && anomaly === 'never-handled'

export const isOfDuplicate = (finding: Finding): boolean =>
  finding.isBuiltIn
    ? builtInEvidence(finding).copies !== undefined
    : /twice|duplicate|double|repeat|\d times|more than once/i.test(`${finding.anomaly} ${finding.title}`)

export const isOfReordering = (finding: Finding): boolean =>
  finding.isBuiltIn
    ? builtInEvidence(finding).later !== undefined
    : /\b(?:out.of.order|reorder|overt[ao]|key.order|wrong.order)/i.test(`${finding.anomaly} ${finding.title}`)

/** The partition of a finding, and the hosts, groups, topics and transactional ids in its evidence. */
export function namesInFinding({ key, evidence }: Finding): readonly string[] {
  const { topic, partition } = Object(evidence) as { readonly topic?: Json; readonly partition?: Json }
  const inEvidence = typeof topic === 'string' && typeof partition === 'number' ? partitionName(topic, partition) : null
  return stringsIn([key ?? inEvidence, evidence], 4)
}

/** The depth is limited because the evidence of a user's check may contain itself. */
function stringsIn(value: Json, depth: number): string[] {
  if (typeof value === 'string') return [value]
  if (typeof value !== 'object' || value === null || depth === 0) return []
  return Object.values(value).flatMap(part => stringsIn(part, depth - 1))
}
