/** How far a service got in a try, and what stopped it. */
import { stripVTControlCharacters } from 'node:util'
import { namesDeadLetters } from './dead-letters.ts'
import type { Draft, Observed } from './draft.ts'

const RETRIES = /^topic .*retry/i

/** Topics all of whose records had a side effect. A dead letter or a retry shows that a record did not fit. */
export function workingTopics({ records }: Observed): readonly string[] {
  // To store dead letters is the regular work of a service that reads them.
  const isFailure = (place: string, topic: string): boolean =>
    (namesDeadLetters(place) || RETRIES.test(place)) && !(namesDeadLetters(topic) && !place.startsWith('topic '))
  const failed = records.filter(({ topic, sideEffects }) => sideEffects.every(({ place }) => isFailure(place, topic)))
  return [...new Set(records.map(({ topic }) => topic))].filter(topic => !failed.some(one => one.topic === topic))
}

/** Larger is further. */
export function progressOf(observed: Observed): number {
  const { refusal, connections, topics, records, ends } = observed
  const steps = [
    refusal === undefined,
    connections.length > 0,
    ends.length === 0,
    topics.lookedUp.size > 0,
    topics.groups.size > 0,
  ]
  const places = new Set(records.flatMap(({ sideEffects }) => sideEffects.map(({ place }) => place)))
  return (
    steps.filter(Boolean).length +
    (topics.reads.size > 0 ? 4 : 0) +
    (records.length > 0 ? 8 : 0) +
    (workingTopics(observed).length > 0 ? places.size : 0) +
    100 * workingTopics(observed).length
  )
}

/** It runs and reads: what is left is a matter of its records. */
export const isReading = ({ records }: Observed): boolean => records.length > 0

/** Each topic that is checked has side effects. */
export const works = (draft: Draft, observed: Observed): boolean =>
  workingTopics(observed).length > 0 &&
  draft.feeds.every(({ topic, fields }) => 'checked' in fields || workingTopics(observed).includes(topic))

/** All that the service and the harness have said, without the calls of stacks. */
export function wordsOf({ refusal, log, ends }: Observed): string {
  const all = [...log, ...ends, ...(refusal === undefined ? [] : [refusal.message, refusal.hint ?? ''])]
  return stripVTControlCharacters([...new Set(all)].join('\n'))
    .replaceAll('\\n', '\n')
    .replace(/^\s+at .*\n?/gm, '')
}

const MAX_NAMED = 12

export const named = (names: readonly string[]): string =>
  names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '')

/** Differs if a try has failed in another way. */
export const failureOf = ({ refusal, ends, failedStatements }: Observed): string =>
  [refusal?.message, ends[0], failedStatements[0]?.fields.get('M')].join().replace(/\d+/g, '')
