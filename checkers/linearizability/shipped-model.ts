/**
 * What the built-in models provide besides the specification: codes for their values, a rule for the search, and a
 * monitor that decides without a search.
 */
import type { Encoding } from './encoding.ts'
import type { Call, Model, Output } from './model.ts'
import type { OperationTable } from './operation-table.ts'
import type { KeyHistory } from './partition.ts'
import type { ResultTypes } from '../result-types.ts'

export interface ShippedModel<State = any> extends Model<State> {
  /** Reads that change the state, because they reveal a change that no client has asked for. */
  readonly revealingReads?: readonly string[]
  readonly results?: ResultTypes
  /** Functions such as `read`. Whatever value their calls have counts as null. */
  readonly withoutArgument?: readonly string[]
  readonly encoding?: () => Encoding
  /** What is wrong with a call that no history of this model can contain, or undefined. */
  readonly refuses?: (call: Call) => string | undefined
  /** `kinds` are the different calls among the writes of unknown outcome. */
  readonly neededWrites?: (kinds: readonly Call[]) => NeededWrites<State>
  /**
   * Begins a run of the specification that changes its state in place, and returns whether each next step is legal. It
   * replays the long orders of a monitor, for which `step` would take quadratic time.
   */
  readonly runInPlace?: () => (call: Call, output: Output) => boolean
  readonly monitor?: ModelMonitor
  /** The state after these rows, precise enough for a description, without a step for every row. */
  readonly stateAfter?: (table: OperationTable, order: Int32Array) => State
}

/**
 * Returns the kinds of which the search must try a write next. It omits a kind only if any order that continues with it
 * can be rearranged to continue otherwise.
 * @param open the completed operations that can be placed next
 * @param available the number of writes of a kind that can be placed now
 */
export type NeededWrites<State = unknown> = (
  state: State,
  open: readonly { readonly call: Call; readonly output: Output }[],
  available: (kind: number) => number,
) => readonly number[]

/**
 * Decides the history of a partition up to event `until` in near-linear time; operations that return later may have
 * taken effect or not. `undefined`: the history does not meet the conditions of the monitor's theory, and a search must
 * decide.
 */
export type ModelMonitor = (partition: KeyHistory, until: number) => MonitorVerdict | undefined

export type MonitorVerdict =
  | {
      readonly valid: true
      /** Rows in an order that explains the history, if the monitor can provide one. */
      readonly order?: () => Int32Array
    }
  | {
      readonly valid: false
      /** The row with the return that cannot be explained. */
      readonly impossible: number
      /**
       * True if everything that returned before this row can be explained. Otherwise the caller must look for a shorter
       * wrong part.
       */
      readonly first: boolean
      /** The reason in a sentence, and the rows that contradict the return. */
      readonly why: string
      readonly against: readonly number[]
      /** Rows in an order that explains what returned before, if `first` is true and the monitor can provide one. */
      readonly order?: () => Int32Array
    }
