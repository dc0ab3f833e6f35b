/** Lists the records that leaders appended to users' topics, including those that are no longer in any log. */
import { isSameBatch } from '../../trace/timeline/same-batch.ts'
import type { BatchCell, Timeline } from '../../trace/timeline/timeline.ts'
import { eventAt, eventsAt } from '../events-at.ts'
import type { PartitionOffset } from '../find-subject.ts'
import type { StoryStep } from '../story.ts'

export interface AppendedRecord extends PartitionOffset {
  /** The leader that appended the record. */
  readonly host: string
  readonly batch: BatchCell
  /** The record's key and value. */
  readonly text: string
}

export const topicOf = ({ partition }: Pick<PartitionOffset, 'partition'>): string =>
  partition.slice(0, partition.lastIndexOf('-'))

const cache = new WeakMap<Timeline['partitions'], readonly AppendedRecord[]>()

/** Returns the appends in chronological order. */
export function leaderAppends({ partitions }: Timeline): readonly AppendedRecord[] {
  if (cache.has(partitions)) return cache.get(partitions)!
  const appends: AppendedRecord[] = []
  for (const [partition, { replicas, contents }] of Object.entries(partitions))
    for (const [host, { batches }] of Object.entries(replicas))
      // `isFirstCopy` marks the leader's own append. A batch with a `writtenCrc` is only compaction's rewrite of one.
      for (const batch of batches.filter(({ isFirstCopy, writtenCrc }) => isFirstCopy && writtenCrc === null))
        contents[batch.crc]?.forEach((text, position) => {
          if (text !== null) appends.push({ partition, offset: batch.firstOffset + position, host, batch, text })
        })
  cache.set(partitions, appends)
  return appends.sort((a, b) => a.batch.from - b.batch.from)
}

/** Returns the copy (`cell`) of the appended batch in each replica that has ever had it. */
export const replicasWith = ({ partition, batch }: AppendedRecord, { partitions }: Timeline) =>
  Object.entries(partitions[partition]!.replicas).flatMap(([host, { batches }]) =>
    batches.filter(cell => isSameBatch(cell, batch)).map(cell => ({ host, cell })),
  )

/**
 * Returns whether every replica that had the record has truncated or lost it. Retention and compaction do not count.
 */
export const isLost = (append: AppendedRecord, timeline: Timeline): boolean =>
  replicasWith(append, timeline).every(({ cell: { gone } }) => gone?.how === 'truncated' || gone?.how === 'lost')

/** Returns whether the next transaction marker of the record's producer is an abort. */
export function isAborted({ partition, batch }: AppendedRecord, { partitions }: Timeline): boolean {
  const markers = Object.values(partitions[partition]!.replicas)
    .flatMap(({ batches }) => batches)
    .filter(({ marker, producerId, from }) => marker !== null && producerId === batch.producerId && from > batch.from)
  return markers.sort((a, b) => a.from - b.from)[0]?.marker === 'abort'
}

export const sequenceOf = ({ batch, offset }: Pick<AppendedRecord, 'batch' | 'offset'>): number =>
  batch.sequence + offset - batch.firstOffset

/** Formats the producer id, epoch and sequence by which a broker detects retries. It is empty without idempotence. */
export const producerText = (copy: Pick<AppendedRecord, 'batch' | 'offset'>): string =>
  copy.batch.producerId < 0
    ? ''
    : ` (producer id ${copy.batch.producerId}, epoch ${copy.batch.producerEpoch}, sequence ${sequenceOf(copy)})`

/** Returns whether leaders have appended the same key and value to the topic more than once. */
export const isRepeated = (append: AppendedRecord, timeline: Timeline): boolean =>
  leaderAppends(timeline).filter(other => other.text === append.text && topicOf(other) === topicOf(append)).length > 1

/**
 * Creates the step in which the leader appends the record. `name` is a phrase such as `record 17` or `record 17 again`.
 */
export function appendStoryStep(append: AppendedRecord, name: string, timeline: Timeline) {
  const { partition, offset, host, batch } = append
  const producer = isRepeated(append, timeline) ? producerText(append) : ''
  const text = `${host} appends ${name}, at offset ${offset} of ${partition}${producer}.`
  const event = eventAt(timeline, batch.from, { kind: 'appended', partition, host })
  return { code: 'appended', text, host, time: batch.from, event, ...ADDED_STEP_FIELDS } satisfies StoryStep
}

/** Returns a step for each replica that loses the record, in chronological order. */
export const lostCopyStorySteps = (append: AppendedRecord, timeline: Timeline) =>
  replicasWith(append, timeline)
    .map(({ host, cell }) => lossStoryStep({ ...append, host, time: cell.gone!.time }, timeline))
    .sort((a, b) => a.time - b.time)

/** Returns the step in which the last replica loses the record. The sentence `meaning` is appended to its text. */
export function lastCopyStoryStep(append: AppendedRecord, meaning: string, timeline: Timeline) {
  const last = lostCopyStorySteps(append, timeline).at(-1)!
  return { ...last, text: `${last.text} ${meaning}` }
}

export function lossStoryStep(loss: PartitionOffset & { host: string; time: number }, timeline: Timeline) {
  const { partition, offset, host, time } = loss
  const { events } = timeline
  const event = eventAt(timeline, time, { kind: 'truncated', partition, host })
  const isUnsynced = eventsAt(events, time).some(
    index => events[index]!.code === 'machine-crash-loss' && events[index]!.host === host,
  )
  const why = isUnsynced ? ', which it had not synced to disk' : ''
  const how = event === null ? `loses offset ${offset} of ${partition}${why}` : events[event]!.text
  return { code: 'record-lost', text: `${host} ${how}.`, host, time, event, ...ADDED_STEP_FIELDS } satisfies StoryStep
}

const ADDED_STEP_FIELDS = { operation: null, source: null, isAdded: true } as const
