/**
 * Observations of the logs of partitions: their records, truncation, retention and compaction. `reason: 'full'`: the
 * follower deleted its whole log, to begin again at an offset of the leader.
 */
import type { BatchColumns } from '../batch-columns.ts'
import type { IndexName } from '../disk.ts'
import type { BatchSummary, RemovedRecord } from '../log-contents.ts'
import type { Replica } from './replica.ts'

/** `wallClock`: the clock of the broker's machine, which its files get. Real brokers do not report it. */
type Written = Replica & { readonly wallClock?: number }

export type LogObservation =
  | (Written & {
      readonly kind: 'log-loaded'
      readonly cleanShutdown: boolean
      readonly logStartOffset: number
      readonly endOffset: number
      readonly highWatermark: number
      readonly bytesDropped: number
      readonly batches: BatchColumns
    })
  | (Written & {
      readonly kind: 'log-append'
      readonly asLeader: boolean
      readonly batch: BatchSummary & { readonly isTransactional?: boolean }
    })
  | (Written & {
      readonly kind: 'log-truncate'
      readonly endOffset: number
      readonly previousEnd: number
      readonly highWatermark: number
      readonly reason: 'diverging-epoch' | 'out-of-range' | 'high-watermark' | 'full'
    })
  /**
   * The log start moved from `previous` to `offset`. `removed`: the segments that retention deleted, or all segments if
   * the reason is `full`. `sizeBefore`: size of the log before that, in bytes.
   */
  | (Replica & {
      readonly kind: 'log-start'
      readonly offset: number
      readonly previous: number
      readonly highWatermark: number
      readonly reason: 'retention-time' | 'retention-size' | 'delete-records' | 'leader' | 'full' | 'segments-gone'
      readonly removed: readonly {
        readonly baseOffset: number
        readonly nextOffset: number
        readonly largestTimestamp: number
        readonly sizeInBytes: number
      }[]
      readonly wallClock: number
      readonly retentionMs: number
      readonly retentionBytes: number
      readonly sizeBefore: number
    })
  /**
   * Compaction replaced the segments of [from, to) by one segment with these batches.
   *
   * `changed`: removed or rewritten batches. `stamped`: batches that got their delete horizon. `altered`: offsets of
   * records with changed content. `needless`: base offsets of empty batches that are kept without a reason.
   * `forgotten`: ids of producers that lost their last batch. `firstDirty`: offset up to which the log had been cleaned
   * before. `activeBase`: base offset of the active segment.
   */
  | (Replica & {
      readonly kind: 'log-cleaned'
      readonly from: number
      readonly to: number
      readonly batches: readonly BatchSummary[]
      readonly changed: readonly { readonly baseOffset: number; readonly leaderEpoch: number }[]
      readonly removed: readonly RemovedRecord[]
      readonly stamped: readonly {
        readonly baseOffset: number
        readonly horizon: number
        /** Offset of the last data batch that is left of a marker's transaction; -1: none. */
        readonly data: number
      }[]
      readonly altered: readonly number[]
      readonly needless: readonly number[]
      readonly forgotten: readonly number[]
      readonly firstDirty: number
      readonly highWatermark: number
      readonly lastStableOffset: number
      readonly activeBase: number
      readonly wallClock: number
      readonly deleteRetentionMs: number
    })
  | (Replica & { readonly kind: 'log-deleted' })
  /**
   * Known issue shorter-copy-replaces-log: a broker that was moving a log to another directory restarts, and
   * replaces the log by its unfinished copy. The records after the end of the copy are lost.
   */
  | (Replica & { readonly kind: 'shorter-copy-kept'; readonly endOffset: number; readonly previousEnd: number })
  /**
   * Known issue KAFKA-15608: a log from another directory replaced this log, but does not know this leader epoch.
   */
  | (Replica & { readonly kind: 'epochs-left-behind'; readonly epoch: number })
  /**
   * Known issue diverged-below-log-start: a follower keeps its log up to `offset`, the leader's log start. Below
   * that, the leader no longer knows where the logs diverge.
   */
  | (Replica & { readonly kind: 'kept-below-leader-start'; readonly offset: number })
  /**
   * Known issue epoch-start-behind-gap: a replica copies a compacted log, and the first batch of an epoch comes
   * after a gap. The epoch may have begun anywhere in that gap, from `earliest` on.
   */
  | (Replica & {
      readonly kind: 'epoch-behind-gap'
      readonly leaderEpoch: number
      readonly offset: number
      readonly earliest: number
    })
  /**
   * Known issue cleaned-before-copied: a replica did not get the offsets from `from` to before `to`, because the
   * leader's cleaner had removed them.
   */
  | (Replica & { readonly kind: 'copied-past-gap'; readonly from: number; readonly to: number })
  /**
   * Known issue cleaner-trusts-crc: the cleaner processed a batch that fails its CRC check, and wrote it with a
   * correct CRC.
   */
  | (Replica & { readonly kind: 'cleaner-trusted-crc'; readonly baseOffset: number })
  /**
   * Known issues failed-index-repeats-offsets and failed-index-loses-abort: the batch that ends at `offset` is in
   * the log, but the write of its index entry has failed.
   */
  | (Replica & { readonly kind: 'index-write-failed'; readonly index: IndexName; readonly offset: number })
  /** Known issue empty-state-skips-replay: after a truncation, transactions from `offset` on were not read. */
  | (Replica & { readonly kind: 'transactions-not-replayed'; readonly offset: number })
  /** Known issue served-beyond-crc: a log on the disk of `host` has damage that no CRC covers. */
  | { readonly kind: 'damaged-beyond-crc'; readonly host: string; readonly topic: string; readonly partition: number }
