/**
 * Builds story steps for the injected faults, such as crashes and network partitions, that contributed to a failure.
 */
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { effectsOf, isRequest, LATE_US } from '../chain/effects.ts'
import { eventsAt } from './events-at.ts'
import { faultSentence } from './fault-sentence.ts'
import { chainTo } from '../trace/timeline/chain.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { isNotCoveredBy, stepAt, type StoryStep } from './story.ts'
import { holdOf } from '../../src/nemesis/holds.ts'
import type { UserRun } from './action.ts'
import { violationOf } from './cluster/violation.ts'
import { type RunWithStory, whatBroke } from './cluster/what-broke.ts'

/** Up to this many faults are all shown, because the run may be the replay of a shrunk plan. */
export const FEW_FAULTS = 3
/** A step this close to a fault may have been affected by it. */
const NEAR_US = 1_000_000

/**
 * `story` has the steps that were found so far. `isMinimal` says that the plan is shrunk, so that every fault counts.
 */
export type FaultStepsRun = RunWithStory & { readonly isMinimal?: boolean }

/** Returns a step for each relevant fault that the story does not mention yet. */
export function faultStorySteps(finding: Finding, run: FaultStepsRun): StoryStep[] {
  const { timeline, story } = run
  // A fault after a monitor's finding cannot have caused it.
  const until = violationOf(finding)?.time ?? Infinity
  const randomFaults =
    run.isMinimal === true ? randomFaultStorySteps([], 0, until, timeline).filter(isNotCoveredBy(story)) : []
  const faults = relevantFaults(finding, until, run).flatMap(index => {
    const event = timeline.events[index]!
    if (story.some(step => describesFault(step, event, timeline))) return []
    return [stepAt({ code: 'event' }, `${faultSentence(event, timeline)}.`, index, event)]
  })
  return [...faults, ...randomFaults]
}

export function isFaultStep({ code, event }: StoryStep, { events }: Timeline): boolean {
  const shown = events[event ?? -1]
  return code === 'fault' || shown?.kind === 'fault' || shown?.code === 'random-choice'
}

/** Returns the events of the faults that have given an error to a request among these events. */
export function injectedErrorsOf(indices: readonly number[], run: UserRun): number[] {
  const { events, faults } = run.timeline
  return effectsOf(run).flatMap(request => {
    if (!isRequest(request) || request.attempt?.isInjected !== true || !indices.includes(request.index)) return []
    const { event, ended } = request
    const until = events[ended ?? -1]?.time ?? event.time + LATE_US
    return faults
      .filter(({ kind, from, to }) => kind.endsWith('-error') && from <= until && (to ?? Infinity) >= event.time)
      .flatMap(({ id, from }) => eventsAt(events, from).filter(at => faultBegunIn(events[at]!) === id))
  })
}

/** Whether the fault holds up messages between two hosts that exchange none in the whole run. */
export function isOnUnusedPath({ code, fields }: TimelineEvent, { timeline, trace }: UserRun): boolean {
  if (code !== 'fault' || fields.fault !== 'clog' || fields.hosts === undefined) return false
  const { hosts } = fields
  return !Array.from(timeline.messages.row).some(row => {
    const sent = trace.at(row)
    return sent.type === 'frame' && hosts.includes(sent.from) && hosts.includes(sent.to)
  })
}

/** Whether a run without the fault of this step has passed. A hold that aims a fault is a part of that fault. */
export function isNeededFault(step: StoryStep, { needed = [], plan, timeline, trace }: UserRun): boolean {
  const event = timeline.events[step.event ?? -1]
  const traced = event && trace.at(event.row)
  if (traced?.type === 'choice') return needed.some(one => one.kind === 'choice' && one.key === traced.key)
  const id = step.code === 'fault' ? step.id : event && faultBegunIn(event)
  const aimed = plan.faults.find(fault => id !== undefined && holdOf(fault, plan.faults)?.id === id)
  return needed.some(one => one.kind === 'fault' && one.id === (aimed?.id ?? id))
}

/**
 * Chooses the faults to show. They are the last faults in the
 * causal chain of the failure or, if there are none, those that hit a client around one of its steps.
 */
function relevantFaults(finding: Finding, until: number, run: FaultStepsRun): number[] {
  const { timeline, story } = run
  const { events, faults } = timeline
  const all = events.flatMap(({ code, kind, time }, index) =>
    code === 'fault' && kind === 'fault' && time <= until ? [index] : [],
  )
  if (run.isMinimal === true || all.length <= FEW_FAULTS) return all
  const chain = chainTo(timeline, whatBroke(finding, run))
  const inChain = all.filter(index => chain.some(({ event }) => event === index))
  const isNear = (index: number): boolean => {
    const fault = events[index]!
    // A fault that never ends may affect every later step.
    const end = faults.findLast(({ id, from }) => id === faultBegunIn(fault) && from <= fault.time)?.to ?? Infinity
    return story.some(({ event }) => {
      const { host = '', time = 0, kind } = events[event ?? -1] ?? {}
      const isAffected = kind !== 'fault' && host.startsWith('client') && fault.involved.includes(host)
      return isAffected && time >= fault.time - NEAR_US && time <= end + NEAR_US
    })
  }
  return (inChain.length > 0 ? inChain : all.filter(isNear)).slice(-FEW_FAULTS)
}

/** A step also describes a fault if it shows the process stop or the SIGTERM that the fault caused. */
function describesFault(step: StoryStep, fault: TimelineEvent, { events }: Timeline): boolean {
  if (step.code === 'fault') return step.id === faultBegunIn(fault)
  const shown = events[step.event ?? -1]
  return shown === fault || (shown !== undefined && step.time === fault.time && isProcessEnd(shown, fault.host))
}

/**
 * Returns steps for random faults, such as broken connections, up to the time `to`. If the run has many, it keeps only
 * the first few since `from` that involve all of these hosts.
 */
export function randomFaultStorySteps(
  hosts: readonly string[],
  from: number,
  to: number,
  { events }: Timeline,
): StoryStep[] {
  const all = events.flatMap((event, index) => (event.code === 'random-choice' ? [{ event, index }] : []))
  const isNear = ({ time, involved }: TimelineEvent): boolean =>
    time >= from && hosts.every(host => involved.includes(host))
  return all
    .filter(({ event }) => event.time <= to && (all.length <= FEW_FAULTS || isNear(event)))
    .slice(0, FEW_FAULTS)
    .map(({ event, index }) => stepAt({ code: 'event' }, `Fault: ${event.text}.`, index, event))
}

const isProcessEnd = ({ kind, host, code, fields }: TimelineEvent, affected: string): boolean =>
  (kind === 'stopped' || (code === 'service-signalled' && fields.signal === 'SIGTERM')) && host === affected
