/** What Kafka has deleted during a run of a service, and the final read therefore lacks. */
import type { Millis } from '../../src/base/time.ts'

export interface ExpiredSegment {
  /** `topic-partition` */
  readonly partition: string
  readonly baseOffset: number
  readonly nextOffset: number
  readonly largestTimestamp: Millis
  readonly retentionMs: Millis
}
