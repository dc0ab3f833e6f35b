/**
 * Accepts or refuses LeaderAndIsr, UpdateMetadata and StopReplica by their epochs, and handles them one at a time
 * (Kafka: KafkaApis, ZkBrokerEpochManager, the replicaStateChangeLock of ReplicaManager).
 */
import { Lock, type Task } from '../../../../base/task.ts'
import type { Defects } from '../../../../catalogue/defects.ts'
import type { ControlledPartition } from '../../../../simulator/api/observations/control-requests.ts'
import { MetadataDelta } from '../../../metadata/metadata-delta.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { ManagedBroker } from '../control-plane.ts'
import { becomeLeaderOrFollower, type LoadTopicConfigs } from './leader-and-isr.ts'
import type { ZkMetadataCache } from './metadata-cache.ts'
import { stopReplicas } from './stop-replica.ts'

export type ControlRequest = RpcRequest<'LeaderAndIsr'> | RpcRequest<'UpdateMetadata'> | RpcRequest<'StopReplica'>

export interface ControlRequestsOptions {
  readonly cache: ZkMetadataCache
  readonly loadTopicConfigs: LoadTopicConfigs
  brokerEpoch(): number
  /** Called when the cache has an UpdateMetadata request with these topics. */
  onMetadata(topics: readonly string[]): void
}

const NAMES = {
  [ApiKey.LeaderAndIsr]: 'LeaderAndIsr',
  [ApiKey.UpdateMetadata]: 'UpdateMetadata',
  [ApiKey.StopReplica]: 'StopReplica',
} as const

export class ControlRequests {
  /** Held by whoever changes the roles of replicas or the cache. */
  readonly stateChange = new Lock()
  private readonly broker: ManagedBroker
  private readonly o: ControlRequestsOptions
  /** The highest in any request so far. */
  private controllerEpoch = 0
  /** Of the newest request that was accepted; see `Frame`. */
  private newestSendOrder = 0

  constructor(broker: ManagedBroker, o: ControlRequestsOptions) {
    this.broker = broker
    this.o = o
  }

  *handle(request: ControlRequest): Task<void> {
    const { env } = this.broker
    if (isStale(env.defects, request.body.brokerEpoch, this.o.brokerEpoch()))
      return this.refuse(request, ErrorCode.STALE_BROKER_EPOCH)
    yield* env.pause('control-request')
    const { cause } = env
    yield* this.stateChange.holding(() => this.handleInTurn(request, cause))
  }

  private *handleInTurn(request: ControlRequest, cause: number): Task<void> {
    const { broker, o } = this
    const { env } = broker
    env.cause = cause
    const { controllerId, controllerEpoch, brokerEpoch } = request.body
    if (controllerEpoch < this.controllerEpoch) return this.refuse(request, ErrorCode.STALE_CONTROLLER_EPOCH)
    // Known issue late-control-request: the controller has given this copy up, and its later requests were handled.
    // Only the simulation knows that. Nobody waits for the response.
    const isLate = controllerEpoch === this.controllerEpoch && request.sendOrder < this.newestSendOrder
    if (isLate && env.fixes.has('late-control-request')) return request.close()
    this.controllerEpoch = controllerEpoch
    if (!isLate) this.newestSendOrder = request.sendOrder
    env.observe({
      kind: 'control-request',
      api: NAMES[request.apiKey],
      controllerId,
      controllerEpoch,
      brokerEpoch,
      isLate,
      partitions: partitionsOf(request),
      ...(request.apiKey === ApiKey.UpdateMetadata ? { brokers: request.body.liveBrokers.map(({ id }) => id) } : {}),
    })
    if (request.apiKey === ApiKey.LeaderAndIsr)
      request.respond({ topics: yield* becomeLeaderOrFollower(broker, request.body, o.loadTopicConfigs) })
    else if (request.apiKey === ApiKey.StopReplica)
      request.respond({ partitionErrors: yield* stopReplicas(broker, request.body) })
    else this.updateMetadata(request)
  }

  private updateMetadata(request: RpcRequest<'UpdateMetadata'>): void {
    const { cache } = this.o
    const deleted = cache.update(request.body)
    if (deleted.length > 0) {
      const delta = new MetadataDelta()
      for (const topic of deleted) delta.deletedTopics.set(topic.id, topic)
      // Groups forget their offsets (GroupCoordinator#onPartitionsDeleted).
      this.broker.groups.onMetadata(cache.image, delta)
    }
    this.o.onMetadata(request.body.topicStates.map(({ topicName }) => topicName))
    request.respond({})
  }

  private refuse(request: ControlRequest, errorCode: number): void {
    const { controllerId, controllerEpoch } = request.body
    const api = NAMES[request.apiKey]
    this.broker.env.observe({ kind: 'control-request-refused', api, controllerId, controllerEpoch, errorCode })
    if (request.apiKey !== ApiKey.LeaderAndIsr) return request.respond({ errorCode })
    const topics = request.body.topicStates.map(({ topicId, partitionStates }) => ({
      topicId,
      partitionErrors: partitionStates.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    }))
    request.respond({ errorCode, topics })
  }
}

/**
 * True for a request to an earlier registration of this broker (KIP-380). A greater epoch is fine: the controller may
 * see a new registration before the broker has the response to it (KAFKA-9839).
 */
function isStale(defects: Defects, requested: number, own: number): boolean {
  if (requested === -1 || defects.has('KAFKA-7235')) return false
  if (defects.has('KAFKA-9839')) return requested !== own
  return requested < own
}

function partitionsOf(request: ControlRequest): ControlledPartition[] {
  const partitions: ControlledPartition[] = []
  for (const { topicName: topic, partitionStates } of request.body.topicStates) {
    for (const state of partitionStates) {
      const { partitionIndex: partition, leaderEpoch } = state
      partitions.push(
        'leader' in state
          ? { topic, partition, leaderEpoch, leader: state.leader }
          : { topic, partition, leaderEpoch, deletes: state.deletePartition },
      )
    }
  }
  return partitions
}
