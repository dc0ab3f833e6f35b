/**
 * Each simulated process has a `Date` class of its own. Node creates copies of dates with the original class, and a
 * strict comparison would tell them from the dates of the process.
 */
import { types } from 'node:util'

export type WithOwnDates = <T>(copy: T) => T

/** The returned function changes the dates in a value that Node has just created, such as a structured clone. */
export function ownDatesOf({ prototype }: DateConstructor): WithOwnDates {
  return copy => {
    // The iteration also visits the values that it adds, and each only once.
    const values = new Set<unknown>([copy])
    for (const value of values) {
      if (types.isDate(value)) Object.setPrototypeOf(value, prototype)
      else for (const part of partsOf(value)) if (typeof part === 'object') values.add(part)
    }
    return copy
  }
}

function partsOf(value: unknown): Iterable<unknown> {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return []
  if (types.isMap(value)) return [...value.keys(), ...value.values()]
  if (types.isSet(value)) return value
  return types.isNativeError(value) ? [value.cause] : Object.values(value)
}
