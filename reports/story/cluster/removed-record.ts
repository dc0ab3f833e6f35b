/**
 * Builds story steps for a record that compaction, retention or a DeleteRecords request removed: which brokers removed
 * it, and why. They also cover a replica that was down meanwhile. For example:
 * 1. Offset 5 has a value for a key, and offset 9 has its tombstone. broker-1 goes down before it copies offset 9.
 * 2. The other replicas compact away both records.
 * 3. broker-1 catches up without offset 9, and becomes the leader. Clients read the deleted value again.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { BatchCell, PartitionTimeline, Timeline } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type Removal, removalsOf } from './removals.ts'
import type { StoryFact, StoryStep } from '../story.ts'

/** A replica that caught up only after the removal, and so never had the record. */
export interface LateReplica {
  readonly host: string
  /** When the replica fetched past the offset of the removed record. */
  readonly copiedAt: number
  /** The index of the event in which it became the leader after that. */
  readonly elected: number
  /** The offset of an older record with the same key that the replica still had then, or null. */
  readonly kept: number | null
}

export interface RecordRemovals {
  readonly record: PartitionOffset
  /**
   * Each replica's removal of the record, in chronological order. Only those with the first one's reason are listed.
   */
  readonly removals: readonly Removal[]
  readonly late: LateReplica | null
}

/** Returns undefined unless the finding names a record that compaction, retention or a request removed. */
export function findRemoved(
  { key, offset }: Finding,
  timeline: Timeline,
  trace: ColumnarTrace,
): RecordRemovals | undefined {
  const partition = key === undefined ? undefined : timeline.partitions[key]
  if (key === undefined || offset === undefined || partition === undefined) return undefined
  const record = { partition: key, offset }
  const all = removalsOf(record, timeline, trace).filter(({ how }) => how === 'compacted' || how === 'deleted')
  const [first] = all
  if (first === undefined) return undefined
  const removals = all.filter(({ text }) => text === first.text)
  return { record, removals, late: lateReplica(record, first.time, timeline) }
}

/** Finds the first replica to become leader among those that caught up after the removal and never had the record. */
function lateReplica(record: PartitionOffset, removedAt: number, timeline: Timeline): LateReplica | null {
  const partition = timeline.partitions[record.partition]!
  const late = Object.keys(partition.replicas).flatMap((host): LateReplica[] => {
    const { batches } = partition.replicas[host]!
    const copiedAt = batches.find(({ lastOffset }) => lastOffset >= record.offset)?.from
    if (copiedAt === undefined || copiedAt < removedAt) return []
    if (batches.some(batch => textAt(partition, batch, record.offset) !== null)) return []
    const elected = timeline.events.findIndex(
      event =>
        event.kind === 'elected' &&
        event.host === host &&
        event.time >= copiedAt &&
        event.about.includes(record.partition),
    )
    return elected < 0 ? [] : [{ host, copiedAt, elected, kept: olderRecord(partition, host, record.offset, copiedAt) }]
  })
  return late.sort((a, b) => a.elected - b.elected)[0] ?? null
}

/** Returns the text of the record at an offset, an empty string if it is unknown, or null if the batch lacks it. */
function textAt({ contents }: PartitionTimeline, batch: BatchCell, offset: number): string | null {
  const { firstOffset, lastOffset, crc } = batch
  if (offset < firstOffset || offset > lastOffset) return null
  const texts = contents[crc]
  return texts === undefined ? '' : (texts[offset - firstOffset] ?? null)
}

/** Returns the offset of the replica's latest earlier record with the same key, or null. */
function olderRecord(partition: PartitionTimeline, host: string, offset: number, time: number): number | null {
  const all = Object.values(partition.replicas).flatMap(({ batches }) => batches)
  const removed = all.map(batch => textAt(partition, batch, offset)).find(text => text !== null && text !== '')
  const key = keyOf(removed)
  if (key === undefined) return null
  const heldBatches = partition.replicas[host]!.batches.filter(({ from, gone }) => {
    return from <= time && (gone === null || gone.time > time)
  })
  for (let earlier = offset - 1; earlier >= 0; earlier--)
    if (heldBatches.some(batch => keyOf(textAt(partition, batch, earlier)) === key)) return earlier
  return null
}

/** Extracts the key from the text of a record, which is `key: value`. */
function keyOf(text: string | null | undefined): string | undefined {
  const end = text?.indexOf(': ') ?? -1
  return end < 0 ? undefined : text!.slice(0, end)
}

export function removedRecordStorySteps({ record, removals, late }: RecordRemovals, { events }: Timeline): StoryStep[] {
  const [first, ...others] = removals
  const hosts = [...new Set(others.map(({ host }) => host))].filter(host => host !== first!.host)
  const otherHosts = hosts.length === 0 ? '' : `; so ${hosts.length === 1 ? 'does' : 'do'} ${hosts.join(' and ')}`
  const steps = [
    addedStoryStep(
      { code: 'record-removed' },
      `${first!.host} ${first!.text}${otherHosts}.`,
      first!.time,
      first!.event,
    ),
  ]
  if (late === null) return steps
  const { host, copiedAt, elected, kept } = late
  const keptText = kept === null ? '' : `, but keeps offset ${kept}, an older record of the same key`
  const hasLed = events.some(
    (event, index) =>
      index < elected && event.kind === 'elected' && event.host === host && event.about.includes(record.partition),
  )
  return [
    ...steps,
    addedStoryStep(
      { code: 'record-missed' },
      `${host} copies ${record.partition} only after that, so it never gets offset ${record.offset}${keptText}.`,
      copiedAt,
      null,
    ),
    addedStoryStep(
      { code: 'elected', leader: host },
      `${host} becomes the leader of ${record.partition}${hasLed ? ' again' : ''}, and clients read its log.`,
      events[elected]!.time,
      elected,
    ),
  ]
}

const addedStoryStep = (fact: StoryFact, text: string, time: number, event: number | null): StoryStep => ({
  ...fact,
  text,
  time,
  event,
  operation: null,
  source: null,
  isAdded: true,
})
