/**
 * Selects the replica from which a consumer should read (KIP-392: ReplicaManager#findPreferredReadReplica,
 * RackAwareReplicaSelector). Candidates are the leader and the ISR members that have the offset, as far as the leader
 * knows.
 */
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Partition } from './partition.ts'

interface Candidate {
  readonly brokerId: number
  readonly logEndOffset: number
  readonly lastCaughtUpTimeMs: number
}

/**
 * Returns the id of a follower in the client's rack; undefined when the consumer should read from the leader.
 */
export function preferredReadReplica(
  image: MetadataImage,
  leader: Partition,
  clientRack: string,
  fetchOffset: number,
): number | undefined {
  const leaderId = leader.leaderId
  if (clientRack === '' || leaderId === undefined) return undefined
  const isInRack = (brokerId: number): boolean => {
    const broker = image.brokers.get(brokerId)
    return broker !== undefined && !broker.fenced && broker.rack === clientRack
  }
  if (isInRack(leaderId)) return undefined
  let best: Candidate | undefined
  for (const { brokerId, state } of leader.remoteReplicas) {
    const holdsOffset = state.logStartOffset <= fetchOffset && fetchOffset <= state.logEndOffset
    if (!holdsOffset || !leader.isrState.isr.includes(brokerId) || !isInRack(brokerId)) continue
    const candidate = { brokerId, logEndOffset: state.logEndOffset, lastCaughtUpTimeMs: state.lastCaughtUpTimeMs }
    if (best === undefined || isBetter(candidate, best)) best = candidate
  }
  return best?.brokerId
}

/**
 * Prefers the longest log, then the most recently caught-up replica, then the largest id (ReplicaView#comparator).
 */
function isBetter(a: Candidate, b: Candidate): boolean {
  if (a.logEndOffset !== b.logEndOffset) return a.logEndOffset > b.logEndOffset
  if (a.lastCaughtUpTimeMs !== b.lastCaughtUpTimeMs) return a.lastCaughtUpTimeMs > b.lastCaughtUpTimeMs
  return a.brokerId > b.brokerId
}
