/** One server process of the ensemble: it loads its data, and then looks, leads or follows for ever (QuorumPeer). */
import type { Task } from '../../../../base/task.ts'
import { msToUs } from '../../../../base/time.ts'
import { type ClusterConfig, ensembleOf, type ServerSpec } from '../../../../config/cluster.ts'
import { zookeeperSettings } from '../../../../config/zookeeper.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { ClientService } from './client-service.ts'
import { CorruptDataError } from './data-files.ts'
import { Database } from './database.ts'
import { Election } from './election.ts'
import { Epochs } from './epochs.ts'
import { follow } from './follower.ts'
import { EnsembleLeader } from './leader.ts'
import { observeRole, type Peer } from './peer.ts'

export interface ZooKeeperServerHandle {
  /** Ends the process at once: ZooKeeper hands nothing over when it stops. */
  shutdown(): void
}

export function startZooKeeperServer(env: Env, cluster: ClusterConfig, spec: ServerSpec): ZooKeeperServerHandle {
  env.spawn('zk-quorum-peer', run(env, cluster, spec))
  return { shutdown: () => env.halt('shutdown') }
}

function* run(env: Env, cluster: ClusterConfig, { nodeId: id }: ServerSpec): Task<void> {
  const settings = zookeeperSettings(cluster.server)
  const database = new Database(env, settings)
  try {
    yield* database.open()
    const epochs = new Epochs(env, database.tree.lastZxid)
    const clients = new ClientService(env, id, settings, database)
    yield* takeRoles({ env, id, settings, servers: ensembleOf(cluster), database, epochs, clients })
  } catch (error) {
    if (!(error instanceof CorruptDataError)) throw error
    env.halt(`unable to load the database: ${error.message}`)
  }
}

function* takeRoles(peer: Peer): Task<void> {
  const { env, epochs, database, settings } = peer
  const election = new Election(peer)
  const onEstablished = (): void => election.established(epochs.current)
  for (;;) {
    observeRole(peer, 'looking', -1)
    const leader = yield* election.lookForLeader()
    if (leader === peer.id) yield* new EnsembleLeader(peer).lead(onEstablished)
    // A server that has accepted a later epoch than the leader's tries in vain until the next election.
    else if (!(yield* follow(peer, leader, onEstablished)))
      yield* env.sleep(msToUs(settings.minNotificationIntervalMs)).wait()
    yield* database.fastForward()
  }
}
