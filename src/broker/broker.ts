/**
 * A broker: creates its components, and starts and stops them in order (Kafka: BrokerServer).
 *
 * Start: load the logs; register and follow the metadata at the same time; when the first image is complete, apply the
 * replicas' roles and open the port; request to be unfenced. Shutdown: move leaderships away, stop serving requests,
 * close the logs cleanly.
 */
import type { Task } from '../base/task.ts'
import { msToUs } from '../base/time.ts'
import { BROKER_PORT } from '../config/cluster.ts'
import type { ClusterConfig, ServerSpec } from '../config/cluster.ts'
import { shareSettings } from '../config/share.ts'
import type { TopicConfig } from '../config/topic.ts'
import { ControllerChannel } from '../controller/controller-channel.ts'
import type { ElectedCoordinator } from '../coordinator/elected-coordinator.ts'
import { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'
import type { StateLogs } from '../coordinator/state-logs.ts'
import type { SharePersister } from '../coordinator/share/share-persister.ts'
import { ShareCoordinator } from '../coordinator/share/share-coordinator.ts'
import { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts'
import type { Env } from '../env/env.ts'
import { effectiveTopicConfig } from '../metadata/effective-config.ts'
import { TRANSACTION_VERSION_FEATURE } from '../metadata/features.ts'
import type { MetadataDelta } from '../metadata/metadata-delta.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { directoryOf } from '../metadata/partition-image.ts'
import { ConnectionQuotas } from '../quota/connection-quotas.ts'
import { quotaWindows } from '../quota/rate.ts'
import type { SnapshotGenerator } from '../raft/snapshot-generator.ts'
import type { RaftClient } from '../raft/raft-client.ts'
import { RpcServer } from '../rpc/rpc-server.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { LogDirectory } from '../storage/log-directory.ts'
import { LogManager } from '../storage/log-manager.ts'
import { recoverAbandonedFutureLogs, type AssignedDirectory } from '../storage/recover-future-logs.ts'
import { AddPartitionsSender } from './add-partitions-sender.ts'
import { AlterPartitionSender } from './replication/alter-partition-sender.ts'
import type { IsrChange, IsrChangeReply } from './replication/alter-partition-sender.ts'
import { type BrokerContext, isExact } from './broker-context.ts'
import { heartbeatTimeoutMs } from './heartbeat-timing.ts'
import { BrokerLifecycle } from './broker-lifecycle.ts'
import { ClientInstances } from './client-instances.ts'
import { ClientQuotas } from './client-quotas.ts'
import { tellCoordinator } from './elections.ts'
import { DirectoryAssignments } from './directory-assignments.ts'
import { FetchSessionCache } from './fetch-session-cache.ts'
import { TopicCreation } from './topic-creation.ts'
import { LiveSettings } from './live-settings.ts'
import { LogDirMoves } from './replication/log-dir-moves.ts'
import { MetadataResponses } from './metadata-responses.ts'
import { MetadataPublisher } from './metadata-publisher.ts'
import type { PartitionHost } from './replication/partition-host.ts'
import { withPlainMessages } from './plain-messages.ts'
import { ProducerIds } from './producer-ids.ts'
import { Purgatory } from './purgatory.ts'
import { ReplicaFetchers } from './replication/replica-fetchers.ts'
import { ReplicaStateLogs } from './replica-state-logs.ts'
import { Replicas } from './replication/replicas.ts'
import type { DirectoryKeeping } from './replication/replicas.ts'
import { withRequestQuota } from './request-quotas.ts'
import { routeRequest } from './request-router.ts'
import { closeShareSession } from './share/close-share-session.ts'
import { LatestOffsets } from './share/latest-offsets.ts'
import { RemoteSharePersister } from './share/remote-share-persister.ts'
import { SharePartitions } from './share/share-partitions.ts'
import { ShareSessions } from './share/share-sessions.ts'

/** Defaults of max.incremental.fetch.session.cache.slots and min.incremental.fetch.session.eviction.ms */
const MAX_FETCH_SESSIONS = 1_000
const FETCH_SESSION_EVICTION_MS = 120_000
/** How long forwarded requests and directory assignments are retried until a controller responds (BrokerServer). */
const FORWARDING_TIMEOUT_MS = 60_000
/** AlterPartition is retried until a controller responds, because a leader cannot give up an ISR change. */
const NO_TIMEOUT_MS = Number.MAX_SAFE_INTEGER
/**
 * Maximum duration of a controlled shutdown; after that the broker stops without the controller's consent.
 */
const CONTROLLED_SHUTDOWN_TIMEOUT_MS = 300_000

export class Broker implements PartitionHost, BrokerContext {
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
  readonly forwarding: ControllerChannel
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
  private readonly coordinators: readonly ElectedCoordinator[]
  readonly addPartitions: AddPartitionsSender
  readonly transactions: TransactionCoordinator
  private readonly settings: LiveSettings
  private readonly spec: ServerSpec
  private readonly raft: RaftClient
  readonly logs: LogManager
  private readonly publisher: MetadataPublisher
  private readonly fetchers: ReplicaFetchers
  private readonly isrChanges: AlterPartitionSender
  private readonly topicConfigs = new Map<string, TopicConfig>()
  private lifecycle: BrokerLifecycle | undefined = undefined
  private isServing = false
  private isShuttingDown = false

  /**
   * Registers a listener with `raft`, so the broker must be constructed before raft starts. `snapshots` is absent when
   * a controller in the same process writes the metadata snapshots.
   */
  constructor(env: Env, configured: ClusterConfig, spec: ServerSpec, raft: RaftClient, snapshots?: SnapshotGenerator) {
    this.env = env
    this.settings = new LiveSettings(configured, spec)
    const cluster = (this.cluster = this.settings.cluster)
    this.spec = spec
    this.brokerId = spec.nodeId
    this.raft = raft
    this.logs = new LogManager(
      env,
      cluster.server,
      topic => this.topicConfig(topic),
      directory => env.spawn('log-dir-failure', this.handleLogDirFailure(directory)),
    )
    this.publisher = this.followMetadata(snapshots)
    this.image = this.publisher.image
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
      onHighWatermarks: keys => this.wakeConsumers(keys),
    })
    this.replicas = new Replicas(this, this.logs, this.fetchers, this.keepDirectories())
    this.isrChanges = new AlterPartitionSender(env, { ...own, channel: this.channel('alter-partition', NO_TIMEOUT_MS) })
    this.forwarding = this.channel('forwarding', FORWARDING_TIMEOUT_MS)
    const metadata = { image: this.image, server: cluster.server }
    this.addPartitions = new AddPartitionsSender(env, metadata)
    this.producerIds = new ProducerIds(env, { ...own, channel: this.forwarding })
    this.topicCreation = new TopicCreation(cluster.server, this.forwarding)
    this.stateLogs = new ReplicaStateLogs(this)
    this.latestOffsets = new LatestOffsets(env, metadata)
    const persister = (this.sharePersister = new RemoteSharePersister(env, {
      ...metadata,
      topics: this.topicCreation,
    }))
    this.groups = new GroupCoordinator(env, { ...metadata, logs: this.stateLogs, persister })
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
      nextProducerId: () => this.producerIds.next(),
      transactionVersion: () => this.transactionVersion(),
    })
    this.coordinators = [this.groups, this.transactions, this.shareCoordinator]
  }

  /** Subscribes to the committed metadata. */
  private followMetadata(snapshots: SnapshotGenerator | undefined): MetadataPublisher {
    const publisher = new MetadataPublisher(this.env, {
      brokerId: this.brokerId,
      isComplete: () => this.hasReadOwnRegistration(),
      snapshots,
    })
    this.raft.register({
      handleLoadSnapshot: snapshot => publisher.handleLoadSnapshot(snapshot),
      handleCommit: batches => publisher.handleCommit(batches),
      handleLeaderChange: () => {},
    })
    return publisher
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
    const { env, brokerId, image, logs, server } = this
    if (logs.directories.length === 1) return undefined
    const assignments = new DirectoryAssignments(env, {
      brokerId,
      brokerEpoch: () => this.brokerEpoch(),
      image,
      channel: this.channel('directory-assignments', FORWARDING_TIMEOUT_MS),
    })
    return { logs, assignments, moves: new LogDirMoves(env, { server, logs, assignments }) }
  }

  get server(): ClusterConfig['server'] {
    return this.cluster.server
  }

  brokerEpoch(): number {
    return this.lifecycle?.brokerEpoch ?? -1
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

  private applySettings(): void {
    this.settings.apply(this.image)
    this.topicConfigs.clear()
  }

  submitIsrChange(change: IsrChange, onReply: (reply: IsrChangeReply) => void): void {
    this.isrChanges.submit(change, onReply)
  }

  *start(): Task<void> {
    const { cleanShutdown, previousBrokerEpoch } = yield* this.logs.load()
    const lifecycle = (this.lifecycle = new BrokerLifecycle(this.env, {
      cluster: this.cluster,
      spec: this.spec,
      channel: this.channel('heartbeat', heartbeatTimeoutMs(this.cluster.server)),
      previousBrokerEpoch,
      logDirs: this.logs.directories.filter(({ isOnline }) => isOnline).map(({ id }) => id),
      shutdown: () => this.shutdown(),
      metadataOffset: () => this.publisher.publishedOffset,
    }))
    if (this.isShuttingDown) return
    lifecycle.mayShutDown.onSettled(() => this.env.spawn('shutdown', this.stop()))
    lifecycle.start()
    this.env.spawn(
      'metadata-publisher',
      this.publisher.run({
        onFirstImage: () => this.onFirstImage(),
        apply: delta => this.applyMetadata(delta),
      }),
    )
    yield* lifecycle.caughtUp.wait()
    yield* this.publisher.firstPublished.wait()
    this.isServing = true
    const connections = new ConnectionQuotas(this.env, this.cluster.server, () => this.image.quotas)
    new RpcServer(this.env, BROKER_PORT, request => this.handle(request), {
      onDisconnect: connectionId => {
        closeShareSession(this, connectionId)
        this.clientInstances.disconnect(connectionId)
      },
      acceptor: connections,
    })
    lifecycle.setReadyToUnfence()
    yield* lifecycle.unfenced.wait()
    this.env.observe({ kind: 'broker-started', brokerId: this.brokerId, cleanShutdown })
  }

  /** Starts a controlled shutdown, which ends in `env.halt`. */
  shutdown(): void {
    if (this.isShuttingDown) return
    this.isShuttingDown = true
    this.replicas.isInControlledShutdown = true
    // A broker that is still loading its logs is not registered, so the controller has nothing to move.
    if (this.lifecycle === undefined || !this.cluster.server.controlledShutdownEnable) {
      this.env.spawn('shutdown', this.stop())
      return
    }
    this.lifecycle.beginControlledShutdown()
    this.env.timer(msToUs(CONTROLLED_SHUTDOWN_TIMEOUT_MS), () => this.lifecycle?.mayShutDown.complete())
  }

  private *stop(): Task<void> {
    // The broker applies metadata until the controlled shutdown is over. Otherwise it would not learn that the
    // controller has moved its leaderships to other brokers (KAFKA-14296).
    this.isServing = false
    this.publisher.close()
    this.fetchers.shutdown()
    this.replicas.close()
    // Logs that are still loading are not closed cleanly, so the next start recovers them.
    if (this.lifecycle !== undefined) yield* this.logs.shutdown(this.brokerEpoch())
    yield* this.raft.shutdown()
    this.env.halt('shutdown')
  }

  private handle(request: RpcRequest): void {
    if (!this.isServing) return request.close()
    const charged = this.requestQuotas.isEnabled ? withRequestQuota(this, request) : request
    routeRequest(this, isExact(this) ? withPlainMessages(charged) : charged)
  }

  /**
   * Handles the failure of any log directory but the first. The first also contains the metadata log, so its failure
   * stops the process.
   */
  private *handleLogDirFailure(directory: LogDirectory): Task<void> {
    yield* this.replicas.takeOffline(directory.env)
    this.logs.takeOffline(directory)
    this.lifecycle?.reportOfflineDirectory(directory.id)
  }

  private onFirstImage(): void {
    // Drops the topic configurations that were computed when the logs were opened, before there was a metadata image.
    // Kafka creates the log manager only with the first image (BrokerMetadataPublisher#initializeManagers), so every
    // log has its topic configuration before its first use.
    this.applySettings()
    this.replicas.deleteStrayLogs()
    const assignedDirectory: AssignedDirectory = (topicId, partition) => {
      const registration = this.image.partition(topicId, partition)
      return registration === undefined ? undefined : directoryOf(registration, this.brokerId)
    }
    this.logs.resolveDuplicates(assignedDirectory)
    recoverAbandonedFutureLogs(this.env, this.logs, assignedDirectory)
    this.logs.start()
    this.replicas.start()
  }

  /**
   * Applies new roles and ISRs to all replicas before any configuration change, like Kafka
   * (BrokerMetadataPublisher#onMetadataUpdate). This order is the known issue min-isr-applied-late; `--fix
   * min-isr-applied-late` reverses it.
   */
  private *applyMetadata(delta: MetadataDelta): Task<void> {
    // A leader that is shutting down must still apply the metadata that ends its leadership.
    if (this.isShuttingDown && this.env.defects.has('KAFKA-14296')) return
    for (const topic of delta.deletedTopics.values()) this.topicConfigs.delete(topic.name)
    const hasConfigs = delta.changedConfigs.size > 0
    if (hasConfigs && this.env.fixes.has('min-isr-applied-late')) this.applySettings()
    yield* this.replicas.apply(delta)
    if (hasConfigs) this.applySettings()
    for (const coordinator of this.coordinators) tellCoordinator(coordinator, this.image, delta, this.brokerId)
  }

  private hasReadOwnRegistration(): boolean {
    return (
      this.lifecycle !== undefined &&
      this.image.brokers.get(this.brokerId)?.incarnationId === this.lifecycle.incarnationId
    )
  }

  private wakeConsumers(keys: readonly string[]): void {
    for (const key of keys) this.delayedFetch.checkAndComplete(key)
  }

  private channel(name: string, retryTimeoutMs: number): ControllerChannel {
    return new ControllerChannel(this.env, {
      name,
      locator: this.raft,
      requestTimeoutMs: this.cluster.server.replicaSocketTimeoutMs,
      connectionSetupTimeoutMs: this.cluster.server.socketConnectionSetupTimeoutMs,
      retryTimeoutMs,
    })
  }
}
