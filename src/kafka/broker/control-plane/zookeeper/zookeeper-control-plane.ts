/**
 * A broker's side of ZooKeeper mode (Kafka 3.9: KafkaServer).
 *
 * Start: connect to ZooKeeper, load the logs, register, stand for controller, open the port. The replicas have no role
 * until the controller sends LeaderAndIsr. A broker that loses its session serves on with the roles that it has.
 * Shutdown: ask the controller to move the leaderships, close the logs, close the session.
 */
import { partitionName } from '../../../../base/names/partition-name.ts'
import type { Task } from '../../../../base/task.ts'
import { BROKER_PORT, ensembleOf } from '../../../../config/cluster.ts'
import { KAFKA_3_9 } from '../../../../config/kafka-release.ts'
import { zookeeperSettings } from '../../../../config/zookeeper.ts'
import type { ControllerChannel } from '../../../controller/controller-channel.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../../metadata/metadata-image.ts'
import { DirectoryId } from '../../../protocol/directory-id.ts'
import type { HighestVersions } from '../../../rpc/rpc-client.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { LogDirectory } from '../../../storage/directories/log-directory.ts'
import { KafkaController } from '../../../zookeeper/controller/kafka-controller.ts'
import { KafkaZkClient } from '../../../zookeeper/metadata/kafka-zk-client.ts'
import type { ConfigEntityType } from '../../../zookeeper/metadata/paths.ts'
import { ZkConfigManager } from '../../../zookeeper/metadata/zk-config-manager.ts'
import { KeeperError, ZooKeeperClient } from '../../../zookeeper/metadata/zookeeper-client.ts'
import { openSession } from '../../../zookeeper/ensemble/client/open-session.ts'
import { type CurrentLeader, currentLeader } from '../../broker-context.ts'
import { NO_DIRECTORY_REPORTS } from '../../replication/log-dir-moves.ts'
import type { TopicCreation } from '../../topic-creation.ts'
import { controllerChannels, type ControlPlane, type ManagedBroker, NO_TIMEOUT_MS } from '../control-plane.ts'
import { ZkAdmin } from './admin/zk-admin.ts'
import { ControlRequests } from './control-requests.ts'
import { askForControlledShutdown } from './controlled-shutdown.ts'
import { type ZkCachedPartition, ZkMetadataCache } from './metadata-cache.ts'
import { apisOf, ZooKeeperApis } from './zookeeper-apis.ts'

export class ZooKeeperControlPlane implements ControlPlane {
  readonly image: MetadataImage
  readonly isrChannel: ControllerChannel
  readonly forwarding: ControllerChannel
  /** The controller does not know in which log directory a replica is. */
  readonly directoryReports = NO_DIRECTORY_REPORTS
  readonly topicCreation: TopicCreation
  readonly highestVersions: HighestVersions
  readonly release = KAFKA_3_9
  private readonly env: Env
  private readonly broker: ManagedBroker
  private readonly cache = new ZkMetadataCache()
  private readonly zk: KafkaZkClient
  private readonly configs: ZkConfigManager
  private readonly admin: ZkAdmin
  private readonly controlRequests: ControlRequests
  /** These two exist once the broker is registered. */
  private controller: KafkaController | undefined = undefined
  private apis: ZooKeeperApis | undefined = undefined
  /**
   * Known once the logs are loaded. Changes with each start that does not follow a clean shutdown. Not in Kafka: only
   * the fix `last-replica-standing` reads it from the registration.
   */
  private logGeneration: number | undefined = undefined
  private state: 'starting' | 'running' | 'shutting-down' = 'starting'

  constructor(broker: ManagedBroker) {
    const { env, cluster } = broker
    const { cache } = this
    this.env = env
    this.broker = broker
    this.image = cache.image
    this.highestVersions = new Map(apisOf(env).simulated.map(({ apiKey, maxVersion }) => [apiKey, maxVersion]))
    const channel = controllerChannels(env, cluster.server, cache)
    this.isrChannel = channel('alter-partition', NO_TIMEOUT_MS)
    this.forwarding = channel('forwarding', cluster.server.replicaSocketTimeoutMs)
    const servers = ensembleOf(cluster).map(({ host }) => host)
    this.zk = new KafkaZkClient(new ZooKeeperClient(env, servers, zookeeperSettings(cluster.server), openSession))
    this.configs = new ZkConfigManager(this.zk, this.image, (type, entity) => this.onConfigChange(type, entity))
    this.admin = new ZkAdmin(broker, this.zk, () => this.controller!)
    this.topicCreation = this.admin.topicCreation
    this.controlRequests = new ControlRequests(broker, {
      cache,
      loadTopicConfigs: topics => this.configs.loadConfigsOfNewLogs(topics),
      brokerEpoch: () => this.brokerEpoch(),
      onMetadata: topics => {
        for (const topic of topics) this.admin.topicUpdated(topic)
        this.controller!.metadataChanged()
      },
    })
  }

  brokerEpoch(): number {
    return this.controller?.brokerEpoch ?? -1
  }

  /** The process exits if it cannot reach ZooKeeper in time, or the znode of its previous session is still there. */
  *start(): Task<void> {
    try {
      yield* this.startUp()
    } catch (error) {
      if (!(error instanceof KeeperError)) throw error
      const isTaken = error.code === 'NODEEXISTS'
      if (isTaken) this.env.observe({ kind: 'mark', name: 'registration-meets-old-znode' })
      yield* this.stop(isTaken ? 'its broker id is still registered in ZooKeeper' : 'no session with ZooKeeper')
    }
  }

  private *startUp(): Task<void> {
    const { env, broker, zk, configs } = this
    const { brokerId, cluster, logs } = broker
    yield* zk.client.waitUntilConnected(zookeeperSettings(cluster.server).sessionTimeoutMs)
    yield* zk.createTopLevelPaths()
    yield* zk.getOrCreateClusterId(cluster.clusterId)
    yield* configs.loadBrokerConfigs(brokerId)
    const { cleanShutdown, previousBrokerEpoch } = yield* logs.load()
    // The clean-shutdown files hold the generation, where those of KRaft hold the broker epoch.
    this.logGeneration = previousBrokerEpoch >= 0 ? previousBrokerEpoch : env.incarnation
    // No metadata says which of two logs with one name counts, so the first stays.
    logs.resolveDuplicates(() => DirectoryId.UNASSIGNED)
    yield* configs.loadTopicConfigs([...new Set([...logs.logs()].map(({ topic }) => topic))])
    broker.applySettings()
    logs.start()
    broker.replicas.start()
    const controller = new KafkaController(env, {
      brokerId,
      config: cluster.server,
      zk: zk.client,
      brokerEpoch: yield* this.register(),
      registerBroker: () => this.register(),
      image: () => this.image,
    })
    this.controller = controller
    this.apis = new ZooKeeperApis(broker, controller, this.controlRequests, this.admin.handlers)
    controller.start()
    yield* configs.start()
    broker.serve()
    this.state = 'running'
    env.observe({ kind: 'broker-started', brokerId, cleanShutdown })
  }

  private *register(): Task<number> {
    const { nodeId: id, host, rack } = this.broker.spec
    const epoch = yield* this.zk.registerBroker({
      id,
      host,
      port: BROKER_PORT,
      rack,
      logGeneration: this.logGeneration!,
    })
    yield* this.env.pause('broker-registration')
    return epoch
  }

  shutdown(): void {
    // Kafka's shutdown hook cannot stop a server that is still starting, and halts the process.
    if (this.state === 'starting') return this.env.halt('shutdown')
    if (this.state === 'shutting-down') return
    this.state = 'shutting-down'
    this.broker.replicas.stopsFetching = () => true
    this.env.spawn('shutdown', this.leave())
  }

  route(request: RpcRequest): void {
    this.apis!.route(request)
  }

  /** The sender of the last UpdateMetadata. Clients send it their requests for the controller. */
  controllerIdFor(): number {
    return this.cache.controllerId
  }

  offlineReplicas(partition: PartitionImage): readonly number[] {
    return (partition as ZkCachedPartition).offlineReplicas
  }

  /** LeaderAndIsr may have created a replica that the cache does not have, or has under the id of an earlier topic. */
  replicaTopicId(topic: TopicImage, partition: number, isByName: boolean): string | undefined {
    const hosted = this.broker.replicas.findNamed(topic.name, partition)
    if (hosted === undefined) return topic.id
    if (!topic.partitions.has(partition)) return undefined
    return isByName ? hosted.topicId : topic.id
  }

  /** The broker's own replica counts before the cache (KafkaApis#getCurrentLeader). */
  currentLeader(topicId: string, partition: number): CurrentLeader {
    const topic = this.image.topics.get(topicId)
    const { replicas } = this.broker
    const hosted = topic && replicas.findNamed(topic.name, partition)
    if (hosted !== undefined) return { leaderId: hosted.leaderId ?? -1, leaderEpoch: hosted.leaderEpoch }
    // A refused LeaderAndIsr leaves a replica that has never had a leader.
    const isUnassigned = topic !== undefined && replicas.unassigned.has(partitionName(topic.name, partition))
    if (isUnassigned && !replicas.isOffline(topic.name, partition)) return { leaderId: -1, leaderEpoch: -1 }
    return currentLeader(this.image, topicId, partition)
  }

  /** The notification names only the broker. The controller finds the replicas by sending LeaderAndIsr for all. */
  *handleLogDirFailure(directory: LogDirectory): Task<void> {
    yield* this.controlRequests.stateChange.holding(() => this.broker.takeOffline(directory))
    try {
      yield* this.zk.propagateLogDirEvent(this.broker.brokerId)
    } catch (error) {
      // The session has ended. The controller sends the same requests when the broker registers again.
      if (!(error instanceof KeeperError)) throw error
    }
  }

  private onConfigChange(type: ConfigEntityType, entity: string): void {
    const { broker, controller } = this
    const wasUnclean = broker.cluster.server.uncleanLeaderElectionEnable
    broker.applySettings()
    if (!wasUnclean && broker.cluster.server.uncleanLeaderElectionEnable)
      controller?.enableDefaultUncleanLeaderElection()
    if (type === 'topics' && this.image.topicConfig(entity).get('unclean.leader.election.enable') === 'true')
      controller?.enableTopicUncleanLeaderElection(entity)
  }

  private *leave(): Task<void> {
    if (this.broker.cluster.server.controlledShutdownEnable)
      yield* askForControlledShutdown(this.broker, this.cache, () => this.brokerEpoch())
    yield* this.stop('shutdown')
  }

  /** The controller of this broker works on until the logs are closed. */
  private *stop(reason: string): Task<void> {
    this.configs.close()
    yield* this.controlRequests.stateChange.acquire()
    this.broker.stopServing()
    if (this.logGeneration !== undefined) yield* this.broker.logs.shutdown(this.logGeneration)
    if (this.controller !== undefined) yield* this.controller.shutdown()
    yield* this.zk.client.close()
    this.env.halt(reason)
  }
}
