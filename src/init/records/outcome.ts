/**
 * Describes what a service did with one test record of `trial init`, and ranks that outcome. The search (search.ts)
 * uses the rank to choose between record shapes. A "place" is a sink: a table, a topic or an HTTP endpoint.
 */
import { sinkName } from '../../base/names/sink-name.ts'
import type { SideEffect } from '../../service/side-effects.ts'
import { isMissingTable } from '../learners/error-codes.ts'
import type { Demand } from './demands.ts'
import type { Change, Path, Shape } from './shape.ts'
import type { Idea } from './watcher.ts'
import { tableOf } from '../../service/record/writes.ts'

/** A record for the service to handle. */
export interface Experiment {
  readonly shape: Shape
  /** How long to wait for side effects after the handler has returned. */
  readonly patienceMs: number
}

export interface Outcome {
  readonly id: number
  readonly isParsed: boolean
  readonly reads: ReadonlySet<Path>
  readonly demands: readonly Demand[]
  readonly ideas: readonly Idea[]
  /** The fields for which the service has added an item to a list of errors. */
  readonly objections: readonly Path[]
  /** The rows that could be seeded for this record. `StatementReader` explains the three groups. */
  readonly neededRows: readonly Change[]
  readonly missedRows: readonly (readonly Change[])[]
  readonly otherRows: readonly (readonly Change[])[]
  /** The code positions that ran before anything failed, and the SQL statements that succeeded. */
  readonly coverage: ReadonlySet<number | string>
  /** The side effects that contain the record's id. */
  readonly sideEffects: readonly SideEffect[]
  /** The reply topics that the headers of the record name, as sinks. */
  readonly replyPlaces?: readonly string[]
  /** The time from the return of the handler until the first side effect. */
  readonly delayMs: number
  /** The number of writes to sinks that are not for failures, including writes without the id. */
  readonly writes: number
  /** Whether the service ran statements, none of which writes. */
  readonly onlyReads: boolean
  /** The first error, even if the service caught it or only logged it. */
  readonly error: string | undefined
  /** The database's error code, if a statement caused the error. */
  readonly errorCode?: string | undefined
  /** The handler has thrown or has not returned, or the process has ended: the record would block its partition. */
  readonly isFatal: boolean
  /** Returns the side effects that the previous record has now, which shows whether this record overwrote them. */
  readonly earlier: () => readonly SideEffect[]
}

/** The topic that test requests name for their replies. A request that fails gets a reply too. */
export const REPLIES = 'replies'
const DEAD_LETTER = /dlq|dlt\b|dead|poison|quarantin|retr(?:y|ies)|parking|invalid|error/i
const FAILURE = /fail|reject|declin|denied|insufficient|not.?found|out.?of.?stock|unavailable|compensat/i
/** Matches a value that reports a failure, such as `"status":"FAILED"` or `"event_type":"PaymentFailed"`. */
const FAILED_VALUE = new RegExp(String.raw`"\s*:\s*\\?"[\w.-]*(?:${FAILURE.source}|error|dead)[\w.-]*\\?"`, 'i')

export const isForFailures = (name: string): boolean => DEAD_LETTER.test(name) || FAILURE.test(name)

/** Returns the sinks of the service's regular work, leaving out dead letters and reports of errors. */
export function regularPlaces(topic: string, { sideEffects, error, replyPlaces = [] }: Outcome): readonly string[] {
  const quoted = error === undefined ? undefined : JSON.stringify(error.replace(/^\w*Error: /, '')).slice(1, -1)
  const isRegular = ({ sink, text }: SideEffect): boolean =>
    !(error !== undefined && [`topic ${REPLIES}`, ...replyPlaces].includes(sink)) &&
    !(quoted !== undefined && quoted.length > 8 && text.includes(quoted.slice(0, 40))) &&
    (isForFailures(topic) || !isForFailures(sink))
  return [...new Set(sideEffects.filter(isRegular).map(({ sink }) => sink))]
}

/**
 * Returns whether the record had a regular side effect and was not rejected, so that a trial can check such records.
 */
export function hasEffect(topic: string, outcome: Outcome): boolean {
  const regular = regularPlaces(topic, outcome)
  const isDeadLetter = outcome.sideEffects.some(({ sink }) => !regular.includes(sink) && DEAD_LETTER.test(sink))
  return regular.length > 0 && !outcome.isFatal && !isDeadLetter
}

/** Returns whether the service met an error, and all side effects of the record merely report that error. */
export const isRejected = (topic: string, outcome: Outcome | undefined): boolean =>
  outcome?.error !== undefined && outcome.sideEffects.length > 0 && regularPlaces(topic, outcome).length === 0

/** Returns whether the service wrote something, but not the id. Only the state comparison can check such records. */
export const writesWithoutId = (outcome: Outcome | undefined): boolean =>
  outcome?.sideEffects.length === 0 && outcome.writes > 0 && outcome.error === undefined

/** These differ between any two records. */
const UUID_OR_TIME = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\d{4}-\d\d-\d\d[T ][\d:.]+/gi

/**
 * Returns whether the service has all its results without a seeded row: it makes the same writes, or creates that
 * row itself. With the row, a record that should create it would only test the path of an update.
 */
export function needsNoRow(topic: string, table: string, withRow: Outcome, outcome: Outcome): boolean {
  const { sideEffects, error, writes } = outcome
  const resultsOf = (one: Outcome): string =>
    one.sideEffects
      .map(({ sink, text }) => `${sink} ${text}`.replace(UUID_OR_TIME, '').replaceAll(String(one.id), ''))
      .sort()
      .join()
  // A service may reply in the same sink that the row is missing.
  const takesOtherPath = [...outcome.coverage].some(one => typeof one === 'number' && !withRow.coverage.has(one))
  const isCreated = sideEffects.some(
    ({ sink }) => tableOf(sink) === tableOf(sinkName('table', table.replaceAll('"', ''))),
  )
  return (
    rankOf(topic, outcome) >= WORKING_RANK &&
    error === undefined &&
    writes >= withRow.writes &&
    !sideEffects.some(({ text }) => FAILED_VALUE.test(text)) &&
    (isCreated || (resultsOf(outcome) === resultsOf(withRow) && !takesOtherPath))
  )
}

/** A shape that works has at least this rank, unless it also leads to a failure. */
export const WORKING_RANK = 1000

/** Ranks an outcome by its side effects and errors; higher is better. Code coverage does not count here. */
export function rankOf(topic: string, outcome: Outcome): number {
  const { sideEffects, error, writes } = outcome
  const regular = regularPlaces(topic, outcome)
  const countAt = (place: string): number => sideEffects.filter(one => one.sink === place).length
  const hasFailed = sideEffects.some(({ sink, text }) => !regular.includes(sink) || FAILED_VALUE.test(text))
  // A record that gets as far as a missing table is right, and the next run must show what the database lacks.
  const isOnItsWay = error === undefined ? writes > 0 && !hasFailed : isMissingTable(outcome.errorCode)
  if (!hasEffect(topic, outcome)) return regular.length + Number(isOnItsWay)
  // A sink that gets the id twice counts less, because a trial would mistake that for duplicate processing.
  const places = regular.reduce((sum, place) => sum + (countAt(place) === 1 ? 4 : 1), 0)
  return WORKING_RANK + places - (hasFailed ? 9 : 0) - (error === undefined ? 0 : 9)
}
