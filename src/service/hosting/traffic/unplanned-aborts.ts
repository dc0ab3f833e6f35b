/**
 * Keeps a trial from blaming a service for aborted input that the user did not ask for. A fault may abort a transaction
 * of the input, but only the condition `abortedRecords` requires a service to skip such records. Without that
 * condition, the run proves nothing about a service that reads uncommitted records.
 */
import { READ_COMMITTED } from '../../../kafka/wire/tap/fetched-records.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import { coded } from '../../../../checkers/verdict.ts'
import type { HostContext, ServiceState } from '../service-state.ts'

export function noteUncommittedReads({ facts, runState }: HostContext): Subscriber {
  if (!facts.usesTransactions || facts.conditions.abortedRecords !== undefined) return {}
  const abort = runState.unplannedAbort
  return { fetch: ({ request }) => void (abort.isVisible ||= request.isolationLevel !== READ_COMMITTED) }
}

export function doubtUnplannedAborts(runState: ServiceState): void {
  const { isPossible, isVisible } = runState.unplannedAbort
  if (isPossible && isVisible)
    runState.exceededLimit = coded(
      'condition-not-met',
      'a transaction of the input has failed, and the service reads uncommitted records',
    )
}
