/** The acquired records of a share consumer that no poll has returned yet (ShareFetchBuffer, ShareFetchCollector). */
import type { ShareRecord, UnreadableRange } from './share-record.ts'
import type { SharedPartition, ShareSessionHandler } from './share-session.ts'

/** An acquired record, and the session in which it must be acknowledged. */
export interface AcquiredRecord {
  readonly record: ShareRecord
  readonly of: SharedPartition
  readonly session: ShareSessionHandler
  /** No later record of the response is from the same batch of the log. */
  readonly endsBatch: boolean
}

export function recordKey({ topic, partition, offset }: ShareRecord): string {
  return `${topic}-${partition}@${offset}`
}

export class ShareFetchBuffer {
  readonly records: AcquiredRecord[] = []
  readonly unreadable: UnreadableRange[] = []

  get isEmpty(): boolean {
    return this.records.length === 0 && this.unreadable.length === 0
  }

  /** Removes all unreadable ranges, and whole batches until there are `maxRecords` records or more. */
  take(maxRecords: number): { readonly acquired: Map<string, AcquiredRecord>; readonly unreadable: UnreadableRange[] } {
    const acquired = new Map<string, AcquiredRecord>()
    for (const one of this.records) {
      // An old and a new leader may both have delivered the record. Each delivery needs its own acknowledgement.
      if (acquired.has(recordKey(one.record))) break
      acquired.set(recordKey(one.record), one)
      if (one.endsBatch && acquired.size >= maxRecords) break
    }
    this.records.splice(0, acquired.size)
    return { acquired, unreadable: this.unreadable.splice(0) }
  }
}
