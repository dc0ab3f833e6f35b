/** Tells a record with several side effects, such as the two entries of a transfer, from one that is handled twice. */
import { msToUs } from '../base/time.ts'
import { TRAFFIC } from '../service/traffic/service-traffic.ts'
import type { Observed } from './draft.ts'

/** A long series may differ a little from record to record. */
const MIN_SHARE = 0.9
/** Of a trial. Each is a request, and an event that a report follows. */
const MAX_SIDE_EFFECTS = 480
const [MIN_RECORDS, USUAL_RECORDS] = [2, 60]
/** Of a trial, in virtual time. */
const MAX_WORK_US = msToUs(300_000)

export interface Repetitions {
  /** By topic and place: how many different side effects each record has there at least. */
  readonly times: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** Places in which a record has more than that. */
  readonly duplicated: readonly string[]
}

export function repetitionsIn({ records }: Pick<Observed, 'records'>): Repetitions {
  const times = new Map<string, Map<string, number>>()
  const duplicated = new Set<string>()
  for (const topic of new Set(records.map(record => record.topic))) {
    const own = records.filter(record => record.topic === topic).map(({ sideEffects }) => sideEffects)
    for (const place of new Set(own.flat().map(one => one.place))) {
      const texts = own.map(all => all.filter(one => one.place === place).map(({ text }) => text))
      const most = Math.max(...texts.map(({ length }) => length))
      const least = Math.min(...texts.map(all => new Set(all).size))
      const expected = least >= MIN_SHARE * most ? least : 1
      if (expected > 1) times.set(topic, (times.get(topic) ?? new Map<string, number>()).set(place, expected))
      if (most > expected) duplicated.add(place)
    }
  }
  return { times, duplicated: [...duplicated] }
}

/** The smallest and largest number of records with which a trial stays quick; undefined: the usual ones. */
export function recordsFor({ records }: Pick<Observed, 'records'>, eachUs = 0): readonly [number, number] | undefined {
  const each = records.reduce((sum, { sideEffects }) => sum + sideEffects.length, 0) / (records.length || 1)
  const most = Math.floor(Math.min(MAX_SIDE_EFFECTS / each, MAX_WORK_US / eachUs))
  const least = Math.max(MIN_RECORDS, Math.floor(most / 3))
  return most < USUAL_RECORDS ? [least, Math.max(most, least + 1)] : undefined
}

/** How long the service takes for a record that waits: the median time between the ends of two. */
export function timeOfRecord({ outside }: Pick<Observed, 'outside'>): number {
  const { arrivals = [], firstFetchAt = 0 } = TRAFFIC.in(outside)?.lateWork ?? {}
  const ends = [firstFetchAt, ...new Map(arrivals).values()].sort((a, b) => a - b)
  const gaps = ends.slice(1).map((end, nth) => end - ends[nth]!)
  return gaps.sort((a, b) => a - b)[gaps.length >> 1] ?? 0
}

/** The service went round in a loop, or lost its membership over its work. Such duplicates are nothing to allow. */
export function hasLooped({ outside }: Pick<Observed, 'outside'>): boolean {
  const traffic = TRAFFIC.in(outside)
  return traffic !== undefined && (traffic.livelock !== undefined || traffic.rereads.wasExpelled)
}
