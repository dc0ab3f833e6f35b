/**
 * Finds the writes of unknown outcome that are worth placing next, for a register. If the operation after such a write
 * does not need its value, the write can be struck from the order. So it is only needed directly before an open
 * operation that needs its value, or before a compare-and-set of unknown outcome that is needed in the same way.
 */
import type { Json } from '../../../src/history/operation.ts'
import { type Identity, identityOf } from '../../identity.ts'
import type { Call, Output } from '../model.ts'
import type { ShippedModel } from '../shipped-model.ts'

/** The value that the register must hold before an operation, or holds after it. Undefined: any. */
type ValueOf = (call: Call, output: Output) => Json | undefined

export function neededWritesOf(needs: ValueOf, leaves: ValueOf): NonNullable<ShippedModel['neededWrites']> {
  return kinds => {
    const leaving = new Map<Identity, number[]>()
    kinds.forEach((call, kind) => {
      const value = identityOf(leaves(call, undefined) ?? null)
      if (leaving.get(value)?.push(kind) === undefined) leaving.set(value, [kind])
    })
    return (_state, open, available) => {
      // A set also visits the values that are added while it is read.
      const values = new Set<Identity>()
      const note = (value: Json | undefined): unknown => value === undefined || values.add(identityOf(value))
      for (const { call, output } of open) note(needs(call, output))
      const needed: number[] = []
      for (const value of values)
        for (const kind of leaving.get(value) ?? []) {
          if (available(kind) === 0) continue
          needed.push(kind)
          note(needs(kinds[kind]!, undefined))
        }
      return needed
    }
  }
}
