/** Observations of the metadata quorum, published by its voters and observers. `leaderId` or `votedFor` -1: none. */
import type { BatchColumns } from '../batch-columns.ts'

export type RaftRole = 'unattached' | 'prospective' | 'candidate' | 'leader' | 'follower' | 'resigned'

export type QuorumObservation =
  | {
      readonly kind: 'raft-role'
      readonly role: RaftRole
      readonly epoch: number
      readonly leaderId: number
      readonly votedFor: number
      readonly isVoter: boolean
      /** The latest voters in its log, as in `raft-voters`. Absent in a static quorum. */
      readonly voters?: readonly string[]
    }
  | {
      readonly kind: 'raft-append'
      readonly baseOffset: number
      readonly lastOffset: number
      readonly epoch: number
      readonly crc: number
      readonly asLeader: boolean
    }
  | {
      readonly kind: 'raft-truncate'
      readonly endOffset: number
      readonly previousEnd: number
      readonly highWatermark: number
    }
  | {
      readonly kind: 'raft-high-watermark'
      readonly offset: number
      readonly epoch: number
      readonly asLeader: boolean
    }
  | { readonly kind: 'raft-recovered'; readonly endOffset: number; readonly batches: BatchColumns }
  /**
   * A snapshot of the state before `endOffset` is durable. `crc`: checksum of its content; `replayed`: checksum of the
   * state rebuilt from snapshot and log on disk; -1: not rebuilt, because a newer snapshot existed.
   */
  | {
      readonly kind: 'raft-snapshot'
      readonly endOffset: number
      readonly epoch: number
      readonly crc: number
      readonly replayed: number
    }
  /** A snapshot from the leader has replaced the log. */
  | {
      readonly kind: 'raft-snapshot-loaded'
      readonly endOffset: number
      readonly epoch: number
      readonly previousEnd: number
    }
  /** `snapshotEnd`: the end offset of the latest snapshot of this node. */
  | {
      readonly kind: 'raft-log-start'
      readonly offset: number
      readonly snapshotEnd: number
      readonly segments: number
      readonly snapshots: number
    }
  /**
   * The leader appended a new voter set. Voters are written as `id-directory`. `previous`: the replaced set, which was
   * at `previousOffset`.
   */
  | {
      readonly kind: 'raft-voters'
      readonly offset: number
      readonly epoch: number
      readonly voters: readonly string[]
      readonly previous: readonly string[]
      readonly previousOffset: number
      readonly highWatermark: number
    }
  /**
   * Known issue metadata-log-start-forgotten: after a truncation the metadata log has records, but no leader epoch.
   */
  | { readonly kind: 'raft-epochs-lost'; readonly startOffset: number; readonly endOffset: number }
