/**
 * Defines the input and output of the detectors that look for the cause of a failure, and the helpers that they share.
 */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { FaultSpan, Timeline } from '../trace/timeline/timeline.ts'
import type { RecordActivity, ServiceRun } from '../story/service/service-run.ts'
import type { StoryStep } from '../story/story.ts'
import { type TracedEvent, idsIn } from '../story/observed-events.ts'
import type { Attempt } from '../story/service/attempts.ts'
import type { FirstDifference } from '../story/service/first-difference.ts'
import type { AskControl } from './controls.ts'
import type { Trail } from '../chain/trails.ts'

export interface DetectorContext extends ServiceRun {
  /** The record that the finding is about. It is undefined if the finding names none, or if no service has read it. */
  readonly activity: RecordActivity | undefined
  /** The fetches that returned records to the service's processes. */
  readonly reads: readonly TracedEvent<'client-polled'>[]
  /** The sends, database statements and HTTP calls of the service's processes. */
  readonly attempts: readonly Attempt[]
  /** The first difference from the reference run. It is undefined if there is no such run, or if the writes match. */
  readonly difference?: FirstDifference | undefined
  readonly control?: AskControl | undefined
  /** The ids of a workload's records cannot be told from other numbers, so its context looks them up. */
  readonly idAt?: (partition: string, offset: number) => string | undefined
  /** Returns the text of a source file, or undefined if it cannot be read. */
  readonly textOf: (file: string) => string | undefined
}

export interface FoundCause {
  readonly cause: Cause
  /** The indices of the events that prove the cause. The mistake takes effect at the first. */
  readonly proof: readonly number[]
  /** Steps that show what Kafka did to the record. */
  readonly steps?: readonly StoryStep[]
  /** The operations of a suite that the cause is about. */
  readonly trails?: readonly Trail[]
}

/** A detector returns a cause only if the run contains evidence for it. */
export type Detector = (context: DetectorContext) => readonly FoundCause[]

/** Returns the id in the record at this offset, if it contains one. */
export const idAt = (partition: string, offset: number, { partitions }: Timeline): string | undefined =>
  idsIn(partitions[partition]?.records[offset] ?? '')[0]

export const inputAt = (partition: string, offset: number, context: DetectorContext): string | undefined =>
  context.idAt?.(partition, offset) ?? idAt(partition, offset, context.timeline)

/** Returns the offsets of a partition's data records in order, without transaction markers and gaps. */
const offsetsIn = (partition: string, { partitions }: Timeline): readonly number[] =>
  Object.keys(partitions[partition]?.records ?? {}).map(Number)

/** The offset of the last record before this offset. */
export const recordBefore = (partition: string, offset: number, timeline: Timeline): number =>
  offsetsIn(partition, timeline).findLast(one => one < offset) ?? offset - 1

/** The offset of the record that a consumer at this position gets next. */
export const recordFrom = (partition: string, offset: number, timeline: Timeline): number =>
  offsetsIn(partition, timeline).find(one => one >= offset) ?? offset

export const faultsDuring = (from: number, to: number, { faults }: Timeline): readonly FaultSpan[] =>
  faults.filter(fault => fault.from <= to && (fault.to ?? fault.from) >= from)

/** The fields by which a cause names a record. */
export const recordFields = ({ id, record }: Pick<RecordActivity, 'id' | 'record'>): Cause['evidence'] => ({
  id: /^\d+$/.test(id) ? Number(id) : id,
  partition: record.partition,
  offset: record.offset,
})
