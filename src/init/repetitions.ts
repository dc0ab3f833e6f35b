/**
 * Counts the side effects of each record in a run without faults. `trial init` uses the counts to tell a record with
 * several side effects, such as the two entries of a transfer, from a record that is handled twice, and to choose how
 * many records a trial sends.
 */
import { msToUs } from '../base/time.ts'
import { without } from '../base/without.ts'
import type { Draft, Observed } from './draft.ts'
import { withoutProposed } from './proposed-lines.ts'

/** A count is expected if every record reaches this share of the largest count, since long series vary a little. */
const MIN_SHARE = 0.9
/** A trial should have at most this many side effects, since each costs a request and an event in the report. */
const MAX_SIDE_EFFECTS = 480
const MIN_RECORDS = 2
const USUAL_RECORDS = 60
/** The service's work in a trial should take at most this much virtual time. */
const MAX_WORK_US = msToUs(300_000)

export interface Repetitions {
  /** For each input topic and sink, the number of different side effects that every record has there, if above one. */
  readonly times: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** The sinks in which some record has more side effects than expected. */
  readonly duplicated: readonly string[]
}

export function repetitionsIn({ records }: Pick<Observed, 'records'>): Repetitions {
  const times = new Map<string, Map<string, number>>()
  const duplicated = new Set<string>()
  // A sample that is ignored, or that leaves no id, says nothing about the number of side effects.
  const counted = records.filter(({ sample, sideEffects }) => sample === undefined || sideEffects.length > 0)
  for (const topic of new Set(records.map(record => record.topic))) {
    const effectsByRecord = counted.filter(record => record.topic === topic).map(({ sideEffects }) => sideEffects)
    for (const place of new Set(effectsByRecord.flat().map(one => one.sink))) {
      const texts = effectsByRecord.map(all => all.filter(one => one.sink === place).map(({ text }) => text))
      const most = Math.max(...texts.map(({ length }) => length))
      const least = Math.min(...texts.map(all => new Set(all).size))
      const expected = least >= MIN_SHARE * most ? least : 1
      if (expected > 1) times.set(topic, (times.get(topic) ?? new Map<string, number>()).set(place, expected))
      if (most > expected) duplicated.add(place)
    }
  }
  return { times, duplicated: [...duplicated] }
}

/** @returns undefined if no feed or request of the draft has `times` */
export function withoutTimes(draft: Draft): Draft | undefined {
  const { feeds, fields } = draft
  const requests = fields['requests'] && withoutProposed('times', fields['requests'])
  if (requests === fields['requests'] && !feeds.some(feed => 'times' in feed.fields)) return undefined
  return {
    ...draft,
    feeds: feeds.map(feed => ({ ...feed, fields: without(feed.fields, ['times']) })),
    fields: { ...fields, ...(requests && { requests }) },
  }
}

/** Returns a range for the number of records that keeps a trial quick, or undefined if the default will do. */
export function recordsFor({ records }: Pick<Observed, 'records'>, eachUs = 0): readonly [number, number] | undefined {
  const each = records.reduce((sum, { sideEffects }) => sum + sideEffects.length, 0) / (records.length || 1)
  const most = Math.floor(Math.min(MAX_SIDE_EFFECTS / each, MAX_WORK_US / eachUs))
  const least = Math.max(MIN_RECORDS, Math.floor(most / 3))
  return most < USUAL_RECORDS ? [least, Math.max(most, least + 1)] : undefined
}

/** Estimates the time that the service takes for a record, as the median gap between two finished records. */
export function timeOfRecord({ runState, records }: Pick<Observed, 'runState' | 'records'>): number {
  const { arrivals = [], firstFetchAt = 0 } = runState.traffic?.lateWork ?? {}
  // The time until the first result says nothing if the service has ignored the records before it.
  const start = records.some(({ isFiltered }) => isFiltered) ? [] : [firstFetchAt]
  const ends = [...start, ...new Map(arrivals).values()].sort((a, b) => a - b)
  const gaps = ends.slice(1).map((end, nth) => end - ends[nth]!)
  return gaps.sort((a, b) => a - b)[gaps.length >> 1] ?? 0
}

/** True if the service looped, or was expelled from its group while it worked. Such duplicates must not be allowed. */
export function hasLooped({ runState }: Pick<Observed, 'runState'>): boolean {
  const { traffic } = runState
  return traffic !== undefined && (traffic.livelock !== undefined || traffic.rereads.wasExpelled)
}
