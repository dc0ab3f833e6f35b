/** The leader epoch and ELR that the controller has registered for each partition, for detecting known issues. */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import { type InPartition, keyOf } from './detector.ts'

export class PartitionRegistrations {
  /** Partitions with eligible leader replicas (ELR): the controller considers their ISR too small to commit records. */
  readonly withElr = new Map<string, { readonly leaderEpoch: number; readonly elr: readonly number[] }>()
  private readonly latest = new Map<string, ObservationOf<'partition-registered'>>()
  /** By partition and leader epoch. */
  private readonly leaders = new Map<string, number>()
  private readonly topicIds = new Map<string, string>()

  follow(event: ObservationOf<'partition-registered'>): void {
    const key = keyOf(event)
    this.latest.set(key, event)
    this.leaders.set(`${key} ${event.leaderEpoch}`, event.leader)
    this.topicIds.set(event.topic, event.topicId)
    if (event.elr.length > 0) this.withElr.set(key, event)
    else this.withElr.delete(key)
  }

  /** The latest leader epoch; 0 for a partition that is not registered. */
  leaderEpochOf(event: InPartition): number {
    return this.latest.get(keyOf(event))?.leaderEpoch ?? 0
  }

  /** The leaders of the epochs between these two; -1: none; undefined: no registration was observed. */
  leadersBetween(event: InPartition, first: number, last: number): readonly (number | undefined)[] {
    return Array.from({ length: last - first - 1 }, (_, i) => this.leaders.get(`${keyOf(event)} ${first + 1 + i}`))
  }

  /** An offset at or after the metadata record of the latest registration. */
  metadataOffsetOf(event: InPartition): number {
    return this.latest.get(keyOf(event))?.metadataOffset ?? Infinity
  }

  replicasOf(event: InPartition): readonly number[] {
    return this.latest.get(keyOf(event))?.replicas ?? []
  }

  isrOf(event: InPartition): readonly number[] {
    return this.latest.get(keyOf(event))?.isr ?? []
  }

  /** The brokers that the controller may elect cleanly. */
  candidatesOf(event: InPartition): readonly number[] {
    return [...this.isrOf(event), ...(this.latest.get(keyOf(event))?.elr ?? [])]
  }

  /** The id of the latest topic with this name. */
  topicIdOf(topic: string): string | undefined {
    return this.topicIds.get(topic)
  }

  /** The keys of all partitions that were ever registered. */
  keys(): Iterable<string> {
    return this.latest.keys()
  }

  keysOfTopic(name: string): readonly string[] {
    return [...this.latest.values()].filter(({ topic }) => topic === name).map(keyOf)
  }

  /** undefined unless the partition is registered, and its topic is the latest with its name. */
  keyById(topicId: string, partition: number): string | undefined {
    const found = [...this.latest.values()].find(one => one.topicId === topicId && one.partition === partition)
    return found && keyOf(found)
  }

  /** The keys of the partitions with a replica on this broker. */
  keysOn(brokerId: number): readonly string[] {
    return [...this.latest.values()].filter(({ replicas }) => replicas.includes(brokerId)).map(keyOf)
  }
}
