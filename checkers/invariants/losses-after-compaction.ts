/**
 * Finds the groups about which the replicas of the offsets topic may disagree although their logs have the same
 * batches.
 *
 * 1. A cleaner removes a record, because a later committed record has the same key.
 * 2. An unclean election loses the later record.
 * 3. The replica that was cleaned now has no value for the key, while the others still have the earlier one.
 *
 * Kafka never repairs this, because a follower only fetches from the end of its log (UnifiedLog#truncateTo).
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import type { ObservedStep } from './partition-shadow.ts'

type Removed = ObservationOf<'log-cleaned'>['removed']

export class LossesAfterCompaction {
  /** By partition. A follower may have copied a cleaned log, so it does not matter which replica has removed them. */
  private readonly removed = new Map<number, Removed>()
  private readonly losses: { readonly records: Removed; readonly step: ObservedStep }[] = []
  private readonly cluster: ClusterShadow

  constructor(cluster: ClusterShadow) {
    this.cluster = cluster
  }

  observe(event: ObservationOf<'log-cleaned' | 'log-truncate' | 'became-leader'>, node: string): void {
    const { topic, partition } = event
    if (topic !== '__consumer_offsets') return
    const removed = this.removed.get(partition) ?? []
    if (event.kind === 'log-cleaned') return void this.removed.set(partition, [...removed, ...event.removed])
    // A follower loses only what it had. A leader also loses what it has not fetched.
    const [from, to] =
      event.kind === 'log-truncate' ? [event.endOffset, event.previousEnd] : [event.logEndOffset, Infinity]
    const records = removed.filter(({ offset, newer }) => offset < from && from <= newer && newer < to)
    if (records.length === 0) return
    const text =
      `${node} continues ${partitionName(topic, partition)} at offset ${from}, so later records are lost. ` +
      'Compaction has already removed the earlier values of their keys from some replicas.'
    this.losses.push({ records, step: this.cluster.moment(text) })
  }

  /** The latest such loss of the current assignment of one of these members. No other record makes an owner. */
  ofAssignments(groupId: string, memberIds: readonly string[]): ObservedStep | undefined {
    const keys = memberIds.map(memberId => assignmentKey(groupId, memberId))
    return this.losses.findLast(({ records }) => records.some(({ key }) => keys.includes(key)))?.step
  }
}

/** The record type of ConsumerGroupCurrentMemberAssignmentKey. */
const CURRENT_ASSIGNMENT = 8

/** The key as the cleaner reports it, with one character for each byte. */
function assignmentKey(groupId: string, memberId: string): string {
  const int16 = (value: number): number[] => [value >> 8, value & 0xff]
  const strings = [groupId, memberId].map(id => new TextEncoder().encode(id))
  return String.fromCharCode(
    ...int16(CURRENT_ASSIGNMENT),
    ...strings.flatMap(bytes => [...int16(bytes.length), ...bytes]),
  )
}
