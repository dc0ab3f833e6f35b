/** The cluster of conversations in ZooKeeper mode: one ZooKeeper server, and the three brokers. */
import { inZooKeeperMode } from '../../../src/plan/cluster-of.ts'
import { CONTROLLER, COORDINATOR, PLAN, type Setup, THREE_BROKERS } from '../cluster.ts'

const { servers, server } = inZooKeeperMode({ ...PLAN.cluster, servers: THREE_BROKERS.servers }, 1, {})

export const WITH_ZOOKEEPER: Setup = {
  metadata: 'zookeeper',
  servers,
  // A follower begins to fetch a new partition well within a pause of a conversation.
  server: { ...server, replicaFetchWaitMaxMs: 50, replicaFetchBackoffMs: 50 },
  restarted: COORDINATOR,
  // The broker that runs first becomes the controller.
  startFirst: [servers.at(-1)!.nodeId, CONTROLLER],
}
