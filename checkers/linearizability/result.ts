/**
 * The result of a check, as data: a verdict with its witness, a counterexample, or how far the check got before the
 * budget ran out. Operations are identified by the `index` of their invocation.
 */
import type { Json } from '../../src/history/operation.ts'
import { AT_START } from './initial-values.ts'
import { describeCall } from './model.ts'
import { NEVER, type OperationTable } from './operation-table.ts'
import { EVENT_PROCESS } from './model-events.ts'

/** An operation in a counterexample. */
export interface OperationInfo {
  readonly index: number
  readonly process: number
  readonly f: string
  readonly value: Json
  /** Absent: the outcome is unknown. */
  readonly output?: Json
  /** The operation as text, such as `read -> 3`. */
  readonly text: string
}

/** Why no order explains a history. */
export interface Counterexample {
  /** The independent key; null if there is only one object. */
  readonly key: Json
  /** The first operation that has no explanation for its return, whatever the operations open at that time did. */
  readonly impossible: OperationInfo
  /**
   * False if only a part of the history is known to be wrong as a whole; `impossible` is then the last operation of
   * that part to return.
   */
  readonly first: boolean
  /** The reason in a sentence. */
  readonly why: string
  /**
   * The operations that contradict the return. The search names only reads: a minimal set that contradicts it together
   * with the writes, or none if its steps do not suffice.
   */
  readonly against: readonly OperationInfo[]
  /**
   * `index` of each operation that returned before `impossible`, in an order that explains them. Null: no order was
   * found within the budget.
   */
  readonly prefix: readonly number[] | null
  /** The states after `prefix` in which `impossible` was tried. */
  readonly states: readonly string[]
  /** All results that `impossible` could have had. Absent unless they are known, as for the read of a register. */
  readonly possible?: readonly Json[]
  /** The hint of a user's model that the refutation rests on. Absent: it rests on none. */
  readonly hint?: 'leaves' | 'element'
}

/** The operations of one key in an order that explains all results; null: none was found within the budget. */
interface ExplainedKey {
  readonly key: Json
  readonly order: readonly OperationInfo[] | null
}

/** The order for one key, if the engine can provide it. */
export interface Witness {
  readonly key: Json
  /** `index` of each operation. */
  readonly order: Int32Array | Float64Array
}

/** A key without a verdict, and what made it hard. */
export interface HardKey {
  readonly key: Json
  /** How many of its completed operations were explained at best. */
  readonly explained: number
  readonly of: number
  /** The completed operations that were open at that point, and the writes of unknown outcome before it. */
  readonly concurrent: number
  readonly indeterminate: number
  /** The number of different states that the search has met. */
  readonly states: number
}

/** The work up to the verdict, without that for the counterexamples. */
interface Explored {
  readonly steps: number
  /** Number of configurations (the operations placed so far, and the state) that the searches have visited. */
  readonly configurations: number
  /** Number of parts of the history that are checked separately, one for each key. */
  readonly partitions: number
  /** Only with `unknown`: the first partition without a verdict. */
  readonly stoppedAt: HardKey | null
  readonly decidedPartitions: number
}

/** The verdict of `checkLinearizability`, with its evidence. */
export interface LinearizabilityResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly model: string
  /** Partitions by the engine that decided them. */
  readonly engines: { readonly [engine: string]: number }
  readonly operations: number
  readonly explored: Explored
  /**
   * Only with `invalid`: one for each wrong partition, at most the first 8. They are built when they are first read,
   * within a budget of their own.
   */
  readonly counterexamples: readonly Counterexample[]
  /** The first wrong partition decides the verdict. The others get a short search when this is first read. */
  readonly wrongPartitions: number
  /** Only with `unknown`: the limit that was reached; `monitor`: no monitor can decide, and no search was allowed. */
  readonly exhausted: 'budget' | 'time' | 'memory' | 'monitor' | null
  /** Only with `valid`: computes an order for each partition, if its engine can provide it. */
  readonly witness: () => readonly Witness[]
  /** Only with `valid`: an order for every partition; searches it where the engine provides none. */
  readonly explain: () => readonly ExplainedKey[]
}

export function infoOf(table: OperationTable, row: number): OperationInfo {
  const call = table.callOf(row)
  const output = table.outputOf(row)
  const hasOutput = output !== undefined && table.returns[row] !== NEVER
  return {
    index: table.indexOf(row),
    process: table.processOf(row),
    ...call,
    ...(hasOutput ? { output } : {}),
    text: describeCall(table.model, call, output),
  }
}

/** Without initial values and events, which are no operations of clients. */
export function indicesOf(table: OperationTable, rows: Int32Array): number[] {
  const indices: number[] = []
  for (const row of rows)
    if (table.indexOf(row) !== AT_START && table.processOf(row) !== EVENT_PROCESS) indices.push(table.indexOf(row))
  return indices
}

export function infosOf(table: OperationTable, rows: Int32Array): OperationInfo[] {
  return Array.from(rows, row => infoOf(table, row))
}

/** Writes the indices into `rows` itself if they fit into 32 bits, because a witness is as long as the history. */
export function witnessOf(table: OperationTable, rows: Int32Array): Int32Array | Float64Array {
  const indices = table.largestIndex <= 0x7fffffff ? rows : new Float64Array(rows.length)
  for (let i = 0; i < rows.length; i++) indices[i] = table.indexOf(rows[i]!)
  return indices
}
