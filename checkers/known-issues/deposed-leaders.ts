/** The trigger of the known issues in which a leader or coordinator acts because it does not know its successor yet. */
import type { InPartition } from './detector.ts'
import type { ClusterObservations } from './observed-cluster.ts'

/**
 * True if another broker has been elected since `epoch`, and `node` has not applied that. An old epoch alone is not
 * enough: a broker that goes on after it has learned of its successor, or that has none, shows another bug.
 */
export function isUnawareOfSuccessor(
  { registrations, replicas }: ClusterObservations,
  where: InPartition,
  epoch: number,
  node: string,
): boolean {
  const latest = registrations.leaderEpochOf(where)
  if (epoch >= latest || replicas.hasResigned(where, epoch, node)) return false
  // With ZooKeeper, a controller may crash before it reports a leader.
  return registrations
    .leadersBetween(where, epoch, latest + 1)
    .some(id => id === undefined || (id >= 0 && replicas.hostOf(id) !== node))
}
