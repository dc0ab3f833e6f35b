/** Builds the story step in which a leader first appends the record to its log. */
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { PartitionOffset, SubjectRecord } from './find-subject.ts'
import { appendStoryStep, isRepeated, leaderAppends, producerText } from './leader-appends.ts'
import type { StoryStep } from './story.ts'

export function appendStorySteps(
  { name, isNamedByOffset }: SubjectRecord,
  { partition, offset }: PartitionOffset,
  timeline: Timeline,
): StoryStep[] {
  // Compare the contents too, because another record may have had this offset before a truncation or before the topic
  // was recreated.
  const text = timeline.partitions[partition]?.records[offset]
  const first = leaderAppends(timeline).find(
    append => append.partition === partition && append.offset === offset && append.text === text,
  )
  if (first === undefined) return []
  const destination = isNamedByOffset ? '' : ` to ${partition} at offset ${offset}`
  const producer = isRepeated(first, timeline) ? producerText(first) : ''
  return [
    { ...appendStoryStep(first, name, timeline), text: `${first.host} appends ${name}${destination}${producer}.` },
  ]
}
