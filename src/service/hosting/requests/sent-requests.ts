/**
 * Holds the HTTP requests that the caller, a client of the trial, has sent to a service, with their outcomes. The
 * verdict reads them after the trial.
 */
import { OutsideKey, type ReadonlyOutside } from '../../../../workloads/outside.ts'
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import type { Outcome } from './exchange.ts'

export const CALLER_HOST = 'client-caller'
/** The machine that sends new steps after the faults of a trial. */
export const RECOVERY_HOST = 'client-recovery'
/** The requests, by the id of their connection. */
export const SENT_REQUESTS = new OutsideKey('service-requests', () => new Map<number, SentRequest>())
/** The second attempts of requests, by the id of their connection. */
export const REPEATED_REQUESTS = new OutsideKey('service-repeated-requests', () => new Map<number, SentRequest>())

export interface StepOutcome {
  readonly route: string
  readonly isChecked: boolean
  readonly outcome: Outcome
}

/** How the requests of entities have ended, including those for which no instance listened. */
export const STEP_OUTCOMES = new OutsideKey<StepOutcome[]>('service-step-outcomes', () => [])

export const sentRequests = (outside: ReadonlyOutside): readonly SentRequest[] => [
  ...SENT_REQUESTS.in(outside).values(),
]
