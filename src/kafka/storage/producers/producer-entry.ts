/**
 * The state of one producer in a log: its epoch, its last five batches, with which retries are detected (Kafka's
 * ProducerStateEntry), and the first offset of its open transaction.
 */
import { decrementSequence } from '../../protocol/records/record-batch.ts'

/**
 * Number of batches remembered per producer: the maximum number of requests that an idempotent producer has in flight
 * on one connection.
 */
export const RING_SIZE = 5

export const NO_EPOCH = -1
export const NO_OFFSET = -1

export interface RememberedBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  /** lastOffset - first offset, which equals lastSequence - first sequence. */
  readonly offsetDelta: number
  readonly timestamp: number
}

/** The producer-related fields of a batch. */
export interface ProducerBatchFields {
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly lastSequence: number
  readonly baseOffset: number
  readonly lastOffset: number
  readonly maxTimestamp: number
  readonly isTransactional: boolean
}

export class ProducerEntry {
  readonly producerId: number
  epoch = NO_EPOCH
  /** Coordinator epoch of the last transaction marker; -1: none. */
  coordinatorEpoch = -1
  lastTimestamp = -1
  /** First offset of the open transaction; NO_OFFSET: none is open. */
  currentTxnFirstOffset = NO_OFFSET
  /** The last batches, the oldest first; `remember` drops the oldest beyond its `ringSize`. */
  batches: RememberedBatch[] = []
  /** True if older batches of this epoch may be missing, because the state was loaded from a snapshot. */
  isShortened = false

  constructor(producerId: number) {
    this.producerId = producerId
  }

  get lastSequence(): number {
    return this.batches.at(-1)?.lastSequence ?? -1
  }

  get firstSequence(): number {
    const first = this.batches[0]
    return first === undefined ? -1 : decrementSequence(first.lastSequence, first.offsetDelta)
  }

  /** Finds the remembered batch with the same epoch and the same sequences, of which `batch` is a retry. */
  findDuplicate(batch: ProducerBatchFields): RememberedBatch | undefined {
    if (batch.producerEpoch !== this.epoch) return undefined
    return this.batches.find(
      remembered =>
        remembered.lastSequence === batch.lastSequence &&
        decrementSequence(remembered.lastSequence, remembered.offsetDelta) === batch.baseSequence,
    )
  }

  /** A new epoch starts with no batches. */
  moveToEpoch(epoch: number): void {
    if (epoch === this.epoch) return
    this.epoch = epoch
    this.batches = []
    this.isShortened = false
  }

  remember(batch: RememberedBatch, ringSize: number): void {
    while (this.batches.length >= ringSize) this.batches.shift()
    this.batches.push(batch)
    if (this.batches.length === ringSize) this.isShortened = false
  }
}
