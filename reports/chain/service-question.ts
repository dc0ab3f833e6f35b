/** Reads from a finding about a service which inputs and sinks it is about, and which of their effects lead to it. */
import { type Cause, isSymptom } from '../../checkers/catalogue/mistakes.ts'
import { builtInEvidence, serviceEvidence, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { findSubject } from '../story/find-subject.ts'
import {
  isAboutId,
  isBaselineError,
  reportsMissingResult,
  MAX_INPUTS,
  followedIds,
  mostInputs,
  ownRecords,
} from '../story/finding-fields.ts'
import { rowActivity } from '../story/service/row-activity.ts'
import { touchesSink } from '../story/service/row-match.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { isSameProcess } from '../story/observed-events.ts'
import { mayHaveWritten, attemptLog } from '../story/service/attempt-log.ts'
import type { FindingQuestion } from './chain.ts'
import { type Effect, effectsOf, isAcknowledged, isRequest, isWrite, type UserRequest } from './effects.ts'
import { signaturesOfTimers } from '../story/service/timers.ts'
import { idsFound, inputTrails } from './input-trails.ts'
import type { Trail, TrailLink } from './trails.ts'

export type InputRun = ServiceRun & { readonly cause?: Cause | undefined }

/** The story of a row shows at most this many of its last writes. */
const MAX_ROW_WRITES = 4

/** The sinks that have the wrong state, or that lack the input. If the finding names none, every sink counts. */
function isInQuestion({ attempt }: UserRequest, { finding }: ServiceRun): boolean {
  const { place: reportedSink, missed } = serviceEvidence(finding)
  const sinks = Array.isArray(missed) ? missed : typeof reportedSink === 'string' ? [reportedSink] : undefined
  return sinks?.some(sink => attempt !== undefined && touchesSink(attempt, String(sink))) ?? true
}

/** Returns undefined if no process of a service has received the input, or has written anything for it. */
export function serviceQuestion(run: InputRun): FindingQuestion | undefined {
  const { finding, cause } = run
  const trails = inputTrails(idsInQuestion(run), run)
  const ofRow = rowEffects(run)
  if (trails.length + ofRow.length === 0) return undefined
  // A cause has the reads and the side effects that prove it among its own steps.
  const isExplained = cause !== undefined && !isSymptom(cause.code)
  const read = new Set(trails.flatMap(({ links }) => links.map(({ write }) => write)))
  const isRelevant = (link: TrailLink, { links, origin }: Trail): boolean => {
    const { effect } = link
    if (!isRequest(effect)) return true
    if (!isAcknowledged(effect)) return effect.attempt === undefined || !isBaselineError(finding, effect.attempt)
    const writes = effect.writes.length > 0
    // One `send()` may have a record with the input's id, and others that the finding is not about.
    const hasId = (one: Effect): boolean => one.kind === 'send' && hasName(one.given, origin.values[0]!)
    const isBeside = ({ effect: one }: TrailLink): boolean => hasId(one) && (one as UserRequest).shape === effect.shape
    if (effect.kind === 'send' && !hasId(effect) && links.some(isBeside)) return false
    if (writes && isInQuestion(effect, run)) return true
    if (isExplained) return false
    // A write to another sink may be the marker that made the service skip the input.
    if (writes && (reportsMissingResult(finding) || !finding.isBuiltIn)) return true
    return (
      read.has(link) ||
      link.write !== undefined ||
      (!writes && (hasName(effect.given, origin.values[0]!) || isInQuestion(effect, run)))
    )
  }
  const passing = isExplained || !reportsMissingResult(finding) ? [] : trails.flatMap(trail => passingReads(trail, run))
  return { trails, named: trails, readers: [], writers: [], isStall: false, isRelevant, others: [...ofRow, ...passing] }
}

function idsInQuestion(run: InputRun): readonly string[] {
  const { finding, cause, timeline, inputs = [] } = run
  const { deliveries } = attemptLog(run)
  const followed = followedIds(finding, cause)
  const state = stateEvidenceOf(finding)
  if (followed.length > 0) return followed
  if (state !== undefined) return state.writers.slice(-1).map(({ id }) => String(id))

  const idsOf = (some: typeof deliveries): string[] => [...new Set(some.map(({ input }) => input.id))]
  const requests = idsOf(deliveries.filter(({ record, input }) => !record && isAboutId(finding, Number(input.id))))
  if (requests.length > 0) return requests.slice(0, 1)
  const subject = ownRecords(finding).length > 1 ? undefined : findSubject(finding, [], timeline)?.record
  const records = subject ? [{ key: subject.partition, offset: subject.offset }] : (finding.records ?? [])
  const named = deliveries.filter(({ record }) =>
    records.some(({ key, offset }) => key === record?.partition && offset === record.offset),
  )
  if (records.length > 0 || builtInEvidence(finding).limit !== undefined)
    return idsOf(named).slice(0, mostInputs(finding))
  // The finding names no input. Shrinking has left few, or else those that came again are the most likely.
  const { unread = [] } = builtInEvidence(finding)
  const isDone = ({ record }: (typeof deliveries)[number]): boolean =>
    unread.some(({ partition, offset }) => partition === record?.partition && record.offset < offset)
  const likely =
    inputs.length <= MAX_INPUTS
      ? deliveries
      : deliveries.filter(({ previousDelivery }) => previousDelivery !== undefined)
  return inputs.length === 0 ? [] : idsOf(likely.filter(one => !isDone(one))).slice(0, MAX_INPUTS)
}

/** A wrong row leads to its last writes, and to what the last writer had read of it, perhaps for an earlier input. */
function rowEffects(run: ServiceRun): UserRequest[] {
  const evidence = stateEvidenceOf(run.finding)
  if (evidence === undefined) return []
  const { accesses } = rowActivity(evidence, attemptLog(run))
  const writes = accesses.filter(mayHaveWritten).slice(-MAX_ROW_WRITES)
  const last = writes.at(-1)
  const read = last && accesses.findLast(one => !one.isWrite && one.index < last.index && isSameProcess(one, last))
  const wanted = [...writes, ...(read && evidence.difference === 'changed' ? [read] : [])]
  return effectsOf(run)
    .filter(isRequest)
    .filter(({ attempt }) => wanted.some(({ index, sink }) => index === attempt?.index && sink === attempt.sink))
}

/** A row that no relay ever got leads to the first poll that returned other rows, and the first that could see it. */
function passingReads({ links }: Trail, run: ServiceRun): UserRequest[] {
  const timers = signaturesOfTimers(attemptLog(run).attempts)
  const stored = links.find(({ effect }) => isWrite(effect) && effect.outcome === 'done' && effect.kind === 'statement')
  if (stored === undefined || links.some(({ write }) => write === stored)) return []
  const { index, settled, writes } = stored.effect as UserRequest
  const polls = effectsOf(run)
    .filter(isRequest)
    .filter(one => isAcknowledged(one) && one.ended! > index && writes.some(one.reads))
    .filter(({ attempt }) => attempt !== undefined && attempt.ids.length === 0 && timers.has(attempt.signature))
    // A relay may claim its rows with UPDATE ... RETURNING.
    .filter(({ attempt }) => !attempt!.isWrite || idsFound(attempt!).length > 0)
  const passing = polls.find(({ attempt }) => idsFound(attempt!).length > 0)
  const next = polls.find(one => one.index > settled && one.shape === (passing ?? one).shape)
  return [passing, next].filter(one => one !== undefined)
}
