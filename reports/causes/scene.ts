/** What the search for causes looks at, and the questions that several of its parts ask of a run. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { FaultSpan, Timeline } from '../../src/trace/timeline/timeline.ts'
import type { RecordCase, ServiceRun } from '../story/service-steps.ts'
import type { StoryStep } from '../story/story.ts'
import { type Fact, idsIn } from '../story/user-facts.ts'
import type { Attempt } from '../story/attempts.ts'
import type { FirstDifference } from '../story/first-difference.ts'

export interface Scene extends ServiceRun {
  /** The record that the finding is about; undefined: it names none, or no service has read it. */
  readonly told: RecordCase | undefined
  /** When processes of services got records. */
  readonly reads: readonly Fact<'client-polled'>[]
  /** Their sends, statements and calls. */
  readonly attempts: readonly Attempt[]
  /** Undefined: there is no reference run, or the service has written the same in it. */
  readonly difference?: FirstDifference | undefined
  /** The text of a file that a `source` names; undefined: it cannot be read. */
  readonly textOf: (file: string) => string | undefined
}

export interface FoundCause {
  readonly cause: Cause
  /**
   * The events that prove it. With the one that has `isDecisive`, the mistake takes effect. Only a cause that a checker
   * has named may have none.
   */
  readonly steps: readonly StoryStep[]
}

/** Returns nothing unless the run has the evidence. */
export type Detector = (scene: Scene) => readonly FoundCause[]

export const decisive = (step: StoryStep): StoryStep => ({ ...step, isDecisive: true })

/** Undefined: the record shows none. */
export const idAt = (partition: string, offset: number, { partitions }: Timeline): string | undefined =>
  idsIn(partitions[partition]?.records[offset] ?? '')[0]

/** The offsets of a partition's records, in their order. Markers and gaps have none. */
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
export const recordFields = ({ id, record }: Pick<RecordCase, 'id' | 'record'>): Cause['evidence'] => ({
  id: /^\d+$/.test(id) ? Number(id) : id,
  partition: record.partition,
  offset: record.offset,
})
