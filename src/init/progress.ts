/** How far a service got in a try, and what stopped it. */
import { stripVTControlCharacters } from 'node:util'
import { LOAD_BALANCER } from '../service/requests/load-balancer.ts'
import { SERVICE_ACTIVITY } from '../service/service-activity.ts'
import { namesDeadLetters } from './dead-letters.ts'
import type { Draft, Observed, ObservedRecord } from './draft.ts'
import { isForFailures } from './records/outcome.ts'

const RETRIES = /^topic .*retry/i

/** A dead letter or a retry shows that a record did not fit. */
export function hasSideEffects({ topic, sideEffects }: ObservedRecord): boolean {
  // To store dead letters is the regular work of a service that reads them.
  const isFailure = (place: string): boolean =>
    (namesDeadLetters(place) || RETRIES.test(place)) && !(namesDeadLetters(topic) && !place.startsWith('topic '))
  return sideEffects.some(({ place }) => !isFailure(place))
}

/** Topics and routes all of whose records had a side effect. */
export function workingTopics({ records, process }: Observed): readonly string[] {
  const failed = new Set(records.flatMap(record => (hasSideEffects(record) ? [] : record.topic)))
  const sources = new Set(records.map(({ topic }) => topic))
  const withIds = [...sources].filter(topic => !failed.has(topic))
  // The verdict of a process also knows the writes that have no ids.
  if (process?.verdict !== 'valid' || process.places.every(isForFailures)) return withIds
  return [
    ...new Set([
      ...withIds,
      ...process.reads.filter(topic => !process.idle.includes(topic) && (sources.has(topic) || sources.size === 0)),
    ]),
  ]
}

export const hasCrashed = ({ outside }: Observed): boolean => SERVICE_ACTIVITY.in(outside).crashes.all.length > 0

/** The real process that should get the requests has never listened. Other records and topics cannot change that. */
export const hasNoServer = ({ fields }: Draft, { process, outside }: Observed): boolean =>
  process?.run !== undefined && 'requests' in fields && LOAD_BALANCER.in(outside).ports.size === 0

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
  const all = [
    ...log,
    ...ends,
    ...(refusal === undefined ? [] : [refusal.message, refusal.hint ?? '', ...(refusal.output ?? [])]),
  ]
  return stripVTControlCharacters([...new Set(all)].join('\n'))
    .replaceAll('\\n', '\n')
    .replace(/^\s+at .*\n?/gm, '')
}

const MAX_NAMED = 12

export const named = (names: readonly string[]): string =>
  names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '')

/** Differs if a try has failed in another way. */
export const failureOf = ({ refusal, ends, failedStatements, process }: Observed): string =>
  [refusal?.message, ends[0] ?? process?.output.at(-1), failedStatements[0]?.fields.get('M')].join().replace(/\d+/g, '')
