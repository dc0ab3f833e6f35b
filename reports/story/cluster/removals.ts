/**
 * Finds how a record left the log of each replica: by compaction, retention, DeleteRecords, a truncation or a lost
 * disk. Each removal has a text for the story, which names the setting or the request that caused it.
 */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { duration } from '../../../src/base/text/words.ts'
import type { Observation, ObservationOf, RemovedRecord } from '../../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'

export interface Removal {
  readonly host: string
  readonly time: number
  /** The index of the removal's event in the timeline. */
  readonly event: number
  readonly how: 'compacted' | 'deleted' | 'truncated' | 'lost'
  /** The words that follow the host's name, such as `deletes offsets 0-3 of orders-0, older than ...`. */
  readonly text: string
}

/**
 * Returns the removals in chronological order. A replica appears twice if it refetched the record and lost it again.
 */
export function removalsOf(record: PartitionOffset, timeline: Timeline, trace: ColumnarTrace): Removal[] {
  const { partition, offset } = record
  const deliberate = timeline.events.flatMap((event, index): Removal[] => {
    if ((event.kind !== 'retention' && event.kind !== 'truncated') || !event.about.includes(partition)) return []
    const traced = trace.at(event.row)
    const found = traced.type === 'observation' ? removalBy(traced.event, record, event) : undefined
    return found === undefined ? [] : [{ ...found, host: event.host, time: event.time, event: index }]
  })
  // A record that is lost in a crash has no event of its own, so the stop or the restart of the host stands for it.
  const lost = Object.entries(timeline.partitions[partition]?.replicas ?? {}).flatMap(([host, { batches }]) =>
    batches.flatMap(({ firstOffset, lastOffset, gone }): Removal[] => {
      if (gone?.how !== 'lost' || firstOffset > offset || lastOffset < offset) return []
      const index = timeline.events.findLastIndex(
        event =>
          event.time === gone.time && event.host === host && (event.kind === 'stopped' || event.kind === 'started'),
      )
      const text = `loses offset ${offset} of ${partition}, which was not on its disk when it came back`
      return [{ host, time: gone.time, event: index, how: 'lost', text }]
    }),
  )
  return [...deliberate, ...lost].sort((a, b) => a.time - b.time)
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
      const record = event.removed.find(removed => removed.offset === offset)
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
  const offsetText = `offset ${offset} of ${partition}`
  if (newer >= 0) return `compacts away ${offsetText}: offset ${newer} is a newer record of its key`
  switch (what) {
    case 'tombstone':
      return (
        `compacts away the tombstone at ${offsetText}, because delete.retention.ms ` +
        `(${duration(deleteRetentionMs * 1000)}) are over`
      )
    case 'marker':
      return `compacts away the marker at ${offsetText}, because no record of its transaction is left there`
    case 'aborted':
      return `compacts away ${offsetText}, because its transaction was aborted`
    case 'value':
      return `compacts away ${offsetText}, although no newer record of its key is left`
  }
}
