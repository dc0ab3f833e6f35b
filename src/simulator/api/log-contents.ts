/** Batches and records of a log as observations describe them. */

/** A batch in a log. `crc` identifies its content: it covers everything but offset, epoch and length. */
export interface BatchSummary {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly crc: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly lastSequence: number
  readonly isControl: boolean
  readonly recordCount: number
  readonly maxTimestamp: number
  readonly sizeInBytes: number
}

/** A record that compaction has removed. `newer`, `older` and `data` describe the log after the removal. */
export interface RemovedRecord {
  readonly offset: number
  readonly key: string
  readonly what: 'value' | 'tombstone' | 'aborted' | 'marker'
  /** Delete horizon of the record's batch before this cleaning; -1: none. */
  readonly horizon: number
  /** Offsets of the nearest newer and older committed records with this key that are left; -1: none. */
  readonly newer: number
  readonly older: number
  /** For a marker: offset of a remaining data record of its transaction; -1: none. */
  readonly data: number
}
