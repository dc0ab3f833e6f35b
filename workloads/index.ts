/** The workloads that ship with Kafka Trial. Add new workloads at the end: the order decides what a seed draws. */
import { bank } from './bank.ts'
import { compactedTable } from './compacted-table.ts'
import type { Workload } from './contract.ts'
import { idempotent } from './idempotent.ts'
import { copyExactlyOnce, copyIdempotent, outboxWorkloads, rebalance } from './pipeline-workload.ts'
import { offsets } from './offsets.ts'
import { probe } from './probe/probe.ts'
import { produceConsume } from './produce-consume.ts'
import { served } from './served.ts'
import { shareQueue } from './share-queue.ts'
import { transactions } from './transactions.ts'
import { userActions } from './user-actions.ts'

export const WORKLOADS: readonly Workload[] = [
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

/** These generate no plans, so only their stored runs can be repeated. */
export const REPLAYED_WORKLOADS: readonly Workload[] = [served, probe]

export function findWorkload(name: string): Workload | undefined {
  return WORKLOADS.find(workload => workload.name === name)
}

/** Does the workload belong to this package? */
export function isShipped(workload: Workload): boolean {
  return REPLAYED_WORKLOADS.includes(workload) || WORKLOADS.includes(workload)
}
