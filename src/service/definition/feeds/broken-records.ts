/**
 * Makes the tombstones and malformed values that a plan sends to a service under `brokenRecords`. Each is derived from
 * the valid value that the record would have had.
 */
import { encodeUtf8 } from '../../../base/text/utf8.ts'
import type { BrokenKind } from '../../../config/feeding.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { PayloadOf } from '../../../../workloads/clients/records.ts'
import { FIRST_ID } from '../../side-effects.ts'

const OTHER_SHAPES = ['{}', '[]', '{"type":"unknown","version":2}', '"text"', '42', 'null']

const otherShape = (id: number): Uint8Array => encodeUtf8(OTHER_SHAPES[id % OTHER_SHAPES.length]!)

/** Changes the type of one field of the JSON: a string becomes a number, and anything else a string. */
function withWrongType(value: Uint8Array, id: number): Uint8Array {
  const changed = (chosen: number): readonly [string, number] => {
    let count = 0
    const revive = (_: string, inner: unknown): unknown =>
      typeof inner === 'object' || count++ !== chosen ? inner : typeof inner === 'string' ? 42 : 'many'
    return [JSON.stringify(JSON.parse(Buffer.from(value).toString(), revive)), count]
  }
  try {
    const [, fields] = changed(-1)
    return fields === 0 ? otherShape(id) : encodeUtf8(changed(id % fields)[0])
  } catch {
    // A value that is no JSON has no fields that could be changed.
    return otherShape(id)
  }
}

const BREAKS: Readonly<Record<BrokenKind, (value: Uint8Array, id: number) => Uint8Array | null>> = {
  'not-json': (_, id) => encodeUtf8(`not JSON: record ${id}`),
  truncated: value => value.slice(0, value.length >> 1),
  empty: () => new Uint8Array(),
  'other-shape': (_, id) => otherShape(id),
  'magic-byte': value => Uint8Array.of(1, ...value.subarray(1)),
  tombstone: () => null,
  'wrong-type': withWrongType,
}

/** Returns the kind of each broken record, by its id. */
export const brokenIn = (operations: readonly PlanOperation[]): ReadonlyMap<number, BrokenKind> =>
  new Map(operations.flatMap(one => (one.f === 'send' && one.broken ? [[FIRST_ID + one.id, one.broken]] : [])))

export function withBrokenValues(payload: PayloadOf, operations: readonly PlanOperation[]): PayloadOf {
  const broken = brokenIn(operations)
  if (broken.size === 0) return payload
  const value: PayloadOf = (id, key, feedIndex) => {
    const good = payload(id, key, feedIndex)
    const kind = broken.get(FIRST_ID + id)
    if (kind === undefined || good === null) return good
    return BREAKS[kind](typeof good === 'string' ? encodeUtf8(good) : good, FIRST_ID + id)
  }
  return Object.assign(value, payload)
}
