/**
 * Finds how a record left the log of a replica: compaction, retention, DeleteRecords, truncation, a lost disk. It says
 * why, with the setting that decided.
 */
import { partitionName } from '../../src/base/partition-name.ts'
import { duration } from '../../src/base/words.ts'
import type { Observation, ObservationOf, RemovedRecord } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import type { PartitionOffset } from './find-subject.ts'

export interface Removal {
  readonly host: string
  readonly time: number
  /** Index in the timeline's events. */
  readonly event: number
  readonly how: 'compacted' | 'deleted' | 'truncated' | 'lost'
  /** What happened, after the name of the host: `deletes offsets 0-3 of orders-0, older than ...`. */
  readonly text: string
}

/**
 * Returns the removals in chronological order. A replica appears twice if it refetched the record and lost it again.
 */
export function removalsOf(place: PartitionOffset, timeline: Timeline, trace: ColumnarTrace): Removal[] {
  const { partition, offset } = place
  const inLog = timeline.events.flatMap((event, index): Removal[] => {
    if ((event.kind !== 'retention' && event.kind !== 'truncated') || !event.about.includes(partition)) return []
    const traced = trace.at(event.row)
    const found = traced.type === 'observation' ? removalBy(traced.event, place, event) : undefined
    return found === undefined ? [] : [{ ...found, host: event.host, time: event.time, event: index }]
  })
  const lost = Object.entries(timeline.partitions[partition]?.replicas ?? {}).flatMap(([host, { batches }]) =>
    batches.flatMap(({ firstOffset, lastOffset, gone }): Removal[] => {
      if (gone?.how !== 'lost' || firstOffset > offset || lastOffset < offset) return []
      const event = timeline.events.findLastIndex(
        one => one.time === gone.time && one.host === host && (one.kind === 'stopped' || one.kind === 'started'),
      )
      const text = `loses offset ${offset} of ${partition}, which was not on its disk when it came back`
      return [{ host, time: gone.time, event, how: 'lost', text }]
    }),
  )
  return [...inLog, ...lost].sort((a, b) => a.time - b.time)
}

function removalBy(
  event: Observation,
  { partition, offset }: PartitionOffset,
  { text }: TimelineEvent,
): Pick<Removal, 'how' | 'text'> | undefined {
  if (!('topic' in event) || !('partition' in event) || partitionName(event.topic, event.partition) !== partition)
    return undefined
  switch (event.kind) {
    case 'log-cleaned': {
      const record = event.removed.find(one => one.offset === offset)
      return record === undefined ? undefined : { how: 'compacted', text: cleanedText(record, partition, event) }
    }
    case 'log-start':
      return event.previous <= offset && offset < event.offset ? { how: 'deleted', text } : undefined
    case 'log-truncate':
      return event.endOffset <= offset && offset < event.previousEnd ? { how: 'truncated', text } : undefined
    case 'log-deleted':
      return { how: 'deleted', text }
    default:
      return undefined
  }
}

function cleanedText(
  { what, offset, newer }: RemovedRecord,
  partition: string,
  { deleteRetentionMs }: ObservationOf<'log-cleaned'>,
): string {
  const place = `offset ${offset} of ${partition}`
  if (newer >= 0) return `compacts away ${place}: offset ${newer} is a newer record of its key`
  switch (what) {
    case 'tombstone':
      return (
        `compacts away the tombstone at ${place}, because delete.retention.ms ` +
        `(${duration(deleteRetentionMs * 1000)}) are over`
      )
    case 'marker':
      return `compacts away the marker at ${place}, because no record of its transaction is left there`
    case 'aborted':
      return `compacts away ${place}, because its transaction was aborted`
    case 'value':
      return `compacts away ${place}, although no newer record of its key is left`
  }
}
