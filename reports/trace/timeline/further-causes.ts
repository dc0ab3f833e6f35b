/**
 * Why an election lost records: the replica that leads from now on lacks records that were committed. That has more
 * than one cause. Something kept the replica from getting the records or took them from it, something let it be elected
 * all the same, and something was wrong with the replicas that had them. Also says why records were committed that some
 * replicas lack.
 */
import { beginningOf, isOn, lastWhere } from './earlier-events.ts'
import { isSameBatch } from './same-batch.ts'
import type { BatchCell, FaultSpan, PartitionTimeline, Timeline } from './timeline.ts'
import { valueAt } from './track.ts'

interface Election {
  /** Index of the event. */
  readonly index: number
  readonly time: number
  readonly name: string
  readonly partition: PartitionTimeline
  readonly leader: string
}

interface LackedBatch {
  readonly batch: BatchCell
  /** The leader that had appended it. */
  readonly writer: string
}

/**
 * Indices of the events that caused an election which lost records, or let a high watermark pass records that some
 * replicas lack. Empty for all other events.
 */
export function furtherCauses(timeline: Timeline, index: number): number[] {
  if (timeline.events[index]!.kind === 'watermark') return whyFewCopies(timeline, index)
  const election = electionAt(timeline, index)
  const lacked = election === undefined ? undefined : firstLacked(election)
  if (election === undefined || lacked === undefined) return []
  const found = [
    whyLacked(timeline, election, lacked),
    whyEligible(timeline, election, lacked),
    whyCommitted(timeline, election.name, lacked.batch),
    ...whyNotOthers(timeline, election, lacked),
  ]
  return [...new Set(found)].filter(event => event >= 0 && event !== index)
}

/**
 * For an event of the high watermark: why the records before it count as committed, although some replicas lack them.
 */
function whyFewCopies(timeline: Timeline, index: number): number[] {
  const { events, partitions } = timeline
  const { host, time, about } = events[index]!
  const name = about.find(one => partitions[one]?.replicas[host] !== undefined)
  if (name === undefined) return []
  const { replicas } = partitions[name]!
  const batch = replicas[host]!.batches.findLast(
    ({ from, lastOffset }) => from <= time && lastOffset < (valueAt(replicas[host]!.highWatermark, time) ?? 0),
  )
  if (batch === undefined) return []
  const lacking = Object.keys(replicas).filter(
    other => !replicas[other]!.batches.some(one => isSameBatch(one, batch) && isHeld(one, time)),
  )
  const delays = lacking.map(other => faultOn(timeline, { from: batch.from, to: time }, [other, host]))
  const found = lacking.length === 0 ? [] : [...delays, whyCommitted(timeline, name, batch)]
  return [...new Set(found)].filter(event => event >= 0)
}

/**
 * The causes are given with the event by which the new leader begins to lead, and not again with that of the controller
 * right before it. Undefined for other events.
 */
function electionAt({ events, partitions }: Timeline, index: number): Election | undefined {
  const { kind, host, time, about } = events[index]!
  const name = about.find(one => partitions[one]?.replicas[host] !== undefined)
  if (kind !== 'elected' || name === undefined) return undefined
  return { index, time, name, partition: partitions[name]!, leader: host }
}

/** The first committed batch that the new leader does not have. */
function firstLacked({ partition, leader, time }: Election): LackedBatch | undefined {
  const { replicas } = partition
  const committed = Math.max(...Object.values(replicas).map(({ highWatermark }) => highest(highWatermark, time)))
  const held = new Map(
    replicas[leader]!.batches.filter(batch => isHeld(batch, time)).map(batch => [batch.firstOffset, batch]),
  )
  const all = Object.values(replicas).flatMap(({ batches }) => batches)
  const isLacked = (batch: BatchCell): boolean => {
    const own = held.get(batch.firstOffset)
    if (own !== undefined && isSameBatch(own, batch)) return false
    return !all.some(one => isSameBatch(one, batch) && isRemoved(one.gone, time))
  }
  const lacked = Object.entries(replicas).flatMap(([writer, { batches }]) =>
    batches
      .filter(batch => batch.isFirstCopy && batch.from < time && batch.lastOffset < committed)
      .filter(isLacked)
      .map(batch => ({ batch, writer })),
  )
  return lacked.sort((a, b) => a.batch.from - b.batch.from)[0]
}

/** Retention and compaction remove records as they should. */
const isRemoved = (gone: BatchCell['gone'], time: number): boolean =>
  gone !== null && gone.time <= time && (gone.how === 'deleted' || gone.how === 'compacted')

const isHeld = ({ from, gone }: BatchCell, time: number): boolean => from <= time && (gone === null || gone.time > time)

function highest(track: PartitionTimeline['replicas'][string]['highWatermark'], time: number): number {
  return track.reduce((most, [at, offset]) => (at <= time ? Math.max(most, offset) : most), 0)
}

/** The new leader lost the batch, or a fault kept it from copying it. */
function whyLacked(timeline: Timeline, { leader, partition, name, time }: Election, lacked: LackedBatch): number {
  const { events } = timeline
  const { batch, writer } = lacked
  const own = partition.replicas[leader]!.batches.find(one => isSameBatch(one, batch) && one.gone?.how !== 'compacted')
  if (own?.gone != null)
    return events.findIndex(
      event =>
        event.time === own.gone!.time &&
        event.host === leader &&
        (event.kind === 'stopped' ||
          event.kind === 'started' ||
          (event.kind === 'truncated' && event.about.includes(name))),
    )
  return faultOn(timeline, { from: batch.from, to: time }, [leader, writer])
}

/**
 * Why the new leader could be elected without the batch: it had left the ISR and was taken back, or the controllers
 * lost the change by which it had left.
 */
function whyEligible({ events }: Timeline, election: Election, { batch }: LackedBatch): number {
  const { partition, leader, time, name, index } = election
  const rows = partition.registration.filter(([at, now]) => now !== null && at <= time)
  const back = rows.findLastIndex(
    ([, now], row) => row > 0 && now!.isr.includes(leader) && !rows[row - 1]![1]!.isr.includes(leader),
  )
  if (back < 0 || rows[back]![0] < batch.from) return -1
  const [left] = rows[back - 1]!
  const [returned] = rows[back]!
  const undone = lastWhere(events, index, event => {
    return event.time > left && event.time <= returned && event.code === 'raft-truncate'
  })
  if (undone >= 0) return undone
  return events.findIndex(event => event.time === returned && event.kind === 'isr' && event.about.includes(name))
}

/** A changed setting of the topic let the leader commit the batch with fewer copies. */
function whyCommitted(timeline: Timeline, name: string, batch: BatchCell): number {
  const topic = name.slice(0, name.lastIndexOf('-'))
  const fault = timeline.faults.find(
    ({ from, to, setting }) =>
      setting?.name === 'min.insync.replicas' &&
      setting.of === topic &&
      from <= batch.from + SOON_US &&
      (to ?? Infinity) > batch.from,
  )
  return fault === undefined ? -1 : beginningOf(timeline.events, fault)
}

/** A batch may be committed this long after it was appended: a setting that changes until then still counts for it. */
const SOON_US = 2_000_000

/** What was wrong with the other replicas that had the batch. */
function whyNotOthers(timeline: Timeline, { partition, leader, time }: Election, { batch }: LackedBatch): number[] {
  return Object.entries(partition.replicas).flatMap(([host, { batches }]) => {
    const isHolder = batches.some(one => isSameBatch(one, batch) && isHeld(one, time))
    if (host === leader || !isHolder) return []
    return [faultOn(timeline, { from: time, to: time }, [host])]
  })
}

/** The first fault in this time that hit both hosts, or else the first host. Index of its event; -1: none. */
function faultOn(
  { faults, events }: Timeline,
  { from, to }: { readonly from: number; readonly to: number },
  [host, other = host]: readonly [string, string?],
): number {
  const during = faults.filter(fault => fault.from <= to && (fault.to ?? Infinity) > from)
  const isOnBoth = (one: FaultSpan): boolean => isOn(one, host) && isOn(one, other)
  const fault = during.find(isOnBoth) ?? during.find(one => isOn(one, host))
  return fault === undefined ? -1 : beginningOf(events, fault)
}
