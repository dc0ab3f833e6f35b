/**
 * The states of a transaction, and the states from which each can be reached (Kafka: TransactionState):
 *
 *     state              from                                           when
 *     Empty              Empty, CompleteCommit, CompleteAbort           InitProducerId
 *     Ongoing            Ongoing, Empty, CompleteCommit, CompleteAbort  a partition is added
 *     PrepareCommit      Ongoing                                        EndTxn
 *     PrepareAbort       Ongoing, PrepareEpochFence                     EndTxn, timeout, a newer producer instance
 *                        Empty, CompleteCommit, CompleteAbort           EndTxn of version 2 without any writes
 *     CompleteCommit     PrepareCommit                                  all markers are written
 *     CompleteAbort      PrepareAbort                                   all markers are written
 *     Dead               Empty, CompleteCommit, CompleteAbort           the id expires
 *     PrepareEpochFence  Ongoing                                        the producer is being fenced; only ever pending
 */
export type TransactionState =
  | 'Empty'
  | 'Ongoing'
  | 'PrepareCommit'
  | 'PrepareAbort'
  | 'CompleteCommit'
  | 'CompleteAbort'
  | 'Dead'
  | 'PrepareEpochFence'

/** The index is the state's number in the log (TransactionStatus). */
const STATES: readonly TransactionState[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
]

const FINISHED: readonly TransactionState[] = ['Empty', 'CompleteCommit', 'CompleteAbort']

const MAY_FOLLOW: Readonly<Record<TransactionState, readonly TransactionState[]>> = {
  Empty: FINISHED,
  Ongoing: ['Ongoing', ...FINISHED],
  PrepareCommit: ['Ongoing'],
  PrepareAbort: ['Ongoing', 'PrepareEpochFence', ...FINISHED],
  CompleteCommit: ['PrepareCommit'],
  CompleteAbort: ['PrepareAbort'],
  Dead: FINISHED,
  PrepareEpochFence: ['Ongoing'],
}

export function mayFollow(next: TransactionState, current: TransactionState): boolean {
  return MAY_FOLLOW[next].includes(current)
}

/** No transaction is open. The id can start a transaction, get a new epoch, or expire. */
export function isFinished(state: TransactionState): boolean {
  return FINISHED.includes(state)
}

/** The transaction is decided, and its markers are being written. */
export function isPrepared(state: TransactionState): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort'
}

export function stateNumber(state: TransactionState): number {
  return STATES.indexOf(state)
}

/** Returns undefined for an unknown number. */
export function stateOfNumber(number: number): TransactionState | undefined {
  return STATES[number]
}

export function isTransactionState(name: string): name is TransactionState {
  return (STATES as readonly string[]).includes(name)
}
