/**
 * How the positions of readers moved over their partitions. A passage is the range of offsets that a reader passed in
 * one poll, with the records that it got there, so that a checker sees which records the reader did not get.
 *
 * The first passage starts at the position that an operation set (`earliest` or an offset). If none did, it starts at
 * the first record that the reader got. A reader may also reset its position itself, during a poll. The history shows
 * this as a `reset` right after the poll. The poll's passage is then dropped, because the position jumped within it.
 * The passages of one reading are in order.
 *
 * The drain, which reads everything at the end of a trial, begins at the start of every partition. Its reads from
 * followers are left out: a record missing on one of them is divergence, not a compaction error.
 */
import type { History, Json, Operation } from '../../src/history/operation.ts'
import { keysOf, readerOf } from '../kafka-log/operation-parts.ts'

/**
 * One pass of a reader through a partition, until an operation changes its position. Each reading has its own object.
 */
export interface Reading {
  /** Place in the history of the operation that set the start of the reading. */
  readonly since: number
}

export interface Passage {
  /** The partition, as `topic-index`. */
  readonly key: string
  /** undefined: the start of the reading is unknown, as after a `reset`. */
  readonly reading: Reading | undefined
  /** The first and the last offset, both included. */
  readonly from: number
  readonly to: number
  /** Place of the poll's completion in the history. */
  readonly at: number
  /** Offsets of the records that the poll returned. */
  readonly got: ReadonlySet<number>
}

interface Reader {
  /** By partition: the next offset, if known. */
  readonly positions: Map<string, number>
  readonly readings: Map<string, Reading>
  /** Passages of its last poll, kept apart until the next poll, because a `reset` may still drop them. */
  recent: Passage[]
  /** Place of the completion of its last poll; -1: none. */
  answeredAt: number
}

/** Returns all passages, and the positions at which the drain ended. */
export function passagesOf(history: History): {
  readonly passages: Passage[]
  readonly drain: Pick<Reader, 'positions' | 'readings' | 'answeredAt'>
} {
  const passages: Passage[] = []
  const readers = new Map<string | number, Reader>()
  let drain: Reader = newReader()
  for (let at = 0; at < history.length; at++) {
    const operation = history[at]!
    if (operation['replica'] !== undefined || !['poll', 'assign', 'seek', 'reset', 'subscribe'].includes(operation.f))
      continue
    const id = readerOf(operation)
    let reader = readers.get(id)
    if (reader === undefined) readers.set(id, (reader = newReader()))
    if (operation.f === 'poll') {
      if (operation.type === 'invoke') continue
      passages.push(...reader.recent)
      reader.recent = operation.type === 'ok' ? pollOf(operation, at, reader) : []
      reader.answeredAt = at
      if (operation['drain'] === true) drain = reader
    } else if (operation.type === 'invoke') move(operation, at, reader)
  }
  for (const { recent } of readers.values()) passages.push(...recent)
  return { passages, drain }
}

function newReader(): Reader {
  return { positions: new Map(), readings: new Map(), recent: [], answeredAt: -1 }
}

function move({ f, value }: Operation, at: number, reader: Reader): void {
  const keys = keysOf(value) ?? []
  if (f === 'reset') reader.recent = reader.recent.filter(({ key }) => !keys.includes(key))
  if (f === 'assign' || f === 'subscribe') {
    reader.positions.clear()
    reader.readings.clear()
  }
  for (const key of keys) {
    const where = (value as { readonly [key: string]: Json })[key]
    if (f === 'reset') reader.readings.delete(key)
    else reader.readings.set(key, { since: at })
    if (f === 'reset') reader.positions.delete(key)
    else if (typeof where === 'number') reader.positions.set(key, where)
    else if (where === 'earliest') reader.positions.set(key, 0)
    else reader.positions.delete(key)
  }
}

function pollOf({ value, drain }: Operation, at: number, { positions, readings }: Reader): Passage[] {
  const [micro] = value as unknown as readonly [
    readonly ['poll', { readonly [key: string]: readonly (readonly [number, Json])[] }?],
  ]
  const passages: Passage[] = []
  for (const [key, records] of Object.entries(micro?.[1] ?? {})) {
    if (records.length === 0) continue
    const offsets = records.map(([offset]) => offset)
    const to = Math.max(...offsets)
    passages.push({
      key,
      reading: readings.get(key),
      from: positions.get(key) ?? (drain === true ? 0 : offsets[0]!),
      to,
      at,
      got: new Set(offsets),
    })
    positions.set(key, to + 1)
  }
  return passages
}
