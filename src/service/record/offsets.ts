/** Declares when the services of a run have fetched and committed their input. Partitions are named `topic-partition`. */
import type { Micros } from '../../base/time.ts'
import type { SinkWrite } from './writes.ts'

export interface OffsetsRecord {
  /** The consumer groups that the services have asked to join, or to commit offsets for. */
  readonly groups: ReadonlySet<string>
  /** The times at which services fetched each record, by partition and offset. */
  readonly fetches: ReadonlyMap<string, readonly (readonly Micros[])[]>
  readonly commits: ReadonlyMap<string, readonly { readonly offset: number; readonly time: Micros }[]>
  readonly backwardCommits: readonly BackwardCommit[]
  /** The highest offset that each group has committed in each partition, also within a transaction. */
  readonly groupOffsets: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** By partition, when an operator reset its committed offsets. */
  readonly rewoundAt: ReadonlyMap<string, Micros>
}

export interface Seek {
  readonly offset: number
  /** The line of the user's code, or null if a library has made the call by itself. */
  readonly source: string | null
}

/** A group has committed an offset below one that had been acknowledged before it sent that request. */
export interface BackwardCommit {
  readonly group: string
  readonly partition: string
  readonly from: number
  readonly to: number
  /** The call of `seek` that has led to this commit, if the runtime has seen one. */
  readonly seek?: Seek
}

export const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

export const deliveryTimes = ({ fetches }: OffsetsRecord, partition: string, offset: number): readonly Micros[] =>
  fetches.get(partition)?.[offset] ?? []

/** When a commit first passed this offset. With several groups, that does not show that the record is done. */
export const commitTime = ({ groups, commits }: OffsetsRecord, partition: string, offset: number): Micros | undefined =>
  groups.size > 1 ? undefined : commits.get(partition)?.find(one => one.offset > offset)?.time

/** The topics that services have asked for, even if they had no record. */
export const fetchedTopics = ({ fetches }: OffsetsRecord): readonly string[] => [
  ...new Set([...fetches.keys()].map(topicOf)),
]

/** The partitions of a topic that were written and never fetched. Empty if none of its partitions was fetched. */
export function unreadIn(topic: string, offsets: OffsetsRecord, writes: readonly SinkWrite[]): readonly string[] {
  if (!fetchedTopics(offsets).includes(topic)) return []
  const written = new Set(writes.flatMap(({ stored }) => stored?.partition ?? []))
  return [...written].filter(partition => topicOf(partition) === topic && !offsets.fetches.has(partition)).sort()
}
