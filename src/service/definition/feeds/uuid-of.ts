/** Provides `uuidOf`, for users whose records need a UUID where the default check needs the id of the record. */

/**
 * A valid UUID of version 4 in which the default check recognises the id of a record.
 * @param variant tells several UUIDs of one record apart
 * @example
 * ```ts
 * import { uuidOf } from 'kafka-trial'
 *
 * uuidOf(1000042) // 'a1000042-a000-4000-8000-000000000000'
 * ```
 */
export function uuidOf(id: number, variant = 0): string {
  if (
    !Number.isInteger(id) ||
    id < 0 ||
    id > 9_999_999 ||
    !Number.isInteger(variant) ||
    variant < 0 ||
    variant > 0xffff
  )
    throw new RangeError(`uuidOf takes the id of a record and a variant from 0 to 65535, not ${id} and ${variant}`)
  // Letters on both sides keep the digits apart from others, also where the dashes are removed.
  return `a${String(id).padStart(7, '0')}-a000-4000-8000-${variant.toString(16).padStart(12, '0')}`
}
