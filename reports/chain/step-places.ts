/** Finds where in the trace each step of a story lies: its events, or else its host at its time. */
import type { FindingRun } from '../story/checker-steps.ts'
import { stopAfter } from '../story/events-at.ts'
import { heldRequestOf } from '../story/held-request.ts'
import type { StoryStep } from '../story/story.ts'
import type { TracePlace, TracePoint } from '../trace/happened-before.ts'
import { isOn } from '../trace/timeline/earlier-events.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'

/** The event of the step. For a step in which a database runs a statement, it is the event of the statement. */
export function requestEventOf({ event, told = [] }: StoryStep, events: Timeline['events']): TimelineEvent | undefined {
  const own = events[event ?? -1]
  if (own?.code !== 'database-statement') return own
  return told.map(index => events[index]).find(one => one?.code === 'service-queried') ?? own
}

export const hostOfStep = (step: StoryStep, { timeline, history }: FindingRun): string | undefined =>
  step.host ?? (timeline.events[step.event ?? -1]?.host || history[step.operation ?? -1]?.node)

/** The id of the fault that the step tells, also by the end of a process that the fault has killed. */
export function faultOfStep(step: StoryStep, { events, faults }: Timeline): number | undefined {
  const event = events[step.event ?? -1]
  if (step.code === 'fault' && step.id !== null) return step.id
  if (event?.kind !== 'stopped') return event && faultBegunIn(event)
  return faults.findLast(one => one.from === event.time && !one.isHold && isOn(one, event.host))?.id
}

export function placeOfStep(step: StoryStep, story: readonly StoryStep[], run: FindingRun): TracePlace {
  const { events, hosts } = run.timeline
  const event = events[step.event ?? -1]
  const fault = faultOfStep(step, run.timeline)
  if (fault !== undefined) return { from: event?.kind === 'stopped' ? [pointOf(event)] : [], to: [], fault }
  if (event?.code === 'random-choice') return { from: event.involved.map(host => ({ host, row: event.row })), to: [] }
  const host = hostOfStep(step, run)
  // A step that no host takes is the checker's view of the whole run.
  if (step.time === null || host === undefined) {
    const row = lastRowAt(step.time ?? Infinity, run)
    return { from: [], to: hosts.map(({ name }) => ({ host: name, row })) }
  }
  if (event === undefined || event.time !== step.time || event.host !== host)
    return {
      from: [{ host, row: lastRowAt(step.time - 1, run) + 1 }],
      to: [{ host, row: lastRowAt(step.time, run) }],
    }
  // A step may also tell an earlier request, to which it only refers.
  const told = (step.told ?? []).flatMap(index => events[index] ?? []).filter(one => one.row > event.row)
  const from = [event, ...told].map(pointOf)
  // If the append has a step, that step tells the outcome of the send.
  const isToldLater = story.some(one => one !== step && one.code === 'appended' && one.told?.includes(step.event!))
  return { from, to: isToldLater ? from.slice(0, 1) : [...from, ...outcomeOf(step, event, run)] }
}

const pointOf = ({ host, row }: TimelineEvent): TracePoint => ({ host, row })

/** A request is over with its response. A statement without one waits as long as its process runs. */
function outcomeOf(step: StoryStep, event: TimelineEvent, run: FindingRun): TracePoint[] {
  const { events } = run.timeline
  if (step.end !== undefined) return [pointOf(events[step.end]!)]
  if (!lacksResponse(step, events) || heldRequestOf(event, run)?.lostAt !== undefined) return []
  // What ends the process only ends the wait.
  const last = lastRowAt((stopAfter(event, events)?.time ?? Infinity) - 1, run)
  return [{ host: event.host, row: Math.max(event.row, last) }]
}

export const lacksResponse = ({ event, end }: StoryStep, events: Timeline['events']): boolean =>
  end === undefined && events[event ?? -1]?.code === 'service-queried'

function lastRowAt(time: number, { trace }: FindingRun): number {
  let low = 0
  let high = trace.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (trace.at(middle).time <= time) low = middle + 1
    else high = middle
  }
  return low - 1
}
