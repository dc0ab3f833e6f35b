/** The faults that a failure needs, as steps of its story. */
import { faultBegunIn } from '../../src/trace/timeline/event-codes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { isOfNemesis } from '../../src/plan/nemesis-plan.ts'
import { HELD_WRITE } from '../../src/sim-api/observations/service.ts'
import { chainTo } from '../../src/trace/timeline/chain.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { isBefore } from './events-at.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type BrokenRun, whatBroke } from './what-broke.ts'

/** A shrunk plan has few faults. If more than this fired, only those that led to what broke are told. */
const FEW_FAULTS = 3

/**
 * @param run its `story` has the steps that were found so far, without those for faults
 * @param since what clients did before this time does not concern the record
 */
export function faultSteps(finding: Finding, run: BrokenRun, since: number): StoryStep[] {
  const { events } = run.timeline
  const isTold = (fault: TimelineEvent): boolean =>
    run.story.some(
      step =>
        (step.code === 'fault' && step.id === faultBegunIn(fault)) ||
        // Or a step tells how this fault stopped the process of a client, or sent it SIGTERM.
        (step.time === fault.time && step.event !== null && isEnd(events[step.event]!, fault.host)),
    )
  const all = events.flatMap((event, index) =>
    event.code === 'fault' && event.kind === 'fault' ? [{ index, text: event.text }] : [],
  )
  const chain = all.length <= FEW_FAULTS ? [] : chainTo(run.timeline, whatBroke(finding, run))
  const needed = all.length <= FEW_FAULTS ? all : all.filter(({ index }) => chain.some(({ event }) => event === index))
  // A user's nemesis may cut a client off long before the harm, which then happens while the fault still lasts.
  const stillLasts = (fault: TimelineEvent): boolean =>
    run.timeline.faults.some(
      span => span.id === faultBegunIn(fault) && isOfNemesis(span) && span.to !== null && span.to >= since,
    )
  return needed
    .filter(({ index }) => !isTold(events[index]!) && (!isBefore(events[index]!, since) || stillLasts(events[index]!)))
    .slice(-FEW_FAULTS)
    .map(({ index, text }) => {
      const { time, source } = events[index]!
      const said = isHeldWrite(events[index]!, run.timeline) ? `At this point ${text}.` : `Fault: ${text}.`
      return { code: 'event', text: said, time, event: index, operation: null, source, isAdded: true }
    })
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
