/** Translates the record values in a history into the names that the story has for them. */
import type { Json, Operation } from '../../src/history/operation.ts'
import type { UserPart } from './page-data.ts'

function isMicroOperation(one: Json): boolean {
  const [f, place] = Array.isArray(one) ? one : []
  return f === 'send' || (f === 'poll' && Object.values(place ?? {}).every(Array.isArray))
}

/** A suite may also call an operation `send` or `poll`, with any value. */
const isOfLog = ({ f, value }: Operation): boolean =>
  (f === 'send' || f === 'poll') && Array.isArray(value) && value.every(isMicroOperation)

/** Replaces each record value of a send or poll, which is the id of an operation in the plan. */
export function withRecordNames(operation: Operation, nameOf: (id: number) => Json): Operation {
  if (!isOfLog(operation)) return operation
  // A record is represented as either `id` or `[offset, id]`.
  const moved = (record: Json): Json =>
    typeof record === 'number' ? nameOf(record) : Array.isArray(record) ? [record[0], moved(record[1])] : record
  const value = (operation.value as readonly (readonly Json[])[]).map(([f, place, record]): Json => {
    if (f === 'send') return [f, place!, moved(record!)]
    const polled = Object.entries((place ?? {}) as Readonly<Record<string, readonly Json[]>>)
    return [f!, Object.fromEntries(polled.map(([partition, records]) => [partition, records.map(moved)]))]
  })
  return { ...operation, value }
}

/**
 * Maps offsets to ids using acknowledgements and polls, which also works for binary records. Ambiguous ones get null.
 */
export function idsByOffset(history: Iterable<Operation>): UserPart['ids'] {
  const ids = new Map<string, Record<number, number | null>>()
  const add = (partition: string, record: Json | undefined): void => {
    const [offset, id] = Array.isArray(record) ? record : []
    if (typeof offset !== 'number' || typeof id !== 'number') return
    const known = ids.get(partition) ?? {}
    ids.set(partition, known)
    known[offset] = known[offset] === undefined || known[offset] === id ? id : null
  }
  for (const operation of history) {
    if (operation.type !== 'ok' || !isOfLog(operation)) continue
    for (const [kind, place, record] of operation.value as readonly (readonly Json[])[]) {
      if (kind === 'send') add(String(place), record)
      else
        for (const [partition, records] of Object.entries((place ?? {}) as Readonly<Record<string, readonly Json[]>>))
          for (const one of records) add(partition, one)
    }
  }
  return Object.fromEntries(ids)
}
