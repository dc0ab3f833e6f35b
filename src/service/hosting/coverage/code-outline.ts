/**
 * Declares the outline that the parser makes of one source file of a service: its statement counters, calls and
 * comparisons. Coverage uses it to find writes that never ran. Positions are offsets in the compiled code.
 */
import type { Span } from '../../../base/text/insertions.ts'
import type { Guard } from '../../../config/injection-point.ts'

export interface CallInCode {
  readonly start: number
  readonly line: number
  /** The index of the counter that shows whether the call has run. */
  readonly counter: number
  /** `prisma`, `order` and `create` for `this.prisma.order.create(…)`. */
  readonly names: readonly string[]
  /** The chain of called methods, such as `where.update` for `orders.where(…).update(…)`. */
  readonly method: string
  readonly result: 'awaited' | 'used' | 'discarded'
  /** What the call writes, according to its arguments. Null if they show that it is no write; undefined if unclear. */
  readonly writes: string | null | undefined
  /** True if `writes` was taken from an SQL string, which the call might only log. */
  readonly takesSql: boolean
  /** True if an argument has an `await`. A write during the call may then come from that argument. */
  readonly awaitsArgument: boolean
  readonly isInCatch: boolean
}

/** What one call in the code has done in a run. */
export interface CallCounts {
  runs: number
  /** The runs that have led to a write. */
  writes: number
  /** Those in which it was the innermost call of the user, and no call around the write showed it in its arguments. */
  hiddenWrites: number
}

export interface OperandInCode {
  /** The key under which a run records the values of this expression. */
  readonly id: number
  readonly name: string | undefined
}

/** The code in `branch` runs if a comparison has the outcome `wanted`, and perhaps only with further conditions. */
export interface GuardInCode {
  readonly line: number
  readonly operator: Guard['operator']
  readonly left: OperandInCode
  readonly right: OperandInCode
  /** The key under which a run records the outcomes of the comparison. Undefined for a `case`. */
  readonly id: number | undefined
  readonly wanted: boolean
  readonly branch: Span
}

export interface CodeOutline {
  readonly file: string
  /** A comment at its top says that a tool has written it. */
  readonly isGenerated: boolean
  /** The statement counters, in the order of the code. */
  readonly counters: readonly { readonly start: number; readonly line: number }[]
  readonly calls: readonly CallInCode[]
  readonly guards: readonly GuardInCode[]
  readonly functions: readonly (Span & { readonly name: string })[]
  /** The string literals in the file. */
  readonly texts: ReadonlySet<string>
}
