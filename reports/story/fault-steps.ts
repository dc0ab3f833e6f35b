/** Builds story steps for the faults that contributed to a failure. */
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { HELD_WRITE } from '../../src/simulator/api/observations/service.ts'
import { beginningOf, lastWhere } from '../trace/timeline/causes.ts'
import { chainTo } from '../trace/timeline/chain.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { isNotCoveredBy, stepAt, type StoryStep } from './story.ts'
import { observedEvents } from './observed-events.ts'
import { violationOf } from './violation.ts'
import { type RunWithStory, whatBroke } from './what-broke.ts'

/** Up to this many faults are all shown, because the run may be the replay of a shrunk plan. */
const FEW_FAULTS = 3
const SOON_US = 1_000_000

/** Its `story` has the steps that were found so far. */
export type FaultStepsRun = RunWithStory & { readonly isMinimal?: boolean }

/** The steps for those faults of the failure that the story lacks. */
export function faultSteps(finding: Finding, run: FaultStepsRun): StoryStep[] {
  const { timeline, story } = run
  // A fault after a monitor's finding cannot have caused it.
  const until = violationOf(finding)?.time ?? Infinity
  const choices = run.isMinimal === true ? randomFaultSteps([], 0, until, timeline).filter(isNotCoveredBy(story)) : []
  const faults = neededFaults(finding, until, run).flatMap(index => {
    const event = timeline.events[index]!
    if (story.some(step => tellsFault(step, event, timeline))) return []
    const text = isHeldWrite(event, timeline) ? `At this point ${event.text}.` : `Fault: ${event.text}.`
    return [stepAt({ code: 'event' }, text, index, event)]
  })
  return [...faults, ...choices]
}

/**
 * Chooses the faults to show. Faults that caused an error in the story have priority. Then come the last faults in the
 * causal chain of the failure or, if there are none, those that hit a client around one of its steps.
 */
function neededFaults(finding: Finding, until: number, run: FaultStepsRun): number[] {
  const { timeline, story } = run
  const { events, faults } = timeline
  const all = events.flatMap(({ code, kind, time }, index) =>
    code === 'fault' && kind === 'fault' && time <= until ? [index] : [],
  )
  if (run.isMinimal === true || all.length <= FEW_FAULTS) return all
  // A chain has the faults that have touched it.
  if (story.some(({ isOnChain }) => isOnChain)) return faultsBehindErrors(run).filter(index => all.includes(index))
  const chain = chainTo(timeline, whatBroke(finding, run))
  const causing = all.filter(index => chain.some(({ event }) => event === index))
  const isNear = (index: number): boolean => {
    const fault = events[index]!
    const end = faults.findLast(({ id, from }) => id === faultBegunIn(fault) && from <= fault.time)?.to ?? Infinity
    return story.some(({ event }) => {
      const { host = '', time = 0, kind } = events[event ?? -1] ?? {}
      const isHit = kind !== 'fault' && host.startsWith('client') && fault.involved.includes(host)
      return isHit && time >= fault.time - SOON_US && time <= end + SOON_US
    })
  }
  const failing = faultsBehindErrors(run).filter(index => all.includes(index))
  const others = (causing.length > 0 ? causing : all.filter(isNear)).filter(index => !failing.includes(index))
  return [...others, ...failing].slice(-FEW_FAULTS)
}

/**
 * Finds the faults that were active when a client got an injected error at a step of the story. They need their own
 * search, because a database fault names no client, and no Kafka message leads back to it.
 */
function faultsBehindErrors({ timeline, trace, story }: FaultStepsRun): number[] {
  const { events, faults } = timeline
  const told = story.flatMap(({ event }) => (event === null || events[event]!.kind === 'fault' ? [] : event))
  const hits = observedEvents('dependency-failed', 'failed', timeline, trace).filter(({ index, data }) => {
    // A step refers to the start of its operation, which is the client's last event before the error.
    const last = lastWhere(events, index, ({ host, kind }) => host === data.client && kind !== 'fault')
    return told.includes(index) || told.includes(last)
  })
  return faults
    .filter(({ hosts, from, to }) =>
      hits.some(({ event: { host, time } }) => hosts.includes(host) && from <= time && time <= (to ?? from)),
    )
    .map(fault => beginningOf(events, fault))
}

/** Returns whether a step is about a fault that one of the other steps already describes. */
export function repeatsFault({ event }: StoryStep, others: readonly StoryStep[], timeline: Timeline): boolean {
  const fault = timeline.events[event ?? -1]
  return fault?.code === 'fault' && fault.kind === 'fault' && others.some(step => tellsFault(step, fault, timeline))
}

/** A step also describes a fault if it shows the process stop or the SIGTERM that the fault caused. */
function tellsFault(step: StoryStep, fault: TimelineEvent, { events }: Timeline): boolean {
  if (step.code === 'fault') return step.id === faultBegunIn(fault)
  const told = events[step.event ?? -1]
  return told === fault || (told !== undefined && step.time === fault.time && isEnd(told, fault.host))
}

/**
 * Returns steps for random events, such as broken connections, up to the time `to`. If the run has many, it keeps only
 * the first few since `from` that involve all of these hosts.
 */
export function randomFaultSteps(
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

/** A real process's write is held back only to time a kill. Unlike the faults of a plan, this has no target hosts. */
const isHeldWrite = (event: TimelineEvent, { faults }: Timeline): boolean =>
  faults.some(({ id, kind, hosts }) => id === faultBegunIn(event) && kind === HELD_WRITE && hosts.length === 0)

const isEnd = ({ kind, host, code, fields }: TimelineEvent, affected: string): boolean =>
  (kind === 'stopped' || (code === 'service-signalled' && fields.signal === 'SIGTERM')) && host === affected
