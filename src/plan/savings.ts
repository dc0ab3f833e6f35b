/**
 * Where the plans of a workload save processor time. This is decided for each workload, by the detections per processor
 * second that `npm run detect` measures. Workloads and services of users save nothing.
 */
import type { ServerConfig } from '../config/cluster.ts'
import { eventsOf, type Fault } from '../nemesis/fault.ts'

export interface Savings {
  /** Percentage of single-partition plans (swarm.ts). */
  readonly closeUps: number
  /** The controller writes its empty record less often in plans that do not need it. */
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

/** Ten times Kafka's default. Every server writes, syncs and fetches each empty record. */
export const FEW_EMPTY_RECORDS = { metadataMaxIdleIntervalMs: 5_000 } satisfies Partial<ServerConfig>

/**
 * Empty records matter where voters can disagree about the end of the metadata log, where the log must grow for
 * snapshots, and where a fault waits for an append to it. `added`: the settings of the plan's scenarios.
 */
export function needsEmptyRecords(voters: number, added: Partial<ServerConfig>, faults: readonly Fault[]): boolean {
  return (
    voters > 1 ||
    added.metadataLogMaxRecordBytesBetweenSnapshots !== undefined ||
    faults.some(fault => eventsOf(fault).some(({ kind }) => kind === 'raft-append'))
  )
}
