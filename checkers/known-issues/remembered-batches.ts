/**
 * The latest batches of each producer that a correct broker would remember, for each replica. A detector compares them
 * with the batches that a broker rejects: a broker must recognise a repeated batch that it remembers, not reject it.
 */
import type { BatchColumns } from '../../src/simulator/api/batch-columns.ts'
import type { BatchSummary, ObservationOf } from '../../src/simulator/api/observation.ts'

/** Number of batches that a leader keeps for each producer (ProducerStateEntry.NUM_BATCHES_TO_RETAIN). */
export const BATCHES_TO_RETAIN = 5

type RememberedBatch = Pick<BatchSummary, 'lastOffset' | 'producerEpoch' | 'baseSequence' | 'lastSequence'>

export class RememberedBatches {
  /** By replica (`node topic-partition`) and producer. */
  private readonly replicas = new Map<string, Map<number, RememberedBatch[]>>()

  of(node: string, key: string, producerId: number): readonly RememberedBatch[] {
    return this.replica(node, key).get(producerId) ?? []
  }

  append(node: string, key: string, batch: BatchSummary): void {
    // Transaction markers have no sequence, so brokers do not need them to detect duplicates.
    if (batch.isControl) return
    const replica = this.replica(node, key)
    const batches = replica.get(batch.producerId)
    if (batches === undefined) replica.set(batch.producerId, [batch])
    else if (batches.push(batch) > BATCHES_TO_RETAIN) batches.shift()
  }

  /** Removes the batches with records at `endOffset` or above, like a truncation to `endOffset`. */
  truncate(node: string, key: string, endOffset: number): void {
    for (const batches of this.replica(node, key).values())
      while (batches.length > 0 && batches[batches.length - 1]!.lastOffset >= endOffset) batches.pop()
  }

  /** Removes the batches that the cleaner has removed. */
  clean(node: string, key: string, { from, to, batches: kept }: ObservationOf<'log-cleaned'>): void {
    const replica = this.replica(node, key)
    const isKept = ({ lastOffset }: RememberedBatch): boolean =>
      lastOffset < from || lastOffset >= to || kept.some(batch => batch.lastOffset === lastOffset)
    for (const [producerId, batches] of replica) replica.set(producerId, batches.filter(isKept))
  }

  /**
   * Replaces all batches of the replica by the newest batches of `log`. Skips batches without a sequence:
   * transaction markers, and batches of producers without idempotence.
   */
  load(node: string, key: string, log: BatchColumns): void {
    const replica = this.replica(node, key)
    replica.clear()
    const { count, last, producerId, producerEpoch, baseSequence, lastSequence } = log
    for (let i = count - 1; i >= 0; i--) {
      if (producerId[i]! < 0 || baseSequence[i]! < 0) continue
      const batches = replica.get(producerId[i]!)
      if (batches !== undefined && batches.length === BATCHES_TO_RETAIN) continue
      const batch = {
        lastOffset: last[i]!,
        producerEpoch: producerEpoch[i]!,
        baseSequence: baseSequence[i]!,
        lastSequence: lastSequence[i]!,
      }
      if (batches === undefined) replica.set(producerId[i]!, [batch])
      else batches.unshift(batch)
    }
  }

  private replica(node: string, key: string): Map<number, RememberedBatch[]> {
    const id = `${node} ${key}`
    let replica = this.replicas.get(id)
    if (replica === undefined) this.replicas.set(id, (replica = new Map()))
    return replica
  }
}
