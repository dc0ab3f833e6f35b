/**
 * Adds a story step if the record's partition was added after its topic was created, because consumers discover new
 * partitions only after a delay.
 */
import type { Timeline } from '../trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import type { PartitionOffset } from './find-subject.ts'
import { Priority } from './priority.ts'
import type { RankedStep } from './user-steps.ts'

export function addedPartitionStorySteps(
  { partition }: PartitionOffset,
  { partitions, events }: Timeline,
): RankedStep[] {
  const topic = partition.slice(0, partition.lastIndexOf('-'))
  // A partition's first registration is its creation. Partition 0 is as old as the topic.
  const createdAt = (name: string): number => partitions[name]?.registration[0]?.[0] ?? Infinity
  const time = createdAt(partition)
  if (time === Infinity || createdAt(`${topic}-0`) >= time) return []
  const event = eventsAt(events, time).find(index => events[index]!.about.includes(partition)) ?? null
  const text = `Partition ${partition} is added to topic ${topic}.`
  return [
    {
      step: { code: 'partition-added', text, time, event, operation: null, source: null, isAdded: true },
      priority: Priority.AddedPartition,
    },
  ]
}
