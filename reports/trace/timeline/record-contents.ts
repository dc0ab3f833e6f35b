/**
 * What records hold, as text. The timeline knows only the checksums of the batches in the logs. Their bytes are found
 * in the messages of the trace: Produce requests hold what producers wrote, and Fetch responses also hold the batches
 * that a broker wrote itself or compressed anew. Records are decoded only when `ofBatch` asks for them.
 */
import { masked } from '../../../src/base/secrets/secrets.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import {
  baseOffsetOf,
  batchSizeOf,
  crcOf,
  isWholeBatchAt,
  lastOffsetDeltaOf,
  readRecords,
} from '../../../src/kafka/protocol/records/record-batch.ts'
import { type Decoded, fingerprintOf, recordText } from '../../../src/kafka/protocol/records/record-text.ts'
import { isFiller } from '../../../src/kafka/protocol/records/filler.ts'

interface PartitionRecords {
  readonly records?: Uint8Array | null
}

export class RecordContents {
  private readonly batches = new Map<number, { readonly bytes: Uint8Array; readonly at: number }>()
  /** By fingerprint, the texts of keys and values that the workload has decoded. */
  readonly texts = new Map<string, string>()
  private readonly decoded: Decoded = bytes =>
    this.texts.size === 0 ? undefined : this.texts.get(fingerprintOf(bytes))

  frame({ apiKey, isResponse, body }: Frame): void {
    if (apiKey === ApiKey.Produce && !isResponse) {
      const { topicData } = body as { readonly topicData?: readonly { readonly partitionData: PartitionRecords[] }[] }
      for (const { partitionData } of topicData ?? []) this.addAll(partitionData)
    } else if ((apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch) && isResponse) {
      const { responses } = body as { readonly responses?: readonly { readonly partitions: PartitionRecords[] }[] }
      for (const { partitions } of responses ?? []) this.addAll(partitions)
    }
  }

  /**
   * The records of the batch with this checksum as texts, one for each offset; null where compaction removed the
   * record. Undefined when no message contained the batch, or a fault damaged it.
   */
  ofBatch(crc: number): readonly (string | null)[] | undefined {
    const batch = this.batches.get(crc)
    if (batch === undefined) return undefined
    const { bytes, at } = batch
    try {
      const records = readRecords(bytes, at).filter(record => !isFiller(record))
      const first = baseOffsetOf(bytes, at)
      const texts = Array.from({ length: lastOffsetDeltaOf(bytes, at) + 1 }, (): string | null => null)
      for (const { offset, key, value, headers } of records)
        texts[offset - first] = masked(recordText(key, value, this.decoded, headers))
      return texts
    } catch {
      // A fault damaged the batch on its way.
      return undefined
    }
  }

  private addAll(partitions: readonly PartitionRecords[]): void {
    for (const { records } of partitions) {
      if (!(records instanceof Uint8Array)) continue
      for (let at = 0; isWholeBatchAt(records, at); at += batchSizeOf(records, at)) {
        const crc = crcOf(records, at)
        if (!this.batches.has(crc)) this.batches.set(crc, { bytes: records, at })
      }
    }
  }
}
