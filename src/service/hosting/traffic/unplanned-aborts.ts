/**
 * Keeps a trial from blaming a service for aborted input that the user did not ask for. A fault may abort a transaction
 * of the input, but only the condition `abortedRecords` requires a service to skip such records. Without that
 * condition, the run proves nothing about a service that reads uncommitted records.
 */
import type { ClientContext } from '../../../../workloads/contract.ts'
import { EXCEEDED_LIMIT, type Outside, UNPLANNED_ABORT } from '../../../../workloads/outside.ts'
import { READ_COMMITTED } from '../../../kafka/wire/tap/fetched-records.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import { coded } from '../../../../checkers/verdict.ts'

export function noteUncommittedReads({ facts, outside }: ClientContext): Subscriber {
  if (!facts.usesTransactions || facts.conditions.abortedRecords !== undefined) return {}
  const abort = UNPLANNED_ABORT.of(outside)
  return { fetch: ({ request }) => void (abort.isVisible ||= request.isolationLevel !== READ_COMMITTED) }
}

export function doubtUnplannedAborts(outside: Outside): void {
  const { isPossible, isVisible } = UNPLANNED_ABORT.in(outside)
  if (isPossible && isVisible)
    EXCEEDED_LIMIT.set(
      outside,
      coded('condition-not-met', 'a transaction of the input has failed, and the service reads uncommitted records'),
    )
}
