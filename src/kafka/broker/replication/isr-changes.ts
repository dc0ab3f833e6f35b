/**
 * Changes of the ISR by the partition's leader: proposes them to the controller with AlterPartition and applies the
 * responses (Kafka: Partition#maybeExpandIsr, #maybeShrinkIsr, #submitAlterPartition). For the states, see
 * isr-state.ts.
 */
import { invariant } from '../../../base/assert.ts'
import type { Task } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { IsrChange, IsrChangeReply } from './alter-partition-sender.ts'
import { maybeIncrementHighWatermark } from './high-watermark.ts'
import { canAddReplicaToIsr, isFetchBeforeRegistration, isFollowerInSync, outOfSyncReplicas } from './isr-membership.ts'
import { committedIsr, pendingIsr } from './isr-state.ts'
import type { IsrMember, PendingIsr } from './isr-state.ts'
import type { Partition } from './partition.ts'
import type { RemoteReplica } from './remote-replica.ts'

/** Proposes to add a follower for which `needsExpandIsr` is true. */
export function* expandIsr(partition: Partition, follower: RemoteReplica): Task<void> {
  const { env } = partition.host
  yield* env.pause('isr-expand')
  if (!mustStillExpandIsr(partition, follower)) return
  observeDeletedRecords(partition, follower)
  const proposal = propose(partition, 'expand', [...partition.isrState.isr, follower.brokerId])
  observeMissingBrokerEpoch(partition, follower)
  yield* env.pause('isr-submit')
  submit(partition, proposal)
}

/**
 * Checks the conditions of `needsExpandIsr` again: during the pause, the follower may have restarted with an empty log
 * (KAFKA-15221).
 */
function mustStillExpandIsr(partition: Partition, follower: RemoteReplica): boolean {
  if (!canAddReplicaToIsr(partition, follower)) return false
  if (partition.host.env.defects.has('KAFKA-15221')) return true
  return isFollowerInSync(partition, follower)
}

/** Reports a follower that is proposed for the ISR and still has records which the leader has deleted. */
function observeDeletedRecords(partition: Partition, { brokerId, state: { logStartOffset } }: RemoteReplica): void {
  const leaderStart = partition.log.logStartOffset
  if (logStartOffset >= leaderStart) return
  partition.host.env.observe({
    kind: 'joins-with-deleted-records',
    ...partition.names(),
    brokerId,
    logStartOffset,
    leaderStart,
  })
}

/** Reports a follower that is proposed for the ISR in a way that lets the controller accept a later incarnation. */
function observeMissingBrokerEpoch(partition: Partition, { brokerId, state }: RemoteReplica): void {
  const { env } = partition.host
  if (!isFetchBeforeRegistration(env.defects, state.brokerEpoch)) return
  env.observe({ kind: 'joins-without-broker-epoch', ...partition.names(), brokerId, offset: state.logEndOffset })
}

/** Proposes to remove ISR members that have not caught up for `replica.lag.time.max.ms`. */
export function* maybeShrinkIsr(partition: Partition): Task<void> {
  if (outOfSyncReplicas(partition).length === 0) return
  const { env } = partition.host
  yield* env.pause('isr-shrink')
  const outOfSync = outOfSyncReplicas(partition)
  if (outOfSync.length === 0) return
  const remaining = partition.isrState.isr.filter(id => !outOfSync.includes(id))
  const proposal = propose(partition, 'shrink', remaining)
  yield* env.pause('isr-submit')
  submit(partition, proposal)
}

function propose(partition: Partition, change: 'expand' | 'shrink', isr: readonly number[]): PendingIsr {
  const { env } = partition.host
  const committed = partition.isrState
  invariant(committed.kind === 'committed', 'one ISR change at a time')
  const members = isr.map(id => memberOf(partition, id))
  const proposal = pendingIsr(env.defects, change, committed, members, partition)
  partition.isrState = proposal
  env.observe({
    kind: 'isr-proposed',
    ...partition.names(),
    leaderEpoch: partition.leaderEpoch,
    isr,
    committed: committed.isr,
    change,
  })
  return proposal
}

function memberOf(partition: Partition, brokerId: number): IsrMember {
  const { host } = partition
  const brokerEpoch =
    brokerId === host.brokerId ? host.brokerEpoch() : partition.remoteReplica(brokerId)?.state.brokerEpoch
  return { brokerId, brokerEpoch: brokerEpoch ?? -1 }
}

function submit(partition: Partition, proposal: PendingIsr): void {
  const { leaderEpoch, partitionEpoch, proposed } = proposal
  const change: IsrChange = {
    topicId: partition.topicId,
    partition: partition.partition,
    leaderEpoch,
    partitionEpoch,
    isr: proposed,
  }
  partition.host.submitIsrChange(change, reply => {
    // Newer metadata may have replaced the proposal; the response then no longer matters.
    if (partition.isrState !== proposal) return
    if (reply.ok) handleUpdate(partition, reply.partition)
    else handleError(partition, proposal, reply.errorCode)
  })
}

/**
 * The controller has accepted the change (Partition#handleAlterPartitionUpdate). A response of another leader epoch, or
 * older than this broker's metadata, has no effect.
 */
function handleUpdate(partition: Partition, accepted: Extract<IsrChangeReply, { ok: true }>['partition']): void {
  const { env } = partition.host
  if (accepted.leaderEpoch !== partition.leaderEpoch || accepted.partitionEpoch < partition.partitionEpoch) return
  // The response is newer than this broker's metadata, which may therefore lack the min.insync.replicas that the
  // controller has used. `--fix min-isr-applied-late` corrects this: the leader then waits for the metadata.
  if (accepted.partitionEpoch > partition.partitionEpoch && env.fixes.has('min-isr-applied-late')) return
  partition.isrState = committedIsr(accepted.isr)
  partition.partitionEpoch = accepted.partitionEpoch
  observeCommittedIsr(partition)
  if (partition.isLeader && maybeIncrementHighWatermark(partition, env.wallClock())) partition.completeDelayedRequests()
}

/** The controller has rejected the change, or its result is unknown (Partition#handleAlterPartitionError). */
function handleError(partition: Partition, proposal: PendingIsr, errorCode: number): void {
  const { env } = partition.host
  switch (errorCode) {
    // The change was certainly not applied, and the partition epoch is still valid: return to the last committed ISR.
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
    case ErrorCode.INELIGIBLE_REPLICA:
      env.observe({ kind: 'mark', name: 'isr-change-rolled-back' })
      partition.isrState = proposal.lastCommitted
      observeCommittedIsr(partition)
      return
    // The controller may or may not have applied the change. Stay pending, with the larger ISR, until metadata arrives.
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.UNKNOWN_TOPIC_ID:
    case ErrorCode.FENCED_LEADER_EPOCH:
    case ErrorCode.INVALID_UPDATE_VERSION:
    case ErrorCode.INVALID_REQUEST:
    case ErrorCode.NEW_LEADER_ELECTED:
      env.observe({ kind: 'mark', name: 'isr-change-awaits-metadata' })
      return
    // Any other error is unexpected or temporary: send the same proposal again.
    default:
      submit(partition, proposal)
  }
}

export function observeCommittedIsr(partition: Partition): void {
  const { isr, maximalIsr } = partition.isrState
  partition.host.env.observe({
    kind: 'isr-committed',
    ...partition.names(),
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    isr,
    maximalIsr,
  })
}
