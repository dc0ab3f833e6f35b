/**
 * Reads and writes the `state` znodes of partitions (KafkaZkClient#getTopicPartitionStates, #updateLeaderAndIsr). The
 * version of such a znode is the partition epoch. Callers decide what goes into the controller's memory.
 */
import type { Task } from '../../../base/task.ts'
import { partitionPath, partitionsPath, partitionStatePath } from '../metadata/paths.ts'
import { PartitionStateZNode } from '../metadata/zk-data.ts'
import { KeeperError } from '../metadata/zookeeper-client.ts'
import { type LeaderAndIsr, type ZkPartition, RECOVERED } from './controller-context.ts'
import { create } from './controller-zk-client.ts'
import type { Controller } from './controller.ts'
import { nextEligibility } from './eligibility.ts'
import { caughtUnlessMoved } from './errors.ts'
import type { Source } from './observer.ts'

export interface StateChange {
  readonly partition: ZkPartition
  /** The write succeeds only while the znode has this state's version. */
  readonly before: LeaderAndIsr
  readonly changed: Partial<Omit<LeaderAndIsr, 'controllerEpoch' | 'partitionEpoch'>>
}

export interface StateWriteResult {
  readonly states: Map<ZkPartition, LeaderAndIsr>
  readonly errors: Map<ZkPartition, Error>
  /** Refused with BADVERSION. */
  readonly conflicts: ZkPartition[]
}

const pathOf = ({ topic, index }: ZkPartition): string => partitionStatePath(topic, index)

/** A change that raises the leader epoch, as all but those of AlterPartition do. */
export function inNewEpoch(partition: ZkPartition, before: LeaderAndIsr, changed: StateChange['changed']): StateChange {
  return { partition, before, changed: { ...changed, leaderEpoch: before.leaderEpoch + 1 } }
}

/** Partitions without a state are left out. @throws KeeperError */
export function* readStates(
  { zk, observer }: Controller,
  partitions: readonly ZkPartition[],
): Task<Map<ZkPartition, LeaderAndIsr>> {
  const states = new Map<ZkPartition, LeaderAndIsr>()
  for (const [at, znode] of (yield* zk.getAllData(partitions.map(pathOf))).entries()) {
    if (znode === undefined) continue
    const state = PartitionStateZNode.decode(znode.data, znode.stat.version)
    states.set(partitions[at]!, state)
    observer.stateKnown(partitions[at]!, state, znode.stat.mzxid, 'read')
  }
  return states
}

/** KafkaController#updateLeaderAndIsrCache. */
export function* refreshStates(controller: Controller, partitions: readonly ZkPartition[]): Task<void> {
  for (const [partition, state] of yield* readStates(controller, partitions)) partition.leadership = state
}

/** @throws ControllerMovedError */
export function* writeStates(
  controller: Controller,
  changes: readonly StateChange[],
  source: Source = 'written',
): Task<StateWriteResult> {
  const written: StateWriteResult = { states: new Map(), errors: new Map(), conflicts: [] }
  const states = changes.map(({ partition, before, changed }): LeaderAndIsr => {
    const state = { ...before, ...changed, controllerEpoch: controller.context.epoch }
    return { ...state, eligibility: changed.eligibility ?? nextEligibility(controller, partition, before, state) }
  })
  try {
    const responses = yield* controller.zk.fenced(
      states.map((state, at) => ({
        op: 'setData',
        path: pathOf(changes[at]!.partition),
        data: PartitionStateZNode.encode(state),
        version: state.partitionEpoch,
      })),
    )
    for (const [at, { code, stat }] of responses.entries()) {
      const { partition } = changes[at]!
      if (code === 'BADVERSION') written.conflicts.push(partition)
      else if (code !== 'OK') written.errors.set(partition, new KeeperError(code, pathOf(partition)))
      else {
        const state = { ...states[at]!, partitionEpoch: stat!.version }
        written.states.set(partition, state)
        controller.observer.stateKnown(partition, state, stat!.mzxid, source)
      }
    }
  } catch (error) {
    for (const { partition } of changes) written.errors.set(partition, caughtUnlessMoved(error))
  }
  return written
}

/**
 * Creates the first state of each partition, with all its live replicas in the ISR and the first of them as leader.
 * `conflicts` are the partitions that have a state already.
 */
export function* createStates(
  controller: Controller,
  partitions: readonly ZkPartition[],
): Task<Omit<StateWriteResult, 'errors'>> {
  const { zk, context } = controller
  const states = partitions.map((partition): LeaderAndIsr => {
    const isr = context.onlineReplicas(partition)
    const epochs = { leaderEpoch: 0, partitionEpoch: 0, controllerEpoch: context.epoch }
    const state = { leader: isr[0]!, isr, leaderRecoveryState: RECOVERED, ...epochs }
    return { ...state, eligibility: nextEligibility(controller, partition, undefined, state) }
  })
  yield* zk.fenced([...new Set(partitions.map(({ topic }) => partitionsPath(topic)))].map(path => create(path)))
  yield* zk.fenced(partitions.map(({ topic, index }) => create(partitionPath(topic, index))))
  const responses = yield* zk.fenced(
    partitions.map((partition, at) => create(pathOf(partition), PartitionStateZNode.encode(states[at]!))),
  )
  const created = { states: new Map<ZkPartition, LeaderAndIsr>(), conflicts: [] as ZkPartition[] }
  for (const [at, { code, stat }] of responses.entries()) {
    if (code === 'NODEEXISTS') created.conflicts.push(partitions[at]!)
    if (code !== 'OK') continue
    created.states.set(partitions[at]!, states[at]!)
    controller.observer.stateKnown(partitions[at]!, states[at]!, stat!.mzxid, 'written')
  }
  return created
}
