/** Notes at which offsets services fetch and produce the ids of input records. */
import type { RecordPlace } from '../../../../checkers/contract.ts'
import {
  baseOffsetOf,
  batchPositions,
  isControlOf,
  type LogRecord,
  readRecords,
} from '../../../kafka/protocol/records/record-batch.ts'
import { DecodeError } from '../../../kafka/protocol/wire.ts'
import { possibleIdsOf } from '../../side-effects.ts'
import { offsetName, type SeenOffsets } from '../../record/seen-offsets.ts'

/** For each id, the partitions and offsets that held it, keyed by `offsetName`. */
type Places = Map<number, Map<string, RecordPlace>>

export class SeenRecords implements SeenOffsets {
  readonly fetches: Places = new Map()
  readonly writes: Places = new Map()

  /**
   * @param from the fetched offset: clients drop the earlier records of its batch
   * @returns the ids in the records
   */
  fetched(key: string, from: number, records: Uint8Array): readonly number[] {
    return dataIn(records).flatMap(record =>
      record.offset >= from ? add(this.fetches, record, key, record.offset) : [],
    )
  }

  /**
   * @param baseOffset from the broker's response
   * @returns the ids in the records
   */
  stored(key: string, baseOffset: number, records: Uint8Array): readonly number[] {
    return dataIn(records).flatMap(record =>
      add(this.writes, record, key, baseOffset + record.offset - baseOffsetOf(records, 0)),
    )
  }
}

function add(places: Places, record: LogRecord, partition: string, offset: number): readonly number[] {
  const place = { key: partition, offset }
  const ids = [...possibleIdsOf(record)]
  for (const id of ids) places.set(id, (places.get(id) ?? new Map()).set(offsetName(place), place))
  return ids
}

/** Returns the data records. It skips batches that cannot be decoded, such as a truncated or a corrupted batch. */
export function dataIn(records: Uint8Array): readonly LogRecord[] {
  return batchPositions(records).flatMap(at => {
    try {
      return isControlOf(records, at) ? [] : readRecords(records, at)
    } catch (error) {
      if (error instanceof DecodeError) return []
      throw error
    }
  })
}
