/**
 * The conditions under which a follower may join the ISR or must leave it, as seen by the partition's leader (Kafka:
 * Partition#needsExpandIsr, #needsShrinkIsr). No I/O.
 */
import type { Defects } from '../../../catalogue/defects.ts'
import { mayJoinIsr } from '../../metadata/broker-registration.ts'
import type { Partition } from './partition.ts'
import { isCaughtUp } from './remote-replica.ts'
import type { RemoteReplica } from './remote-replica.ts'

export function needsExpandIsr(partition: Partition, follower: RemoteReplica): boolean {
  return canAddReplicaToIsr(partition, follower) && isFollowerInSync(partition, follower)
}

/**
 * True if this broker is the leader, no other ISR change is pending, and the follower is an eligible replica outside
 * the ISR.
 */
export function canAddReplicaToIsr(partition: Partition, follower: RemoteReplica): boolean {
  const { isrState } = partition
  if (isrState.kind !== 'committed' || !partition.isLeader || isrState.isr.includes(follower.brokerId)) return false
  return partition.remoteReplica(follower.brokerId) !== undefined && isReplicaIsrEligible(partition, follower)
}

/**
 * True if the follower is unfenced, not shutting down, and still the incarnation that fetched (KIP-841, KIP-903). A
 * fetch without a broker epoch (-1) cannot be checked, and counts as a fetch of the current incarnation. So
 * does every fetch if the metadata has no broker epochs, as UpdateMetadata.
 */
export function isReplicaIsrEligible({ host }: Partition, follower: RemoteReplica): boolean {
  const broker = host.image.brokers.get(follower.brokerId)
  if (broker === undefined || !mayJoinIsr(host.env.defects, broker)) return false
  const { brokerEpoch } = follower.state
  return brokerEpoch === -1 || broker.brokerEpoch === -1 || brokerEpoch === broker.brokerEpoch
}

/**
 * True if the follower built its fetch before it had the response to its registration (known issue
 * fetch-without-broker-epoch). With the defect KIP-903 no fetch has an epoch, which this behaviour must not explain.
 */
export function isFetchBeforeRegistration(defects: Defects, brokerEpoch: number | undefined): boolean {
  return brokerEpoch === -1 && !defects.has('KIP-903')
}

/**
 * True if the follower has all records that may be committed. With `--fix deleted-records-return`, it must also have
 * deleted all records that the leader has deleted; otherwise they would return when the follower becomes leader.
 */
export function isFollowerInSync(partition: Partition, follower: RemoteReplica): boolean {
  const {
    log,
    host: { env },
  } = partition
  const { logEndOffset, logStartOffset } = follower.state
  if (logEndOffset < log.highWatermark) return false
  if (logStartOffset < log.logStartOffset && env.fixes.has('deleted-records-return')) return false
  if (hasReachedEpochStart(partition, logEndOffset)) return true
  env.observe({ kind: 'mark', name: 'isr-expand-refused-below-leso' })
  return false
}

/**
 * Reaching the high watermark is not enough. The high watermark of a new leader usually lags behind, and the records
 * between it and the start of the epoch may have been committed by the previous leader (KAFKA-7128).
 */
function hasReachedEpochStart({ host, leaderEpochStartOffset }: Partition, logEndOffset: number): boolean {
  if (host.env.defects.has('KAFKA-7128')) return true
  return logEndOffset >= leaderEpochStartOffset!
}

/**
 * ISR members that have not caught up for `replica.lag.time.max.ms`. None while an ISR change is pending, because the
 * leader proposes one change at a time.
 */
export function outOfSyncReplicas(partition: Partition): number[] {
  const { isrState, host, log } = partition
  if (isrState.kind !== 'committed' || !partition.isLeader) return []
  const now = host.env.wallClock()
  const { logEndOffset } = log
  return isrState.isr.filter(id => {
    if (id === host.brokerId) return false
    const follower = partition.remoteReplica(id)
    return follower === undefined || !isCaughtUp(follower.state, logEndOffset, now, host.server.replicaLagTimeMaxMs)
  })
}
