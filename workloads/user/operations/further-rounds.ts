/**
 * Decides whether the clients of a generator go on after their final operations, because the trial would be unknown
 * otherwise. A further round has new generated operations, and then the final ones again. It never precedes the first
 * final operations, because a further write could hide a lost one from them.
 */
import { concernOf } from '../../../checkers/compose.ts'
import type { Checker } from '../../../checkers/contract.ts'
import { LINEARIZABLE } from '../../../checkers/linearizability/linearizability-checker.ts'
import { CheckedOperations } from '../../../checkers/recorded/checked-operations.ts'
import type { History, Operation } from '../../../src/history/operation.ts'
import { hasCheck, operationCheckers, type WorkloadChecker } from '../scripts/history-checkers.ts'
import { withClients } from '../scripts/user-history.ts'
import type { UserState } from '../user-state.ts'

/** The pause before each round, as a share of the time for recovery. A client may refuse operations for that long. */
const PAUSES = [0, 0.05, 0.2, 0.75]

/** Call this whenever a client has made its final operations, before any other code can see that all are done. */
export function startRoundIfNeeded(checkers: readonly WorkloadChecker[], runState: UserState): void {
  const { progress } = runState
  const { clients, history, rounds, unanswered } = progress
  const pause = PAUSES[rounds]
  if (history === undefined || pause === undefined || clients.some(({ phase }) => phase !== 'done')) return
  // These clients have had their time already.
  if (clients.every(client => client.isUnrecovered || client.failedFinal !== undefined)) return
  // A function may have thrown on purpose, as a dequeue from an empty queue does, and work after other operations.
  if (unanswered.size > 0 ? rounds === 0 : hasCheckedNothing(checkers, history(), runState))
    progress.startRound(Math.round(pause * progress.allowedUs))
}

/** Whether some checker could not fail on this history. The checkers themselves run only once, after the trial. */
function hasCheckedNothing(checkers: readonly WorkloadChecker[], history: History, runState: UserState): boolean {
  const recorded = runState.recordedInvocations
  return operationCheckers(checkers).some(checker => {
    const model = hasCheck(checker) ? (checker as Partial<Checker>).builtInModel?.name : checker.model
    // The name of a user's checker says nothing about its reads and writes.
    const name = hasCheck(checker) ? (model === undefined ? '' : LINEARIZABLE) : checker.name
    const scope = { name, canCheck: () => true, concerns: () => true }
    const concerns = (one: Operation): boolean => recorded.has(one.index) && (checker.concerns?.(one) ?? true)
    try {
      const checked = new CheckedOperations([scope], model)
      for (const operation of withClients(history, runState.hosts).filter(concernOf({ concerns })))
        checked.add(operation)
      return checked.whyUnchecked(scope, false)?.reasonCode === 'nothing-checked'
    } catch {
      // The check after the trial reports an error of the user's `concerns`. Here it would count as one of a client.
      return false
    }
  })
}
