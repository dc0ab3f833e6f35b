/**
 * Finds the record at which each partition of a stalled service is stuck, and when its consumers stopped sending
 * requests.
 */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { msToUs } from '../../../src/base/time.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import { hasSucceeded } from '../../story/service/attempts.ts'
import { containsRecord } from '../../story/find-subject.ts'
import {
  type EventOfProcess,
  type TracedEvent,
  observedEvents,
  isSameProcess,
  requestTimes,
} from '../../story/observed-events.ts'
import { idAt, recordFrom, type DetectorContext } from '../detector.ts'
import type { Failure } from '../thrown-errors.ts'

/** The record at which the consumer of a partition is stuck. */
export interface StuckRecord {
  readonly partition: string
  readonly offset: number
  readonly id: string | undefined
  readonly reads: readonly TracedEvent<'client-polled'>[]
}

/** An attempt that has waited longer than this at the end of the run counts as hung rather than slow. */
export const NEVER_US = 30_000_000
/** Time that a consumer may take to stop: after an error, or at the end of the trial. */
export const SHUTDOWN_US = 11_000_000
const CONSUMING = /^(?:Fetch|Heartbeat|ConsumerGroupHeartbeat|JoinGroup|LeaveGroup)$/

/**
 * Finds the record at which a partition is stuck. Clients fetch and commit whole batches, so the committed offset is
 * only a lower bound. We take the record that the errors name, or else the first fetched record that is unfinished.
 */
export function stuckRecordOf(
  partition: string,
  unread: number,
  failures: readonly Failure[],
  context: DetectorContext,
): StuckRecord {
  const { timeline, attempts } = context
  const at = (offset: number): StuckRecord => ({
    partition,
    offset,
    id: idAt(partition, offset, timeline),
    reads: context.reads.filter(read => containsRecord(read, { partition, offset })),
  })
  const committed = Object.values(timeline.groups).flatMap(
    group => group.committed[partition]?.at(-1)?.[1]?.offset ?? [],
  )
  const first = Math.min(unread, ...committed)
  const waiting = Object.keys(timeline.partitions[partition]?.records ?? {})
    .map(Number)
    .filter(offset => offset >= first)
    .map(at)
  const named = waiting.find(stuck => failures.filter(failure => isNamedBy(failure, stuck)).length > 1)
  const isDone = ({ id = '' }: StuckRecord): boolean => {
    const own = attempts.filter(({ ids }) => ids.includes(id))
    // Processing may take several attempts, so the last one must have succeeded too.
    return own.some(one => one.isWrite && hasSucceeded(one)) && hasSucceeded(own.at(-1)!)
  }
  return (
    named ??
    waiting.find(stuck => stuck.reads.length > 0 && !isDone(stuck)) ??
    at(recordFrom(partition, first, timeline))
  )
}

export const isNamedBy = ({ error, record }: Failure, { partition, offset, id }: StuckRecord): boolean =>
  record === undefined ? hasName(error, id ?? '') : record.partition === partition && record.offset === offset

export const stuckText = ({ partition, offset, id }: StuckRecord): string =>
  `${partition} stands at ${id === undefined ? `offset ${offset}` : `record ${id} (offset ${offset})`}`

export const fieldsOf = ({ partition, offset, id }: StuckRecord): Cause['evidence'] => ({
  id: id === undefined ? null : Number(id),
  partition,
  offset,
})

/** Returns when the process stopped, or the end of the run if it never did. */
export const endOf = (observed: EventOfProcess, { timeline, trace }: DetectorContext): number =>
  observedEvents('process-stopped', 'stopped', timeline, trace).find(
    ({ index, event }) => index > observed.index && event.host === observed.event.host,
  )?.event.time ?? timeline.end

/** When the process sent its last request as a consumer, if that was long before its end. */
export function silentSince(observed: EventOfProcess, context: DetectorContext): number | undefined {
  const end = endOf(observed, context)
  const { stall } = serviceEvidence(context.finding)
  // A run of real processes waits for a shorter time, and has already seen no request in the second half of that wait.
  const half = stall?.evidence === 'stopped-fetching' ? msToUs(stall.waitedMs) / 2 : Infinity
  const until = end - Math.min(SHUTDOWN_US, half / 2)
  const last = requestTimes(observed.event.host, CONSUMING, context.timeline).findLast(at => at < until)
  return last !== undefined && last < until - Math.min(NEVER_US, half / 2) ? last : undefined
}

export const hasStoppedAt = (observed: EventOfProcess, context: DetectorContext): boolean =>
  Math.abs((silentSince(observed, context) ?? Infinity) - observed.event.time) < SHUTDOWN_US

/** Returns the last time that the process read the record before the event `observed`. */
export const readBefore = ({ reads }: StuckRecord, observed: EventOfProcess): EventOfProcess | undefined =>
  reads.findLast(one => one.index <= observed.index && isSameProcess(one, observed))
