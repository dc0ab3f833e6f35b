/** A service has left a step unprocessed, although all faults had ended. Recordings hold these fields. */
import type { Millis } from '../src/base/time.ts'

/**
 * Why the service is not merely backing off: it has stopped fetching, it repeats an error or a batch, it ends again
 * and again, or the time that its definition allows is over.
 */
export type StallEvidence = 'stopped-fetching' | 'repeats-error' | 'repeats-batch' | 'exits' | 'recovery-time'

export interface Stall {
  readonly id: number
  /** Where the record is in its feed, as `topic-partition` and offset. Absent if Kafka has not acknowledged it. */
  readonly partition?: string
  readonly offset?: number
  /** It is a request, which the service has refused or has not responded to. */
  readonly isRequest?: true
  /** What new steps still ended with, such as `status 503` or a dead letter. */
  readonly refusal?: string
  readonly waitedMs: Millis
  /** Absent: the service may be backing off, so the verdict is unknown. */
  readonly evidence?: StallEvidence
  /** An error that kept coming, and how often. */
  readonly error?: string
  readonly times?: number
  /** The last injection point that the record has passed. Absent: no instance has fetched it. */
  readonly lastPoint?: string
}
