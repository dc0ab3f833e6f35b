/** Finds the response to a call of a service's API, and how far the instance had read the log by then. */
import type { ApiCall } from '../../../checkers/consistency/calls.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import type { FindingRun } from '../checker-steps.ts'
import {
  type EventOfProcess,
  type TracedEvent,
  observedEvents,
  isSameProcess,
  requestTimes,
} from '../observed-events.ts'

type Run = Pick<FindingRun, 'timeline' | 'trace'>

/** Says how far a process had fetched a partition when it responded to an API call. */
export interface LogPosition {
  readonly partition: string
  /** The offset of the first record that it had not fetched. */
  readonly position: number
  /** The offset after the last record that a consumer could fetch. */
  readonly end: number
  /**
   * Whether the process later fetches more of the partition, or is killed before it can. If not, it has stopped
   * reading.
   */
  readonly wouldContinue: boolean
}

const MAX_POSITIONS = 2

/** Returns the event in which the service responded to the call with this id. */
export const responseTo = (id: number, { timeline, trace }: Run): TracedEvent<'service-responded'> | undefined =>
  observedEvents('service-responded', 'call', timeline, trace).find(({ data }) => data.id === id)

/** Returns the offset after the last data record below the high watermark. Transaction markers do not count. */
export function readableEndAt(partition: string, time: number, { partitions }: Timeline): number {
  const replicas = Object.values(partitions[partition]?.replicas ?? {})
  const ends = replicas.flatMap(({ highWatermark, batches }) => {
    const limit = valueAt(highWatermark, time) ?? 0
    return (batches.findLast(({ marker, lastOffset }) => marker === null && lastOffset < limit)?.lastOffset ?? -1) + 1
  })
  return Math.max(0, ...ends)
}

/**
 * Returns whether a fault was still holding back a traced fetch response from a real process. A process that had
 * received the response would have fetched again.
 */
function isFetchHeldBack(
  { event: { host, time } }: EventOfProcess,
  { event: response }: EventOfProcess,
  timeline: Timeline,
): boolean {
  const isBetween = (instant: number): boolean => instant >= time && instant <= response.time
  return (
    timeline.faults.some(
      ({ kind, involved, from }) => kind === 'hold-message' && involved?.includes(host) && isBetween(from),
    ) && !requestTimes(host, /^Fetch$/, timeline).some(isBetween)
  )
}

/** Returns the process's position in each partition from which it ever fetches records. */
export function positionsAt(
  response: TracedEvent<'service-responded'>,
  { timeline, trace }: Run,
): readonly LogPosition[] {
  const positions = new Map<string, LogPosition>()
  const polls = observedEvents('client-polled', 'polled', timeline, trace).filter(poll => isSameProcess(poll, response))
  for (const poll of polls)
    for (const { topic, partition: number, firstOffset, lastOffset } of poll.data.partitions) {
      const partition = partitionName(topic, number)
      // If the process has not received this fetch yet, its position is where the previous one ended.
      const wouldContinue = poll.index > response.index || isFetchHeldBack(poll, response, timeline)
      const position = wouldContinue ? (positions.get(partition)?.position ?? firstOffset) : lastOffset + 1
      const end = Math.max(wouldContinue ? 0 : position, readableEndAt(partition, response.event.time, timeline))
      positions.set(partition, { partition, position, end, wouldContinue })
    }
  const ends = observedEvents('process-stopped', 'stopped', timeline, trace)
  const isKilled = ends.some(end => isSameProcess(end, response) && end.data.how.endsWith('crash'))
  return [...positions.values()].map(position => ({ ...position, wouldContinue: position.wouldContinue || isKilled }))
}

/** Returns a phrase such as `position 3 of 5 in settings-0`, for the partitions in which the process lags most. */
export function positionText(id: number, run: Run): string | undefined {
  const response = responseTo(id, run)
  if (response === undefined) return undefined
  const positions = positionsAt(response, run).toSorted((a, b) => b.end - b.position - (a.end - a.position))
  const texts = positions.map(({ partition, position, end }) => `${position} of ${end} in ${partition}`)
  return texts.length === 0 ? 'no record fetched' : `position ${texts.slice(0, MAX_POSITIONS).join(', ')}`
}

/** Caller 0 is the harness, which reads every key once more at the end. */
export const callerName = ({ caller }: ApiCall): string => (caller === 0 ? 'final-reader' : `caller ${caller}`)
