/**
 * Follows the end offset of each partition at its leader. Trials with users' clients need it to know when the clients
 * have read all records.
 */
import type { LogEnd } from '../../../workloads/contract.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'

const KINDS: readonly ObservationKind[] = ['became-leader', 'log-append', 'topic-deleted']

export class LogEnds implements Observer {
  private readonly ends = new Map<string, LogEnd & { readonly topicId: string; readonly leaderEpoch: number }>()

  get all(): Iterable<LogEnd> {
    return this.ends.values()
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation): void {
    if (event.kind === 'became-leader') this.take(event, event.leaderEpoch, event.logEndOffset)
    else if (event.kind === 'log-append' && event.asLeader)
      this.take(event, event.batch.leaderEpoch, event.batch.lastOffset + 1)
    else if (event.kind === 'topic-deleted') {
      for (const [key, { topicId }] of this.ends) if (topicId === event.topicId) this.ends.delete(key)
    }
  }

  /** Ignores appends of an older leader epoch: a deposed leader may still append records that will be truncated. */
  private take(
    { topic, topicId, partition }: { readonly topic: string; readonly topicId: string; readonly partition: number },
    leaderEpoch: number,
    offset: number,
  ): void {
    const key = partitionName(topic, partition)
    const previous = this.ends.get(key)
    if (previous !== undefined && previous.topicId === topicId && previous.leaderEpoch > leaderEpoch) return
    this.ends.set(key, { topic, topicId, partition, leaderEpoch, offset })
  }
}
