/**
 * Passes committed metadata and leader changes to the registered listeners; each listener has its own next offset.
 */
import type { RaftMetadataBatch, RaftMetadataSnapshot } from './metadata-batches.ts'
import type { Quorum } from './quorum.ts'

export interface LeaderAndEpoch {
  /** -1: unknown. */
  readonly leaderId: number
  readonly epoch: number
}

export interface RaftListener {
  /**
   * Receives a complete state, which replaces everything that the listener received before. Later commits follow the
   * end offset of the snapshot.
   */
  handleLoadSnapshot(snapshot: RaftMetadataSnapshot): void
  /**
   * Receives committed batches in order, each at most once: `handleLoadSnapshot` replaces the batches that a snapshot
   * covers.
   */
  handleCommit(batches: readonly RaftMetadataBatch[]): void
  /**
   * Receives the leader and the epoch after either has changed. If this node becomes the leader, the listener first
   * receives all records before the new epoch, so that it starts with the complete state (KAFKA-15345). If this node
   * loses the leadership before that, the listener never receives it.
   */
  handleLeaderChange(leader: LeaderAndEpoch): void
}

interface Registered {
  readonly listener: RaftListener
  nextOffset: number
  /** The epoch and the leader that the listener has received last; -1: none yet. */
  notifiedEpoch: number
  notifiedLeader: number
}

export class CommitListeners {
  private readonly quorum: Quorum
  private readonly listeners: Registered[] = []

  constructor(quorum: Quorum) {
    this.quorum = quorum
  }

  add(listener: RaftListener): void {
    this.listeners.push({ listener, nextOffset: 0, notifiedEpoch: -1, notifiedLeader: -1 })
  }

  /**
   * A listener that is new or has fallen behind the log start first receives the latest snapshot
   * (KafkaRaftClient#updateListenersProgress).
   */
  private load(registered: Registered): void {
    const snapshot = this.quorum.log.latestState()
    if (snapshot === undefined || snapshot.endOffset <= registered.nextOffset) return
    registered.nextOffset = snapshot.endOffset
    registered.listener.handleLoadSnapshot(snapshot)
  }

  /**
   * Brings every listener up to date: the snapshot if it needs one, then committed batches, then a change of leader.
   */
  tell(): undefined {
    const { highWatermark } = this.quorum.log
    for (const registered of this.listeners) {
      if (
        registered.nextOffset < highWatermark &&
        (registered.nextOffset === 0 || registered.nextOffset < this.quorum.log.startOffset)
      )
        this.load(registered)
      if (registered.nextOffset < highWatermark) {
        const { batches, next } = this.quorum.log.committedBatches(registered.nextOffset, highWatermark)
        registered.nextOffset = next
        if (batches.length > 0) registered.listener.handleCommit(batches)
      }
      const { leaderId, epoch } = this.quorum
      if (registered.notifiedEpoch === epoch && registered.notifiedLeader === leaderId) continue
      const isBehind =
        this.quorum.role.kind === 'leader' && registered.nextOffset <= this.quorum.role.progress.epochStart
      if (isBehind && !this.quorum.env.defects.has('KAFKA-15345')) continue
      registered.notifiedEpoch = epoch
      registered.notifiedLeader = leaderId
      registered.listener.handleLeaderChange({ leaderId, epoch })
    }
  }
}
