/** Observations of the state that a log keeps of its producers and their transactions. */
import type { Replica } from './replica.ts'

export type ProducerStateObservation =
  /**
   * State of the producers in a log, published when the log has been loaded, and when its replica becomes leader.
   * `currentTxnFirstOffset` -1: the producer has no open transaction.
   */
  | (Replica & {
      readonly kind: 'producer-state'
      readonly producers: readonly {
        readonly producerId: number
        readonly producerEpoch: number
        readonly lastSequence: number
        readonly currentTxnFirstOffset: number
      }[]
      readonly endOffset: number
      readonly fromSnapshot: boolean
    })
  /** The leader's log got the first record of a transaction. `guarded`: a coordinator has verified it (KIP-890). */
  | (Replica & {
      readonly kind: 'transaction-opened'
      readonly producerId: number
      readonly producerEpoch: number
      readonly firstOffset: number
      readonly guarded: boolean
    })
  /**
   * A leader wrote an end marker. `firstOffset`: first offset of the transaction that the marker ends; -1: none was
   * open.
   */
  | (Replica & {
      readonly kind: 'marker-written'
      readonly producerId: number
      readonly producerEpoch: number
      readonly coordinatorEpoch: number
      readonly commit: boolean
      readonly offset: number
      readonly firstOffset: number
      readonly transactionVersion: number
    })
  /** An operator is about to abort a hanging transaction, without its coordinator. */
  | {
      readonly kind: 'operator-aborts'
      readonly topic: string
      readonly partition: number
      readonly producerId: number
      readonly firstOffset: number
    }
  | (Replica & {
      readonly kind: 'duplicate-batch'
      readonly producerId: number
      readonly producerEpoch: number
      readonly firstSequence: number
      readonly baseOffset: number
    })
  | (Replica & {
      readonly kind: 'sequence-rejected'
      readonly producerId: number
      readonly producerEpoch: number
      readonly firstSequence: number
      readonly lastSequence: number
      readonly expected: number
      readonly errorCode: number
    })
  /**
   * Known issue KAFKA-14359: the leader accepts a first batch with a non-zero sequence, because it has no state for
   * the producer.
   */
  | (Replica & {
      readonly kind: 'first-sequence-accepted'
      readonly producerId: number
      readonly producerEpoch: number
      readonly firstSequence: number
    })
  /**
   * Known issue KAFKA-5494-snapshot: a duplicate batch is older than the batches that a snapshot kept of its
   * producer.
   */
  | (Replica & {
      readonly kind: 'dedup-window-shrunk'
      readonly producerId: number
      readonly producerEpoch: number
      readonly keptBatches: number
    })
  /**
   * Known issue producer-state-behind-log-start: a reload drops the state of a producer, because retention has
   * removed its batches.
   */
  | (Replica & { readonly kind: 'producer-forgotten'; readonly producerId: number })
  /**
   * Known issue expired-producer-repeats: a producer was silent for producer.id.expiration.ms, so a duplicate of
   * its batches would be accepted as new.
   */
  | (Replica & {
      readonly kind: 'producer-expired'
      readonly producerId: number
      readonly wallClock: number
      readonly expirationMs: number
      /** The replica has dropped the entry of a snapshot while it rebuilt its state. */
      readonly isReload: boolean
    })
  /** Known issue empty-marker-forgets-epoch: a reload takes no producer epoch from an emptied marker batch. */
  | (Replica & { readonly kind: 'producer-epoch-skipped'; readonly producerId: number; readonly producerEpoch: number })
  /**
   * Known issue abort-index-hides-next: an entry of the abort index ends searches too early. They miss the
   * producer's next transaction, which begins at `firstOffset`.
   */
  | (Replica & { readonly kind: 'abort-entry-hides'; readonly producerId: number; readonly firstOffset: number })
