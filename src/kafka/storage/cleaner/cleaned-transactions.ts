/**
 * Tracks transactions while the cleaner reads a log (CleanedTransactionMetadata). The abort index identifies aborted
 * transactions before their data is read. A marker may be removed only if no batch of its transaction was found. An
 * abort marker is added to the abort index of the new segment if data of its transaction was found.
 *
 * One instance serves all groups of segments in a round, because a transaction may begin in one group of segments and
 * end in another (KAFKA-8351).
 */
import { ControlType, controlTypeOf } from '../../protocol/records/control-records.ts'
import { isTransactionalOf, lastOffsetOf, producerIdOf, recordCountOf } from '../../protocol/records/record-batch.ts'
import type { AbortedTransaction, AbortIndex } from '../producers/abort-index.ts'

interface Aborted {
  readonly transaction: AbortedTransaction
  hasData: boolean
}

export class CleanedTransactions {
  /** The abort index of the new segment; undefined while the key map is built. */
  index: AbortIndex | undefined = undefined
  /** Ids of producers with data since their last commit marker, in a transaction that was not aborted. */
  private readonly committed = new Set<number>()
  private readonly aborted = new Map<number, Aborted>()
  /** Aborted transactions that begin beyond the current batch, by first offset. */
  private ahead: AbortedTransaction[] = []

  /**
   * Called for each segment that is rewritten. A transaction that spans two segments is added twice, which has no
   * effect.
   */
  addAborted(transactions: readonly AbortedTransaction[]): void {
    this.ahead = [...this.ahead, ...transactions].sort((a, b) => a.firstOffset - b.firstOffset)
  }

  /** Processes the next control batch. Returns true if its transaction does not need it any more. */
  onControlBatch(bytes: Uint8Array, at: number): boolean {
    this.begin(lastOffsetOf(bytes, at))
    // An empty control batch is the result of an earlier cleaning.
    if (recordCountOf(bytes, at) === 0) return true
    const producerId = producerIdOf(bytes, at)
    switch (controlTypeOf(bytes, at)) {
      case ControlType.ABORT: {
        const aborted = this.aborted.get(producerId)
        this.aborted.delete(producerId)
        if (aborted?.hasData !== true) return true
        this.index?.append(aborted.transaction)
        return false
      }
      case ControlType.COMMIT:
        return !this.committed.delete(producerId)
      default:
        return false
    }
  }

  /** Processes the next data batch. Returns true if it belongs to an aborted transaction. */
  onDataBatch(bytes: Uint8Array, at: number): boolean {
    this.begin(lastOffsetOf(bytes, at))
    if (!isTransactionalOf(bytes, at)) return false
    const producerId = producerIdOf(bytes, at)
    const aborted = this.aborted.get(producerId)
    if (aborted === undefined) {
      this.committed.add(producerId)
      return false
    }
    aborted.hasData = true
    return true
  }

  /** Opens the aborted transactions that begin at or below `upTo`. */
  private begin(upTo: number): void {
    while (this.ahead.length > 0 && this.ahead[0]!.firstOffset <= upTo) {
      const transaction = this.ahead.shift()!
      if (!this.aborted.has(transaction.producerId))
        this.aborted.set(transaction.producerId, { transaction, hasData: false })
    }
  }
}
