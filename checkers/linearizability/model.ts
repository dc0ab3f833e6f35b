/**
 * A sequential specification: an initial state and one pure step function. Users write only this to check a system of
 * their own. `checkLinearizability` looks for one order of the operations that respects real time and in which every
 * step is legal (Herlihy and Wing 1990).
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json } from '../../src/history/operation.ts'
import { MAX_VALUE_DEPTH } from '../../src/history/validate.ts'
import type { ResultType } from '../result-types.ts'
import { stateText } from './state-text.ts'

/** The invocation of an operation: its function and argument. */
export interface Call {
  readonly f: string
  readonly value: Json
  /**
   * Who makes the call, only for a model with `onClientEnd` or `onFaults`. A client gets a new name when it restarts.
   */
  readonly client?: string
}

/** The result of an operation; `undefined`: unknown. Such an operation may take effect at any later time, or never. */
export type Output = Json | undefined

/**
 * A sequential specification: an initial state and a pure step function.
 * @example
 * ```ts
 * import { type Json, type Model, sameValue } from 'kafka-trial'
 *
 * export const stack: Model<readonly Json[]> = {
 *   name: 'stack',
 *   describes: 'last in, first out',
 *   functions: ['push', 'pop'],
 *   init: [],
 *   step(state, { f, value }, output) {
 *     if (f === 'push') return [true, [...state, value]]
 *     return [output === undefined || sameValue(output, state.at(-1) ?? null), state.slice(0, -1)]
 *   },
 *   element: ({ f, value }, output) => (f === 'push' ? value : output),
 * }
 * ```
 */
export interface Model<State = any> {
  readonly name: string
  readonly describes: string
  /** Every `f` that the model understands; any other `f` in a history is an input error. */
  readonly functions: readonly string[]
  /**
   * The types of the results, by function. In a trial, a result of another type is a mistake in the definition if it
   * also occurs without faults, and otherwise a violation.
   * @default any result is accepted
   */
  readonly results?: { readonly [f: string]: ResultType | undefined }
  readonly init: State
  /**
   * Returns whether this result is correct in this state, and the next state. For an unknown result: whether the
   * operation could take effect here, and the state after it. Pure; never changes a state in place.
   */
  step(state: State, call: Call, output: Output): readonly [ok: boolean, next: State]
  /** Replaces `step` if one operation may lead to several states, such as taking an unknown element out of a bag. */
  branches?(state: State, call: Call, output: Output): readonly State[]
  /**
   * Returns the state after the system has noticed that the process of a client has ended. Like an operation of unknown
   * outcome, this may happen at any time after the end, or never.
   */
  onClientEnd?(state: State, client: string): State
  /**
   * Returns the state when faults begin or end. `affected` lists the clients that the active faults hit, or is `'all'`
   * if one of them may hit any client, as a fault of a server or of the network does.
   */
  onFaults?(state: State, affected: 'all' | readonly string[]): State
  /**
   * Equal states have equal hashes.
   * @default the state as text, with the keys of objects sorted
   */
  hash?(state: State): string | number
  /**
   * Returns whether two states of equal hash are equal.
   * @default always
   */
  equal?(a: State, b: State): boolean
  /**
   * False for calls that never change a state. The search places such a read as soon as it is legal, and need not try
   * later places for it.
   */
  changes?(call: Call): boolean
  /**
   * A hint: the state after an operation if its call and result alone determine it, as for a write or a read of the
   * whole state; otherwise undefined. The search can then refute a history from that operation on.
   */
  leaves?(call: Call, output: Output): State | undefined
  /**
   * A hint for collections: the element that an operation concerns, or undefined. A legal sequence must stay legal with
   * only the operations of any chosen elements, and some of those that have neither an element nor a known result.
   */
  element?(call: Call, output: Output): Json | undefined
  /**
   * The key of a call. Operations on different keys are independent, so each key is checked separately
   * (P-compositionality).
   */
  partition?(call: Call): Json
  describe?(call: Call, output: Output): string
  describeState?(state: State): string
}

/** Examples: `read -> 3`, `cas [1,2]`, `write 5 (outcome unknown)`. */
export function describeCall(model: Model, call: Call, output: Output): string {
  if (model.describe !== undefined) return model.describe(call, output)
  const called = call.value === null ? call.f : `${call.f} ${textOf(call.value)}`
  if (output === undefined) return `${called} (outcome unknown)`
  const isRead = model.changes?.(call) === false
  return !isRead && (output === null || sameValue(output, call.value)) ? called : `${called} -> ${textOf(output)}`
}

export function describeState(model: Model, state: unknown): string {
  return model.describeState === undefined ? shortened(stateText(state, part => part)) : model.describeState(state)
}

const SHOWN = 120

const isScalar = (value: unknown): boolean => typeof value === 'number' || typeof value === 'string'

const shortened = (text: string): string => (text.length > SHOWN ? `${text.slice(0, SHOWN)}...` : text)
const textOf = (value: Json): string => shortened(canonicalText(value))

/**
 * Returns whether two values are equal as JSON, whatever the order of their keys.
 * @example
 * ```ts
 * import { sameValue } from 'kafka-trial'
 *
 * sameValue({ a: 1, b: 2 }, { b: 2, a: 1 }) // true
 * ```
 */
export function sameValue(a: Json, b: Json): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  return canonicalText(a) === canonicalText(b)
}

/**
 * JSON with the keys of objects sorted: equal values have equal texts. Throws TrialError('input') if a value is nested
 * too deep.
 */
export function canonicalText(value: Json, depth = 0): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (depth > MAX_VALUE_DEPTH)
    throw new TrialError('input', `A value is nested more than ${MAX_VALUE_DEPTH} levels deep.`)
  if (Array.isArray(value) && value.every(isScalar)) return JSON.stringify(value)
  if (Array.isArray(value))
    return `[${(value as readonly Json[]).map(element => canonicalText(element, depth + 1)).join(',')}]`
  const object = value as { readonly [key: string]: Json }
  return `{${Object.keys(object)
    .sort()
    .map(key => `${JSON.stringify(key)}:${canonicalText(object[key]!, depth + 1)}`)
    .join(',')}}`
}
