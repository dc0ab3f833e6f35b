/** Deletes old snapshots, and the part of the log that a later snapshot covers (KafkaRaftLog#maybeClean). */
import type { ServerConfig } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Log } from '../storage/log.ts'
import { lastContainedLogTimestamp, type SnapshotId } from './snapshot-content.ts'
import type { SnapshotStore } from './snapshot-store.ts'
import type { VoterHistory } from './voter-history.ts'

export class MetadataCleaner {
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly log: Log
  private readonly snapshots: SnapshotStore
  private readonly voters: VoterHistory

  constructor(env: Env, server: ServerConfig, log: Log, snapshots: SnapshotStore, voters: VoterHistory) {
    this.env = env
    this.server = server
    this.log = log
    this.snapshots = snapshots
    this.voters = voters
  }

  /** Cleans by size and then by age. */
  clean(): void {
    const { metadataMaxRetentionBytes: maxBytes, metadataMaxRetentionMs: maxMs } = this.server
    if (maxBytes >= 0) {
      let snapshotBytes = this.snapshots.all.reduce((sum, id) => sum + this.snapshots.sizeOf(id), 0)
      this.cleanWhile(id => {
        if (this.log.sizeInBytes + snapshotBytes <= maxBytes) return false
        snapshotBytes -= this.snapshots.sizeOf(id)
        return true
      })
    }
    if (maxMs >= 0)
      this.cleanWhile(id => this.env.wallClock() - lastContainedLogTimestamp(this.snapshots.read(id)!) > maxMs)
  }

  /**
   * Deletes snapshots from the oldest on, as long as `isOld` is true and the log start can advance to the next
   * snapshot. The latest snapshot always stays.
   */
  private cleanWhile(isOld: (id: SnapshotId) => boolean): void {
    const ids = this.snapshots.all
    for (const [index, id] of ids.entries()) {
      const next = ids[index + 1]
      if (next === undefined || !isOld(id) || !this.deleteBefore(next)) return
    }
  }

  /**
   * Deletes all log segments and snapshots that snapshot `id` replaces. Returns false if the log start cannot advance.
   */
  private deleteBefore(id: SnapshotId): boolean {
    const { log } = this
    if (!this.snapshots.has(id) || log.logStartOffset >= id.endOffset || id.endOffset > log.highWatermark) return false
    if (!log.maybeIncrementLogStartOffset(id.endOffset, 'retention-size')) return false
    const segments = log.deleteOldSegments()
    const snapshots = this.snapshots.forgetBefore(id)
    this.voters.trim(log.logStartOffset)
    const snapshotEnd = this.snapshots.latest!.endOffset
    this.env.observe({ kind: 'raft-log-start', offset: log.logStartOffset, snapshotEnd, segments, snapshots })
    return true
  }
}
