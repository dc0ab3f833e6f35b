/** Builds the story step in which a leader first appends the record to its log. */
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { PartitionOffset, StorySubject } from './find-subject.ts'
import { appendStep, isRepeated, leaderAppends, producerText } from './leader-appends.ts'
import type { StoryStep } from './story.ts'

export function appendSteps(
  { name, isNamedByOffset }: StorySubject,
  { partition, offset }: PartitionOffset,
  timeline: Timeline,
): StoryStep[] {
  // Before the topic was created again, or its log truncated, another record may have had the offset.
  const text = timeline.partitions[partition]?.records[offset]
  const first = leaderAppends(timeline).find(
    one => one.partition === partition && one.offset === offset && one.text === text,
  )
  if (first === undefined) return []
  const place = isNamedByOffset ? '' : ` to ${partition} at offset ${offset}`
  const producer = isRepeated(first, timeline) ? producerText(first) : ''
  return [{ ...appendStep(first, name, timeline), text: `${first.host} appends ${name}${place}${producer}.` }]
}
