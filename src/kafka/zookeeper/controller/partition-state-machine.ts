/** The states of partitions, and the elections that bring them online (PartitionStateMachine). */
import { invariant } from '../../../base/assert.ts'
import type { Task } from '../../../base/task.ts'
import { resolveTopicConfig } from '../../../config/topic.ts'
import type { LeaderAndIsr, ZkPartition, PartitionLifecycle } from './controller-context.ts'
import type { Controller } from './controller.ts'
import { chooseLeader, type Strategy } from './election-strategies.ts'
import { caughtUnlessMoved, StateChangeFailedError } from './errors.ts'
import { RequestBatch } from './request-batch.ts'
import { createStates, inNewEpoch, readStates, type StateChange, writeStates } from './state-znodes.ts'

/** For each state, the states from which a partition may enter it. */
const PARTITION_TRANSITIONS: Readonly<Record<PartitionLifecycle, readonly PartitionLifecycle[]>> = {
  New: ['NonExistent'],
  Online: ['New', 'Online', 'Offline'],
  Offline: ['New', 'Online', 'Offline'],
  NonExistent: ['Offline'],
}

/** The result of each election. */
export type ElectionResults = Map<ZkPartition, LeaderAndIsr | Error>

const UNCLEAN_ELECTION = 'unclean.leader.election.enable'

function move(partition: ZkPartition, target: PartitionLifecycle): void {
  const { name, state } = partition
  invariant(PARTITION_TRANSITIONS[target].includes(state), `partition ${name} goes from ${state} to ${target}`)
  partition.state = target
}

/** Kafka logs a change that the table does not allow, and leaves it out. */
function allowed({ env }: Controller, partitions: readonly ZkPartition[], to: PartitionLifecycle): ZkPartition[] {
  return partitions.filter(partition => {
    if (PARTITION_TRANSITIONS[to].includes(partition.state)) return true
    env.observe({ kind: 'state-change-refused', ...partition.place, from: partition.state, to })
    return false
  })
}

/** After a failover: derives the states from what ZooKeeper holds, and elects where the leader is not live. */
export function* startPartitionStateMachine(controller: Controller): Task<void> {
  const { context } = controller
  for (const partition of context.allPartitions()) {
    const { leadership } = partition
    if (leadership === undefined) partition.state = 'New'
    else partition.state = context.isReplicaOnline(leadership.leader, partition) ? 'Online' : 'Offline'
  }
  yield* triggerOnlineStateChange(controller)
}

/** These transitions have no side effect. */
export function movePartitions(
  controller: Controller,
  partitions: readonly ZkPartition[],
  target: Exclude<PartitionLifecycle, 'Online'>,
): void {
  for (const partition of allowed(controller, partitions, target)) move(partition, target)
}

/** Tries to find a leader for every partition that is New or Offline. */
export function triggerOnlineStateChange(controller: Controller, topic?: string): Task<ElectionResults> {
  const { context } = controller
  const partitions = (topic === undefined ? context.allPartitions() : context.partitionsOf(topic)).filter(
    partition =>
      (partition.state === 'New' || partition.state === 'Offline') && !context.isQueuedForDeletion(partition),
  )
  return bringOnline(controller, partitions, 'offline')
}

/** A New partition gets its first state, any other an election. @throws ControllerMovedError */
export function* bringOnline(
  controller: Controller,
  partitions: readonly ZkPartition[],
  strategy: Strategy,
): Task<ElectionResults> {
  const batch = new RequestBatch(controller)
  const valid = allowed(controller, partitions, 'Online')
  const elections: ElectionResults = new Map()
  let remaining = valid.filter(({ state }) => state !== 'New')
  const fresh = valid.filter(({ state }) => state === 'New')
  remaining.push(...(yield* initialize(controller, fresh, batch)))
  while (remaining.length > 0) {
    try {
      remaining = yield* elect(controller, remaining, strategy, batch, elections)
    } catch (error) {
      for (const partition of remaining.splice(0)) elections.set(partition, caughtUnlessMoved(error))
    }
  }
  batch.send()
  return elections
}

/** Returns the partitions that turn out to have a state already, and need an election. */
function* initialize(controller: Controller, partitions: ZkPartition[], batch: RequestBatch): Task<ZkPartition[]> {
  const { env, context } = controller
  const startable = partitions.filter(partition => context.onlineReplicas(partition).length > 0)
  const found: ZkPartition[] = []
  try {
    const { states, conflicts } = yield* createStates(controller, startable)
    // A create that is repeated after a lost connection meets its own first attempt. Kafka takes that for a failure,
    // and so does every later attempt of this controller.
    if (conflicts.length > 0 && env.fixes.has('new-partition-meets-own-write'))
      for (const [partition, state] of yield* readStates(controller, conflicts)) states.set(partition, state)
    else for (const { place } of conflicts) env.observe({ kind: 'partition-creation-met-own-write', ...place })
    for (const [partition, state] of states) {
      partition.leadership = state
      batch.addLeaderAndIsr(state.isr, partition, state, true)
      // Brokers may have come and gone since a state that is found was written.
      move(partition, conflicts.includes(partition) ? 'Offline' : 'Online')
      if (partition.state === 'Offline') found.push(partition)
    }
  } catch (error) {
    caughtUnlessMoved(error)
  }
  return found
}

/** One round of elections. Returns the partitions whose state was not the one that was read. */
function* elect(
  controller: Controller,
  partitions: readonly ZkPartition[],
  strategy: Strategy,
  batch: RequestBatch,
  elections: ElectionResults,
): Task<ZkPartition[]> {
  const { context } = controller
  const states = yield* readStates(controller, partitions)
  const unclean = strategy === 'offline' ? yield* topicsWithUncleanElection(controller, states) : []
  const changes: StateChange[] = []
  const recipients = new Map<ZkPartition, readonly number[]>()
  for (const partition of partitions) {
    const before = states.get(partition)
    // A state of a higher controller epoch shows that this controller has been replaced.
    const elected =
      before === undefined || before.controllerEpoch > context.epoch
        ? undefined
        : chooseLeader(context, partition, before, unclean.includes(partition.topic) ? 'unclean' : strategy)
    if (elected === undefined) {
      const message = `Failed to elect leader for partition ${partition.name} under strategy ${strategy}`
      elections.set(partition, new StateChangeFailedError(message))
      continue
    }
    changes.push(inNewEpoch(partition, before!, elected.changed))
    recipients.set(partition, elected.recipients)
  }
  const written = yield* writeStates(controller, changes, strategy === 'preferred' ? 'preferred' : 'written')
  for (const [partition, error] of written.errors) elections.set(partition, error)
  for (const [partition, state] of written.states) {
    partition.leadership = state
    batch.addLeaderAndIsr(recipients.get(partition)!, partition, state, false)
    elections.set(partition, state)
    move(partition, 'Online')
  }
  return written.conflicts
}

/** Of the topics with a partition whose ISR has no live member. Their settings are read from ZooKeeper now. */
function* topicsWithUncleanElection(controller: Controller, states: Map<ZkPartition, LeaderAndIsr>): Task<string[]> {
  const { context, zk, config } = controller
  const stranded = [...states].filter(([partition, { isr }]) => !isr.some(id => context.isReplicaOnline(id, partition)))
  const topics = [...new Set(stranded.map(([{ topic }]) => topic))]
  const overrides = yield* zk.getEntitiesConfigs('topics', topics)
  return topics.filter((_, at) => {
    const own = overrides[at]!
    const settings = own.has(UNCLEAN_ELECTION) ? resolveTopicConfig(config, own) : controller.topicConfig()
    return settings.uncleanLeaderElectionEnable
  })
}
