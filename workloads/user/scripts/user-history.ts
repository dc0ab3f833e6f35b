/** The history as a user's checks get it: each operation has the name of its client, and a closed set of fields. */
import type { History, Json, OperationType, Process } from '../../../src/history/operation.ts'
import type { UserCode } from '../../contract.ts'

// An interface would not be assignable to the operations of `checkHistory`, which may have further fields.
/** One line of a history, in Jepsen's shape: the invocation of an operation, or its completion. */
export type UserOperation = {
  readonly index: number
  /** Virtual microseconds (nanoseconds in imported Jepsen histories). */
  readonly time: number
  readonly process: Process
  readonly type: OperationType
  readonly f: string
  readonly value: Json
  /** A word in our histories; any data in Jepsen's. */
  readonly error?: Json
  /** The client's name in reports, such as `n1` or `ledger-1`. In a check, only operations of the nemesis lack it. */
  readonly client?: string
  /** The client's machine, such as `client-3`. */
  readonly node?: string
  /** True for the operations of the reader that reads all topics at the end of a trial. */
  readonly drain?: Json
  /** The broker from which that reader has read, if it has chosen one. */
  readonly replica?: Json
}

/** What clients saw, in order. */
export type UserHistory = readonly UserOperation[]

export const withClients = (history: History, hosts: UserCode['hosts']): History =>
  history.map(one => (one.node === undefined ? one : { ...one, client: hosts[one.node]?.label ?? one.node }))
