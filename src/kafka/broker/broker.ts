/** A broker: creates its components. Its control plane starts and stops them, and gives the replicas their roles. */
import type { Task } from '../../base/task.ts'
import { BROKER_PORT } from '../../config/cluster.ts'
import type { ClusterConfig, ServerSpec } from '../../config/cluster.ts'
import { shareSettings } from '../../config/share.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { ControllerChannel } from '../controller/controller-channel.ts'
import type { ElectedCoordinator } from '../coordinator/elected-coordinator.ts'
import { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'
import type { StateLogs } from '../coordinator/state-logs.ts'
import type { SharePersister } from '../coordinator/share/share-persister.ts'
import { ShareCoordinator } from '../coordinator/share/share-coordinator.ts'
import { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts'
import type { Env } from '../../simulator/api/env.ts'
import { effectiveTopicConfig } from '../metadata/effective-config.ts'
import { TRANSACTION_VERSION_FEATURE } from '../metadata/features.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ConnectionQuotas } from '../quota/connection-quotas.ts'
import { quotaWindows } from '../quota/rate.ts'
import { RpcServer } from '../rpc/rpc-server.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { LogDirectory } from '../storage/directories/log-directory.ts'
import { LogManager } from '../storage/log-manager.ts'
import { AddPartitionsSender } from './add-partitions-sender.ts'
import { AlterPartitionSender } from './replication/alter-partition-sender.ts'
import type { IsrChange, IsrChangeReply } from './replication/alter-partition-sender.ts'
import { isExact } from './broker-context.ts'
import type { ControlPlane, CreateControlPlane, ManagedBroker } from './control-plane/control-plane.ts'
import { ClientInstances } from './client-instances.ts'
import { ClientQuotas } from './client-quotas.ts'
import { FetchSessionCache } from './fetch-session-cache.ts'
import type { TopicCreation } from './topic-creation.ts'
import { LiveSettings } from './live-settings.ts'
import { LogDirMoves } from './replication/log-dir-moves.ts'
import { MetadataResponses } from './metadata-responses.ts'
import type { PartitionHost } from './replication/partition-host.ts'
import { withPlainMessages } from './plain-messages.ts'
import { ProducerIds } from './producer-ids.ts'
import { Purgatory } from './purgatory.ts'
import { ReplicaFetchers } from './replication/replica-fetchers.ts'
import { ReplicaStateLogs } from './replica-state-logs.ts'
import { Replicas } from './replication/replicas.ts'
import type { DirectoryKeeping } from './replication/replicas.ts'
import { withRequestQuota } from './request-quotas.ts'
import { closeShareSession } from './share/close-share-session.ts'
import { LatestOffsets } from './share/latest-offsets.ts'
import { RemoteSharePersister } from './share/remote-share-persister.ts'
import { SharePartitions } from './share/share-partitions.ts'
import { ShareSessions } from './share/share-sessions.ts'

/** Defaults of max.incremental.fetch.session.cache.slots and min.incremental.fetch.session.eviction.ms */
const MAX_FETCH_SESSIONS = 1_000
const FETCH_SESSION_EVICTION_MS = 120_000

export class Broker implements PartitionHost, ManagedBroker {
  readonly env: Env
  readonly cluster: ClusterConfig
  readonly brokerId: number
  readonly image: MetadataImage
  readonly metadataResponses: MetadataResponses
  readonly replicas: Replicas
  readonly delayedProduce: Purgatory
  readonly delayedFetch: Purgatory
  readonly delayedDeleteRecords: Purgatory
  readonly fetchSessions: FetchSessionCache
  readonly producerIds: ProducerIds
  readonly produceQuotas: ClientQuotas
  readonly fetchQuotas: ClientQuotas
  readonly requestQuotas: ClientQuotas
  readonly controlPlane: ControlPlane
  readonly forwarding: Pick<ControllerChannel, 'send'>
  readonly topicCreation: TopicCreation
  /** The partitions of the internal topics, in which coordinators store their state. */
  readonly stateLogs: StateLogs
  readonly groups: GroupCoordinator
  readonly shareCoordinator: ShareCoordinator
  readonly sharePartitions: SharePartitions
  readonly shareSessions: ShareSessions
  readonly clientInstances = new ClientInstances()
  readonly sharePersister: SharePersister
  readonly latestOffsets: LatestOffsets
  readonly coordinators: readonly ElectedCoordinator[]
  readonly addPartitions: AddPartitionsSender
  readonly transactions: TransactionCoordinator
  private readonly settings: LiveSettings
  readonly spec: ServerSpec
  readonly logs: LogManager
  readonly fetchers: ReplicaFetchers
  private readonly isrChanges: AlterPartitionSender
  private readonly topicConfigs = new Map<string, TopicConfig>()
  private isServing = false

  constructor(env: Env, configured: ClusterConfig, spec: ServerSpec, createControlPlane: CreateControlPlane) {
    this.env = env
    this.settings = new LiveSettings(configured, spec)
    const cluster = (this.cluster = this.settings.cluster)
    this.spec = spec
    this.brokerId = spec.nodeId
    this.logs = new LogManager(
      env,
      cluster.server,
      topic => this.topicConfig(topic),
      directory => env.spawn('log-dir-failure', this.handleLogDirFailure(directory)),
    )
    const controlPlane = (this.controlPlane = createControlPlane(this))
    const { release } = controlPlane
    this.image = controlPlane.image
    this.forwarding = controlPlane.forwarding
    this.metadataResponses = new MetadataResponses(this.image)
    this.delayedProduce = new Purgatory(env)
    this.delayedFetch = new Purgatory(env)
    this.delayedDeleteRecords = new Purgatory(env)
    this.fetchSessions = this.createFetchSessions()
    const windows = quotaWindows(cluster.server)
    this.produceQuotas = new ClientQuotas(env, { key: 'producer_byte_rate', image: this.image, windows })
    this.fetchQuotas = new ClientQuotas(env, { key: 'consumer_byte_rate', image: this.image, windows })
    this.requestQuotas = new ClientQuotas(env, {
      key: 'request_percentage',
      image: this.image,
      windows,
      longestMs: windows.windowMs,
    })
    const own = { brokerId: spec.nodeId, brokerEpoch: () => this.brokerEpoch() }
    this.fetchers = new ReplicaFetchers(env, {
      ...own,
      server: cluster.server,
      highestVersions: controlPlane.highestVersions,
      onHighWatermarks: keys => this.wakeConsumers(keys),
    })
    this.replicas = new Replicas(this, this.logs, this.fetchers, this.keepDirectories())
    this.isrChanges = new AlterPartitionSender(env, { ...own, channel: controlPlane.isrChannel })
    const metadata = { image: this.image, server: cluster.server }
    this.addPartitions = new AddPartitionsSender(env, metadata)
    this.producerIds = new ProducerIds(env, { ...own, channel: this.forwarding })
    this.topicCreation = controlPlane.topicCreation
    this.stateLogs = new ReplicaStateLogs(this)
    this.latestOffsets = new LatestOffsets(env, metadata)
    const persister = (this.sharePersister = new RemoteSharePersister(env, {
      ...metadata,
      topics: this.topicCreation,
    }))
    this.groups = new GroupCoordinator(env, { ...metadata, logs: this.stateLogs, persister, release })
    this.shareCoordinator = new ShareCoordinator(env, { ...metadata, logs: this.stateLogs })
    this.sharePartitions = new SharePartitions({
      env,
      settings: shareSettings(cluster.server),
      image: this.image,
      persister,
      replicas: this.replicas,
      delayedFetch: this.delayedFetch,
    })
    this.shareSessions = new ShareSessions(shareSettings(cluster.server).groupShareMaxShareSessions)
    this.transactions = new TransactionCoordinator(env, {
      ...metadata,
      stateLogs: this.stateLogs,
      highestVersions: controlPlane.highestVersions,
      nextProducerId: () => this.producerIds.next(),
      transactionVersion: () => this.transactionVersion(),
    })
    this.coordinators = [this.groups, this.transactions, this.shareCoordinator]
  }

  private createFetchSessions(): FetchSessionCache {
    const { env, server } = this
    return new FetchSessionCache({
      maxSessions: server.maxIncrementalFetchSessionCacheSlots ?? MAX_FETCH_SESSIONS,
      evictionMs: server.minIncrementalFetchSessionEvictionMs ?? FETCH_SESSION_EVICTION_MS,
      drawId: attempt => env.draw('fetch-session-id', env.now(), attempt),
    })
  }

  /** With `--fix KAFKA-17754` always version 2 (KIP-890), in which a late request cannot end a later transaction. */
  private transactionVersion(): number {
    if (this.env.fixes.has('KAFKA-17754')) return 2
    return this.image.features.get(TRANSACTION_VERSION_FEATURE) ?? 0
  }

  /** Only with several log directories: a single directory needs no assignments and no moves. */
  private keepDirectories(): DirectoryKeeping | undefined {
    const { env, logs, server } = this
    if (logs.directories.length === 1) return undefined
    const assignments = this.controlPlane.directoryReports
    return { logs, assignments, moves: new LogDirMoves(env, { server, logs, assignments }) }
  }

  get server(): ClusterConfig['server'] {
    return this.cluster.server
  }

  brokerEpoch(): number {
    return this.controlPlane.brokerEpoch()
  }

  topicConfig(topic: string): TopicConfig {
    let config = this.topicConfigs.get(topic)
    if (config === undefined)
      this.topicConfigs.set(
        topic,
        (config = effectiveTopicConfig(this.image, this.cluster.server, topic, this.brokerId)),
      )
    return config
  }

  properties(): Map<string, string> {
    return this.settings.properties(this.logs.directories.map(({ id }) => `/${id}`))
  }

  forgetTopicConfig(topic: string): void {
    this.topicConfigs.delete(topic)
  }

  applySettings(): void {
    this.settings.apply(this.image)
    this.topicConfigs.clear()
  }

  submitIsrChange(change: IsrChange, onReply: (reply: IsrChangeReply) => void): void {
    this.isrChanges.submit(change, onReply)
  }

  serve(): void {
    this.isServing = true
    const connections = new ConnectionQuotas(this.env, this.cluster.server, () => this.image.quotas)
    new RpcServer(this.env, BROKER_PORT, request => this.handle(request), {
      onDisconnect: connectionId => {
        closeShareSession(this, connectionId)
        this.clientInstances.disconnect(connectionId)
      },
      acceptor: connections,
      maxIdleMs: this.cluster.server.connectionsMaxIdleMs,
    })
  }

  stopServing(): void {
    this.isServing = false
    this.transactions.shutdown()
    this.fetchers.shutdown()
    this.replicas.close()
  }

  *takeOffline(directory: LogDirectory): Task<void> {
    yield* this.replicas.takeOffline(directory.env)
    this.logs.takeOffline(directory)
  }

  private handle(request: RpcRequest): void {
    if (!this.isServing) return request.close()
    const charged = this.requestQuotas.isEnabled ? withRequestQuota(this, request) : request
    this.controlPlane.route(isExact(this) ? withPlainMessages(charged) : charged)
  }

  /**
   * Never called for the first directory, whose failure stops the process. Another may fail while the broker is still
   * being constructed, so the control plane is looked up only when the task runs.
   */
  private *handleLogDirFailure(directory: LogDirectory): Task<void> {
    yield* this.controlPlane.handleLogDirFailure(directory)
  }

  private wakeConsumers(keys: readonly string[]): void {
    for (const key of keys) this.delayedFetch.checkAndComplete(key)
  }
}
