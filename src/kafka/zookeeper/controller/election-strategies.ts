/** How the leader of a partition is chosen (Election, PartitionLeaderElectionAlgorithms). */
import { targetReplicas } from './assignment.ts'
import { type ZkControllerContext, type LeaderAndIsr, type ZkPartition, RECOVERING } from './controller-context.ts'

/** `offline` elects outside the ISR if the topic allows it, `unclean` whatever the topic says. */
export type Strategy = 'offline' | 'unclean' | 'reassignment' | 'preferred' | 'controlled-shutdown'

export interface Elected {
  readonly changed: Pick<LeaderAndIsr, 'leader'> & Partial<Pick<LeaderAndIsr, 'isr' | 'leaderRecoveryState'>>
  /** The replicas that are told by LeaderAndIsr. */
  readonly recipients: readonly number[]
}

/** undefined if no replica qualifies. The caller has replaced `offline` by `unclean` where the topic allows it. */
export function chooseLeader(
  context: ZkControllerContext,
  partition: ZkPartition,
  { isr }: LeaderAndIsr,
  strategy: Strategy,
): Elected | undefined {
  const { replicas } = partition.assignment
  const isOnline = (id: number): boolean => context.isReplicaOnline(id, partition)
  const firstOf = (candidates: readonly number[], recipients: readonly number[], newIsr = isr): Elected | undefined => {
    const leader = candidates.find(id => isOnline(id) && isr.includes(id))
    return leader === undefined ? undefined : { changed: { leader, isr: newIsr }, recipients }
  }
  switch (strategy) {
    case 'offline':
    case 'unclean': {
      const live = replicas.filter(isOnline)
      const clean = firstOf(replicas, live, isr.filter(isOnline))
      const [leader] = live
      if (clean !== undefined || strategy === 'offline' || leader === undefined) return clean
      return { changed: { leader, isr: [leader], leaderRecoveryState: RECOVERING }, recipients: live }
    }
    case 'reassignment': {
      const target = targetReplicas(partition.assignment)
      return firstOf(target, target)
    }
    case 'preferred':
      return firstOf(replicas.slice(0, 1), replicas)
    case 'controlled-shutdown':
      return firstOf(
        replicas,
        replicas.filter(id => context.isReplicaOnline(id, partition, true)),
        isr.filter(id => !context.shuttingDown.has(id)),
      )
  }
}
