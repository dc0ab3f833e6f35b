/** Declares what the clients of the built-in workloads share while a run lasts. */
import type { ClientContext } from './contract.ts'
import { RunState } from './run-state.ts'
import type { Json } from '../src/history/operation.ts'
import type { SqlDatabase } from './clients/databases/sql-database.ts'

export type BuiltInContext = ClientContext<BuiltInState>

export class BuiltInState extends RunState {
  /** The records that the instances of a pipeline have processed, in order and with repetitions. */
  readonly delivered: Json[] = []
  /** Ids of outputs are unique in a trial, and beyond the ids of other operations. */
  lastOutputId = 1_000_000_000
  /** How often any instance has changed its subscription. */
  subscriptionChanges = 0
  /** The database of a pipeline that writes to one. Read it with `outboxOf`. */
  outbox: SqlDatabase | undefined

  /** The records that the workers of a share group have got so far. */
  readonly deliveredShares = new Set<string>()
  /** Partitions with a confirmed acknowledgement: the share coordinator has stored their start offset with it. */
  readonly begunPartitions = new Set<string>()

  /** Each group of the probe that has committed, with its partition of the offsets topic. */
  readonly probedGroups = new Map<string, string>()
}
