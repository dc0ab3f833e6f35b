/**
 * Runs one checker while the history is being read. Some checkers take operations one by one; for the others the caller
 * must keep the whole history. Only at the end is it known whether all values are `[key, value]` tuples, so that each
 * key is checked separately. A checker for which this matters runs in both ways, until an operation shows that the
 * values are no such tuples.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Checker, CheckContext, CheckResult, HistoryCheck } from '../contract.ts'
import { runCheckersOnTrial } from '../compose.ts'
import { checkEachKey, KeyedHistory } from '../independent.ts'
import { OWED } from '../kafka-log/owed-by-topic.ts'
import type { History, Operation } from '../../src/history/operation.ts'
import type { SelectedChecker } from './select-checkers.ts'

export interface RunningCheck {
  readonly name: string
  /** True when the caller must keep the whole history for `finish`. */
  readonly needsHistory: boolean
  /** `keyed`: every value so far may be a `[key, value]` tuple. */
  add(operation: Operation, keyed: boolean): void
  finish(independent: boolean, history: History): CheckResult
  /** True when this completion holds something that the checker checks. */
  canCheck(completion: Operation): boolean
  /** False when the checker says that the operation is none of its own. */
  concerns(operation: Operation): boolean
}

/** The part of a check that tells whether it had anything to check. */
export type CheckScope = Pick<RunningCheck, 'name' | 'canCheck' | 'concerns'>

/** `independent`: whether each key is checked separately; undefined: detected from the values. */
export function beginCheck(
  { keys, make }: SelectedChecker,
  context: CheckContext,
  independent: boolean | undefined,
): RunningCheck {
  const checker = make(independent === true)
  const { name, begin } = checker
  const canCheck = (completion: Operation): boolean => checker.canCheck?.(completion) ?? true
  const concerns = (operation: Operation): boolean => checker.concerns?.(operation) ?? canCheck(operation)
  if (begin === undefined)
    return {
      name,
      canCheck,
      concerns,
      needsHistory: true,
      add: () => undefined,
      // The history of a served session has operations for several checkers.
      finish: (_, history) =>
        history[0]?.f === OWED ? runCheckersOnTrial([checker], history, context)[0]! : checker.check(history, context),
    }
  if (keys === 'apart' && independent !== false) return new KeyedCheck(checker, context, independent === true)
  // It is already known how to read the values.
  if (keys === 'none' || independent !== undefined) {
    const check = new Attempt(begin(context))
    return {
      name,
      canCheck,
      concerns,
      needsHistory: false,
      add: operation => check.add(operation),
      finish: () => check.finish(),
    }
  }
  // The values may be plain, or `[key, value]` tuples that the checker itself separates by key. Both are tried until an
  // operation decides.
  const plain = new Attempt(begin(context))
  const byKey = new Attempt(make(true).begin!(context))
  return {
    name,
    canCheck,
    concerns,
    needsHistory: false,
    add(operation, keyed) {
      if (keyed) byKey.add(operation)
      plain.add(operation)
    },
    finish: keyed => (keyed ? byKey : plain).finish(),
  }
}

/**
 * A checker that runs once for each key. While every value may be a `[key, value]` tuple, the operations are kept
 * packed. When an operation shows that the values are no tuples, a single checker takes all kept operations, and from
 * then on each new operation.
 */
class KeyedCheck implements RunningCheck {
  readonly name: string
  readonly needsHistory = false
  private readonly checker: Checker
  private readonly context: CheckContext
  private readonly isCertain: boolean
  private keyed: KeyedHistory | undefined = new KeyedHistory()
  private plain: Attempt | undefined = undefined

  /** `isCertain`: the values are tuples, whatever they look like. */
  constructor(checker: Checker, context: CheckContext, isCertain: boolean) {
    this.name = checker.name
    this.checker = checker
    this.context = context
    this.isCertain = isCertain
  }

  canCheck(completion: Operation): boolean {
    return this.checker.canCheck?.(completion) ?? true
  }

  concerns(operation: Operation): boolean {
    return this.checker.concerns?.(operation) ?? this.canCheck(operation)
  }

  add(operation: Operation, keyed: boolean): void {
    if (!keyed && !this.isCertain) this.takeAll()
    if (this.plain === undefined) this.keyed!.add(operation)
    else this.plain.add(operation)
  }

  finish(independent: boolean): CheckResult {
    if (independent) return checkEachKey(this.checker, this.keyed!, this.context)
    this.takeAll()
    return this.plain!.finish()
  }

  private takeAll(): void {
    if (this.plain !== undefined) return
    this.plain = new Attempt(this.checker.begin!(this.context))
    for (const operation of this.keyed!.all()) this.plain.add(operation)
    this.keyed = undefined
  }
}

/**
 * Checks the operations under one assumption: that their values are plain, or that they are `[key, value]` tuples.
 * Keeps an error about an operation until `finish`, because the error counts only if the rest of the file is readable
 * and the assumption was right.
 */
class Attempt {
  private readonly check: HistoryCheck
  private error: TrialError | undefined = undefined

  constructor(check: HistoryCheck) {
    this.check = check
  }

  add(operation: Operation): void {
    if (this.error !== undefined) return
    try {
      this.check.add(operation)
    } catch (error) {
      if (!(error instanceof TrialError)) throw error
      this.error = error
    }
  }

  finish(): CheckResult {
    if (this.error !== undefined) throw this.error
    return this.check.finish()
  }
}
