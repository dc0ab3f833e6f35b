/** A producer's batches in produce requests without a response, for each partition in sending order (Sender). */
import { partitionName } from '../../../base/names/partition-name.ts'
import { msToUs } from '../../../base/time.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import type { ProducerBatch } from './producer-batch.ts'

export class InFlightBatches {
  private readonly deliveryTimeoutMs: Millis
  private readonly byPartition = new Map<string, ProducerBatch[]>()

  constructor(deliveryTimeoutMs: Millis) {
    this.deliveryTimeoutMs = deliveryTimeoutMs
  }

  add(batch: ProducerBatch): void {
    const key = partitionName(batch.topic, batch.partition)
    const batches = this.byPartition.get(key)
    if (batches === undefined) this.byPartition.set(key, [batch])
    else batches.push(batch)
  }

  /** Does nothing for a batch that is not in flight. */
  remove(batch: ProducerBatch): void {
    const key = partitionName(batch.topic, batch.partition)
    const batches = this.byPartition.get(key)
    if (batches === undefined) return
    const index = batches.indexOf(batch)
    if (index < 0) return
    batches.splice(index, 1)
    if (batches.length === 0) this.byPartition.delete(key)
  }

  /** Appends the batches past their delivery timeout to `expired`. They stay in flight. */
  collectExpired(now: Micros, expired: ProducerBatch[]): void {
    for (const batches of this.byPartition.values()) {
      for (const batch of batches) {
        if (!batch.hasReachedDeliveryTimeout(this.deliveryTimeoutMs, now)) break
        expired.push(batch)
      }
    }
  }

  /** The earliest delivery timeout of the first batch of each partition, which `collectExpired` also checks first. */
  nextExpiry(): Micros {
    let earliest = Infinity
    for (const batches of this.byPartition.values()) earliest = Math.min(earliest, batches[0]!.createdAt)
    return earliest + msToUs(this.deliveryTimeoutMs)
  }
}
