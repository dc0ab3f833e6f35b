/** Runs one of a workload's checkers on a changed history, with which a report tests a suspected cause. */
import type { CheckResult } from '../../../checkers/contract.ts'
import { concernOf } from '../../../checkers/compose.ts'
import type { History } from '../../../src/history/operation.ts'
import type { UserCode } from '../../contract.ts'
import { REMOTE_CHECKERS } from '../remote.ts'
import {
  type HistoryChecker,
  type NamedChecker,
  needsEvents,
  operationCheckers,
  type WorkloadChecker,
} from './history-checkers.ts'
import { runChecker, withEvents } from './run-checkers.ts'
import { withClients } from './user-history.ts'

/** The function returns undefined if the checker cannot decide, throws, or is asynchronous. */
export const recheckWith =
  (entries: readonly WorkloadChecker[] | undefined, hosts: UserCode['hosts'] = {}): NonNullable<UserCode['recheck']> =>
  (name, history) => {
    const [checker, other] = operationCheckers(entries).filter(one => one.name === name)
    if (checker === undefined || other !== undefined) return undefined
    try {
      const concerned = withClients(history, hosts).filter(
        concernOf({ concerns: one => checker.concerns?.(one) ?? true }),
      )
      const operations = concerned.filter(({ process }) => process !== 'nemesis')
      const shown = needsEvents(checker) ? withEvents(operations, history, {}) : operations
      const remote = REMOTE_CHECKERS.get(checker)
      return remote === undefined ? findingsOnRecheck(checker, structuredClone(shown)) : remote.recheck(shown)
    } catch {
      // The corrected history may break an assumption of a user's checker. Then the cause remains untested.
      return undefined
    }
  }

export function findingsOnRecheck(
  checker: NamedChecker | HistoryChecker,
  operations: History,
): CheckResult['findings'] | undefined {
  const outcome = runChecker(checker, operations, checker.name)
  if (outcome instanceof Promise) return void outcome.catch(() => {})
  if (typeof outcome !== 'object' || outcome === null) return undefined
  if (Symbol.iterator in outcome) return [...(outcome as CheckResult['findings'])]
  const { verdict, findings } = outcome as CheckResult
  return verdict === 'unknown' ? undefined : findings.filter(({ status }) => status === 'bad')
}

export const withRecheck = (
  code: UserCode,
  { checkers }: { readonly checkers?: readonly WorkloadChecker[] | undefined },
): UserCode => ({
  ...code,
  recheck: recheckWith(checkers, code.hosts),
})
