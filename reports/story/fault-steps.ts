/** The faults that a failure needs, as steps of its story. */
import { faultBegunIn } from '../../src/trace/timeline/event-codes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { HELD_WRITE } from '../../src/sim-api/observations/service.ts'
import { beginningOf, lastWhere } from '../../src/trace/timeline/causes.ts'
import { chainTo } from '../../src/trace/timeline/chain.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { isNews, stepAt, type StoryStep } from './story.ts'
import { factsOf } from './user-facts.ts'
import { type BrokenRun, whatBroke } from './what-broke.ts'

/** A plan with so few faults may be a shrunk one that is replayed. */
const FEW_FAULTS = 3
const SOON_US = 1_000_000

/** Its `story` has the steps that were found so far. */
type FaultyRun = BrokenRun & { readonly isMinimal?: boolean }

/** The steps for those faults of the failure that the story lacks. */
export function faultSteps(finding: Finding, run: FaultyRun): StoryStep[] {
  const { timeline, story } = run
  const choices = run.isMinimal === true ? choiceSteps([], 0, Infinity, timeline).filter(isNews(story)) : []
  const faults = neededFaults(finding, run).flatMap(index => {
    const event = timeline.events[index]!
    if (story.some(step => tellsFault(step, event, timeline))) return []
    const text = isHeldWrite(event, timeline) ? `At this point ${event.text}.` : `Fault: ${event.text}.`
    return [stepAt({ code: 'event' }, text, index, event)]
  })
  return [...faults, ...choices]
}

/**
 * Of many faults, those come first that made the work in the story fail. The rest are the last ones that led to what
 * broke, or else those that hit a client of the story meanwhile.
 */
function neededFaults(finding: Finding, run: FaultyRun): number[] {
  const { timeline, story } = run
  const { events, faults } = timeline
  const all = events.flatMap(({ code, kind }, index) => (code === 'fault' && kind === 'fault' ? [index] : []))
  if (run.isMinimal === true || all.length <= FEW_FAULTS) return all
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
 * The faults that lasted where a client got an injected error at a step of the story. A fault of a database names
 * no client, and no message of Kafka leads back to it.
 */
function faultsBehindErrors({ timeline, trace, story }: FaultyRun): number[] {
  const { events, faults } = timeline
  const told = story.flatMap(({ event }) => (event === null || events[event]!.kind === 'fault' ? [] : event))
  const hits = factsOf('dependency-failed', 'failed', timeline, trace).filter(({ index, data }) => {
    // A step stands at the start of its operation, so the error follows it before the client does anything else.
    const last = lastWhere(events, index, ({ host, kind }) => host === data.client && kind !== 'fault')
    return told.includes(index) || told.includes(last)
  })
  return faults
    .filter(({ hosts, from, to }) =>
      hits.some(({ event: { host, time } }) => hosts.includes(host) && from <= time && time <= (to ?? from)),
    )
    .map(fault => beginningOf(events, fault))
}

/** Whether a step is about a fault that one of the other steps tells. */
export function repeatsFault({ event }: StoryStep, others: readonly StoryStep[], timeline: Timeline): boolean {
  const fault = timeline.events[event ?? -1]
  return fault?.code === 'fault' && fault.kind === 'fault' && others.some(step => tellsFault(step, fault, timeline))
}

/** A step may also tell how the fault stopped the process of a client, or sent it SIGTERM. */
function tellsFault(step: StoryStep, fault: TimelineEvent, { events }: Timeline): boolean {
  if (step.code === 'fault') return step.id === faultBegunIn(fault)
  const told = events[step.event ?? -1]
  return told === fault || (told !== undefined && step.time === fault.time && isEnd(told, fault.host))
}

/**
 * Random events, such as a connection that breaks, until a harm was final. If the run has many, only the first of
 * those that hit all of these hosts from this time on.
 */
export function choiceSteps(hosts: readonly string[], from: number, to: number, { events }: Timeline): StoryStep[] {
  const all = events.flatMap((event, index) => (event.code === 'random-choice' ? [{ event, index }] : []))
  const isNear = ({ time, involved }: TimelineEvent): boolean =>
    time >= from && hosts.every(host => involved.includes(host))
  return all
    .filter(({ event }) => event.time <= to && (all.length <= FEW_FAULTS || isNear(event)))
    .slice(0, FEW_FAULTS)
    .map(({ event, index }) => stepAt({ code: 'event' }, `Fault: ${event.text}.`, index, event))
}

/** The write of a real process is held only to aim a kill. Unlike a fault of a plan, the hold hits no host. */
const isHeldWrite = (event: TimelineEvent, { faults }: Timeline): boolean =>
  faults.some(({ id, kind, hosts }) => id === faultBegunIn(event) && kind === HELD_WRITE && hosts.length === 0)

const isEnd = ({ kind, host, code, fields }: TimelineEvent, affected: string): boolean =>
  (kind === 'stopped' || (code === 'service-signalled' && fields.signal === 'SIGTERM')) && host === affected
