/**
 * Detects histories that hold nothing for a checker to judge: no operation completed with ok, or the checker does not
 * know those that did. Such a history contradicts nothing, but the verdict must be `unknown`, not `valid`.
 */
import type { CheckResult } from '../contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { RunningCheck } from './running-check.ts'

/** Limit of operation names in the message. */
const MAX_NAMED = 6

export class JudgedAnswers {
  private answered = false
  /**
   * Checkers that have found nothing to judge so far. `functions`: names of the operations that have completed with ok,
   * at most `MAX_NAMED`.
   */
  private readonly idle: Set<RunningCheck>
  private readonly functions = new Set<string>()

  constructor(checks: readonly RunningCheck[]) {
    this.idle = new Set(checks)
  }

  add(operation: Operation): void {
    if (this.idle.size === 0 || operation.type !== 'ok' || operation.process === 'nemesis') return
    this.answered = true
    if (this.functions.size < MAX_NAMED) this.functions.add(operation.f)
    for (const check of this.idle) if (check.judges(operation)) this.idle.delete(check)
  }

  /** Returns the result of a checker, but `unknown` instead of `valid` when the checker had nothing to judge. */
  resultOf(check: RunningCheck, result: CheckResult): CheckResult {
    if (result.verdict !== 'valid' || !this.idle.has(check)) return result
    const reason = this.answered
      ? `Nothing was checked: ${check.name} knows none of the completed operations ` +
        `(${[...this.functions].join(', ')}). Select a checker or model that does: --checkers, --model.`
      : 'Nothing was checked: no operation completed with ok.'
    return { ...result, verdict: 'unknown', reason }
  }
}
