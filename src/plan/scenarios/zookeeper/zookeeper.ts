/**
 * The scenarios of ZooKeeper mode: how often its servers take snapshots, and one sequence (chain) of faults that is
 * specific to this mode. The sequence runs either among the plan's other faults or alone, because a later fault could
 * hide a stuck partition by giving it a new leader.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { ClientSpec } from '../../../config/workload.ts'
import { definitionOf } from '../../../nemesis/fault.ts'
import { drawOne } from '../../seed-random.ts'
import { withDrafts } from '../extension.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import * as controller from './controller.ts'
import * as ensemble from './ensemble.ts'
import * as sessions from './sessions.ts'
import * as topics from './topic-changes.ts'
import { ZooKeeperChain } from './zookeeper-chain.ts'

/** Lowers ZooKeeper's thresholds, or the hundred or so writes of a trial would never cause a snapshot or SNAP sync. */
export function drawEnsembleCounts({ server }: ScenarioBounds, random: Random): ScenarioParts {
  const counts = fc.record({
    commitLogCount: fc.constantFrom(2, 6, 30, 500),
    snapCount: fc.constantFrom(10, 40, 200, 1_000),
  })
  return { server: { zookeeper: { ...server.zookeeper, ...drawOne(counts, random) } } }
}

interface Chain {
  readonly words: string
  readonly weight: number
  readonly build: (chain: ZooKeeperChain, hasAdmins: boolean) => void
  /** The sequence needs admin clients, which not every workload supports, or replicated topics. */
  readonly needs?: 'admins' | 'followers'
}

export const CHAINS: readonly Chain[] = [
  { words: 'a lost session', weight: 2, build: sessions.lostSession },
  { words: 'a zombie controller', weight: 2, build: sessions.zombieController, needs: 'followers' },
  {
    words: 'a request to a deposed controller',
    weight: 3,
    build: sessions.requestToDeposedController,
    needs: 'followers',
  },
  { words: 'an unseen bounce', weight: 3, build: sessions.unseenBounce },
  { words: 'a lost response of ZooKeeper', weight: 6, build: sessions.lostResponse },
  { words: 'a slow registration', weight: 3, build: sessions.slowRegistration },
  { words: 'an uncommitted expiry', weight: 3, build: sessions.uncommittedExpiry },
  { words: 'a late control request', weight: 3, build: controller.lateControlRequest, needs: 'followers' },
  { words: 'held control requests', weight: 1, build: controller.heldControlRequests },
  { words: 'a late AlterPartition', weight: 2, build: controller.lateAlterPartition, needs: 'followers' },
  {
    words: 'an AlterPartition after a shutdown',
    weight: 2,
    build: controller.alterPartitionAfterShutdown,
    needs: 'followers',
  },
  { words: 'a repeated AlterPartition', weight: 2, build: controller.repeatedAlterPartition, needs: 'followers' },
  { words: 'a failover while a broker comes or goes', weight: 3, build: controller.failoverAmidBrokerChange },
  { words: 'a start before a failover', weight: 3, build: controller.startBeforeFailover },
  { words: 'a stalled controller', weight: 2, build: controller.stalledController },
  { words: 'the last ISR member dies', weight: 2, build: controller.lastMemberDies, needs: 'followers' },
  { words: 'a failover amid a change of a topic', weight: 3, build: topics.failoverAmidChange, needs: 'admins' },
  { words: 'a stalled reassignment', weight: 2, build: topics.stalledReassignment, needs: 'admins' },
  { words: 'a late deletion of a replica', weight: 1, build: topics.lateDeletion, needs: 'admins' },
  { words: 'a late StopReplica', weight: 3, build: topics.lateStopReplica, needs: 'admins' },
  { words: 'concurrent changes of a topic', weight: 1, build: topics.concurrentChanges, needs: 'admins' },
  { words: 'a write that only the leader logs', weight: 2, build: ensemble.leaderLogsAlone },
  { words: 'crashes amid a broadcast', weight: 2, build: ensemble.crashAmidBroadcast },
  { words: 'an interrupted synchronization', weight: 2, build: ensemble.interruptedSync },
  { words: 'crashes after a new epoch', weight: 1, build: ensemble.crashAfterNewEpoch },
  { words: 'a ZooKeeper server with an empty disk', weight: 1, build: ensemble.emptyDisk },
]

/** The percentage of plans in which a sequence runs alone, and of the rest in which one runs among other faults. */
const SHARES = { alone: 40, amid: 85 }
/** Percentage of the plans with a chain alone that have `auto.leader.rebalance.enable=false`. */
const SHARE_WITHOUT_REBALANCE = 70
/** The maximum length of a fault sequence, in session timeouts. */
const LONGEST = 4

/** @param takesAdmins whether the workload and its checkers support additional admin clients */
export function drawChain(
  bounds: ScenarioBounds,
  random: Random,
  place: keyof typeof SHARES,
  takesAdmins: boolean,
): ScenarioParts {
  const { chaosUs, earlier, families, operations } = bounds
  // If a server is already lost permanently, too few might remain during the sequence.
  const isTaken =
    earlier.get('zookeeper-alone')?.faults !== undefined || bounds.others.some(({ permanent }) => permanent === true)
  if (isTaken || drawOne(fc.nat(99), random) >= SHARES[place]) return {}
  const latestMs = Math.min(place === 'alone' ? 600 : Infinity, (0.6 * chaosUs) / US_PER_MS)
  const chain = new ZooKeeperChain(bounds, random, latestMs)
  const has = { admins: takesAdmins, followers: bounds.topics.every(topic => topic.replicationFactor > 1) }
  const fitting = CHAINS.filter(({ needs }) => needs === undefined || has[needs])
  const { words, build } = chain.oneOf(fitting.flatMap(one => Array<Chain>(one.weight).fill(one)))
  build(chain, takesAdmins)
  const { faults, buggify, requests, start, sessionUs, counts } = chain
  const longerUs = Math.max(0, start.at + LONGEST * sessionUs - chaosUs)
  const isAllowed = faults.every(
    ({ action, isMoment }) => isMoment === true || families.includes(definitionOf(action.kind).family),
  )
  if (!isAllowed || (bounds.isChaosFixed && longerUs > 0)) return {}
  const admins = [...new Set(requests.map(({ client }) => client))].sort().map(host => adminAt(host, bounds))
  const added = requests.length === 0 ? {} : { operations: withDrafts(operations, requests), addedClients: admins }
  const server = {
    ...(counts === undefined ? {} : { zookeeper: { ...bounds.server.zookeeper, ...counts } }),
    // A preferred leader election bumps the leader epoch, which would repair a stuck partition and so hide it.
    ...(place === 'alone' && chain.isDrawn(SHARE_WITHOUT_REBALANCE) ? { autoLeaderRebalanceEnable: false } : {}),
  }
  return { faults, buggify, longerUs, wordsOfFaults: [words], server, ...added }
}

function adminAt(host: string, { basis, requestTimeoutMs }: ScenarioBounds): ClientSpec {
  const { deliveryTimeoutMs: _, ...timeouts } = basis.shape.clientTimeouts
  return { host, kind: 'admin', config: { ...timeouts, defaultApiTimeoutMs: 2 * requestTimeoutMs } }
}
