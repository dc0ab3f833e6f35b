/** The operations of one key, which are checked separately (P-compositionality, Horn and Kroening 2015). */
import type { OperationTable } from './operation-table.ts'

export class KeyHistory {
  readonly table: OperationTable
  /** Code of the key in `table.keys`. */
  readonly key: number
  /** Its rows of the table, in the order of their calls: from `first` to before `end`. */
  readonly first: number
  readonly end: number
  /** The completed operations, in the order of their returns. */
  readonly returned: Int32Array

  constructor(table: OperationTable, key: number, first: number, end: number, returned: Int32Array) {
    this.table = table
    this.key = key
    this.first = first
    this.end = end
    this.returned = returned
  }

  /** The rows as a list, for callers that can afford the memory. */
  get rows(): Int32Array {
    const rows = new Int32Array(this.end - this.first)
    for (let i = 0; i < rows.length; i++) rows[i] = this.first + i
    return rows
  }
}

/** Keys are in order of appearance. Call only once, because it reorders the rows of the table. */
export function partitionsOf(table: OperationTable): KeyHistory[] {
  const keys = table.keys.size
  const { rows, returned } = table.arrange()
  const partitions: KeyHistory[] = []
  for (let key = 0; key < keys; key++) {
    // Key 0 is null. Without other keys there is always one partition, even for an empty history.
    if (rows[key + 1]! > rows[key]! || keys === 1)
      partitions.push(
        new KeyHistory(
          table,
          key,
          rows[key]!,
          rows[key + 1]!,
          table.returned.subarray(returned[key], returned[key + 1]),
        ),
      )
  }
  return partitions
}
