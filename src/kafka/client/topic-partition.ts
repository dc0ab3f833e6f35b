/** A partition by the name of its topic, and functions for lists of partitions. */
import { partitionName, type TopicPartition } from '../../base/names/partition-name.ts'

export const nameOf = ({ topic, partition }: TopicPartition): string => partitionName(topic, partition)

/** By topic, then by number. */
function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1
  return a.partition - b.partition
}

export function sortedPartitions<T extends TopicPartition>(partitions: Iterable<T>): T[] {
  return [...partitions].sort(comparePartitions)
}

/** Groups items by topic, in the order in which the topics first appear. */
export function byTopic<Item extends { readonly topic: string }, T>(
  items: readonly Item[],
  each: (item: Item) => T,
): [string, T[]][] {
  const topics = new Map<string, T[]>()
  for (const item of items) {
    const group = topics.get(item.topic)
    if (group === undefined) topics.set(item.topic, [each(item)])
    else group.push(each(item))
  }
  return [...topics]
}

/** The elements of `partitions` that are not in `others`. */
export function without<T extends TopicPartition>(partitions: readonly T[], others: readonly TopicPartition[]): T[] {
  const names = new Set(others.map(nameOf))
  return partitions.filter(partition => !names.has(nameOf(partition)))
}
