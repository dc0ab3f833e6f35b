/**
 * Finds the events that directly caused an anomaly of Kafka, such as the truncation of a committed record. Its story
 * shows the faults to which these events lead back.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { BatchCell, Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import { lastTroubleOf } from '../../trace/timeline/earlier-events.ts'
import { checkerStorySteps, type FindingRun } from '../checker-steps.ts'
import { firstEventFrom } from '../events-at.ts'
import type { Removal } from './removals.ts'
import { findRemoved, type LateReplica } from './removed-record.ts'
import type { StoryStep } from '../story.ts'
import { isHarness } from '../host-names.ts'

export interface RunWithStory extends FindingRun {
  /** The story of the same finding. */
  readonly story: readonly StoryStep[]
}

/** Returns the events' indices in chronological order, or an empty list if no event shows what broke. */
export function whatBroke(finding: Finding, run: RunWithStory): number[] {
  const { timeline, trace } = run
  const removed = findRemoved(finding, timeline, trace)
  if (removed !== undefined && removed.late !== null)
    return lateReplicaEvents(removed.removals[0]!, removed.late, timeline)
  const lost = lostRecordEvents(finding, timeline)
  if (lost.length > 0) return lost
  const found = [duplicateAppend(finding, timeline), lastCheckerEvent(finding, run)].find(index => index >= 0)
  const all = [removed?.removals[0]?.event ?? -1, found ?? -1].filter(index => index >= 0)
  return [...new Set(all)].sort((a, b) => a - b)
}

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
