/**
 * Which replicas have all committed records, after KIP-966. Kafka 3.9 does not keep this in ZooKeeper mode, and only
 * the fix `last-replica-standing` acts on it. It is kept always, since a fix may be switched on while a cluster runs.
 *
 * No record is committed while the ISR is below min.insync.replicas. So a replica that leaves the ISR then has all
 * committed records, until it restarts uncleanly, which changes the log generation in its broker's registration.
 */
import type { Eligibility } from '../metadata/zk-data.ts'
import { without } from './assignment.ts'
import { type LeaderAndIsr, NO_LEADER, type ZkPartition } from './controller-context.ts'
import type { Controller } from './controller.ts'

/** Whether the broker is known to have restarted uncleanly since it was last in sync. */
function mayHaveLostRecords({ context }: Controller, state: LeaderAndIsr, id: number): boolean {
  const then = state.eligibility?.generations[id]
  const now = context.brokers.get(id)?.logGeneration
  return then !== undefined && now !== undefined && then !== now
}

function isBelowMinIsr(controller: Controller, partition: ZkPartition, { isr }: LeaderAndIsr): boolean {
  const { minInsyncReplicas } = controller.topicConfig(partition.topic)
  return isr.length < Math.min(minInsyncReplicas, partition.assignment.replicas.length)
}

function eligibleReplicas(controller: Controller, partition: ZkPartition, state: LeaderAndIsr): number[] {
  const elr = state.eligibility?.elr ?? []
  if (elr.length === 0 || !isBelowMinIsr(controller, partition, state)) return []
  return elr.filter(id => partition.assignment.replicas.includes(id) && !mayHaveLostRecords(controller, state, id))
}

/** What is to be stored with `after`. */
export function nextEligibility(
  controller: Controller,
  partition: ZkPartition,
  before: LeaderAndIsr | undefined,
  after: LeaderAndIsr,
): Eligibility {
  const { leader, isr } = after
  // The others truncate their logs to that of a leader that may lack records.
  const isLossless =
    before !== undefined &&
    (leader === NO_LEADER || (before.isr.includes(leader) && !mayHaveLostRecords(controller, before, leader)))
  const candidates = isLossless ? without([...eligibleReplicas(controller, partition, before), ...before.isr], isr) : []
  const elr =
    candidates.length > 0 && isBelowMinIsr(controller, partition, after)
      ? candidates.filter(id => partition.assignment.replicas.includes(id))
      : []
  const generations: Record<number, number> = {}
  for (const id of [...isr, ...elr]) {
    const isInSyncNow = id === leader || (isr.includes(id) && before?.isr.includes(id) !== true)
    const current = isInSyncNow ? controller.context.brokers.get(id)?.logGeneration : undefined
    const generation = current ?? before?.eligibility?.generations[id]
    if (generation !== undefined) generations[id] = generation
  }
  return { elr, generations, lastLeader: leader === NO_LEADER ? before?.eligibility?.lastLeader : undefined }
}

/**
 * The state in which the partition no longer relies on the broker `id`, if that has restarted uncleanly as a member of
 * the ISR; undefined if there is nothing to change. The eligible replicas take the place of a last member. If all of
 * them restart uncleanly too, it gets its place back, so that the partition has a leader once all replicas are up.
 */
export function withoutUncleanMember(
  controller: Controller,
  partition: ZkPartition,
  state: LeaderAndIsr,
  id: number,
): Pick<LeaderAndIsr, 'leader' | 'isr' | 'eligibility'> | undefined {
  if (!state.isr.includes(id) || !mayHaveLostRecords(controller, state, id)) return undefined
  const { [id]: _, ...generations } = state.eligibility!.generations
  const { lastLeader } = state.eligibility!
  const elr = eligibleReplicas(controller, partition, state)
  if (state.isr.length > 1) {
    const leader = state.leader === id ? NO_LEADER : state.leader
    const eligibility = { elr, generations, lastLeader: state.leader === id ? id : lastLeader }
    return { leader, isr: without(state.isr, [id]), eligibility }
  }
  if (elr.length > 0)
    return { leader: NO_LEADER, isr: elr, eligibility: { elr: [], generations, lastLeader: lastLeader ?? id } }
  if (lastLeader !== undefined && partition.assignment.replicas.includes(lastLeader))
    return { leader: NO_LEADER, isr: [lastLeader], eligibility: { elr, generations } }
  // A leader that may have lost records must not write other ones at their offsets in the same epoch.
  return state.leader === id ? { leader: NO_LEADER, isr: state.isr, eligibility: { elr, generations } } : undefined
}
