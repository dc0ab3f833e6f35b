/**
 * Which places (tables, topics, called addresses) a record must reach, as a run without faults shows. A marker in a
 * table of processed events then does not count as the record's result.
 */
import { isStored } from '../traces.ts'
import type { PlaceCounts } from '../../../checkers/contract.ts'

/** A record that the services had to process, and where its id is. */
export interface ProcessedRecord {
  readonly id: number
  readonly topic: string
  /** Steps of one topic may be of several kinds, each with further sinks. */
  readonly kind?: string | undefined
  readonly places: ReadonlySet<string>
  /** Those of them that have fewer side effects than the `times` of its feed. */
  readonly incomplete?: readonly string[]
}

/** A record of `feed` must reach `place`, or instead a place that excludes it. */
export interface RequiredPlace {
  readonly feed: string
  readonly place: string
  /** The places that records of the feed have reached without faults; true: never together with `place`. */
  readonly excludes: ReadonlyMap<string, boolean>
}

const DEAD_LETTERS = /^(?:table|collection|key) \S*(?:dead|dlq|fail|error|reject|poison|quarantin|parked)/i

const isCall = (place: string): boolean => !isStored(place) && !place.startsWith('topic ')

/**
 * Whether a place that no record reached without faults is another outcome, such as a dead-letter topic. A row in an
 * otherwise empty table may just be a claim or an outbox entry that stayed, and a call may just report the error.
 */
const isOtherOutcome = (other: string, place: string): boolean =>
  isCall(other) ? isCall(place) : other.startsWith('topic ') || DEAD_LETTERS.test(other)

const isMet = ({ place, excludes }: RequiredPlace, places: ReadonlySet<string>): boolean =>
  places.has(place) || [...places].some(other => excludes.get(other) ?? isOtherOutcome(other, place))

const groupsOf = ({ topic, kind }: ProcessedRecord): readonly string[] =>
  kind === undefined ? [topic] : [topic, `${topic} ${kind}`]

/** What all records of a feed have met in a run without faults. A place behind a filter is not among them. */
export function requiredPlaces(baseline: readonly ProcessedRecord[]): readonly RequiredPlace[] {
  return [...new Set(baseline.flatMap(groupsOf))].flatMap(feed => {
    const reached = baseline.filter(record => groupsOf(record).includes(feed)).map(({ places }) => places)
    const all = [...new Set(reached.flatMap(places => [...places]))].sort()
    return all
      .map(place => {
        const together = new Set(reached.flatMap(places => (places.has(place) ? [...places] : [])))
        return { feed, place, excludes: new Map(all.map(other => [other, !together.has(other)])) }
      })
      .filter(required => reached.every(places => isMet(required, places)))
  })
}

export function missedPlaces(required: readonly RequiredPlace[], record: ProcessedRecord): readonly string[] {
  const { places, incomplete = [] } = record
  const reached = new Set([...places].filter(place => !incomplete.includes(place)))
  const missed = required.filter(one => groupsOf(record).includes(one.feed) && !isMet(one, reached))
  return [...new Set(missed.map(({ place }) => place))]
}

/** Calls count by their host, because paths may differ for each record. */
const countedAs = (place: string): string => place.replace(/^[A-Z-]+ \w+:\/\/(?:[^/]*@)?([^/]*).*/is, 'host $1')

/** @param expected places that are listed even if no record has reached them */
export function countPlaces(
  records: readonly ProcessedRecord[],
  required: readonly RequiredPlace[],
  expected: readonly string[],
): PlaceCounts {
  const demanded = new Set(required.map(({ place }) => countedAs(place)))
  const reached = records.map(({ places }) => new Set([...places].map(countedAs)))
  const all = new Set([...expected, ...demanded, ...reached.flatMap(places => [...places])])
  return {
    records: records.length,
    places: [...all].sort().map(place => ({
      place,
      reached: reached.filter(places => places.has(place)).length,
      isRequired: demanded.has(place),
    })),
  }
}
