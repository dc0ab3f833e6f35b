/**
 * Detects histories that hold nothing for a checker to check: no operation completed with ok, or the checker does not
 * know those that did, or no read could have contradicted a write. Such a history contradicts nothing, but the verdict
 * must be `unknown`, not `valid`.
 */
import type { CheckResult } from '../contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import { LINEARIZABLE } from '../linearizability/linearizability-checker.ts'
import { OPERATION_ROLES } from './operation-roles.ts'
import { ReadsAndWrites } from './reads-and-writes.ts'
import type { CheckScope } from './running-check.ts'
import { UnknownOperations } from './unknown-operations.ts'
import { coded, type UnknownReason, withReason } from '../verdict.ts'

/** Limit of operation names in the message. */
const MAX_NAMED = 6

export class CheckedOperations {
  private answered = false
  /**
   * Checkers that have found nothing to check so far. `functions`: names of the operations that have completed with ok,
   * at most `MAX_NAMED`.
   */
  private readonly idle: Set<CheckScope>
  private readonly functions = new Set<string>()
  private readonly accesses = new Map<CheckScope, ReadsAndWrites>()
  private readonly unknown: UnknownOperations
  /** Idle checkers that know one of the operations that have completed with ok. */
  private readonly knowing = new Set<CheckScope>()

  /** @param model the model of the checker `linearizable` */
  constructor(checks: readonly CheckScope[], model: string | undefined) {
    this.idle = new Set(checks)
    const rolesOf = new Map(
      checks.map(check => [check, OPERATION_ROLES[check.name === LINEARIZABLE ? model! : check.name] ?? undefined]),
    )
    for (const [check, roles] of rolesOf) if (roles) this.accesses.set(check, new ReadsAndWrites(roles))
    this.unknown = new UnknownOperations(rolesOf)
  }

  get notes(): readonly string[] {
    return this.unknown.notes
  }

  add(operation: Operation): void {
    this.unknown.add(operation)
    for (const accesses of this.accesses.values()) accesses.add(operation)
    if (this.idle.size === 0 || operation.type !== 'ok' || operation.process === 'nemesis') return
    this.answered = true
    if (this.functions.size < MAX_NAMED) this.functions.add(operation.f)
    for (const check of this.idle) {
      if (check.canCheck(operation)) this.idle.delete(check)
      else if (this.unknown.knows(check, operation)) this.knowing.add(check)
    }
  }

  /** Returns the result of a checker, but `unknown` instead of `valid` when the checker had nothing to check. */
  resultOf(check: CheckScope, result: CheckResult, independent: boolean): CheckResult {
    if (result.verdict !== 'valid') return result
    return withReason(result, this.whyUnchecked(check, independent))
  }

  /** `open`: the invocations that a file does not complete. One that the checker ignores cannot change its verdict. */
  whyUnfinished(check: CheckScope, open: readonly Operation[]): UnknownReason | undefined {
    const first = open.find(invocation => this.unknown.knows(check, invocation))
    return coded(
      'incomplete-history',
      first &&
        `The file ends before process ${first.process} completes its ${first.f} (index ${first.index}), so its end ` +
          'may be missing. If the client got no response, complete the operation with info.',
    )
  }

  /** Undefined if the checker could have failed. */
  whyUnchecked(check: CheckScope, independent: boolean): UnknownReason | undefined {
    const untested = this.accesses.get(check)?.whyUntested(independent)
    return (
      coded('malformed-history', this.unknown.whyMissed(check)) ??
      coded('nothing-checked', this.idle.has(check) ? this.whyIdle(check, untested) : untested)
    )
  }

  private whyIdle(check: CheckScope, untested: string | undefined): string {
    if (this.knowing.has(check))
      return (
        untested ??
        `Nothing was checked: the completed operations (${[...this.functions].join(', ')}) hold no data for ` +
          `${check.name}, such as an acknowledged write or a record that was read.`
      )
    return this.answered
      ? `Nothing was checked: ${check.name} knows none of the completed operations ` +
          `(${[...this.functions].join(', ')}). Select a checker or model that does: --checkers, --model.`
      : 'Nothing was checked: no operation completed with ok.'
  }
}
