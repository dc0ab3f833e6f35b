/**
 * Holds the HTTP requests that the caller, a client of the trial, has sent to a service, with their outcomes. The
 * verdict reads them after the trial.
 */
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import type { ServiceState } from '../service-state.ts'

export const CALLER_HOST = 'client-caller'
/** The machine that sends new steps after the faults of a trial. */
export const RECOVERY_HOST = 'client-recovery'

export const sentRequests = (runState: ServiceState): readonly SentRequest[] => [...runState.sentRequests.values()]
