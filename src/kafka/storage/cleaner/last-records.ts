/**
 * What the cleaner must keep of each producer, so that a replay of the log restores its state
 * (UnifiedLog#lastRecordsOfActiveProducers): the batch with its last data offset. If the producer has written no data
 * since its epoch was increased, the markers of that epoch are kept; they fence older instances of the producer.
 */
import type { ProducerState } from '../producers/producer-state.ts'

export interface LastRecord {
  /** undefined: no data in this epoch. */
  readonly lastDataOffset: number | undefined
  readonly lastSequence: number
  readonly producerEpoch: number
}

export function lastRecordsOf({ producers }: ProducerState): ReadonlyMap<number, LastRecord> {
  const last = new Map<number, LastRecord>()
  for (const { producerId, epoch, lastSequence, batches } of producers.values()) {
    last.set(producerId, { lastDataOffset: batches.at(-1)?.lastOffset, lastSequence, producerEpoch: epoch })
  }
  return last
}
