/**
 * The workloads that ship with Kafka Trial. Add new workloads at the end: the order decides what a seed draws.
 *
 * A line in `WORKLOADS` changes what the seeds of a plain `trial run` generate, and one in `OPTIONAL_WORKLOADS` does
 * not. draft-parts.ts has the usual parts of a workload. If its operations are not in src/config/workload.ts, it
 * generates `run` operations, and carries them out in its own `client`.
 */
import { bank } from './bank.ts'
import { compactedTable } from './compacted-table.ts'
import type { Workload } from './contract.ts'
import { idempotent } from './idempotent.ts'
import { copyExactlyOnce, copyIdempotent, outboxWorkloads, rebalance } from './pipeline-workload.ts'
import { offsets } from './offsets.ts'
import { probe } from './probe/probe.ts'
import { produceConsume } from './produce-consume.ts'
import { registerLocalReads, registerLogReads } from './register.ts'
import { served } from './served.ts'
import { shareQueue } from './share-queue.ts'
import { transactions } from './transactions.ts'
import { userActions } from './user-actions.ts'
import type { BuiltInWorkload } from './kinds.ts'

/** A plain `trial run` runs these in turn. */
export const WORKLOADS: readonly BuiltInWorkload[] = [
  produceConsume,
  userActions,
  transactions,
  compactedTable,
  bank,
  copyExactlyOnce,
  copyIdempotent,
  ...outboxWorkloads,
  rebalance,
  offsets,
  shareQueue,
  idempotent,
]

/** These run only when they are named. */
export const OPTIONAL_WORKLOADS: readonly BuiltInWorkload[] = [registerLogReads, registerLocalReads]

/** All workloads that a user can name. */
export const BUILT_IN_WORKLOADS: readonly BuiltInWorkload[] = [...WORKLOADS, ...OPTIONAL_WORKLOADS]

/** These generate no plans, so only their stored runs can be repeated. */
export const REPLAYED_WORKLOADS: readonly BuiltInWorkload[] = [served, probe]

export function findWorkload(name: string): BuiltInWorkload | undefined {
  return BUILT_IN_WORKLOADS.find(workload => workload.name === name)
}

/** Does the workload belong to this package? */
export function isShipped(workload: Workload): boolean {
  return (
    workload.kind === 'built-in' && (REPLAYED_WORKLOADS.includes(workload) || BUILT_IN_WORKLOADS.includes(workload))
  )
}
