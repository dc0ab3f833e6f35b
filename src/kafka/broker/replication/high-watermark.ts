/**
 * Advances the high watermark of a partition on its leader (Partition#maybeIncrementLeaderHW): up to the smallest end
 * offset in the maximal ISR and of the followers that may join it next, and only while the ISR has min.insync.replicas
 * members (KIP-966). While a change of the ISR is pending, the maximal ISR is the larger of the old and the new ISR.
 */
import { invariant } from '../../../base/assert.ts'
import type { Millis } from '../../../base/time.ts'
import { isReplicaIsrEligible } from './isr-membership.ts'
import type { Partition } from './partition.ts'
import { isCaughtUp } from './remote-replica.ts'

/**
 * Returns true when the high watermark advanced. The caller must then check the parked requests, which may wait for
 * this.
 */
export function maybeIncrementHighWatermark(partition: Partition, now: Millis): boolean {
  const {
    log,
    host: { env },
  } = partition
  const previous = log.highWatermark
  if (log.logEndOffset <= previous) return false
  if (partition.isUnderMinIsr()) {
    env.observe({ kind: 'mark', name: 'strict-min-isr-held' })
    return false
  }
  const candidate = replicatedEnd(partition, now)
  if (candidate <= previous) return false
  const brokerId = unassignedMember(partition)
  if (brokerId !== undefined) env.observe({ kind: 'removed-isr-member-passed', ...partition.names(), brokerId })
  const offset = log.updateHighWatermark(candidate)
  invariant(offset === candidate, 'a leader moves its high watermark within its own log')
  const { topicId, topic, partition: index, leaderEpoch } = partition
  env.observe({
    kind: 'high-watermark',
    topicId,
    topic,
    partition: index,
    leaderEpoch,
    offset,
    previous,
    asLeader: true,
    maximalIsr: partition.isrState.maximalIsr,
  })
  return true
}

/**
 * Called for a fetch with which the follower has not advanced. Known issue watermark-waits-for-write: after
 * min.insync.replicas is lowered, or a follower outside the ISR stops counting (see `replicatedEnd`), the high
 * watermark could advance, but Kafka checks this only when records are appended, a follower advances or the ISR
 * changes. With `--fix watermark-waits-for-write`, which corrects this, the high watermark advances here; otherwise it
 * is only reported as left behind.
 */
export function catchUpHighWatermark(partition: Partition, now: Millis): void {
  const {
    log,
    host: { env },
  } = partition
  const { highWatermark: offset } = log
  if (
    !partition.isLeader ||
    offset >= log.logEndOffset ||
    partition.isUnderMinIsr() ||
    replicatedEnd(partition, now) <= offset
  )
    return
  if (!env.fixes.has('watermark-waits-for-write'))
    env.observe({ kind: 'watermark-left-behind', ...partition.names(), offset })
  else if (maybeIncrementHighWatermark(partition, now)) partition.completeDelayedRequests()
}

/**
 * The smallest end offset of the leader, the maximal ISR, and the eligible followers that have caught up but are not in
 * the ISR yet. If these followers did not count, the high watermark could stay ahead of them while the leader keeps
 * appending, and they could never join the ISR.
 */
function replicatedEnd(partition: Partition, now: Millis): number {
  const {
    log: { logEndOffset },
    isrState: { maximalIsr },
    host: { server, env },
  } = partition
  if (unassignedMember(partition) !== undefined && env.fixes.has('removed-replica-stays-in-isr')) return 0
  let end = logEndOffset
  for (const follower of partition.remoteReplicas) {
    const { state, brokerId } = follower
    if (state.logEndOffset >= end) continue
    if (
      maximalIsr.includes(brokerId) ||
      (isCaughtUp(state, logEndOffset, now, server.replicaLagTimeMaxMs) && isReplicaIsrEligible(partition, follower))
    )
      end = state.logEndOffset
  }
  return end
}

/**
 * Known issue removed-replica-stays-in-isr: a member of the ISR that is no replica any more. Kafka waits only for
 * replicas. With the fix, the leader commits nothing until the controller has removed the member.
 */
function unassignedMember(partition: Partition): number | undefined {
  for (const id of partition.isrState.maximalIsr)
    if (id !== partition.host.brokerId && partition.remoteReplica(id) === undefined) return id
  return undefined
}
