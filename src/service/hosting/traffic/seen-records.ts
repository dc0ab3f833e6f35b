/**
 * Remembers at which offsets services have fetched and produced the ids of input records. The checks use this to blame
 * Kafka rather than the service when the cluster has lost or duplicated a record (a "breach" of a guarantee), because
 * the final log no longer shows lost records.
 */
import type { Breach, RecordPlace } from '../../../../checkers/contract.ts'
import {
  baseOffsetOf,
  batchPositions,
  isControlOf,
  type LogRecord,
  readRecords,
} from '../../../kafka/protocol/records/record-batch.ts'
import { DecodeError } from '../../../kafka/protocol/wire.ts'
import { breachAt } from '../../../../workloads/user/scripts/cause-of-finding.ts'
import type { FinishedTrial } from '../../../../workloads/user/scripts/finished-trial.ts'
import { idsIn, possibleIdsOf } from '../../side-effects.ts'

/** For each id, the partitions and offsets that held it, keyed by `nameOf`. */
type Places = Map<number, Map<string, RecordPlace>>

const nameOf = ({ key, offset }: RecordPlace): string => `${key}/${offset}`

export class SeenRecords {
  private readonly fetches: Places = new Map()
  private readonly writes: Places = new Map()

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

  /** Finds the breach that explains duplicated work: a fetched copy of this id was lost, or Kafka stored it twice. */
  causeOfSurplus(id: number, breaches: readonly Breach[], log: FinishedTrial['log']): Breach | undefined {
    const fetched = [...(this.fetches.get(id)?.values() ?? [])]
    const duplicates = breaches.filter(({ guarantee }) => guarantee === 'no-duplicate')
    return firstAt(breaches, gone(fetched, id, log)) ?? firstAt(duplicates, fetched)
  }

  /**
   * Finds the breach that explains missing work for this id. Either Kafka lost what a service had written for it, or
   * Kafka reused for it the offset of a lost record, which the service had already passed.
   */
  causeOfLack(id: number, breaches: readonly Breach[], log: FinishedTrial['log']): Breach | undefined {
    const losses = breaches.filter(({ guarantee }) => guarantee === 'read-stays' || guarantee === 'no-loss')
    const skipped = placesIn(log, id).filter(place => this.fetches.get(id)?.has(nameOf(place)) !== true)
    return firstAt(losses, [...gone([...(this.writes.get(id)?.values() ?? [])], id, log), ...skipped])
  }
}

const firstAt = (breaches: readonly Breach[], places: readonly RecordPlace[]): Breach | undefined =>
  places.map(place => breachAt(breaches, place)).find(breach => breach !== undefined)

function gone(places: readonly RecordPlace[], id: number, log: FinishedTrial['log']): readonly RecordPlace[] {
  const kept = new Set(placesIn(log, id).map(nameOf))
  return places.filter(place => !kept.has(nameOf(place)))
}

function placesIn(log: FinishedTrial['log'], id: number): readonly RecordPlace[] {
  return Object.entries(log).flatMap(([partition, records]) =>
    records
      .filter(({ key, value, headers = {} }) => idsIn([key, value, ...Object.values(headers)].join(' ')).has(id))
      .map(({ offset }) => ({ key: partition, offset })),
  )
}

function add(places: Places, record: LogRecord, partition: string, offset: number): readonly number[] {
  const place = { key: partition, offset }
  const ids = [...possibleIdsOf(record)]
  for (const id of ids) places.set(id, (places.get(id) ?? new Map()).set(nameOf(place), place))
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
