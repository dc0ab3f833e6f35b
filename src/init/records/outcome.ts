/** What one record has done in a service, and how good that makes its shape. */
import type { Trace } from '../../service/traces.ts'
import { isMissingTable } from '../learners/error-codes.ts'
import type { Demand } from './demands.ts'
import type { Change, Path, Shape } from './shape.ts'
import type { Idea } from './watcher.ts'

/** A record for the service to handle. */
export interface Experiment {
  readonly shape: Shape
  /** How long its side effects may take after the handler has returned. */
  readonly patienceMs: number
}

export interface Outcome {
  readonly id: number
  readonly isParsed: boolean
  readonly reads: ReadonlySet<Path>
  readonly demands: readonly Demand[]
  readonly ideas: readonly Idea[]
  /** See `Watcher`. */
  readonly objections: readonly Path[]
  /** See `StatementReader`. */
  readonly neededRows: readonly Change[]
  readonly missedRows: readonly (readonly Change[])[]
  readonly otherRows: readonly (readonly Change[])[]
  /** The places in the service's code that ran before anything failed, and its statements that succeeded. */
  readonly coverage: ReadonlySet<number | string>
  /** Those that carry the id. */
  readonly sideEffects: readonly Trace[]
  /** The reply topics that the headers of the record name, as sinks. */
  readonly replyPlaces?: readonly string[]
  /** From the return of the handler until the first of them. */
  readonly delayMs: number
  /** Regular writes of any kind, also without the id. */
  readonly writes: number
  /** It has run statements, and none of them writes. */
  readonly onlyReads: boolean
  /** The first one, also one that the service has caught or only logged. */
  readonly error: string | undefined
  /** Of the database, if that error is one of a statement. */
  readonly errorCode?: string | undefined
  /** The handler has thrown or has not returned, or the process has ended: the record would block its partition. */
  readonly isFatal: boolean
  /** The side effects that the record of the experiment before has now. */
  readonly earlier: () => readonly Trace[]
}

/** Where requests ask for their replies. A request that fails gets one, too. */
export const REPLIES = 'replies'
const DEAD_LETTER = /dlq|dlt\b|dead|poison|quarantin|retr(?:y|ies)|parking|invalid|error/i
const FAILURE = /fail|reject|declin|denied|insufficient|not.?found|out.?of.?stock|unavailable|compensat/i
/** In a row or a record: `"status":"FAILED"`, `"event_type":"PaymentFailed"`. */
const FAILED_VALUE = new RegExp(String.raw`"\s*:\s*\\?"[\w.-]*(?:${FAILURE.source}|error|dead)[\w.-]*\\?"`, 'i')

export const isForFailures = (name: string): boolean => DEAD_LETTER.test(name) || FAILURE.test(name)

/** The places of its regular work: not where the service puts what it could not handle. */
export function regularPlaces(topic: string, { sideEffects, error, replyPlaces = [] }: Outcome): readonly string[] {
  const quoted = error === undefined ? undefined : JSON.stringify(error.replace(/^\w*Error: /, '')).slice(1, -1)
  const isRegular = ({ place, text }: Trace): boolean =>
    !(error !== undefined && [`topic ${REPLIES}`, ...replyPlaces].includes(place)) &&
    !(quoted !== undefined && quoted.length > 8 && text.includes(quoted.slice(0, 40))) &&
    (isForFailures(topic) || !isForFailures(place))
  return [...new Set(sideEffects.filter(isRegular).map(({ place }) => place))]
}

/** Whether a trial can be judged with such records. */
export function hasEffect(topic: string, outcome: Outcome): boolean {
  const regular = regularPlaces(topic, outcome)
  const isDeadLetter = outcome.sideEffects.some(({ place }) => !regular.includes(place) && DEAD_LETTER.test(place))
  return regular.length > 0 && !outcome.isFatal && !isDeadLetter
}

/** The service has met an error, and the only side effects of the record tell of that error. */
export const isRejected = (topic: string, outcome: Outcome | undefined): boolean =>
  outcome?.error !== undefined && outcome.sideEffects.length > 0 && regularPlaces(topic, outcome).length === 0

/** The service has handled the record, but keeps its id nowhere. Only the state comparison can check such records. */
export const writesWithoutId = (outcome: Outcome | undefined): boolean =>
  outcome?.sideEffects.length === 0 && outcome.writes > 0 && outcome.error === undefined

/** A shape that works has at least this rank, unless it also leads to a failure. */
export const WORKING_RANK = 1000

/** What counts in a shape, without the amount of code: equal for two shapes that do the same. */
export function rankOf(topic: string, outcome: Outcome): number {
  const { sideEffects, error, writes } = outcome
  const regular = regularPlaces(topic, outcome)
  const countAt = (place: string): number => sideEffects.filter(one => one.place === place).length
  const hasFailed = sideEffects.some(({ place, text }) => !regular.includes(place) || FAILED_VALUE.test(text))
  // A record that gets as far as a missing table is right, and the next try must show what the database lacks.
  const isOnItsWay = error === undefined ? writes > 0 && !hasFailed : isMissingTable(outcome.errorCode)
  if (!hasEffect(topic, outcome)) return regular.length + Number(isOnItsWay)
  // An id that a place gets twice would look like repeated work.
  const places = regular.reduce((sum, place) => sum + (countAt(place) === 1 ? 4 : 1), 0)
  return WORKING_RANK + places - (hasFailed ? 9 : 0) - (error === undefined ? 0 : 9)
}
