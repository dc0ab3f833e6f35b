/** The ids by which a user knows the records that the trial has fed. */
import type { Json, Operation } from '../../src/history/operation.ts'
import type { UserPart } from './page-data.ts'

/** A send or poll with the ids by which a service knows its records: `firstId` more than those of the history. */
export function withRecordIds(operation: Operation, firstId: number): Operation {
  if ((operation.f !== 'send' && operation.f !== 'poll') || !Array.isArray(operation.value)) return operation
  // A record is its id, or its offset and its id.
  const moved = (record: Json): Json =>
    typeof record === 'number' ? firstId + record : Array.isArray(record) ? [record[0], moved(record[1])] : record
  const value = (operation.value as readonly (readonly Json[])[]).map(([f, place, record]): Json => {
    if (f === 'send') return [f, place!, moved(record!)]
    const polled = Object.entries((place ?? {}) as Readonly<Record<string, readonly Json[]>>)
    return [f!, Object.fromEntries(polled.map(([partition, records]) => [partition, records.map(moved)]))]
  })
  return { ...operation, value }
}

/** From acknowledgements and polls, so that it also knows binary records. Offsets with several ids are left out. */
export function idsByOffset(history: Iterable<Operation>): UserPart['ids'] {
  const ids = new Map<string, Record<number, number | null>>()
  const add = (partition: string, record: Json | undefined): void => {
    const [offset, id] = Array.isArray(record) ? record : []
    if (typeof offset !== 'number' || typeof id !== 'number') return
    const known = ids.get(partition) ?? {}
    ids.set(partition, known)
    known[offset] = known[offset] === undefined || known[offset] === id ? id : null
  }
  for (const { type, f, value } of history) {
    if (type !== 'ok' || (f !== 'send' && f !== 'poll') || !Array.isArray(value)) continue
    for (const [kind, place, record] of value as readonly (readonly Json[])[]) {
      if (kind === 'send') add(String(place), record)
      else
        for (const [partition, records] of Object.entries((place ?? {}) as Readonly<Record<string, readonly Json[]>>))
          for (const one of records) add(partition, one)
    }
  }
  return Object.fromEntries(ids)
}
