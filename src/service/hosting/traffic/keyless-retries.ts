/**
 * Notices when an idempotent producer repeats a record without a key, and sends it to another partition than before.
 * Brokers recognize repetitions only within one partition, so both copies may stay.
 */
import { batchPositions, producerIdOf, readRecords } from '../../../kafka/protocol/records/record-batch.ts'
import { DecodeError } from '../../../kafka/protocol/wire.ts'

export class KeylessRetries {
  /** The partitions of records that no broker has confirmed, by producer, topic and value. */
  private readonly unconfirmed = new Map<string, number>()
  private readonly onMoved: (program: string) => void

  constructor(onMoved: (program: string) => void) {
    this.onMoved = onMoved
  }

  /** Notes a produced batch. Pass the result, which identifies its records without a key, to `stored` on success. */
  sent(program: string, topic: string, partition: number, records: Uint8Array): readonly string[] {
    const producerId = producerIdOf(records, 0)
    if (producerId < 0) return []
    const names = keylessValues(records).map(value => `${producerId} ${topic} ${value}`)
    for (const name of names) {
      if ((this.unconfirmed.get(name) ?? partition) !== partition) this.onMoved(program)
      this.unconfirmed.set(name, partition)
    }
    return names
  }

  stored(names: readonly string[]): void {
    for (const name of names) this.unconfirmed.delete(name)
  }
}

/** Returns nothing for a malformed batch, which the broker refuses anyway. */
function keylessValues(records: Uint8Array): readonly string[] {
  try {
    return batchPositions(records)
      .flatMap(at => readRecords(records, at))
      .flatMap(({ key, value }) => (key === null && value !== null ? [value.join()] : []))
  } catch (error) {
    if (error instanceof DecodeError) return []
    throw error
  }
}
