/**
 * One server process. In KRaft mode (Kafka: KafkaRaftServer, SharedServer): a raft client, and a controller, a broker
 * or both, depending on its roles. In ZooKeeper mode: a broker (KafkaServer) or a server of the ensemble.
 */
import type { Task } from '../../base/task.ts'
import { controllersOf } from '../../config/cluster.ts'
import type { ClusterConfig, ServerSpec } from '../../config/cluster.ts'
import { startController } from '../controller/start-controller.ts'
import { type SilentClient, timeOutEarly } from '../coordinator/silent-client.ts'
import { DiskError } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import { SnapshotGenerator } from '../raft/snapshot-generator.ts'
import { RaftClient } from '../raft/raft-client.ts'
import { startZooKeeperServer } from '../zookeeper/ensemble/server/start-zookeeper-server.ts'
import { Broker } from './broker.ts'
import { formatQuorum } from './control-plane/kraft/format-storage.ts'
import { KRaftControlPlane } from './control-plane/kraft/kraft-control-plane.ts'
import { ZooKeeperControlPlane } from './control-plane/zookeeper/zookeeper-control-plane.ts'
import { ensureMetaProperties, readMetaProperties } from './meta-properties.ts'

export interface ServerHandle {
  /**
   * Starts a shutdown, which ends in `env.halt('shutdown')`. For a broker it is controlled, unless the configuration
   * disables that.
   */
  shutdown(): void
  /** Only brokers have coordinators. */
  timeOut?(client: SilentClient): void
}

/**
 * A log directory that cannot be read or formatted is offline from the start. If it is the first, the server
 * fails.
 */
function* formatDirectories(env: Env, { clusterId }: ClusterConfig, { nodeId }: ServerSpec): Task<void> {
  for (const disk of env.disks) {
    try {
      yield* ensureMetaProperties(disk, { clusterId, nodeId, directoryId: disk.id })
    } catch (error) {
      if (disk === env.disk || !(error instanceof DiskError)) throw error
    }
  }
}

function createKRaftBroker(env: Env, cluster: ClusterConfig, spec: ServerSpec, raft: RaftClient): Broker {
  // On a node with both roles, the controller writes the metadata snapshots.
  const snapshots = spec.roles.includes('controller') ? undefined : new SnapshotGenerator(env, cluster.server, raft)
  return new Broker(env, cluster, spec, broker => new KRaftControlPlane(broker, raft, snapshots))
}

export function startServer(env: Env, planned: ClusterConfig, spec: ServerSpec): ServerHandle {
  // Most parts of a server know only its configuration.
  const cluster = { ...planned, server: { ...planned.server, revision: planned.revision } }
  if (spec.roles.includes('zookeeper')) return startZooKeeperServer(env, cluster, spec)
  return cluster.metadata === 'zookeeper'
    ? startZooKeeperBroker(env, cluster, spec)
    : startKRaftServer(env, cluster, spec)
}

function startZooKeeperBroker(env: Env, cluster: ClusterConfig, spec: ServerSpec): ServerHandle {
  let broker: Broker | undefined
  const start = function* (): Task<void> {
    yield* formatDirectories(env, cluster, spec)
    broker = new Broker(env, cluster, spec, managed => new ZooKeeperControlPlane(managed))
    yield* broker.controlPlane.start()
  }
  env.spawn('server', start())
  return {
    shutdown: () => (broker === undefined ? env.halt('shutdown') : broker.controlPlane.shutdown()),
    timeOut: client => broker && timeOutEarly(broker, client),
  }
}

function startKRaftServer(env: Env, cluster: ClusterConfig, spec: ServerSpec): ServerHandle {
  let broker: Broker | undefined
  let raft: RaftClient | undefined
  const start = function* (): Task<void> {
    // Only before the first start. The voters must be on the disk before `meta.properties` marks it as formatted.
    if (spec.roles.includes('controller') && readMetaProperties(env.disk) === undefined)
      yield* formatQuorum(env, cluster.initialVoters ?? [])
    yield* formatDirectories(env, cluster, spec)
    raft = new RaftClient(env, {
      nodeId: spec.nodeId,
      directoryId: env.disk.id,
      clusterId: cluster.clusterId,
      voters: controllersOf(cluster).map(({ nodeId, host }) => ({ id: nodeId, host })),
      isVoter: spec.roles.includes('controller'),
      config: cluster.server,
    })
    if (spec.roles.includes('broker')) broker = createKRaftBroker(env, cluster, spec, raft)
    if (spec.roles.includes('controller')) startController(env, cluster, spec, raft)
    raft.start()
    if (broker !== undefined) yield* broker.controlPlane.start()
  }
  const stop = function* (): Task<void> {
    if (raft !== undefined) yield* raft.shutdown()
    env.halt('shutdown')
  }
  env.spawn('server', start())
  return {
    shutdown() {
      if (broker === undefined) env.spawn('shutdown', stop())
      else broker.controlPlane.shutdown()
    },
    timeOut: client => broker && timeOutEarly(broker, client),
  }
}
