/**
 * The interface between a broker and the source of its metadata and roles: KRaft, or ZooKeeper with a controller among
 * the brokers. `startServer` chooses one. Handlers and replication do not know which it is.
 */
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import type { ServerConfig, ServerSpec } from '../../../config/cluster.ts'
import type { KafkaRelease } from '../../../config/kafka-release.ts'
import { ControllerChannel, type ControllerLocator } from '../../controller/controller-channel.ts'
import type { ElectedCoordinator } from '../../coordinator/elected-coordinator.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import type { HighestVersions } from '../../rpc/rpc-client.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { LogDirectory } from '../../storage/directories/log-directory.ts'
import type { LogManager } from '../../storage/log-manager.ts'
import type { BrokerContext, CurrentLeader } from '../broker-context.ts'
import type { ReplicaFetchers } from '../replication/replica-fetchers.ts'
import type { DirectoryReports } from '../replication/log-dir-moves.ts'
import type { TopicCreation } from '../topic-creation.ts'

export interface ControlPlane {
  /** The broker's metadata cache. Changes in place. */
  readonly image: MetadataImage
  /** To the active controller: one channel for ISR changes, and one for all other requests. */
  readonly isrChannel: Pick<ControllerChannel, 'send'>
  readonly forwarding: Pick<ControllerChannel, 'send'>
  readonly directoryReports: DirectoryReports
  readonly topicCreation: TopicCreation
  /** For requests to other brokers; absent: the newest. */
  readonly highestVersions?: HighestVersions
  readonly release: KafkaRelease
  /** -1 until the broker is registered. */
  brokerEpoch(): number
  /** Loads the logs, registers the broker and calls `serve`. */
  start(): Task<void>
  /** Moves the leaderships away if it can, then stops the broker. Ends in `env.halt`. */
  shutdown(): void
  /** Passes a request to its handler, or closes the connection if this kind of broker does not serve it. */
  route(request: RpcRequest): void
  /** The controller that Metadata and DescribeCluster name; -1: none. */
  controllerIdFor(request: RpcRequest): number
  offlineReplicas(partition: PartitionImage): readonly number[]
  /**
   * The topic id of the replica that a Produce or Fetch request reaches; undefined: the request does not reach it.
   * `isByName`: the request has no topic id.
   */
  replicaTopicId(topic: TopicImage, partition: number, isByName: boolean): string | undefined
  /** The leader that Produce and Fetch name after NOT_LEADER_OR_FOLLOWER or FENCED_LEADER_EPOCH (KIP-951). */
  currentLeader(topicId: string, partition: number): CurrentLeader
  /** Takes the replicas of a failed log directory offline, and tells the controller. */
  handleLogDirFailure(directory: LogDirectory): Task<void>
}

/** The broker as its control plane sees it. */
export interface ManagedBroker extends BrokerContext {
  readonly spec: ServerSpec
  readonly logs: LogManager
  readonly fetchers: ReplicaFetchers
  readonly coordinators: readonly ElectedCoordinator[]
  /** Applies the broker and topic configurations of the image. */
  applySettings(): void
  forgetTopicConfig(topic: string): void
  /** Opens the port. */
  serve(): void
  /** Stops the replicas in a failed log directory, and forgets its logs. */
  takeOffline(directory: LogDirectory): Task<void>
  /** Rejects all further requests and stops replicating, so that the logs can be closed. */
  stopServing(): void
}

/** Called by the broker's constructor: until `start`, only `env`, `cluster`, `spec` and `logs` may be used. */
export type CreateControlPlane = (broker: ManagedBroker) => ControlPlane

/** AlterPartition is retried until a controller responds, because a leader cannot give up an ISR change. */
export const NO_TIMEOUT_MS = Number.MAX_SAFE_INTEGER

export function controllerChannels(
  env: Env,
  server: ServerConfig,
  locator: ControllerLocator,
): (name: string, retryTimeoutMs: Millis) => ControllerChannel {
  return (name, retryTimeoutMs) =>
    new ControllerChannel(env, {
      name,
      locator,
      requestTimeoutMs: server.replicaSocketTimeoutMs,
      connectionSetupTimeoutMs: server.socketConnectionSetupTimeoutMs,
      retryTimeoutMs,
    })
}
