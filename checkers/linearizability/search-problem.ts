/**
 * The input of the search: the operations of one partition that must be placed, numbered in the order of their calls,
 * and the operations of unknown outcome, which may be placed, grouped by class. Operations with equal calls and equal
 * results have one class. All data are arrays of integers.
 *
 * `until` cuts the history at an event. An operation that returns later may take effect or not; an operation that is
 * called later is left out. So are the rows in `omitted`, which must be reads that return before `until`.
 */
import { NEVER, type OperationTable } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import { canReach } from './reachable-effects.ts'
import type { Transitions } from './transitions.ts'

/**
 * Operations of one class that may take effect. Equal operations can replace each other, so the search uses the
 * earliest first.
 */
interface OptionalKind {
  readonly cls: number
  /** In ascending order of calls. */
  readonly rows: number[]
  readonly calls: number[]
}

export interface SearchProblem {
  /** By number: the row of the table. */
  readonly rows: Int32Array
  /** By number. An additional last element, NEVER, ends the loops over open operations. */
  readonly calls: Int32Array
  readonly returns: Int32Array
  readonly classes: Int32Array
  /** Numbers in the order of returns. */
  readonly byReturn: Int32Array
  /**
   * The operation of the same class that returns just before this operation, or -1. With it the search avoids trying
   * equal operations in every order.
   */
  readonly twin: Int32Array
  /** By operation: its bit, which no other operation has while this operation is open. */
  readonly slots: Int32Array
  /** Number of 32-bit words that hold these bits. */
  readonly words: number
  readonly optional: readonly OptionalKind[]
  readonly optionalCount: number
}

export function searchProblem(
  partition: KeyHistory,
  transitions: Transitions,
  until: number,
  omitted?: ReadonlySet<number>,
): SearchProblem {
  const { table } = partition
  transitions.classify(partition)
  const kept = (all: Int32Array): Int32Array => (omitted === undefined ? all : all.filter(row => !omitted.has(row)))
  const completed = new Int32Array(countBefore(partition, until))
  const optionalRows = splitRows(partition, until, completed, transitions)
  const rows = kept(completed)
  const count = rows.length
  const calls = new Int32Array(count + 1)
  const returns = new Int32Array(count)
  const classes = new Int32Array(count)
  const byReturn = new Int32Array(count)
  copyRows(table, transitions, { rows, calls, returns, classes })
  numberReturned(kept(partition.returned), transitions.numbers, byReturn)
  const reachable =
    transitions.isOneValue && optionalRows.length > 0
      ? canReach(table, transitions, { classes, returns }, optionalRows)
      : optionalRows
  return {
    rows,
    calls,
    returns,
    classes,
    byReturn,
    twin: twinsOf(classes, byReturn, transitions.classCount),
    ...slotsOf(calls, returns, byReturn),
    optional: kindsOf(table, reachable, transitions),
    optionalCount: reachable.length,
  }
}

/** The number of operations that return before `until`. */
function countBefore({ returned, table: { returns } }: KeyHistory, until: number): number {
  let count = returned.length
  while (count > 0 && returns[returned[count - 1]!]! >= until) count--
  return count
}

/**
 * Puts the rows that return before `until` into `required`. Returns the rows that may take effect and change the state.
 */
function splitRows(
  { first, end, table: { calls, returns } }: KeyHistory,
  until: number,
  required: Int32Array,
  transitions: Transitions,
): number[] {
  const optional: number[] = []
  let count = 0
  for (let row = first; row < end; row++) {
    if (calls[row]! >= until) return optional
    if (returns[row]! < until && returns[row] !== NEVER) required[count++] = row
    else if (transitions.changing[transitions.classes[row]!]!) optional.push(row)
  }
  return optional
}

type Required = Pick<SearchProblem, 'rows' | 'calls' | 'returns' | 'classes'>

function copyRows(table: OperationTable, transitions: Transitions, { rows, calls, returns, classes }: Required): void {
  for (let x = 0; x < rows.length; x++) {
    const row = rows[x]!
    calls[x] = table.calls[row]!
    returns[x] = table.returns[row]!
    classes[x] = transitions.classes[row]!
    transitions.numbers[row] = x
  }
  calls[rows.length] = NEVER
}

function numberReturned(returned: Int32Array, numbers: Int32Array, byReturn: Int32Array): void {
  for (let i = 0; i < byReturn.length; i++) byReturn[i] = numbers[returned[i]!]!
}

function kindsOf({ calls }: OperationTable, rows: readonly number[], transitions: Transitions): OptionalKind[] {
  const kinds: OptionalKind[] = []
  const byClass = new Map<number, OptionalKind>()
  for (const row of rows) {
    const cls = transitions.classes[row]!
    let kind = byClass.get(cls)
    if (kind === undefined) {
      byClass.set(cls, (kind = { cls, rows: [], calls: [] }))
      kinds.push(kind)
    }
    kind.rows.push(row)
    kind.calls.push(calls[row]!)
  }
  return kinds
}

function twinsOf(classes: Int32Array, byReturn: Int32Array, classCount: number): Int32Array {
  const twin = new Int32Array(classes.length)
  const last = new Int32Array(classCount).fill(-1)
  for (let i = 0; i < byReturn.length; i++) {
    const x = byReturn[i]!
    twin[x] = last[classes[x]!]!
    last[classes[x]!] = x
  }
  return twin
}

/** Each operation gets a free bit at its call, and the bit is free again after its return. */
function slotsOf(
  calls: Int32Array,
  returns: Int32Array,
  byReturn: Int32Array,
): { readonly slots: Int32Array; readonly words: number } {
  const count = byReturn.length
  const slots = new Int32Array(count)
  const free: number[] = []
  let width = 0
  let done = 0
  for (let x = 0; x < count; x++) {
    for (; done < count && returns[byReturn[done]!]! < calls[x]!; done++) free.push(slots[byReturn[done]!]!)
    slots[x] = free.pop() ?? width++
  }
  return { slots, words: Math.max(1, (width + 31) >> 5) }
}
