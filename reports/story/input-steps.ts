/**
 * Builds the first steps in the story of a user's code, which show the records and requests that the failure is about.
 */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { callEvidenceOf, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { shownWithin } from '../trace/words/phrases.ts'
import { findSubject, type PartitionOffset } from './find-subject.ts'
import { reportedIds } from './finding-fields.ts'
import { stepAt, type StoryStep } from './story.ts'
import { observedEvents, clientActivity } from './observed-events.ts'
import type { UserRun } from './user-steps.ts'

/** A record or an HTTP request that the trial has sent to the user's code. */
export interface SentInput {
  /** The id as the user's code sees it. */
  readonly id: number
  readonly isRequest: boolean
  /** Whether the record is a tombstone or has a malformed value. */
  readonly isBroken?: true
  /** The topic or HTTP route, with the key and the value. */
  readonly text: string
  readonly host: string
  readonly time: number
  /** The index of its invocation in the history. */
  readonly operation: number
  /** The record's partition and offset. It is null for a request, and if no client learned the offset. */
  readonly record: PartitionOffset | null
}

/** A story about more records than this is too hard to follow. The HTML report lists them all. */
export const MAX_INPUTS = 3
const MAX_TEXT_LENGTH = 200

/** Creates the step in which the trial sends an input. `name` must be what the other steps call the record. */
export function sentStoryStep({ id, text, host, time, operation }: SentInput, name = `record ${id}`): StoryStep {
  const sentence = `${host} sends ${name} to ${shownWithin(text, MAX_TEXT_LENGTH)}`
  return { code: 'sent', text: sentence, host, time, event: null, operation, source: null, isAdded: true }
}

/**
 * Returns the ids of the inputs that the story follows. Many inputs may write one row, and the checker can only guess
 * which is responsible, so the inputs that the cause names are preferred.
 */
export function followedIds(finding: Finding, cause: Cause | undefined): readonly string[] {
  // The calls of an API have steps of their own, which name them by their callers.
  if (callEvidenceOf(finding) !== undefined) return []
  const named = [cause?.evidence['id'], cause?.evidence['laterId'], cause?.evidence['ids']].flat()
  const writers = stateEvidenceOf(finding)?.writers.filter(({ id }) => named.includes(id)) ?? []
  return writers.length === 0 ? reportedIds(finding) : writers.slice(0, MAX_INPUTS).map(({ id }) => String(id))
}

/** Returns the steps with which the records or requests that the finding names enter the run. */
export function namedInputStorySteps(run: UserRun, cause: Cause | undefined): StoryStep[] {
  const { finding, timeline, trace, nameOf } = run
  const followed = followedIds(finding, cause)
  const requests = followed.flatMap(id => {
    const received = observedEvents('service-requested', 'call', timeline, trace).find(
      ({ data }) => String(data.id) === id,
    )
    if (received === undefined) return []
    const { index, event } = received
    return [stepAt({ code: 'request' }, `${nameOf(event.host)} ${event.text}.`, index, event)]
  })
  return [...requests, ...namedRecordStorySteps(run, followed)]
}

function namedRecordStorySteps(
  { finding, timeline, trace, inputs = [] }: UserRun,
  followed: readonly string[],
): StoryStep[] {
  if (inputs.length === 0) return []
  const ids = inputIdsOf(finding)
  const subject = ids.length > 0 ? undefined : findSubject(finding, clientActivity(timeline, trace).writes, timeline)
  const subjectRecord = subject?.record
  const isNamed = ({ id, record }: SentInput): boolean =>
    ids.includes(id) ||
    (record !== null && record.partition === subjectRecord?.partition && record.offset === subjectRecord.offset)
  const records = inputs.filter(({ isRequest }) => !isRequest)
  // An input has one known offset, but a retry may have appended it at a second one. If the finding names that copy,
  // the input is the only one with the same content.
  const textAt = (record: PartitionOffset | null | undefined): string | undefined =>
    record == null ? undefined : timeline.partitions[record.partition]?.records[record.offset]
  const sameContent = records.filter(
    ({ record }) => textAt(record) !== undefined && textAt(record) === textAt(subjectRecord),
  )
  const named = records.some(isNamed) || sameContent.length > 1 ? records.filter(isNamed) : sameContent
  // A row may have many writers besides those that the story follows.
  const shown = named.length > MAX_INPUTS ? named.filter(({ id }) => followed.includes(String(id))) : named
  return shown.map(input => sentStoryStep(input, subject?.isNamedByOffset ? undefined : subject?.name))
}

const inputIdsOf = (finding: Finding): number[] => [
  ...reportedIds(finding).map(Number),
  ...(stateEvidenceOf(finding)?.writers ?? []).map(({ id }) => id),
]
