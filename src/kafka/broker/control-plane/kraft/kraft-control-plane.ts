/**
 * A broker's side of KRaft (Kafka: BrokerServer, BrokerMetadataPublisher).
 *
 * Start: load the logs; register and follow the metadata at the same time; when the first image is complete, apply the
 * replicas' roles and open the port; request to be unfenced. Shutdown: move leaderships away, stop serving requests,
 * close the logs cleanly.
 */
import { below } from '../../../../base/random.ts'
import type { Task } from '../../../../base/task.ts'
import { type Millis, msToUs } from '../../../../base/time.ts'
import { KAFKA_4_3 } from '../../../../config/kafka-release.ts'
import type { ControllerChannel } from '../../../controller/controller-channel.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import { limit } from '../../../../simulator/api/limit.ts'
import type { MetadataDelta } from '../../../metadata/metadata-delta.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../../metadata/metadata-image.ts'
import { directoryOf } from '../../../metadata/partition-image.ts'
import type { RaftClient } from '../../../raft/raft-client.ts'
import type { SnapshotGenerator } from '../../../raft/snapshot-generator.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { LogDirectory } from '../../../storage/directories/log-directory.ts'
import { type AssignedDirectory, recoverAbandonedFutureLogs } from '../../../storage/directories/recover-future-logs.ts'
import { type CurrentLeader, currentLeader } from '../../broker-context.ts'
import { type DirectoryReports, NO_DIRECTORY_REPORTS } from '../../replication/log-dir-moves.ts'
import type { TopicCreation } from '../../topic-creation.ts'
import { controllerChannels, type ControlPlane, type ManagedBroker, NO_TIMEOUT_MS } from '../control-plane.ts'
import { BrokerLifecycle } from './broker-lifecycle.ts'
import { DirectoryAssignments } from './directory-assignments.ts'
import { tellCoordinator } from './elections.ts'
import { ForwardedTopicCreation } from './forwarded-topic-creation.ts'
import { heartbeatTimeoutMs } from './heartbeat-timing.ts'
import { routeRequest } from './kraft-apis.ts'
import { MetadataPublisher } from './metadata-publisher.ts'

/** How long forwarded requests and directory assignments are retried until a controller responds (BrokerServer). */
const FORWARDING_TIMEOUT_MS = 60_000
/** Maximum duration of a controlled shutdown; after that the broker stops without the controller's consent. */
const CONTROLLED_SHUTDOWN_TIMEOUT_MS = 300_000

export class KRaftControlPlane implements ControlPlane {
  readonly image: MetadataImage
  readonly isrChannel: ControllerChannel
  readonly forwarding: ControllerChannel
  readonly directoryReports: DirectoryReports
  readonly topicCreation: TopicCreation
  readonly release = KAFKA_4_3
  private readonly env: Env
  private readonly broker: ManagedBroker
  private readonly raft: RaftClient
  private readonly channel: (name: string, retryTimeoutMs: Millis) => ControllerChannel
  private readonly publisher: MetadataPublisher
  private lifecycle: BrokerLifecycle | undefined = undefined
  private isShuttingDown = false

  /**
   * Registers a listener with `raft`, so it must be constructed before raft starts. `snapshots` is absent when a
   * controller in the same process writes the metadata snapshots.
   */
  constructor(broker: ManagedBroker, raft: RaftClient, snapshots?: SnapshotGenerator) {
    const { env, brokerId, cluster } = broker
    this.env = env
    this.broker = broker
    this.raft = raft
    this.channel = controllerChannels(env, cluster.server, raft)
    const isComplete = (): boolean => this.hasReadOwnRegistration()
    const publisher = (this.publisher = new MetadataPublisher(env, { brokerId, isComplete, snapshots }))
    raft.register({
      handleLoadSnapshot: snapshot => publisher.handleLoadSnapshot(snapshot),
      handleCommit: batches => publisher.handleCommit(batches),
      handleLeaderChange: () => {},
    })
    this.image = publisher.image
    this.directoryReports =
      broker.logs.directories.length === 1
        ? NO_DIRECTORY_REPORTS
        : new DirectoryAssignments(env, {
            brokerId,
            brokerEpoch: () => this.brokerEpoch(),
            image: this.image,
            channel: this.channel('directory-assignments', limit(this.env, FORWARDING_TIMEOUT_MS, 300)),
          })
    this.isrChannel = this.channel('alter-partition', NO_TIMEOUT_MS)
    this.forwarding = this.channel('forwarding', limit(this.env, FORWARDING_TIMEOUT_MS, 300))
    this.topicCreation = new ForwardedTopicCreation(cluster.server, this.forwarding)
  }

  brokerEpoch(): number {
    return this.lifecycle?.brokerEpoch ?? -1
  }

  *start(): Task<void> {
    const { env, broker } = this
    const { cluster, logs } = broker
    const { cleanShutdown, previousBrokerEpoch } = yield* logs.load()
    const lifecycle = (this.lifecycle = new BrokerLifecycle(env, {
      cluster,
      spec: broker.spec,
      channel: this.channel('heartbeat', heartbeatTimeoutMs(cluster.server)),
      previousBrokerEpoch,
      logDirs: logs.directories.filter(({ isOnline }) => isOnline).map(({ id }) => id),
      shutdown: () => this.shutdown(),
      metadataOffset: () => this.publisher.publishedOffset,
    }))
    if (this.isShuttingDown) return
    lifecycle.mayShutDown.onSettled(() => env.spawn('shutdown', this.stop()))
    lifecycle.start()
    env.spawn(
      'metadata-publisher',
      this.publisher.run({
        onFirstImage: () => this.onFirstImage(),
        apply: delta => this.applyMetadata(delta),
      }),
    )
    yield* lifecycle.caughtUp.wait()
    yield* this.publisher.firstPublished.wait()
    broker.serve()
    lifecycle.setReadyToUnfence()
    yield* lifecycle.unfenced.wait()
    env.observe({ kind: 'broker-started', brokerId: broker.brokerId, cleanShutdown })
  }

  shutdown(): void {
    if (this.isShuttingDown) return
    this.isShuttingDown = true
    const { brokerId, cluster, replicas } = this.broker
    replicas.stopsFetching = ({ leader, isr }) => leader === -1 || !isr.includes(brokerId)
    // A broker that is still loading its logs is not registered, so the controller has nothing to move.
    if (this.lifecycle === undefined || !cluster.server.controlledShutdownEnable) {
      this.env.spawn('shutdown', this.stop())
      return
    }
    this.lifecycle.beginControlledShutdown()
    this.env.timer(msToUs(limit(this.env, CONTROLLED_SHUTDOWN_TIMEOUT_MS, 500)), () =>
      this.lifecycle?.mayShutDown.complete(),
    )
  }

  route(request: RpcRequest): void {
    routeRequest(this.broker, request)
  }

  /** Any live broker, because brokers forward controller requests (KIP-590). */
  controllerIdFor({ peer }: RpcRequest): number {
    const alive = [...this.image.brokers.values()].filter(({ fenced }) => !fenced)
    if (alive.length === 0) return -1
    return alive[below(this.env.draw('metadata-controller', peer, this.env.now()), alive.length)]!.brokerId
  }

  offlineReplicas({ replicas }: PartitionImage): readonly number[] {
    return replicas.filter(id => this.image.brokers.get(id)?.fenced !== false)
  }

  replicaTopicId({ id }: TopicImage): string {
    return id
  }

  currentLeader(topicId: string, partition: number): CurrentLeader {
    return currentLeader(this.image, topicId, partition)
  }

  *handleLogDirFailure(directory: LogDirectory): Task<void> {
    yield* this.broker.takeOffline(directory)
    this.lifecycle?.reportOfflineDirectory(directory.id)
  }

  private *stop(): Task<void> {
    // The broker applies metadata until the controlled shutdown is over. Otherwise it would not learn that the
    // controller has moved its leaderships to other brokers (KAFKA-14296).
    this.publisher.close()
    this.broker.stopServing()
    // Logs that are still loading are not closed cleanly, so the next start recovers them.
    if (this.lifecycle !== undefined) yield* this.broker.logs.shutdown(this.brokerEpoch())
    yield* this.raft.shutdown()
    this.env.halt('shutdown')
  }

  private onFirstImage(): void {
    const { brokerId, logs, replicas } = this.broker
    // Drops the topic configurations that were computed when the logs were opened, before there was a metadata image.
    // Kafka creates the log manager only with the first image (BrokerMetadataPublisher#initializeManagers), so every
    // log has its topic configuration before its first use.
    this.broker.applySettings()
    replicas.deleteStrayLogs()
    const assignedDirectory: AssignedDirectory = (topicId, partition) => {
      const registration = this.image.partition(topicId, partition)
      return registration === undefined ? undefined : directoryOf(registration, brokerId)
    }
    logs.resolveDuplicates(assignedDirectory)
    recoverAbandonedFutureLogs(this.env, logs, assignedDirectory)
    logs.start()
    replicas.start()
  }

  /**
   * Applies new roles and ISRs to all replicas before any configuration change, like Kafka
   * (BrokerMetadataPublisher#onMetadataUpdate). This order is the known issue min-isr-applied-late; `--fix
   * min-isr-applied-late` reverses it.
   */
  private *applyMetadata(delta: MetadataDelta): Task<void> {
    const { env, broker } = this
    // A leader that is shutting down must still apply the metadata that ends its leadership.
    if (this.isShuttingDown && env.defects.has('KAFKA-14296')) return
    for (const topic of delta.deletedTopics.values()) broker.forgetTopicConfig(topic.name)
    const hasConfigs = delta.changedConfigs.size > 0
    if (hasConfigs && env.fixes.has('min-isr-applied-late')) broker.applySettings()
    yield* broker.replicas.apply(delta)
    if (hasConfigs) broker.applySettings()
    for (const coordinator of broker.coordinators) tellCoordinator(coordinator, this.image, delta, broker.brokerId)
  }

  private hasReadOwnRegistration(): boolean {
    return (
      this.lifecycle !== undefined &&
      this.image.brokers.get(this.broker.brokerId)?.incarnationId === this.lifecycle.incarnationId
    )
  }
}
