/**
 * The result of a classic protocol request. The response is a separate future, because it may wait for other members.
 * `records` go to the log; `onSettled` runs when they are committed or the write has failed.
 *
 * In Kafka this is a CoordinatorResult with an append future. Its records are not replayed, because the request has
 * already changed the live group.
 */
import type { CoordinatorRecord } from '../../coordinator-record.ts'

export interface ClassicDecision {
  readonly records: readonly CoordinatorRecord[]
  /** The argument is NONE when the records are below the high watermark, otherwise the error for the client. */
  readonly onSettled?: (errorCode: number) => void
}

/** No record is needed: the response is complete, or waits for other members. */
export const DECIDED: ClassicDecision = { records: [] }
