/** Forces a controller election in ZooKeeper mode, as `zookeeper-shell.sh delete /controller` does. */
import type { Task } from '../../base/task.ts'
import { type ClusterConfig, ensembleOf } from '../../config/cluster.ts'
import { zookeeperSettings } from '../../config/zookeeper.ts'
import type { Env } from '../../simulator/api/env.ts'
import { openSession } from '../../kafka/zookeeper/ensemble/client/open-session.ts'
import { ANY_VERSION } from '../../kafka/zookeeper/ensemble/session.ts'

/** Sends the request once, whatever its result. */
export function* deleteControllerZnode(env: Env, cluster: ClusterConfig): Task<void> {
  const { sessionTimeoutMs, maxReconnectDelayMs } = zookeeperSettings(cluster.server)
  const servers = ensembleOf(cluster).map(({ host }) => host)
  const ignore = (): void => undefined
  const session = openSession(env, { servers, sessionTimeoutMs, maxReconnectDelayMs, onState: ignore, onWatch: ignore })
  yield* session.submit({ op: 'delete', path: '/controller', version: ANY_VERSION }).wait()
  yield* session.close().wait()
}
