/** Begins the story of a user's code with its input: the records that the failure is about, with their values. */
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
  /** The trial has sent a tombstone or a malformed value. */
  readonly isBroken?: true
  /** Its topic or route, with key and value. */
  readonly text: string
  readonly host: string
  readonly time: number
  /** Index of its invocation in the history. */
  readonly operation: number
  /** The record's partition and offset. It is null for a request, and if no client learned the offset. */
  readonly record: PartitionOffset | null
}

/** A story about more records than this is too hard to follow. The HTML report lists them all. */
export const MAX_INPUTS = 3
const LONGEST = 200

/** @param name what the other steps call the record */
export function sentStep({ id, text, host, time, operation }: SentInput, name = `record ${id}`): StoryStep {
  const sentence = `${host} sends ${name} to ${shownWithin(text, LONGEST)}`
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

/** The steps with which the records or requests that the finding names enter the run. */
export function namedInputSteps(run: UserRun, cause: Cause | undefined): StoryStep[] {
  const { finding, timeline, trace, nameOf } = run
  const followed = followedIds(finding, cause)
  const requests = followed.flatMap(id => {
    const got = observedEvents('service-requested', 'call', timeline, trace).find(({ data }) => String(data.id) === id)
    return got
      ? [stepAt({ code: 'request' }, `${nameOf(got.event.host)} ${got.event.text}.`, got.index, got.event)]
      : []
  })
  return [...requests, ...namedRecordSteps(run, followed)]
}

function namedRecordSteps(
  { finding, timeline, trace, inputs = [] }: UserRun,
  followed: readonly string[],
): StoryStep[] {
  if (inputs.length === 0) return []
  const ids = idsIn(finding)
  const subject = ids.length > 0 ? undefined : findSubject(finding, clientActivity(timeline, trace).writes, timeline)
  const record = subject?.record
  const isNamed = ({ id, record: place }: SentInput): boolean =>
    ids.includes(id) || (place !== null && place.partition === record?.partition && place.offset === record.offset)
  const records = inputs.filter(({ isRequest }) => !isRequest)
  // An input has one known offset, but a retry may have appended it at a second one, so also match by content.
  const textAt = (place: PartitionOffset | null | undefined): string | undefined =>
    place == null ? undefined : timeline.partitions[place.partition]?.records[place.offset]
  const alike = records.filter(({ record: place }) => textAt(place) !== undefined && textAt(place) === textAt(record))
  const named = records.some(isNamed) || alike.length > 1 ? records.filter(isNamed) : alike
  // A row may have many writers besides those that the story follows.
  const told = named.length > MAX_INPUTS ? named.filter(({ id }) => followed.includes(String(id))) : named
  return told.map(input => sentStep(input, subject?.isNamedByOffset ? undefined : subject?.name))
}

const idsIn = (finding: Finding): number[] => [
  ...reportedIds(finding).map(Number),
  ...(stateEvidenceOf(finding)?.writers ?? []).map(({ id }) => id),
]
