/**
 * Finds the events that directly caused a violation, such as the truncation of a committed record. `trial why` traces
 * these events back to the faults.
 */
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { BatchCell, Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { lastTroubleOf } from '../trace/timeline/causes.ts'
import { checkerStorySteps, type FindingRun } from './checker-steps.ts'
import { firstEventFrom } from './events-at.ts'
import type { Removal } from './removals.ts'
import { findRemoved, type LateReplica } from './removed-record.ts'
import type { StoryStep } from './story.ts'
import { isHarness } from './host-names.ts'

export interface RunWithStory extends FindingRun {
  /** The story of the same finding. */
  readonly story: readonly StoryStep[]
}

/** Returns the events' indices in chronological order, or an empty list if no event shows what broke. */
export function whatBroke(finding: Finding, run: RunWithStory): number[] {
  const { timeline, story, trace } = run
  const kafkaSteps = story.filter(({ isOfKafka, isDecisive, code }) => isOfKafka && (isDecisive || code === 'elected'))
  if (kafkaSteps.some(({ event }) => event !== null)) return kafkaSteps.flatMap(({ event }) => event ?? [])
  const removed = findRemoved(finding, timeline, trace)
  if (removed !== undefined && removed.late !== null)
    return lateReplicaEvents(removed.removals[0]!, removed.late, timeline)
  const lost = lostRecordEvents(finding, timeline)
  if (lost.length > 0) return lost
  // A user's own check gives only a sentence. The story shows what became of the record or database row that it names.
  if (finding.key === undefined && (finding.evidence === null || showsPoll(story, timeline)))
    return lastClientEvents(story, timeline)
  const found = [duplicateAppend(finding, timeline), lastCheckerEvent(finding, run)].find(index => index >= 0)
  const all = [removed?.removals[0]?.event ?? -1, found ?? -1].filter(index => index >= 0)
  return [...new Set(all)].sort((a, b) => a - b)
}

/** Returns whether the story shows a client receiving records. */
const showsPoll = (story: readonly StoryStep[], { events }: Timeline): boolean =>
  story.some(({ event }) => event !== null && events[event]!.code === 'client-polled')

/** Brokers removed the record while a replica was away. That replica never copied it, and later became leader. */
function lateReplicaEvents({ event }: Removal, late: LateReplica, timeline: Timeline): number[] {
  const copied = firstEventFrom(timeline.events, late.copiedAt)
  return [event, lastTroubleOf(timeline, copied, late.host), late.elected].filter(index => index >= 0)
}

/** A replica lost the record, and then became leader: both are needed to lose it permanently. */
function lostRecordEvents({ key, offset }: Finding, { partitions, events }: Timeline): number[] {
  if (key === undefined || offset === undefined) return []
  const removals = Object.entries(partitions[key]?.replicas ?? {}).flatMap(([host, { batches, role }]) =>
    batches.flatMap(batch => {
      const { gone } = batch
      if (!covers(batch, offset) || gone === null || (gone.how !== 'truncated' && gone.how !== 'lost')) return []
      // A replica's `role` has the `leader` null while the replica itself leads.
      return [{ host, gone, electedAt: role.find(([time, { leader }]) => time >= gone.time && leader === null)?.[0] }]
    }),
  )
  removals.sort((a, b) => a.gone.time - b.gone.time)
  const removal = removals.find(({ electedAt }) => electedAt !== undefined) ?? removals[0]
  if (removal === undefined) return []
  const { host, gone, electedAt } = removal
  const eventAt = (eventTime: number | undefined, matches: (event: TimelineEvent) => boolean): number =>
    events.findLastIndex(event => event.time === eventTime && event.host === host && matches(event))
  // A crash or a new disk concerns all partitions of the host.
  const isRemoval = ({ kind, about }: TimelineEvent): boolean =>
    gone.how === 'lost' ? kind === 'stopped' || kind === 'started' : kind === 'truncated' && about.includes(key)
  const elected = eventAt(electedAt, ({ kind, about }) => kind === 'elected' && about.includes(key))
  return [eventAt(gone.time, isRemoval), elected].filter(index => index >= 0)
}

/**
 * Returns a client's last action on the record, and the end of its process if that followed soon. If the story contains
 * reads of the user's database, it returns all of the story's database events instead.
 */
function lastClientEvents(story: readonly StoryStep[], { events }: Timeline): number[] {
  const databaseEvents = story.flatMap(({ event }) =>
    event !== null && events[event]!.kind === 'database' ? [event] : [],
  )
  // Among database events, only reads have the `weight` 0, which marks an event as routine.
  if (databaseEvents.some(event => events[event]!.weight === 0)) return databaseEvents
  const steps = story.filter(
    ({ event }) => event !== null && !isHarness(events[event]!.host) && events[event]!.kind !== 'fault',
  )
  // Steps after a client's death only reveal the loss. They did not cause it.
  const death = steps.findLastIndex(({ event }) => isClientEnd(events[event!]!))
  const step = death < 0 ? steps.at(-1) : (lastOnSameHost(steps.slice(0, death), steps[death]!, events) ?? steps[death])
  if (step?.event == null) return []
  const last = step.event
  const { host, time } = events[last]!
  // For a commit, `host` may be the coordinator. The step still has the client that committed.
  const stopped = events.findIndex(
    event =>
      event.kind === 'stopped' &&
      (event.host === host || involves(step, events[last]!, event.host)) &&
      event.time >= time &&
      event.time < time + STOP_WITHIN_US,
  )
  return stopped < 0 || stopped === last ? [last] : [last, stopped]
}

function involves(step: StoryStep, { involved }: TimelineEvent, host: string): boolean {
  if (step.code === 'event' || step.code === 'member-removed') return involved.includes(host)
  if (step.code === 'checker') return step.host === host
  return ('client' in step && step.client === host) || ('owner' in step && step.owner === host)
}

const isClientEnd = ({ kind, host }: TimelineEvent): boolean => kind === 'stopped' && host.startsWith('client')

/** Returns the last of these steps that is on the same host as `other`. */
const lastOnSameHost = (
  steps: readonly StoryStep[],
  other: StoryStep,
  events: readonly TimelineEvent[],
): StoryStep | undefined => steps.findLast(({ event }) => events[event!]!.host === events[other.event!]!.host)

const STOP_WITHIN_US = 1_000_000

/** Returns the index of the event that appended the last copy of a duplicated record, or -1. */
function duplicateAppend({ key, evidence }: Finding, { partitions, events }: Timeline): number {
  const offsets = evidenceOf({ evidence }).offsets
  if (key === undefined || !Array.isArray(offsets) || offsets.length < 2) return -1
  const last = Math.max(...offsets)
  const batches = Object.values(partitions[key]?.replicas ?? {}).flatMap(replica => replica.batches)
  const written = batches.find(batch => batch.isFirstCopy && covers(batch, last))
  return events.findIndex(
    ({ kind, time, about }) => kind === 'appended' && time === written?.from && about.includes(key),
  )
}

/**
 * Returns the event of the checker's last step, or else the last key event before that step. Steps about the harness's
 * final reads do not count, because these reads only notice what broke long before.
 */
function lastCheckerEvent(finding: Finding, run: FindingRun): number {
  const { timeline, history } = run
  const { events } = timeline
  const steps = checkerStorySteps(finding, run)
    .filter(
      ({ code, time, operation }) =>
        time !== null && code !== 'fault' && !isHarness(history[operation ?? -1]?.node ?? ''),
    )
    .sort((a, b) => b.time! - a.time!)
  const event = steps.find(step => step.event !== null)?.event
  if (event != null) return event
  // A weight of 2 marks a key event, as opposed to a routine one.
  return events.findLastIndex(
    ({ time, weight, kind, about, host }) =>
      time <= (steps[0]?.time ?? Infinity) &&
      weight >= 2 &&
      kind !== 'fault' &&
      !isHarness(host) &&
      (finding.key === undefined || about.includes(finding.key)),
  )
}

const covers = ({ firstOffset, lastOffset }: BatchCell, offset: number): boolean =>
  firstOffset <= offset && offset <= lastOffset
