/** The leader epoch and ELR that the controller has registered for each partition, for detecting known issues. */
import type { ObservationOf } from '../../src/env/observation.ts'
import { type InPartition, keyOf } from './detector.ts'

export class PartitionRegistrations {
  /** Partitions with eligible leader replicas (ELR): the controller considers their ISR too small to commit records. */
  readonly withElr = new Map<string, { readonly leaderEpoch: number; readonly elr: readonly number[] }>()
  private readonly leaderEpochs = new Map<string, number>()
  private readonly topicIds = new Map<string, string>()

  follow(event: ObservationOf<'partition-registered'>): void {
    const key = keyOf(event)
    this.leaderEpochs.set(key, event.leaderEpoch)
    this.topicIds.set(event.topic, event.topicId)
    if (event.elr.length > 0) this.withElr.set(key, event)
    else this.withElr.delete(key)
  }

  /** The latest leader epoch; 0 for a partition that is not registered. */
  leaderEpochOf(event: InPartition): number {
    return this.leaderEpochs.get(keyOf(event)) ?? 0
  }

  /** The id of the latest topic with this name. */
  topicIdOf(topic: string): string | undefined {
    return this.topicIds.get(topic)
  }

  /** The keys of all partitions that were ever registered. */
  keys(): Iterable<string> {
    return this.leaderEpochs.keys()
  }
}
