/**
 * The control requests of one step of the controller (ControllerBrokerRequestBatch): for each broker at most one
 * LeaderAndIsr, one UpdateMetadata and one StopReplica, in this order.
 */
import { ApiKey, type RequestOf } from '../../protocol/api-keys.ts'
import type { Draft } from '../../protocol/codec.ts'
import { groupBy, type LeaderAndIsr, type ZkPartition } from './controller-context.ts'
import type { Controller } from './controller.ts'

/** Stands for the leader in UpdateMetadata, and for the leader epoch in StopReplica. */
const DURING_DELETE = -2
const NO_EPOCH = -1

type StateIn<K extends ControlApi> = Draft<RequestOf<K>['topicStates'][number]['partitionStates'][number]>
type ControlApi = typeof ApiKey.LeaderAndIsr | typeof ApiKey.UpdateMetadata | typeof ApiKey.StopReplica
type ByBroker<State> = Map<number, Map<ZkPartition, State>>

function statesFor<State>(requests: ByBroker<State>, brokerId: number): Map<ZkPartition, State> {
  let states = requests.get(brokerId)
  if (states === undefined) requests.set(brokerId, (states = new Map()))
  return states
}

function topicStatesOf<State>(
  states: Map<ZkPartition, State>,
): { topicName: string; topicId: string; partitionStates: State[] }[] {
  return groupBy(states.keys(), ({ topic }) => topic).map(([topicName, partitions]) => ({
    topicName,
    topicId: partitions[0]!.topicId,
    partitionStates: partitions.map(partition => states.get(partition)!),
  }))
}

export class RequestBatch {
  private readonly controller: Controller
  private readonly leaderAndIsr: ByBroker<StateIn<typeof ApiKey.LeaderAndIsr>> = new Map()
  private readonly stopReplica: ByBroker<StateIn<typeof ApiKey.StopReplica>> = new Map()
  private readonly metadata = new Map<ZkPartition, StateIn<typeof ApiKey.UpdateMetadata>>()
  private readonly metadataRecipients = new Set<number>()

  constructor(controller: Controller) {
    this.controller = controller
  }

  /** All brokers get the partition by UpdateMetadata too, as the controller has it in memory. */
  addLeaderAndIsr(brokerIds: readonly number[], partition: ZkPartition, state: LeaderAndIsr, isNew: boolean): void {
    const { controllerEpoch, leader, leaderEpoch, isr, partitionEpoch, leaderRecoveryState } = state
    const { replicas, addingReplicas, removingReplicas } = partition.assignment
    for (const brokerId of brokerIds) {
      const states = statesFor(this.leaderAndIsr, brokerId)
      states.set(partition, {
        partitionIndex: partition.index,
        controllerEpoch,
        leader,
        leaderEpoch,
        isr,
        partitionEpoch,
        replicas,
        addingReplicas,
        removingReplicas,
        isNew: isNew || states.get(partition)?.isNew === true,
        leaderRecoveryState,
      })
    }
    this.addUpdateMetadata([partition])
  }

  addStopReplica(brokerId: number, partition: ZkPartition, deletePartition: boolean): void {
    const states = statesFor(this.stopReplica, brokerId)
    const isDeleted = this.controller.context.isQueuedForDeletion(partition)
    states.set(partition, {
      partitionIndex: partition.index,
      leaderEpoch: isDeleted ? DURING_DELETE : (partition.leadership?.leaderEpoch ?? NO_EPOCH),
      deletePartition: deletePartition || states.get(partition)?.deletePartition === true,
    })
  }

  addUpdateMetadata(partitions: Iterable<ZkPartition>, brokerIds?: Iterable<number>): void {
    const { context } = this.controller
    for (const brokerId of brokerIds ?? context.brokers.keys()) this.metadataRecipients.add(brokerId)
    for (const partition of partitions) {
      const { leadership, assignment } = partition
      if (leadership === undefined) continue
      const isDeleted = context.isQueuedForDeletion(partition)
      this.metadata.set(partition, {
        partitionIndex: partition.index,
        controllerEpoch: leadership.controllerEpoch,
        leader: isDeleted ? DURING_DELETE : leadership.leader,
        leaderEpoch: isDeleted ? 0 : leadership.leaderEpoch,
        isr: leadership.isr,
        zkVersion: isDeleted ? 0 : leadership.partitionEpoch,
        replicas: assignment.replicas,
        offlineReplicas: assignment.replicas.filter(id => !context.isReplicaOnline(id, partition)),
      })
    }
  }

  send(): void {
    this.sendLeaderAndIsr()
    this.sendUpdateMetadata()
    this.sendStopReplica()
  }

  /** undefined for a broker that is not registered, which gets no requests. */
  private header(brokerId: number): { controllerId: number; controllerEpoch: number; brokerEpoch: number } | undefined {
    const { context, brokerId: controllerId } = this.controller
    const broker = context.brokers.get(brokerId)
    return broker && { controllerId, controllerEpoch: context.epoch, brokerEpoch: broker.epoch }
  }

  private sendLeaderAndIsr(): void {
    const { controller } = this
    for (const [brokerId, states] of this.leaderAndIsr) {
      const header = this.header(brokerId)
      if (header === undefined) continue
      const leaders = new Set([...states.values()].map(({ leader }) => leader))
      const liveLeaders = [...controller.context.brokers.values()]
        .filter(({ id }) => leaders.has(id))
        .map(({ id, host, port }) => ({ brokerId: id, hostName: host, port }))
      const request = { ...header, topicStates: topicStatesOf(states), liveLeaders }
      controller.channels.send(brokerId, ApiKey.LeaderAndIsr, request, response =>
        controller.onLeaderAndIsrResponse(brokerId, response),
      )
    }
  }

  private sendUpdateMetadata(): void {
    if (this.metadataRecipients.size === 0) return
    const { context, channels } = this.controller
    const topicStates = topicStatesOf(this.metadata)
    const liveBrokers = [...context.brokers.values()].map(({ id, host, port, rack }) => ({
      id,
      endpoints: [{ host, port, listener: 'PLAINTEXT', securityProtocol: 0 }],
      rack,
    }))
    for (const brokerId of this.metadataRecipients) {
      const header = this.header(brokerId)
      if (header !== undefined) channels.send(brokerId, ApiKey.UpdateMetadata, { ...header, topicStates, liveBrokers })
    }
  }

  private sendStopReplica(): void {
    const { controller } = this
    for (const [brokerId, states] of this.stopReplica) {
      const header = this.header(brokerId)
      if (header === undefined) continue
      const deleted = [...states].filter(([, state]) => state.deletePartition).map(([partition]) => partition)
      const request = { ...header, topicStates: topicStatesOf(states) }
      controller.channels.send(brokerId, ApiKey.StopReplica, request, ({ errorCode, partitionErrors }) => {
        const ofDeletions = partitionErrors.filter(
          ({ topicName, partitionIndex }) =>
            controller.context.topicsWithDeletionStarted.has(topicName) &&
            deleted.some(({ topic, index }) => topic === topicName && index === partitionIndex),
        )
        if (ofDeletions.length > 0) controller.onDeletionResponse(brokerId, errorCode, ofDeletions)
      })
    }
  }
}

/** Tells the registered brokers, or `brokerIds`, about all registered brokers and these partitions. */
export function sendUpdateMetadata(
  controller: Controller,
  partitions: Iterable<ZkPartition> = [],
  brokerIds?: Iterable<number>,
): void {
  const batch = new RequestBatch(controller)
  batch.addUpdateMetadata(partitions, brokerIds)
  batch.send()
}
