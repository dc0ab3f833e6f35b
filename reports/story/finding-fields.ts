/**
 * Reads what a finding is about. Built-in findings have structured evidence, so their wording can change freely. A
 * user's `check` may give only a title, so text is searched only if the user wrote it.
 */
import { type Cause, losesWork } from '../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../checkers/contract.ts'
import {
  builtInEvidence,
  callEvidenceOf,
  evidenceOf,
  serviceEvidence,
  stateEvidenceOf,
} from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { isSameSink, parseSink } from '../../src/base/names/sink-name.ts'
import type { Json } from '../../src/history/operation.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Attempt } from './service/attempts.ts'

/**
 * Returns the entry for the `sinks` setting with which a user can declare this failure acceptable, or an empty string
 * if that entry would hide a real bug. A column that a lost write left unchanged looks like any other differing column,
 * so only the cause reveals the loss.
 */
export function acceptingSetting(finding: Finding, causes: readonly Cause[] = []): string | undefined {
  const entry = finding.status === 'bad' ? builtInEvidence(finding).accept : undefined
  const hidesLoss = stateEvidenceOf(finding) !== undefined && causes.some(losesWork)
  const hidesRollback =
    !builtInEvidence(finding).areCopies && causes.some(({ code }) => code === 'output-before-commit')
  // The two calls have different idempotency keys, so their receiver could not have deduplicated them.
  const hidesOtherKey = causes.some(({ evidence }) => evidence['headers'] !== undefined)
  return entry && (hidesLoss || hidesRollback || hidesOtherKey) ? '' : entry
}

/**
 * Returns whether the service also gets this error without faults. An error begins with its code, or is an HTTP status.
 */
export function isBaselineError(finding: Finding, { sink, error }: Pick<Attempt, 'sink' | 'error'>): boolean {
  const { baselineErrors = [] } = builtInEvidence(finding)
  const code = error?.replace(/^status /, '').split(' ', 1)[0]
  return baselineErrors.some(known => known.code === code && isInSink(sink, known.place))
}

/**
 * Returns the text that the user wrote: the title from their `check`, or the error with which their service crashed.
 */
export const userText = (finding: Finding): string =>
  finding.isBuiltIn ? (builtInEvidence(finding).crashes?.[0]?.reason ?? '') : finding.title

/** Returns whether a user's `check` named the anomaly. The same name may mean something else in our catalogue. */
export const isUserAnomaly = ({ isUsers, isBuiltIn }: Finding): boolean => isUsers === true && isBuiltIn !== true

/** Returns the ids of the records or requests that a built-in check reports. */
export function reportedIds(finding: Finding): readonly string[] {
  const { id, later } = builtInEvidence(finding)
  return [id, later?.id].flatMap(reported => (reported === undefined ? [] : String(reported)))
}

export const isAboutId = (finding: Finding, id: number): boolean =>
  reportedIds(finding).includes(String(id)) || hasName(userText(finding), String(id))

/** Returns whether the report restates the finding as one about the record that an upstream program has sent on. */
export const isForwardedRecord = (finding: Finding): boolean => builtInEvidence(finding).isHandedOn === true

/** Returns whether the default check of a service found no result for an input. */
export const reportsMissingResult = ({ isBuiltIn, anomaly }: Finding): boolean =>
  isBuiltIn === true && anomaly === 'never-handled'

/** A user's own check has no structured evidence, so here and in `reportsReordering` its wording decides. */
export const reportsDuplicate = (finding: Finding): boolean =>
  finding.isBuiltIn
    ? builtInEvidence(finding).copies !== undefined
    : /twice|duplicate|double|repeat|\d times|more than once/i.test(`${finding.anomaly} ${finding.title}`)

export const reportsReordering = (finding: Finding): boolean =>
  finding.isBuiltIn
    ? builtInEvidence(finding).later !== undefined
    : /\b(?:out.of.order|reorder|overt[ao]|key.order|wrong.order)/i.test(`${finding.anomaly} ${finding.title}`)

/** Returns the partition of a finding, and the hosts, groups, topics and transactional ids in its evidence. */
export function namesInFinding(finding: Finding): readonly string[] {
  const { topic, partition } = evidenceOf(finding)
  const inEvidence = typeof topic === 'string' && typeof partition === 'number' ? partitionName(topic, partition) : null
  return stringsIn([finding.key ?? inEvidence, finding.evidence], 4)
}

/** The depth is limited because the evidence of a user's check may contain itself. */
function stringsIn(value: Json, depth: number): string[] {
  if (typeof value === 'string') return [value]
  if (typeof value !== 'object' || value === null || depth === 0) return []
  return Object.values(value).flatMap(part => stringsIn(part, depth - 1))
}

/** Of the records that may only have to do with a finding, such as all writers of a row, a story follows so many. */
export const MAX_INPUTS = 3

/** The records that a user's check has named. A story follows all of them. */
export const ownRecords = ({ isBuiltIn, records = [] }: Finding): NonNullable<Finding['records']> =>
  isBuiltIn ? [] : records

export const mostInputs = (finding: Finding): number => Math.max(MAX_INPUTS, ownRecords(finding).length)

/**
 * Returns the ids of the inputs that the story follows. Many inputs may write one row, and the checker can only guess
 * which is responsible, so the inputs that the cause names are preferred.
 */
export function followedIds(finding: Finding, cause: Cause | undefined): readonly string[] {
  // The calls of an API have steps of their own, which name them by their callers.
  if (callEvidenceOf(finding) !== undefined) return []
  const { overtaken } = serviceEvidence(finding)
  if (overtaken !== undefined) return [...reportedIds(finding), String(overtaken.id)]
  const named = [cause?.evidence['id'], cause?.evidence['laterId'], cause?.evidence['ids']].flat()
  const writers = stateEvidenceOf(finding)?.writers.filter(({ id }) => named.includes(id)) ?? []
  return writers.length === 0 ? reportedIds(finding) : writers.slice(0, MAX_INPUTS).map(({ id }) => String(id))
}

/**
 * Returns whether an attempt's sink is the one that a finding names. In an HTTP endpoint, `*` matches one path segment.
 */
export function isInSink(attemptSink: string, reportedSink: string): boolean {
  if (parseSink(reportedSink).kind !== 'call') return isSameSink(attemptSink, reportedSink)
  const segments = attemptSink.split('/')
  const pattern = reportedSink.split('/')
  return (
    segments.length === pattern.length &&
    pattern.every((segment, index) => segment === '*' || segment === segments[index])
  )
}
