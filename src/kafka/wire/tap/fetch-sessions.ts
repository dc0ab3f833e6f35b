/**
 * The partitions that a fetch request is about. In a session (KIP-227) a request names only those that have changed
 * since the one before.
 */
import type { FetchRequest } from '../../protocol/generated/types.ts'
import { type LogNames, namedPartition } from './log-names.ts'

/** By log: the offset from which the client reads. */
export type FetchOffsets = Map<string, number>

/** Names for partitions; undefined for those of unknown topics. */
type PartitionNames = Pick<LogNames, 'partition'>

export class FetchSessions {
  private readonly names: PartitionNames
  private readonly sessions = new Map<string, FetchOffsets>()

  constructor(names: PartitionNames) {
    this.names = names
  }

  offsetsOf(broker: string, { sessionId, sessionEpoch, topics, forgottenTopicsData }: FetchRequest): FetchOffsets {
    // Epoch 0 begins a session, and -1 ends it.
    const offsets = (sessionEpoch > 0 ? this.sessions.get(`${broker} ${sessionId}`) : undefined) ?? new Map()
    for (const { topic: name, topicId, partitions } of forgottenTopicsData) {
      for (const partition of partitions) {
        const log = this.names.partition(namedPartition({ name, topicId }, partition))
        if (log !== undefined) offsets.delete(log)
      }
    }
    for (const { topic: name, topicId, partitions } of topics) {
      for (const { partition, fetchOffset } of partitions) {
        const log = this.names.partition(namedPartition({ name, topicId }, partition))
        if (log !== undefined) offsets.set(log, fetchOffset)
      }
    }
    return offsets
  }

  /** `sessionId`: from the response; 0: there is no session. */
  keep(broker: string, sessionId: number, offsets: FetchOffsets): void {
    if (sessionId !== 0) this.sessions.set(`${broker} ${sessionId}`, offsets)
  }
}
