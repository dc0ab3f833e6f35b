/** Tells which leader first had a record in its log. */
import type { BatchCell, Timeline } from '../../src/trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import type { StoryStep } from './story.ts'

export function appendSteps(
  { name, isNamedByOffset }: StorySubject,
  { partition, offset }: PartitionOffset,
  timeline: Timeline,
): StoryStep[] {
  const { replicas = {}, contents = {}, records = {} } = timeline.partitions[partition] ?? {}
  // Before the topic was created again, or its log truncated, another record may have had the offset.
  const isOther = ({ crc, firstOffset }: BatchCell): boolean =>
    (contents[crc]?.[offset - firstOffset] ?? records[offset]) !== records[offset]
  const copies = Object.entries(replicas).flatMap(([host, { batches }]) =>
    batches
      .filter(one => one.isFirstCopy && one.firstOffset <= offset && one.lastOffset >= offset && !isOther(one))
      .map(({ from }) => ({ host, from })),
  )
  const first = copies.sort((a, b) => a.from - b.from)[0]
  if (first === undefined) return []
  const index = eventsAt(timeline.events, first.from).find(at => {
    const { host, kind, about } = timeline.events[at]!
    return host === first.host && kind === 'appended' && about.includes(partition)
  })
  const place = isNamedByOffset ? '' : ` to ${partition} at offset ${offset}`
  const text = `${first.host} appends ${name}${place}.`
  const step: StoryStep = {
    code: 'appended',
    text,
    time: first.from,
    event: index ?? null,
    operation: null,
    source: null,
    isAdded: true,
  }
  return [step]
}
