/**
 * Options that make the plans of a built-in workload cheaper to run. They are chosen for each workload by the defects
 * found per CPU second, which `npm run bench:detection` measures. They do not apply to users' workloads and services.
 */
import type { ServerConfig } from '../config/cluster.ts'
import { eventsOf, type Fault } from '../nemesis/fault.ts'

export interface Savings {
  /** Percentage of single-partition plans (swarm.ts). */
  readonly closeUps: number
  /** Whether the controller writes no-op metadata records less often in the plans that do not need them. */
  readonly hasFewEmptyRecords: boolean
  /** See `PlanTiming.endsWhenIdle`. Only for clients that do no work beyond the operations of the plan. */
  readonly endsWhenIdle: boolean
}

const NONE: Savings = { closeUps: 55, hasFewEmptyRecords: false, endsWhenIdle: false }
const BY_WORKLOAD = new Map<string, Savings>([
  ['produce-consume', { closeUps: 85, hasFewEmptyRecords: true, endsWhenIdle: true }],
])

export function savingsOf(workload: string): Savings {
  return BY_WORKLOAD.get(workload) ?? NONE
}

/** This is ten times Kafka's default, because every server must fetch, write and sync each no-op record. */
export const FEW_EMPTY_RECORDS = { metadataMaxIdleIntervalMs: 5_000 } satisfies Partial<ServerConfig>

/**
 * No-op records matter if voters can disagree about the end of the metadata log, if the log must grow to trigger
 * snapshots, or if a fault waits for an append to it.
 * @param added the settings that the plan's scenarios have added
 */
export function needsEmptyRecords(voters: number, added: Partial<ServerConfig>, faults: readonly Fault[]): boolean {
  return (
    voters > 1 ||
    added.metadataLogMaxRecordBytesBetweenSnapshots !== undefined ||
    faults.some(fault => eventsOf(fault).some(({ kind }) => kind === 'raft-append'))
  )
}
