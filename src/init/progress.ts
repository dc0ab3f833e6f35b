/**
 * Measures how far a service got in a try (a short run without faults), and collects the errors that stopped it. The
 * learners of `trial init` use these functions to compare tries.
 */
import { stripVTControlCharacters } from 'node:util'
import { isOwnTopic } from '../service/definition/sinks.ts'
import { idsIn } from '../service/side-effects.ts'
import { errorsOfEveryRecord } from './doctor/remarks.ts'
import { namesDeadLetters } from '../base/names/dead-letter-names.ts'
import type { Draft, Observed, ObservedRecord } from './draft.ts'
import { isForFailures } from './records/outcome.ts'

const RETRIES = /^topic .*retry/i

/** Dead letters and retries do not count as side effects: they show that the service rejected the record. */
export function hasSideEffects({ topic, sideEffects, changed = [] }: ObservedRecord): boolean {
  // A service that reads a dead-letter topic does its regular work when it stores those records.
  const isFailure = (place: string): boolean =>
    (namesDeadLetters(place) || RETRIES.test(place)) && !(namesDeadLetters(topic) && !place.startsWith('topic '))
  return (sideEffects.length > 0 ? sideEffects.map(({ sink }) => sink) : changed).some(sink => !isFailure(sink))
}

export const isDeadLettered = ({ sideEffects }: ObservedRecord): boolean =>
  sideEffects.some(({ sink }) => sink.startsWith('topic ') && namesDeadLetters(sink))

/** Returns the topics and HTTP routes for which every record or request had a side effect, or was filtered. */
export function workingTopics({ records, process }: Observed): readonly string[] {
  const failed = new Set(records.flatMap(record => (hasSideEffects(record) || record.isFiltered ? [] : record.topic)))
  const sources = new Set(records.map(({ topic }) => topic))
  const withIds = [...sources].filter(
    topic => !failed.has(topic) && records.some(one => one.topic === topic && !one.isFiltered),
  )
  // The verdict on a real process also takes account of writes that carry no ids.
  if (process?.verdict !== 'valid' || process.sinks.every(isForFailures)) return withIds
  return [
    ...new Set([
      ...withIds,
      ...process.reads.filter(topic => !process.idle.includes(topic) && (sources.has(topic) || sources.size === 0)),
    ]),
  ]
}

export const hasCrashed = ({ runState }: Observed): boolean => runState.activity.crashes.all.length > 0

/**
 * Says why a service does not work although the check has passed it: it keeps crashing without any fault, or it cannot
 * send to a topic. The check misses both if the writes before the error succeed, and the offsets get committed.
 */
export function whyBroken(observed: Observed): string | undefined {
  const { runState, history, service } = observed
  const from = history.find(({ f }) => f === 'send' || f === 'request')?.time ?? Infinity
  const crashes = runState.activity.crashes.all.filter(({ time }) => time >= from)
  if (crashes.length > 1) return `it crashed ${crashes.length} times without any fault, with ${crashes[0]!.reason}`
  const { feeds = [], writes = [] } = service?.definition ?? {}
  const missing = unusedTopics(observed).filter(topic => ![...feeds, ...writes].some(({ name }) => name === topic))
  return missing.length > 0 && errorsOfEveryRecord(observed).length > 0
    ? `it logged an error for every input, and has sent nothing to ${named(missing)}`
    : undefined
}

/** The topics that the service has asked for, and has then neither read nor written. They may not exist. */
export const unusedTopics = ({ topics: { lookedUp, reads, writes, groups } }: Observed): readonly string[] =>
  [...lookedUp].filter(topic => !reads.has(topic) && !writes.has(topic) && !isOwnTopic(topic, groups))

/**
 * The topics that the service has written, or has not found, and that the definition lacks. A name with a record's id
 * is left out, because it changes in each trial.
 */
export function unlistedTopics({ topics, service }: Observed): readonly string[] {
  const { feeds = [], writes = [] } = service?.definition ?? {}
  return [...new Set([...topics.writes, ...topics.missing])].filter(
    topic =>
      ![...feeds, ...writes].some(({ name }) => name === topic) &&
      !topics.reads.has(topic) &&
      !isOwnTopic(topic, topics.groups) &&
      idsIn(topic).size === 0,
  )
}

/** True if a real process should take HTTP requests but never listened. Other records cannot change that. */
export const hasNoServer = ({ fields }: Draft, { process, runState }: Observed): boolean =>
  process?.run !== undefined && 'requests' in fields && runState.loadBalancer.ports.size === 0

/** Scores a try. A higher score means that the service got further. */
export function progressOf(observed: Observed): number {
  const { refusal, connections, topics, records, ends } = observed
  const steps = [
    refusal === undefined,
    connections.length > 0,
    ends.length === 0,
    topics.lookedUp.size > 0,
    topics.groups.size > 0,
  ]
  const places = new Set(records.flatMap(({ sideEffects }) => sideEffects.map(({ sink }) => sink)))
  return (
    steps.filter(Boolean).length +
    (topics.reads.size > 0 ? 4 : 0) +
    (records.length > 0 ? 8 : 0) +
    (workingTopics(observed).length > 0 ? places.size : 0) +
    100 * workingTopics(observed).length
  )
}

/** True if the service runs and fetches records, so that only the content of the records may still be wrong. */
export const isReading = ({ records }: Observed): boolean => records.length > 0

/** True if some input has side effects, and so has every checked topic. (A draft sets `checked` only to false.) */
export const works = (draft: Draft, observed: Observed): boolean =>
  workingTopics(observed).length > 0 &&
  draft.feeds.every(({ topic, fields }) => 'checked' in fields || workingTopics(observed).includes(topic))

/** Returns all log lines and error messages of a try as one text, without stack frames. */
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

/** Lists names for a message, and shortens a long list. */
export const named = (names: readonly string[]): string =>
  names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '')

/** Returns a signature of the failure, by which two tries can be told to have failed in different ways. */
export const failureOf = ({ refusal, ends, failedStatements, process }: Observed): string =>
  [refusal?.message, ends[0] ?? process?.output.at(-1), failedStatements[0]?.fields.get('M')].join().replace(/\d+/g, '')
