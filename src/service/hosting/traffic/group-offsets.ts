/**
 * Makes a service's consumer groups look as if they had run before the trial. Group names are unknown until the service
 * asks for its offsets, so nothing can be committed beforehand. Instead, this file amends OffsetFetch responses: where
 * the coordinator has no offset, the service gets the log start offset, as if the group had committed the end of the
 * log just before the trial's first record.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Deployment } from '../../../config/workload.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { Expectations } from './expectations.ts'

interface AskedTopic {
  readonly name: string
  readonly topicId?: string
  readonly partitions: readonly { partitionIndex: number; committedOffset: number; errorCode: number }[]
}

export class GroupOffsets {
  /** Whether a `topic-partition` is created during the trial, so that no group can have an earlier offset for it. */
  readonly isNew: (partition: string) => boolean
  /** Records have expired in these partitions. kafkajs then commits a negative offset, which it must get back. */
  readonly truncated = new Set<string>()
  private readonly deployment: Deployment
  private readonly nameOf: (topicId: string) => string | undefined
  private readonly startOf: (partition: string) => number
  /** For each group, whether it counts as having run before the trial. */
  private readonly hasPast = new Map<string, boolean>()
  /** By host and topic, the first process (incarnation) that asked for offsets. */
  private readonly firstAskers = new Map<string, number>()
  /** By topic, the groups that have asked for its offsets. */
  private readonly readers = new Map<string, Set<string>>()

  constructor(
    deployment: Deployment,
    nameOf: (topicId: string) => string | undefined,
    startOf: (partition: string) => number,
    { lateTopics = [], addedPartitions = [] }: Expectations,
  ) {
    this.isNew = name => addedPartitions.includes(name) || lateTopics.includes(name.replace(/-\d+$/, ''))
    this.deployment = deployment
    this.nameOf = nameOf
    this.startOf = startOf
  }

  follow(env: Env): Subscriber {
    return {
      offsetFetch: ({ request, amendResponse }) =>
        amendResponse(response => ({
          ...response,
          // Before version 8 a request is about one group.
          topics: response.topics.map(topic => this.withPast(env, request.groupId, topic)),
          groups: response.groups.map(group => ({
            ...group,
            topics: group.topics.map(topic => this.withPast(env, group.groupId, topic)),
          })),
        })),
    }
  }

  readersOf(topic: string): readonly string[] {
    return [...(this.readers.get(topic) ?? [])]
  }

  /** Stops supplying the offsets from before the trial, which expire together with the real offsets. */
  expire(): void {
    for (const group of this.hasPast.keys()) this.hasPast.set(group, false)
  }

  private withPast<T extends AskedTopic>(env: Env, group: string, topic: T): T {
    const name = topic.name === '' ? (this.nameOf(topic.topicId ?? '') ?? '') : topic.name
    this.readers.set(name, (this.readers.get(name) ?? new Set<string>()).add(group))
    const hasPast = this.isRunning(env, group, name)
    const partitions = topic.partitions.map(partition => {
      if (partition.errorCode !== 0 || partition.committedOffset >= 0) return partition
      const key = partitionName(name, partition.partitionIndex)
      if (hasPast && !this.isNew(key) && !this.truncated.has(key))
        return { ...partition, committedOffset: this.startOf(key) }
      return partition
    })
    return { ...topic, partitions }
  }

  /**
   * Whether the group ran before the trial. If a restarted service reads a topic under a new group name, it makes a new
   * group at each start, and that group has no earlier offsets.
   */
  private isRunning({ node, incarnation }: Env, group: string, topic: string): boolean {
    const asker = `${node} ${topic}`
    if (!this.firstAskers.has(asker)) this.firstAskers.set(asker, incarnation)
    if (!this.hasPast.has(group))
      this.hasPast.set(group, this.deployment === 'running' && this.firstAskers.get(asker) === incarnation)
    return this.hasPast.get(group)!
  }
}
