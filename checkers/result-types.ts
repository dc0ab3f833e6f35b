/** The types that models and collection checkers declare for the results of their functions. */
import type { Json } from '../src/history/operation.ts'
import { amountOf } from './amount.ts'

/** What one function of a model returns. */
export interface ResultType {
  /** Completes the sentence "It must return ...", such as `a whole number`. */
  readonly expected: string
  /** Returns whether the result has this type. Whether it is correct is decided by `step`. */
  accepts(result: Json, argument: Json): boolean
  /**
   * The model does not use the result, so `step` gets null, and with independent keys it need not be a tuple.
   * @default false
   */
  readonly isIgnored?: boolean
}

export interface BuiltInResultType extends ResultType {
  readonly hint?: string
  /** With independent keys, the invocation of such a function is `[key, null]`. */
  readonly hasNoArgument?: boolean
  /** The values that a call stores. */
  readonly stores?: (argument: Json) => readonly Json[]
  /** The stored values in an accepted result. Each must have the JSON type of some value that a call stores. */
  readonly loads?: (result: Json) => readonly Json[]
}

/** By function. One that is not listed may return anything. */
export type ResultTypes = { readonly [f: string]: BuiltInResultType | undefined }

export const IGNORED: BuiltInResultType = { expected: 'anything', accepts: () => true, isIgnored: true }

export const STORES_ARGUMENT: BuiltInResultType = { ...IGNORED, stores: argument => [argument] }

/** Libraries often report a refusal with `false`, but a model takes every `ok` for a success. */
export const SUCCESS: BuiltInResultType = {
  expected: 'only if it has succeeded, and otherwise throw OperationFailed',
  // An operation without a result keeps its argument.
  accepts: (result, argument) => result !== false || argument === false,
  isIgnored: true,
  hint: "write if (!succeeded) throw new OperationFailed('refused'), or with `context.record`, call `fail`",
}

export const STORED_VALUE: BuiltInResultType = {
  expected: 'a stored value or null',
  accepts: () => true,
  loads: result => (result === null ? [] : [result]),
}

export const STORED_VALUES: BuiltInResultType = {
  expected: 'a list of stored values',
  accepts: result => listIn(result) !== undefined,
  loads: result => listIn(result)!,
}

export const WHOLE_NUMBER: BuiltInResultType = {
  expected: 'a whole number',
  accepts: result => amountOf(result) !== undefined,
}

export const ID: BuiltInResultType = { expected: 'an id', accepts: result => result !== null }

export const SET_RESULTS: ResultTypes = { add: STORES_ARGUMENT, read: STORED_VALUES }
export const LOCK_RESULTS: ResultTypes = {
  acquire: { ...SUCCESS, hasNoArgument: true },
  release: { ...SUCCESS, hasNoArgument: true },
}
export const QUEUE_RESULTS: ResultTypes = { enqueue: STORES_ARGUMENT, dequeue: STORED_VALUE }

/** The elements of a list or of an EDN set; null is the empty set. Undefined for any other value. */
export function listIn(value: Json): readonly Json[] | undefined {
  if (value === null) return []
  const list = typeof value === 'object' && '~#set' in value ? value['~#set'] : value
  return Array.isArray(list) ? (list as readonly Json[]) : undefined
}
