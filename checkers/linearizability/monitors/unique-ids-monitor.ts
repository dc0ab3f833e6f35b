/** Ids are unique if no two results are equal; the order of the calls does not matter. */
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'

/** See `Monitor` for `until`, the event up to which the history is checked. */
export function uniqueIdsMonitor({ table, returned }: KeyHistory, until: number): MonitorVerdict {
  const { output, returns } = table
  /** By id: the row that returned it. */
  const owner = new Map<number, number>()
  let length = 0
  for (const row of returned) {
    if (returns[row]! >= until) break
    const other = owner.get(output[row]!)
    if (other !== undefined)
      return { valid: false, impossible: row, first: true, why: 'This id had been generated before.', against: [other] }
    owner.set(output[row]!, row)
    length++
  }
  return { valid: true, order: () => returned.slice(0, length) }
}
