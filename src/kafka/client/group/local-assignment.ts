/**
 * An assignment of a KIP-848 member, by topic id (AbstractMembershipManager.LocalAssignment). The member numbers the
 * assignments that it receives. After A, B and A again, the second A thus differs from the first, and is acknowledged:
 * the coordinator waits for this even if the member never took over B.
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import { sortedPartitions } from '../topic-partition.ts'

type Topics = readonly { readonly topicId: string; readonly partitions: readonly number[] }[]

export interface LocalAssignment {
  readonly localEpoch: number
  readonly topics: Topics
  /** Equal for equal sets of partitions. */
  readonly key: string
}

/** The part of an assignment with known topic names. */
export interface ResolvedAssignment extends LocalAssignment {
  readonly partitions: readonly TopicPartition[]
}

/** Before the first assignment; an empty assignment is not the same. */
export const NO_ASSIGNMENT: LocalAssignment = { localEpoch: -1, topics: [], key: '' }

export function isSameAssignment(a: LocalAssignment, b: LocalAssignment): boolean {
  return a.localEpoch === b.localEpoch && a.key === b.key
}

/** The target after the coordinator has sent `topics`. A repetition keeps its local epoch. */
export function nextAssignment(target: LocalAssignment, topics: Topics): LocalAssignment {
  const next = localAssignment(target.localEpoch + 1, topics)
  return target !== NO_ASSIGNMENT && next.key === target.key ? target : next
}

/** Finds the names of assigned topics, and remembers them for topics that leave the metadata, such as deleted ones. */
export class AssignedTopicNames {
  private readonly metadata: ClusterMetadata
  private readonly env: Env
  private readonly names = new Map<string, string>()
  /** By name: the id under which the topic was last assigned. */
  private readonly lastIds = new Map<string, string>()

  constructor(env: Env, metadata: ClusterMetadata) {
    this.env = env
    this.metadata = metadata
  }

  /** Requests new metadata if a name is missing. */
  resolve({ localEpoch, topics }: LocalAssignment): ResolvedAssignment {
    const named: TopicPartition[] = []
    for (const { topicId, partitions } of topics) {
      const topic = this.metadata.topicName(topicId) ?? this.names.get(topicId)
      if (topic === undefined) {
        this.metadata.requestUpdate()
        continue
      }
      this.noteId(topic, topicId)
      this.names.set(topicId, topic)
      for (const partition of partitions) named.push({ topic, partition })
    }
    const known = topics.filter(({ topicId }) => this.names.has(topicId))
    return { ...localAssignment(localEpoch, known), partitions: sortedPartitions(named) }
  }

  /** Forgets the names of all topics but those of these partitions. */
  retain(partitions: readonly TopicPartition[]): void {
    for (const [id, name] of this.names) if (!partitions.some(({ topic }) => topic === name)) this.names.delete(id)
  }

  private noteId(topic: string, topicId: string): void {
    const lastId = this.lastIds.get(topic) ?? topicId
    if (lastId !== topicId) this.env.observe({ kind: 'mark', name: 'assigned-topic-replaced' })
    this.lastIds.set(topic, topicId)
  }
}

function localAssignment(localEpoch: number, topics: Topics): LocalAssignment {
  const sorted = topics
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions].sort((a, b) => a - b) }))
    .sort((a, b) => (a.topicId < b.topicId ? -1 : 1))
  const key = sorted.map(({ topicId, partitions }) => `${topicId}:${partitions.join('.')}`).join()
  return { localEpoch, topics: sorted, key }
}
