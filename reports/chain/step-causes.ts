/**
 * Finds, for each step of a story, the steps that it follows from. Such a step has happened before it in the trace
 * (`happened-before.ts`), and has changed something that it uses (`step-footprints.ts`).
 */
import { FAULT_FAMILIES } from '../../src/nemesis/fault.ts'
import type { StepExchange } from '../page/page-data.ts'
import { stepExchange } from '../page/step-exchange.ts'
import { stopAfter } from '../story/events-at.ts'
import { heldRequestOf } from '../story/held-request.ts'
import { isHarness } from '../story/host-names.ts'
import { SHUTDOWN_US } from '../story/service/client-calls.ts'
import { isEndOfTrial } from '../story/service/service-run.ts'
import type { StoryStep } from '../story/story.ts'
import { happenedBefore, type TracePlace } from '../trace/happened-before.ts'
import { DATABASE, type Footprint, footprintsOf, type FootprintRun } from './step-footprints.ts'
import { lacksResponse, placeOfStep } from './step-places.ts'
import type { StepCauses } from './why-chain.ts'

const CUTS: ReadonlySet<string> = new Set(FAULT_FAMILIES.partition)

export function stepCauses(story: readonly StoryStep[], run: FootprintRun): StepCauses[] {
  const { timeline, trace, history } = run
  const footprints = footprintsOf(story, run)
  const places = story.map(step => placeOfStep(step, story, run))
  const isTracedBefore = happenedBefore(places, trace, timeline)
  // The trace may have no row between two steps that a host takes without an event.
  const isBefore = (earlier: number, later: number): boolean => {
    const { actor } = footprints[earlier]!
    const { event, time } = story[earlier]!
    const isOfSameHost = actor !== undefined && actor === footprints[later]!.actor && event === null && earlier < later
    return isTracedBefore(earlier, later) || (isOfSameHost && time !== null && time <= (story[later]!.time ?? time))
  }
  const hasMarks = story.some(({ isOnChain }) => isOnChain)
  const firstFault = timeline.events.find(({ kind, code }) => kind === 'fault' || code === 'fault')
  const firstFaultStep = footprints.findIndex(({ origin }) => origin === 'fault')
  const exchanges = story.map(step => stepExchange(step, run))
  const ancestors: ReadonlySet<number>[] = []
  return story.map((step, index): StepCauses => {
    if (step.code === 'left-out' || isOfShutdown(step, run)) {
      ancestors.push(new Set())
      return { follows: [], ...(step.code === 'left-out' ? { isOmission: true } : { isOfShutdown: true }) }
    }
    const { origin, uses } = footprints[index]!
    const isUnanswered = lacksResponse(step, timeline.events)
    const time = Math.max(step.time ?? timeline.end, ...places[index]!.to.map(({ row }) => trace.at(row).time))
    const invokedAt = history[step.operation ?? -1]?.time ?? time
    // An input follows from nothing, but its step may also tell a result on which a fault has had an effect.
    const isDuring = (position: number): boolean =>
      time > invokedAt &&
      timeline.faults.some(({ id, to }) => id === places[position]!.fault && (to ?? time) >= invokedAt)
    const isOfAll = isConclusion(story, index, footprints[index]!, run)
    // The first request of an input has reached the leader as it would without any network partition.
    const [request = -1] = exchanges[index]!.messages
    const isPlainAppend =
      step.code === 'appended' &&
      timeline.messages.fate[request] === 0 &&
      footprints.some((one, at) => one.origin === 'input' && exchanges[at]!.messages[0] === request)
    const isLinked = (other: Footprint, position: number): boolean => {
      const isFault = other.origin === 'fault'
      // A fault that begins after a request may still decide its response. Only one on the database withholds it.
      const mayDecide = isFault && time > step.time! && (!isUnanswered || other.changes.includes(DATABASE))
      if (!isBefore(position, index) || (position > index && !mayDecide)) return false
      if (isOfAll && (!hasMarks || story[position]!.isOnChain || isFault)) return true
      if (isPlainAppend && cutsLinks(places[position]!.fault, run)) return false
      return (origin !== 'input' || isDuring(position)) && other.changes.some(name => uses.includes(name))
    }
    const linked = footprints.flatMap((other, position) => (isLinked(other, position) ? position : []))
    const indirect = new Set(linked.flatMap(position => [...(ancestors[position] ?? [])]))
    ancestors.push(new Set([...linked, ...indirect]))
    const unreached = [...indirect].filter(position => !isBefore(position, index))
    // A story may leave out the sending of a record that its finding is not about.
    const isReadOfInput = linked.length === 0 && readsInput(step, run)
    const shownOrigin = isReadOfInput ? 'input' : origin
    const isBeforeFaults =
      time < (firstFault?.time ?? Infinity) ||
      (time === firstFault?.time && time === step.time && index < firstFaultStep)
    const mayBeWithheld = isUnanswered && timeline.faults.length > 0
    return {
      follows: numbersOf(linked.filter(earlier => !indirect.has(earlier))),
      ...(unreached.length > 0 && { except: numbersOf(unreached) }),
      ...(shownOrigin && { origin: shownOrigin }),
      ...(isReadOfInput && { isReadOfInput }),
      ...(holdOf(step, exchanges[index]!, places, run) ?? (isBeforeFaults && !mayBeWithheld && { isBeforeFaults })),
    }
  })
}

/** At its end, the trial stops each process, whose consumer then disconnects. */
function isOfShutdown(step: StoryStep, run: FootprintRun): boolean {
  const { events } = run.timeline
  const event = events[step.event ?? -1]
  if (event?.code !== 'service-disconnects') return false
  const stop = stopAfter(event, events)
  if (stop === undefined || stop.time - event.time >= SHUTDOWN_US) return false
  return isEndOfTrial(events.indexOf(stop), run)
}

const cutsLinks = (fault: number | undefined, { timeline }: FootprintRun): boolean =>
  timeline.faults.some(({ id, kind }) => id === fault && CUTS.has(kind))

/** Finds the fault for which the trial has held a request or a response, which was then lost. */
function holdOf(
  step: StoryStep,
  { heldResponse }: StepExchange,
  places: readonly TracePlace[],
  run: FootprintRun,
): Pick<StepCauses, 'heldFor' | 'isResponseHeld'> | undefined {
  const event = run.timeline.events[step.event ?? -1]
  const held = event && heldRequestOf(event, run)
  const isResponseHeld = heldResponse?.until === null
  const hold = held?.lostAt !== undefined ? held.hold : isResponseHeld ? heldResponse.hold : undefined
  // A hold comes just before the fault that it aims, so its id is one lower.
  const aimed = hold === undefined ? -1 : places.findIndex(({ fault }) => fault === hold + 1)
  return aimed < 0 ? undefined : { heldFor: aimed + 1, ...(isResponseHeld && { isResponseHeld }) }
}

const numbersOf = (positions: readonly number[]): number[] => positions.map(position => position + 1)

/**
 * A story ends with its finding, which follows from all the steps that the story has marked. Without marks, that holds
 * for what the final read or a monitor sees, but not for one more thing that a client or a broker does.
 */
function isConclusion(story: readonly StoryStep[], index: number, { actor }: Footprint, run: FootprintRun): boolean {
  const { time, isOnChain, isAdded, operation } = story[index]!
  if (index < story.findLastIndex(step => step.time !== null)) return false
  if (time === null) return true
  if (story.some(step => step.isOnChain || step.told)) return isOnChain === true
  return !isAdded && (run.history[operation ?? -1] === undefined || isHarness(actor ?? ''))
}

/** Returns whether the step reads a record that the trial has sent. */
function readsInput({ event: index }: StoryStep, { timeline, history }: FootprintRun): boolean {
  const event = timeline.events[index ?? -1]
  if (event?.code !== 'client-polled') return false
  return history.some(({ type, f, value }) => {
    // An acknowledged send is `[['send', partition, [offset, id]]]`.
    const [, name, record] = type === 'ok' && f === 'send' ? [Object(value)[0]].flat() : []
    const offset = Number(Object(record)[0])
    return event.fields.partitions.some(
      one => `${one.topic}-${one.partition}` === name && one.firstOffset <= offset && offset <= one.lastOffset,
    )
  })
}
