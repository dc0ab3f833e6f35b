/** The states of replicas, and what brokers are told when they change (ReplicaStateMachine). */
import { invariant } from '../../../base/assert.ts'
import type { Task } from '../../../base/task.ts'
import { removeReplica, without } from './assignment.ts'
import {
  groupBy,
  type LeaderAndIsr,
  NO_LEADER,
  type ZkPartition,
  type ZkReplica,
  replicasOf,
  type ReplicaState,
  stateOf,
} from './controller-context.ts'
import type { Controller } from './controller.ts'
import { caughtUnlessMoved } from './errors.ts'
import { RequestBatch } from './request-batch.ts'
import { inNewEpoch, readStates, type StateChange, writeStates } from './state-znodes.ts'

/** For each state, the states from which a replica may enter it. */
const REPLICA_TRANSITIONS: Readonly<Record<ReplicaState, readonly ReplicaState[]>> = {
  New: ['NonExistent'],
  Online: ['New', 'Online', 'Offline', 'DeletionIneligible'],
  Offline: ['New', 'Online', 'Offline', 'DeletionIneligible'],
  DeletionStarted: ['Offline'],
  DeletionSuccessful: ['DeletionStarted'],
  DeletionIneligible: ['Offline', 'DeletionStarted'],
  NonExistent: ['DeletionSuccessful'],
}

function move(replica: ZkReplica, target: ReplicaState): void {
  const { partition, brokerId } = replica
  const state = stateOf(replica)
  invariant(
    REPLICA_TRANSITIONS[target].includes(state),
    `replica ${brokerId} of ${partition.name} goes from ${state} to ${target}`,
  )
  if (target === 'NonExistent') partition.replicaStates.delete(brokerId)
  else partition.replicaStates.set(brokerId, target)
}

/**
 * Kafka logs a change that the table does not allow, and leaves it out. That happens in ordinary runs, for instance
 * when a broker fails whose replica is deleted already.
 */
function allowed({ env }: Controller, replicas: readonly ZkReplica[], to: ReplicaState): ZkReplica[] {
  return replicas.filter(replica => {
    const from = stateOf(replica)
    if (REPLICA_TRANSITIONS[to].includes(from)) return true
    env.observe({ kind: 'state-change-refused', ...replica.partition.place, brokerId: replica.brokerId, from, to })
    return false
  })
}

/** After a failover: tells every live replica its role, and takes the others out of the ISRs. */
export function* startReplicaStateMachine(controller: Controller): Task<void> {
  const { context, env } = controller
  const online: ZkReplica[] = []
  const offline: ZkReplica[] = []
  for (const replica of context.allPartitions().flatMap(partition => replicasOf(partition))) {
    const { partition, brokerId } = replica
    const isOnline = context.isReplicaOnline(brokerId, partition)
    partition.replicaStates.set(brokerId, isOnline ? 'Online' : 'DeletionIneligible')
    if (isOnline) online.push(replica)
    else offline.push(replica)
  }
  moveReplicas(controller, online, 'Online')
  if (!env.defects.has('KAFKA-3143')) yield* takeOffline(controller, offline)
}

/** The transitions that do not touch ZooKeeper. */
export function moveReplicas(
  controller: Controller,
  replicas: readonly ZkReplica[],
  target: Exclude<ReplicaState, 'Offline'>,
): void {
  const batch = new RequestBatch(controller)
  for (const replica of allowed(controller, replicas, target)) {
    const { partition, brokerId } = replica
    const { leadership } = partition
    switch (target) {
      case 'New':
        if (leadership?.leader === brokerId) continue
        if (leadership !== undefined) batch.addLeaderAndIsr([brokerId], partition, leadership, true)
        break
      case 'Online':
        if (stateOf(replica) !== 'New' && leadership !== undefined)
          batch.addLeaderAndIsr([brokerId], partition, leadership, false)
        break
      case 'DeletionStarted':
        batch.addStopReplica(brokerId, partition, true)
        break
      case 'NonExistent':
        partition.assignment = removeReplica(partition.assignment, brokerId)
        break
      default:
    }
    move(replica, target)
  }
  batch.send()
}

/** The transition to Offline: stops the replicas and takes them out of the ISRs. @throws ControllerMovedError */
export function* takeOffline(controller: Controller, replicas: readonly ZkReplica[]): Task<void> {
  const batch = new RequestBatch(controller)
  for (const [brokerId, own] of groupBy(allowed(controller, replicas, 'Offline'), replica => replica.brokerId)) {
    const partitions = own.map(({ partition }) => partition)
    for (const partition of partitions) batch.addStopReplica(brokerId, partition, false)
    const led = partitions.filter(({ leadership }) => leadership !== undefined)
    for (const [partition, state] of yield* removeFromIsr(controller, brokerId, led)) {
      if (!controller.context.isQueuedForDeletion(partition))
        batch.addLeaderAndIsr(without(partition.assignment.replicas, [brokerId]), partition, state, false)
      move({ partition, brokerId }, 'Offline')
    }
    for (const partition of partitions) {
      if (partition.leadership !== undefined) continue
      batch.addUpdateMetadata([partition])
      move({ partition, brokerId }, 'Offline')
    }
  }
  batch.send()
}

/** Returns the states of the partitions for which it has succeeded, or was not needed. */
function* removeFromIsr(
  controller: Controller,
  brokerId: number,
  partitions: readonly ZkPartition[],
): Task<Map<ZkPartition, LeaderAndIsr>> {
  const { context, env } = controller
  const results = new Map<ZkPartition, LeaderAndIsr>()
  try {
    for (let remaining = partitions; remaining.length > 0;) {
      const changes: StateChange[] = []
      for (const [partition, state] of yield* readStates(controller, remaining)) {
        if (state.controllerEpoch > context.epoch) continue
        if (!state.isr.includes(brokerId)) {
          results.set(partition, { ...state, controllerEpoch: context.epoch })
          continue
        }
        // The last member stays, so that it can be elected when it returns.
        const isr =
          state.isr.length === 1 && !env.defects.has('KAFKA-5083') ? state.isr : without(state.isr, [brokerId])
        changes.push(
          inNewEpoch(partition, state, { leader: state.leader === brokerId ? NO_LEADER : state.leader, isr }),
        )
      }
      const written = yield* writeStates(controller, changes)
      for (const [partition, state] of written.states) results.set(partition, state)
      remaining = written.conflicts
    }
  } catch (error) {
    caughtUnlessMoved(error)
  }
  for (const [partition, state] of results) partition.leadership = state
  return results
}
