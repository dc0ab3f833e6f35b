/**
 * Applies partition changes with the rules of the cluster: active brokers, min ISR, and whether unclean election is
 * enabled (Kafka: ReplicationControlManager#generateLeaderAndIsrUpdates and related methods).
 */
import { effectiveTopicConfig } from '../metadata/effective-config.ts'
import { directoryOf, NO_LEADER } from '../metadata/partition-image.ts'
import { defaultDirectory } from './default-directory.ts'
import type { ControllerContext, DecisionDraft } from './decision.ts'
import type { ControllerState, LocatedPartition } from './controller-state.ts'
import { buildPartitionChange } from './partition-change-builder.ts'
import type { PartitionChange, PartitionTarget } from './partition-change-builder.ts'
import { UnassignedReplica } from './unassigned-replica.ts'

/** A change of a broker's status. At most one field is set. The state does not include the change yet. */
export interface BrokerChange {
  /** The broker loses leaderships and ISR memberships (fenced, shutting down, unregistered, or a directory failed). */
  readonly leaving?: number
  /** The broker is being unfenced and may become leader. */
  readonly joining?: number
  /** The broker restarted after an unclean shutdown: it is removed from leaderships, ISRs and ELRs. */
  readonly uncleanShutdown?: number
}

/**
 * Returns the change of one partition towards `target`. Without `target.election`, the topic's config determines the
 * election rules.
 * @throws UnassignedReplica
 */
export function changePartition(
  state: ControllerState,
  context: ControllerContext,
  { topic, index, partition }: LocatedPartition,
  target: PartitionTarget,
  isAcceptableLeader: (brokerId: number) => boolean = brokerId => state.image.isActive(brokerId),
): PartitionChange | undefined {
  const rules = {
    isAcceptableLeader: (brokerId: number) => {
      if (!isAcceptableLeader(brokerId)) return false
      if (!partition.replicas.includes(brokerId)) throw new UnassignedReplica(topic, index, brokerId)
      return state.image.hasOnlineDirectory(brokerId, directoryOf(partition, brokerId))
    },
    defaultDirectory: (brokerId: number) => defaultDirectory(state.image, context.server, brokerId),
    minIsr: state.minIsr(context.server, topic),
    elrEnabled: state.elrEnabled,
    mayElectInactiveLastKnown: context.defects.has('KAFKA-19522'),
    clearsElrAtElection: context.fixes.has('elr-cleared-without-leader'),
    elrOfReplicasOnly: context.fixes.has('elr-outlives-replica'),
    lastLeaderOfReplicasOnly: context.fixes.has('last-leader-outlives-replica'),
  }
  const election = target.election ?? (isUncleanEnabled(state, context, topic.name) ? 'unclean' : 'online')
  return buildPartitionChange(topic.id, index, partition, rules, { ...target, election })
}

export function isUncleanEnabled(state: ControllerState, context: ControllerContext, topicName: string): boolean {
  return effectiveTopicConfig(state.image, context.server, topicName).uncleanLeaderElectionEnable
}

/** Adds the changes of `partitions` that follow from a broker's change. */
export function updateLeadersAndIsrs(
  state: ControllerState,
  context: ControllerContext,
  draft: DecisionDraft,
  change: BrokerChange,
  partitions: Iterable<LocatedPartition>,
): void {
  const { leaving, joining, uncleanShutdown } = change
  const isAcceptableLeader = (brokerId: number): boolean =>
    brokerId !== leaving && brokerId !== uncleanShutdown && (brokerId === joining || state.image.isActive(brokerId))
  const uncleanShutdownReplicas = uncleanShutdown === undefined ? [] : [uncleanShutdown]
  for (const located of partitions) {
    const { partition } = located
    const isr = partition.isr.filter(replica => replica !== leaving && replica !== uncleanShutdown)
    const result = changePartition(state, context, located, { isr, uncleanShutdownReplicas }, isAcceptableLeader)
    if (result !== undefined) draft.addPartitionChange(located, result)
  }
}

/** Partitions that have the broker in their ISR or as leader. */
export function* partitionsWithInIsr(state: ControllerState, brokerId: number): Generator<LocatedPartition> {
  for (const located of state.partitions()) {
    const { isr, leader } = located.partition
    if (leader === brokerId || isr.includes(brokerId)) yield located
  }
}

export function* partitionsWithInElr(state: ControllerState, brokerId: number): Generator<LocatedPartition> {
  for (const located of state.partitions()) if (located.partition.elr.includes(brokerId)) yield located
}

export function* partitionsWithoutLeader(state: ControllerState): Generator<LocatedPartition> {
  for (const located of state.partitions()) if (located.partition.leader === NO_LEADER) yield located
}
