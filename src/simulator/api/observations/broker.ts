/** Observations of brokers and their replicas: leadership, ISR, high watermark, reads and share-partitions. */
import type { Replica } from './replica.ts'

export type BrokerObservation =
  | { readonly kind: 'broker-started'; readonly brokerId: number; readonly cleanShutdown: boolean }
  | {
      readonly kind: 'broker-metadata-applied'
      readonly brokerId: number
      readonly offset: number
      /** Epoch of the metadata quorum. */ readonly epoch: number
    }
  | { readonly kind: 'controlled-shutdown'; readonly brokerId: number }
  /** Known issue late-registration-replaces: the controller refuses the heartbeats of a running broker as stale. */
  | { readonly kind: 'broker-epoch-refused'; readonly brokerId: number; readonly brokerEpoch: number }
  /** The replica's log directory has failed or cannot be used, while others still work. */
  | (Replica & { readonly kind: 'replica-offline' })
  | (Replica & {
      readonly kind: 'became-leader'
      readonly leaderEpoch: number
      readonly partitionEpoch: number
      readonly logEndOffset: number
      readonly highWatermark: number
      readonly isr: readonly number[]
    })
  | (Replica & {
      readonly kind: 'became-follower'
      readonly leaderEpoch: number
      readonly leader: number
      readonly logEndOffset: number
    })
  | (Replica & {
      readonly kind: 'isr-proposed'
      readonly leaderEpoch: number
      /** The proposed ISR. */
      readonly isr: readonly number[]
      /** The last ISR that the controller has confirmed. */
      readonly committed: readonly number[]
      readonly change: 'expand' | 'shrink'
    })
  | (Replica & {
      readonly kind: 'isr-committed'
      readonly leaderEpoch: number
      readonly partitionEpoch: number
      readonly isr: readonly number[]
      /** The ISR with the replicas that a pending proposal adds. */
      readonly maximalIsr: readonly number[]
    })
  /** Known issue pending-isr-overwritten: old metadata makes a leader drop its pending ISR proposal. */
  | (Replica & {
      readonly kind: 'isr-proposal-forgotten'
      readonly leaderEpoch: number
      readonly proposed: readonly number[]
    })
  /**
   * Known issue follower-offsets-outlive-epoch: a leader that has missed an epoch begins `leaderEpoch`, and still
   * assumes that these followers have uncommitted records that they had fetched before.
   */
  | (Replica & {
      readonly kind: 'follower-offsets-kept'
      readonly leaderEpoch: number
      readonly followers: readonly number[]
    })
  /**
   * Known issue fetch-without-broker-epoch: the leader has proposed the follower `brokerId` for the ISR because of
   * a fetch at `offset` that had no broker epoch.
   */
  | (Replica & { readonly kind: 'joins-without-broker-epoch'; readonly brokerId: number; readonly offset: number })
  /**
   * Known issue deleted-records-return: the leader proposes the follower `brokerId` for the ISR, although that
   * follower still has records below the leader's log start.
   */
  | (Replica & {
      readonly kind: 'joins-with-deleted-records'
      readonly brokerId: number
      readonly logStartOffset: number
      readonly leaderStart: number
    })
  | (Replica & {
      readonly kind: 'high-watermark'
      readonly leaderEpoch: number
      readonly offset: number
      readonly previous: number
      readonly asLeader: boolean
      /** The leader's ISR with the replicas that a pending proposal adds; empty for a follower. */
      readonly maximalIsr: readonly number[]
    })
  /** Upper bound of reads by read_committed consumers. Only in runs with a trace. */
  | (Replica & { readonly kind: 'last-stable-offset'; readonly offset: number })
  /**
   * Known issue watermark-waits-for-write: the ISR is large enough and has records above `offset`, but the high
   * watermark does not advance.
   */
  | (Replica & { readonly kind: 'watermark-left-behind'; readonly offset: number })
  /** The known issue of this name: a leader acknowledges its append at `offset`, where it now has another record. */
  | (Replica & { readonly kind: 'truncated-append-acknowledged'; readonly offset: number; readonly isMarker?: true })
  /**
   * Known issue deposed-leader-resets-readers: a leader responded that its log ends below `offset`, or that it does
   * not know `epoch` (-1: none in the request).
   */
  | (Replica & {
      readonly kind: 'read-beyond-end'
      readonly leaderEpoch: number
      readonly offset: number
      readonly epoch: number
    })
  /**
   * A replica looked up the first record with at least this timestamp; offset -1: none below `fetchable`. `found`: the
   * record's timestamp.
   */
  | (Replica & {
      readonly kind: 'offset-for-timestamp'
      readonly timestamp: number
      readonly offset: number
      readonly found: number
      readonly logStartOffset: number
      readonly fetchable: number
    })
  /**
   * Known issue timestamp-below-log-start: the first segment with a matching record has it below the log start, or
   * the cleaner has removed it. Later segments are not searched. `searchedSegment`: the base offset of that segment.
   */
  | (Replica & { readonly kind: 'timestamp-hidden'; readonly timestamp: number; readonly searchedSegment: number })
  /**
   * A state change of records in a share-partition, reported by its leader. It reports at once that records are
   * acquired, or released because their lock expired; any other change of records only after it was persisted.
   *
   * `initialized`: the leader has loaded the state; records in flight begin at firstOffset. `start`: the start offset
   * moved back, which happens only with `--defect KAFKA-19954`.
   */
  | (Replica & {
      readonly kind: 'share-records'
      readonly groupId: string
      readonly leaderEpoch: number
      readonly change: 'initialized' | 'start' | 'acquired' | 'released' | 'acknowledged' | 'archived'
      readonly memberId: string
      readonly firstOffset: number
      readonly lastOffset: number
      readonly deliveryCount: number
      readonly startOffset: number
    })
  /**
   * Known issue lost-deliveries-count: a record is archived because of deliveries that no client has responded to.
   */
  | (Replica & { readonly kind: 'share-record-given-up'; readonly groupId: string; readonly offset: number })
  /** A group coordinator asks for the first state of a share-partition. Repeats of the request are not published. */
  | (Replica & {
      readonly kind: 'share-state-requested'
      readonly groupId: string
      readonly coordinatorPartition: number
      readonly coordinatorEpoch: number
    })
  /** Known issue late-initialization-resets: a share coordinator empties a state that is in use. */
  | (Replica & { readonly kind: 'share-state-emptied'; readonly groupId: string })
  /** Known issue KAFKA-20742: a new partition of a share group's topic does not begin at its first record. */
  | (Replica & { readonly kind: 'share-partition-added'; readonly groupId: string })
