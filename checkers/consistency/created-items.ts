/**
 * Checks the final reads of older items. If the service generates ids, each write of a register creates an item, and
 * the ordinary reads of a key only see the newest one.
 */
import { groupBy } from '../../src/base/group-by.ts'
import type { Json } from '../../src/history/operation.ts'
import { canonicalText } from '../linearizability/model.ts'
import { type ApiCall, hasStatus, isOk, precedes } from './calls.ts'

export const isItemRead = ({ item }: ApiCall): boolean => item !== undefined

/** The value that a call of a register or a set writes, as text. */
export const writtenValue = ({ f, value }: ApiCall): string =>
  canonicalText(f === 'cas' ? (value as readonly Json[])[1]! : value)

export const mayHaveWritten = ({ f, completed }: ApiCall): boolean => f !== 'read' && completed.type !== 'fail'

/** No older item was ever found, so each write replaces the item of its key, which a register may do. */
export function replacesItems(calls: readonly ApiCall[]): boolean {
  const reads = calls.filter(isItemRead)
  const isGone = (read: ApiCall): boolean => (isOk(read) ? read.result === null : hasStatus(read, 404, 410))
  return reads.some(isGone) && reads.filter(isOk).every(isGone)
}

/**
 * A later write may have changed the item, or removed it by writing null. So a read of an item may return the value of
 * any write of its key that did not end before the item was created.
 */
export function lostItems(calls: readonly ApiCall[]): readonly { readonly read: ApiCall; readonly write: ApiCall }[] {
  const writes = calls.filter(mayHaveWritten)
  return [...groupBy(calls.filter(isItemRead), ({ item }) => item)].flatMap(([item, reads]) => {
    const write = writes.find(({ id }) => id === item)!
    const values = new Set(writes.filter(one => one.key === write.key && !precedes(one, write)).map(writtenValue))
    return reads.flatMap(read => (isOk(read) && !values.has(canonicalText(read.result!)) ? { read, write } : []))
  })
}

/** The reads of this round that must be repeated, because they have failed or the item may still arrive. */
export function openItemReads(calls: readonly ApiCall[], round: number, mustConverge: boolean): readonly ApiCall[] {
  const reads = calls.filter(call => isItemRead(call) && call.final!.round === round)
  if (!mustConverge) return reads.filter(({ item }) => !reads.some(one => one.item === item && isOk(one)))
  const lost = new Set(lostItems(calls).map(({ read }) => read))
  return reads.filter(read => !isOk(read) || lost.has(read))
}
