/** Requests and states that establish the preconditions of known issues of coordinators. */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { PRODUCER, Recorded } from './recorded-mechanisms.ts'

type Request = ObservationOf<'coordinator-request'>

export function seeing(events: readonly Observation[], recorded = new Recorded()): Recorded {
  return events.reduce((all, event) => all.see(event), recorded)
}

export function request(
  action: Request['action'],
  subject: string,
  sendOrder: number,
  o: Partial<Request> = {},
): Request {
  return { kind: 'coordinator-request', action, subject, sender: 'a', epoch: -1, sendOrder, ...o }
}

/** A broker reads the request with `sendOrder` 1 after that with 2. */
export function overtaken(action: Request['action'], subject: string, o: Partial<Request> = {}): readonly Request[] {
  return [request(action, subject, 2, o), request(action, subject, 1, o)]
}

export function transactionState(
  transactionalId: string,
  state: string,
  producerEpoch = 0,
): ObservationOf<'transaction-state'> {
  const record = { coordinatorEpoch: 0, offset: 1, isReplicated: true, nextProducerId: -1, clientVersion: 0 }
  return {
    kind: 'transaction-state',
    transactionalId,
    state,
    producerId: PRODUCER,
    producerEpoch,
    partitions: [],
    ...record,
  }
}

export function groupState(to: string, o: Partial<ObservationOf<'group-state'>> = {}): Observation {
  return {
    kind: 'group-state',
    groupId: 'billing',
    from: 'Stable',
    to,
    epoch: 1,
    members: 1,
    partition: 1,
    coordinatorEpoch: 0,
    ...o,
  }
}

export function fault(kind: string): Observation {
  return { kind: 'fault', phase: 'start', id: 0, fault: kind, text: '' }
}

/** The coordinator of group `billing` accepts an overtaken commit of member `a`. */
export const LATE_COMMIT: readonly Observation[] = [
  ...overtaken('commit', 'billing', { epoch: 1 }),
  { kind: 'late-commit-taken', groupId: 'billing', committer: 'a', sendOrder: 1 },
]

export function lateAdd(transactionalId: string): readonly Observation[] {
  return [
    transactionState(transactionalId, 'CompleteCommit'),
    ...overtaken('add', transactionalId, { epoch: 0 }),
    { kind: 'late-add-taken', transactionalId, sendOrder: 1 },
  ]
}
