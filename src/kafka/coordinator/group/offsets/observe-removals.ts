/** Tells observers which committed offsets a coordinator has removed, and why. */
import type { Env } from '../../../../simulator/api/env.ts'
import type { ObservationOf } from '../../../../simulator/api/observation.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'

type Removal = ObservationOf<'offsets-removed'>

/** By the name of the operation that wrote the tombstones. Of all timers, only the one for expired offsets does. */
const REASONS: Readonly<Record<string, Removal['reason']>> = {
  timer: 'expired',
  'delete-groups': 'group-deleted',
  'forget-topics': 'topic-deleted',
  'delete-offsets': 'requested',
}

export function observeRemovals(env: Env, operation: string, records: readonly CoordinatorRecord[]): void {
  const reason = REASONS[operation]
  if (reason === undefined) return
  const removed = new Map<string, Removal['partitions'][number][]>()
  for (const record of records) {
    if (record.type !== 'OffsetCommit' || record.value !== null) continue
    const { group, topic, partition } = record.key
    const partitions = removed.get(group)
    if (partitions === undefined) removed.set(group, [{ topic, partition }])
    else partitions.push({ topic, partition })
  }
  for (const [groupId, partitions] of removed) env.observe({ kind: 'offsets-removed', groupId, reason, partitions })
}
