/**
 * Finds the operations of unknown outcome that matter, for models with one value as state (registers, compare-and-set,
 * mutex). If an operation leaves a value that no later operation needs, the search can treat it as not having happened.
 * Each dropped operation saves the search a choice. A compare-and-set of unknown outcome that matters may happen at any
 * later time, so the value that it needs matters from then on, too.
 */
import type { Json } from '../../src/history/operation.ts'
import type { Call, Output } from './model.ts'
import { NEVER, type OperationTable } from './operation-table.ts'
import type { Transitions } from './transitions.ts'

/**
 * The value that the state must have before the operation (absent: any), and the value that the operation writes
 * (absent: none).
 */
interface Effect {
  readonly needs?: Json
  readonly leaves?: Json
}

export type EffectOf = (call: Call, output: Output) => Effect

/** The operations that must be placed, by number. */
interface Required {
  readonly classes: Int32Array
  readonly returns: Int32Array
}

/** The rows of `optional` whose value a later operation may need. */
export function canReach(
  { calls }: OperationTable,
  transitions: Transitions,
  required: Required,
  optional: readonly number[],
): number[] {
  const { needs, leaves, states, classes } = transitions
  /** By value (the number of its state): the last moment at which it may be needed, or -1. */
  const needed = new Int32Array(states.length).fill(-1)
  noteNeeds(required, needs, needed)
  const kept = new Uint8Array(optional.length)
  for (let changed = true; changed;) {
    changed = false
    for (let i = 0; i < optional.length; i++) {
      const cls = classes[optional[i]!]!
      const value = leaves[cls]!
      if (kept[i] === 1 || value < 0 || needed[value]! < calls[optional[i]!]!) continue
      kept[i] = 1
      changed = true
      if (needs[cls]! >= 0) needed[needs[cls]!] = NEVER
    }
  }
  return optional.filter((_, i) => kept[i] === 1)
}

function noteNeeds({ classes, returns }: Required, needs: readonly number[], needed: Int32Array): void {
  for (let x = 0; x < classes.length; x++) {
    const value = needs[classes[x]!]!
    if (value >= 0 && returns[x]! > needed[value]!) needed[value] = returns[x]!
  }
}
