/**
 * Builds the story of a consistency violation in a service's API. Each step shows a call, the instance that responded,
 * and how far that instance had read the log.
 */
import { type ApiCall, callsIn } from '../../checkers/consistency/calls.ts'
import type { Finding } from '../../checkers/contract.ts'
import { callEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { masked } from '../../src/base/secrets/secrets.ts'
import type { Json } from '../../src/history/operation.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { valueAt } from '../trace/timeline/track.ts'
import { shownWithin } from '../trace/words/phrases.ts'
import type { FindingRun } from './checker-steps.ts'
import type { StoryStep } from './story.ts'
import {
  type EventOfProcess,
  type TracedEvent,
  observedEvents,
  isSameProcess,
  requestTimes,
} from './observed-events.ts'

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

const MAX_TEXT_LENGTH = 120
const MAX_POSITIONS = 2
/** If a key has more calls than this, the story shows only those that the finding names. */
const FEW_CALLS = 6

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

const shownValue = (value: Json): string => shownWithin(JSON.stringify(masked(value)), MAX_TEXT_LENGTH)

/** Returns a step for each call that shows the violation, or undefined if the finding is not about API calls. */
export function apiCallStorySteps(finding: Finding, run: FindingRun): StoryStep[] | undefined {
  const evidence = callEvidenceOf(finding)
  if (evidence === undefined) return undefined
  const ids = [...evidence.against, evidence.impossible].map(({ id }) => id)
  const all = callsIn(run.history)
  const hasOtherKeys = all.some(({ key }) => key !== evidence.key)
  const violationIndex = all.find(({ id }) => id === evidence.id)!.completed.index
  // A failed write that reached an instance is kept, because it may have taken effect despite the error.
  const earlier = all.filter(({ key, final, invoked, completed, host, value }) => {
    const cannotMatter = completed.type === 'fail' && (host === null || value === null)
    return key === evidence.key && final === undefined && invoked.index < violationIndex && !cannotMatter
  })
  const calls = all.filter(call => ids.includes(call.id) || (earlier.length <= FEW_CALLS && earlier.includes(call)))
  return calls
    .sort((a, b) => a.completed.index - b.completed.index)
    .map((call, position): StoryStep => {
      // As in Jepsen, `f` is the name of the operation, and the type `info` means that its outcome is unknown.
      const { id, f, key, value, result = null, host, invoked, completed } = call
      const response = responseTo(id, run)
      const overlaps = position > 0 && invoked.index < calls[position - 1]!.completed.index
      const who = `${overlaps ? 'Meanwhile, ' : ''}${callerName(call)}`
      const isResultShown = completed.type === 'ok' && (result !== null || id === evidence.id || value === null)
      const how =
        response === undefined || (completed.type === 'info' && !String(completed.error).startsWith('status'))
          ? `gives no response (${completed.error})`
          : `responds ${response.data.status}${isResultShown ? `: ${shownValue(result)}` : ''} (${positionText(id, run)})`
      const creation = all.find(other => other.id === call.item)
      const item = creation === undefined ? '' : ` for the item of ${creation.f} ${shownValue(creation.value)}`
      const what = `${f}${value === null ? item : ` ${shownValue(value)}`}${hasOtherKeys ? ` on key ${key}` : ''}`
      const unknown = completed.type === 'info' ? ', so the outcome is unknown' : ''
      return {
        code: 'request',
        text: `${who} calls ${what}. ${host} ${how}${unknown}.`,
        time: response?.event.time ?? completed.time,
        event: response?.index ?? null,
        operation: invoked.index,
        source: response?.event.source ?? null,
        isAdded: false,
        ...(id === evidence.id && { isDecisive: true }),
      }
    })
}
