/**
 * The controller of ZooKeeper mode, as its broker sees it (kafka.controller.KafkaController). Every broker has one, and
 * the one that holds /controller is active. All work is done on one thread, in the order ZooKeeper, memory, requests.
 *
 * When the session expires, queued events are dropped. Of the requests among them, AlterPartition, AllocateProducerIds
 * and UpdateFeatures get no response, and neither does a request whose handler throws: their futures stay pending.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { Future, type Task } from '../../../base/task.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { effectiveTopicConfig } from '../../metadata/effective-config.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { ApiKey, RequestOf, ResponseOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ZkPartitionName } from '../metadata/zk-data.ts'
import type { ZooKeeperClient } from '../metadata/zookeeper-client.ts'
import { alterPartition } from './alter-partition.ts'
import { processLeaderAndIsrResponse } from './broker-changes.ts'
import { ChannelManager } from './channel-manager.ts'
import { controlledShutdown } from './controlled-shutdown.ts'
import { ZkControllerContext, groupBy } from './controller-context.ts'
import { ControllerZkClient } from './controller-zk-client.ts'
import { type Controller, isActive } from './controller.ts'
import { DelayedElections } from './delayed-elections.ts'
import { caught, ControllerMovedError, outcome } from './errors.ts'
import { EventManager } from './event-manager.ts'
import { elect, maybeResign, reelect, resign, watchController } from './failover.ts'
import { updateFeatures } from './features.ts'
import { electLeaders, type ElectionResult, notController } from './leader-elections.ts'
import { ControllerObserver } from './observer.ts'
import { triggerOnlineStateChange } from './partition-state-machine.ts'
import { allocateProducerIds } from './producer-ids.ts'
import { alterPartitionReassignments, listPartitionReassignments } from './reassignment-apis.ts'
import { processDeletionResponse } from './topic-deletion.ts'
import { ControllerWatches } from './watches.ts'

export interface KafkaControllerOptions {
  readonly brokerId: number
  readonly config: ServerConfig
  readonly zk: ZooKeeperClient
  /** Of the broker's first registration. */
  readonly brokerEpoch: number
  /** Registers the broker in a new session, and returns its epoch. @throws KeeperError */
  registerBroker(): Task<number>
  /** The broker's metadata cache. */
  image(): MetadataImage
}

type Name = keyof typeof ApiKey
type Request<N extends Name> = RequestOf<(typeof ApiKey)[N]>
type Response<N extends Name> = Draft<ResponseOf<(typeof ApiKey)[N]>>

const STATE_CHANGE_HANDLER = 'controller-state-change-handler'
const NOT_CONTROLLER = outcome(ErrorCode.NOT_CONTROLLER)
const ELECTION_TYPES = ['preferred', 'unclean'] as const

export class KafkaController {
  private readonly options: KafkaControllerOptions
  private readonly controller: Controller
  private readonly delayedElections: DelayedElections
  private registeredEpoch: number

  constructor(env: Env, options: KafkaControllerOptions) {
    const { brokerId, config, zk } = options
    const context = new ZkControllerContext()
    const events = new EventManager(env, error => this.onError(error))
    const controller: Controller = {
      env,
      brokerId,
      config,
      context,
      events,
      zk: new ControllerZkClient(zk, context),
      watches: new ControllerWatches(zk, events),
      channels: new ChannelManager(env, brokerId, config),
      observer: new ControllerObserver(env, context),
      activeControllerId: -1,
      rebalanceTimer: undefined,
      topicConfig: (topic = '') => effectiveTopicConfig(options.image(), config, topic, brokerId),
      onLeaderAndIsrResponse: (id, response) => events.put(() => processLeaderAndIsrResponse(controller, id, response)),
      onDeletionResponse: (id, errorCode, partitions) =>
        events.put(() => processDeletionResponse(controller, id, errorCode, partitions)),
    }
    this.options = options
    this.controller = controller
    this.delayedElections = new DelayedElections(env, () => options.image())
    this.registeredEpoch = options.brokerEpoch
  }

  get isActive(): boolean {
    return isActive(this.controller)
  }

  /** The epoch of the broker's newest registration. */
  get brokerEpoch(): number {
    return this.registeredEpoch
  }

  start(): void {
    const { controller } = this
    const { events } = controller
    this.options.zk.registerStateChangeHandler(STATE_CHANGE_HANDLER, {
      beforeInitializingSession: () => this.expire(),
      afterInitializingSession: () => events.put(() => this.registerBrokerAndReelect()),
    })
    events.put(function* () {
      yield* watchController(controller)
      yield* elect(controller)
    })
    events.start()
  }

  /** /controller stays until the broker closes its session. */
  *shutdown(): Task<void> {
    this.options.zk.unregisterStateChangeHandler(STATE_CHANGE_HANDLER)
    yield* this.controller.events.close()
    resign(this.controller)
  }

  isTopicQueuedForDeletion(topic: string): boolean {
    return this.controller.context.topicsToBeDeleted.has(topic)
  }

  topicName(topicId: string): string | undefined {
    return this.controller.context.topicsById.get(topicId)?.name
  }

  enableDefaultUncleanLeaderElection(): void {
    this.controller.events.put(() => this.electOfflinePartitions())
  }

  enableTopicUncleanLeaderElection(topic: string): void {
    if (this.isActive) this.controller.events.put(() => this.electOfflinePartitions(topic))
  }

  /** Call when the broker has applied an UpdateMetadata request. */
  metadataChanged(): void {
    this.delayedElections.metadataChanged()
  }

  alterPartition(request: Request<'AlterPartition'>): Future<Response<'AlterPartition'>> {
    if (!this.isActive) return Future.completed({ errorCode: ErrorCode.NOT_CONTROLLER })
    const response = new Future<Response<'AlterPartition'>>()
    this.controller.events.put(() => alterPartition(this.controller, request, body => response.complete(body)))
    return response
  }

  allocateProducerIds(request: Request<'AllocateProducerIds'>): Future<Response<'AllocateProducerIds'>> {
    if (!this.isActive) return Future.completed({ errorCode: ErrorCode.NOT_CONTROLLER })
    return this.enqueue(controller => allocateProducerIds(controller, request))
  }

  controlledShutdown(request: Request<'ControlledShutdown'>): Future<Response<'ControlledShutdown'>> {
    const moved = { errorCode: ErrorCode.STALE_CONTROLLER_EPOCH }
    return this.enqueue(controller => controlledShutdown(controller, request), moved)
  }

  updateFeatures(request: Request<'UpdateFeatures'>): Future<Response<'UpdateFeatures'>> {
    if (!this.isActive) return Future.completed(NOT_CONTROLLER)
    return this.enqueue(function* (controller) {
      return updateFeatures(controller, request)
    })
  }

  alterPartitionReassignments(
    request: Request<'AlterPartitionReassignments'>,
  ): Future<Response<'AlterPartitionReassignments'>> {
    return this.enqueue(controller => alterPartitionReassignments(controller, request), NOT_CONTROLLER)
  }

  listPartitionReassignments(
    request: Request<'ListPartitionReassignments'>,
  ): Future<Response<'ListPartitionReassignments'>> {
    return this.enqueue(function* (controller) {
      return listPartitionReassignments(controller, request)
    }, NOT_CONTROLLER)
  }

  electLeaders(request: Request<'ElectLeaders'>): Future<Response<'ElectLeaders'>> {
    const type = ELECTION_TYPES[request.electionType]
    if (type === undefined) {
      const errorCode = ErrorCode.UNKNOWN_SERVER_ERROR
      const replicaElectionResults = (request.topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map(partitionId => ({ partitionId, errorCode })),
      }))
      return Future.completed({ errorCode, replicaElectionResults })
    }
    const asked = this.partitionsToElect(request)
    const response = new Future<Response<'ElectLeaders'>>()
    const respond = (results: ElectionResult[]): void => {
      const isAll = request.topicPartitions === null
      const listed = results.filter(({ errorCode }) => !isAll || errorCode !== ErrorCode.ELECTION_NOT_NEEDED)
      const replicaElectionResults = groupBy(listed, ({ topic }) => topic).map(([topic, own]) => ({
        topic,
        partitionResult: own.map(one => ({ partitionId: one.partition, ...outcome(one.errorCode, one.errorMessage) })),
      }))
      response.complete({ replicaElectionResults })
    }
    const elected = this.enqueue(controller => electLeaders(controller, asked, type), notController(asked))
    elected.onSettled(() => this.delayedElections.add(elected.result(), request.timeoutMs, respond))
    return response
  }

  private partitionsToElect({ topicPartitions }: Request<'ElectLeaders'>): ZkPartitionName[] {
    const topics =
      topicPartitions ??
      [...this.options.image().topics.values()].map(one => ({
        topic: one.name,
        partitions: [...one.partitions.keys()],
      }))
    const named = topics.flatMap(({ topic, partitions }) => partitions.map(partition => ({ topic, partition })))
    return [...new Map(named.map(one => [partitionName(one.topic, one.partition), one])).values()]
  }

  /** `preempted`: the result if the event is dropped. */
  private enqueue<T>(handle: (controller: Controller) => Task<T>, preempted?: T): Future<T> {
    const { controller } = this
    const result = new Future<T>()
    controller.events.put(
      function* () {
        result.complete(yield* handle(controller))
      },
      preempted === undefined ? undefined : () => result.complete(preempted),
    )
    return result
  }

  private *electOfflinePartitions(topic?: string): Task<void> {
    if (this.isActive) yield* triggerOnlineStateChange(this.controller, topic)
  }

  /** The new session begins only when the event thread is done with the old one. */
  private *expire(): Task<void> {
    const { controller } = this
    const expired = new Future<void>()
    controller.events.clear()
    controller.events.put(
      () => {
        controller.activeControllerId = -1
        resign(controller)
        expired.complete()
      },
      () => expired.complete(),
    )
    yield* expired.wait()
  }

  private *registerBrokerAndReelect(): Task<void> {
    this.registeredEpoch = yield* this.options.registerBroker()
    yield* reelect(this.controller)
  }

  /** Kafka logs an exception and takes the next event. */
  private *onError(error: unknown): Task<void> {
    const known = caught(error)
    if (!(known instanceof ControllerMovedError)) {
      this.controller.env.observe({ kind: 'controller-event-failed', error: known.message })
      return
    }
    try {
      yield* maybeResign(this.controller)
    } catch (next) {
      caught(next)
    }
  }
}
