/**
 * After everything has healed, the in-sync replicas of a partition hold the same log. Unclean elections may lose
 * records, but the replicas must still agree.
 *
 * Checked when a trial has settled. The trial waits for agreement as long as its bound allows, because a broker that
 * has just lost the leadership of an internal topic may not know it yet. A batch that compaction changed on one replica
 * may be complete, changed or missing on the other.
 */
import { InvariantMonitor, type MonitorContext } from './invariant-monitor.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import type { PartitionShadow, ReplicaShadow } from './partition-shadow.ts'

/** Where two logs begin to differ: batch `i` of the leader, `j` of the follower. */
interface Difference {
  readonly partition: PartitionShadow
  readonly leader: ReplicaShadow
  readonly replica: ReplicaShadow
  readonly i: number
  readonly j: number
}

export class Convergence extends InvariantMonitor {
  override readonly kinds = []

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('convergence', context, cluster)
  }

  observe(): void {}

  /** `isUp` returns whether the machine of a host runs. */
  override checkSettled(isUp: (host: string) => boolean, time: number): void {
    for (const { partition, leader, replica, i, j } of differences(this.cluster, isUp)) {
      const mine = leader.log.batches
      const theirs = replica.log.batches
      const offset = Math.min(mine.base[i]!, theirs.base[j]!)
      this.report('no-convergence', partition, replica.node, time, {
        title:
          `${leader.node} and ${replica.node}, both in sync, have different logs of ${partition.key} from offset ` +
          `${offset} on.`,
        evidence: { offset, leader: mine.describe(i), follower: theirs.describe(j) },
        before: [leader.lastLoss, replica.lastLoss],
        event:
          `All faults have ended. ${leader.node}, the leader of ${partition.key}, has ${mine.describe(i)}; ` +
          `${replica.node} has ${theirs.describe(j)}.`,
        contradiction:
          'A follower in the ISR has the same log as its leader, because it fetched that log; however, ' +
          `${replica.node} has ${theirs.describe(j)} where ${leader.node} has ` +
          `${mine.describe(i)}${mine.crc[i] === theirs.crc[j] ? '' : ', with other content'}.`,
        offset,
      })
    }
  }
}

/** Pairs of an in-sync replica and its leader, both up, that hold different logs. */
export function* differences(cluster: ClusterShadow, isUp: (host: string) => boolean): Generator<Difference> {
  for (const partition of cluster.partitions.values()) {
    const { registration } = partition
    if (registration === undefined || registration.leader < 0) continue
    const leader = partition.replica(cluster.hostOf(registration.leader))
    for (const id of registration.isr) {
      const replica = partition.replica(cluster.hostOf(id))
      if (replica === leader || !isUp(replica.node) || !isUp(leader.node)) continue
      const difference = compare(partition, leader, replica)
      if (difference !== undefined) yield difference
    }
  }
}

/** Compares the offsets that both logs contain. Returns undefined if they agree there. */
function compare(partition: PartitionShadow, leader: ReplicaShadow, replica: ReplicaShadow): Difference | undefined {
  const mine = leader.log.batches
  const theirs = replica.log.batches
  const from = Math.max(leader.log.logStart, replica.log.logStart)
  const upTo = Math.min(leader.log.end, replica.log.end)
  const { committed } = partition
  let i = mine.find(from)
  let j = theirs.find(from)
  while (i < mine.count && j < theirs.count && mine.last[i]! < upTo && theirs.last[j]! < upTo) {
    if (committed.isSameBatch(mine, i, theirs, j)) {
      i++
      j++
      continue
    }
    // A cleaner may have removed the batch from only one of the logs.
    if (mine.last[i]! < theirs.base[j]! && committed.wasTouched(mine, i)) {
      i++
      continue
    }
    if (theirs.last[j]! < mine.base[i]! && committed.wasTouched(theirs, j)) {
      j++
      continue
    }
    return { partition, leader, replica, i, j }
  }
  return undefined
}
