/** How a broker becomes the controller and stops being it (KafkaController#elect, #onControllerFailover). */
import type { Task } from '../../../base/task.ts'
import {
  BROKER_IDS_PATH,
  CONTROLLER_PATH,
  DELETE_TOPICS_PATH,
  ISR_CHANGE_NOTIFICATION_PATH,
  LOG_DIR_EVENT_NOTIFICATION_PATH,
  PREFERRED_REPLICA_ELECTION_PATH,
  REASSIGN_PARTITIONS_PATH,
  TOPICS_PATH,
} from '../metadata/paths.ts'
import { processIsrChangeNotification } from './alter-partition.ts'
import { isBeingReassigned } from './assignment.ts'
import { admitBrokers, processBrokerChange, processLogDirEventNotification, watchBrokers } from './broker-changes.ts'
import { type Controller, isActive } from './controller.ts'
import { caught, ControllerMovedError } from './errors.ts'
import { enableFeatureVersioning } from './features.ts'
import { processZkPreferredElection, runZkPreferredElection, scheduleLeaderRebalance } from './leader-elections.ts'
import { startPartitionStateMachine } from './partition-state-machine.ts'
import { onZkReassignment, processZkReassignment, resumeReassignments } from './reassignments.ts'
import { startReplicaStateMachine } from './replica-state-machine.ts'
import { sendUpdateMetadata } from './request-batch.ts'
import { refreshStates } from './state-znodes.ts'
import { loadTopicDeletions, processTopicDeletion, resumeDeletions } from './topic-deletion.ts'
import { loadTopics, processTopicChange } from './topics.ts'

/** Every broker watches /controller, for as long as it runs. */
export function* watchController(controller: Controller): Task<void> {
  controller.zk.client.registerZNodeChangeHandler(CONTROLLER_PATH, type =>
    controller.events.put(() => (type === 'deleted' ? reelect(controller) : maybeResign(controller))),
  )
  yield* controller.zk.pathExists(CONTROLLER_PATH)
}

export function* reelect(controller: Controller): Task<void> {
  yield* maybeResign(controller)
  yield* elect(controller)
}

export function* maybeResign(controller: Controller): Task<void> {
  const wasActive = isActive(controller)
  yield* watchController(controller)
  controller.activeControllerId = yield* controller.zk.readControllerId()
  if (wasActive && !isActive(controller)) resign(controller)
}

export function resign(controller: Controller): void {
  controller.watches.clear()
  controller.rebalanceTimer?.cancel()
  controller.channels.shutdown()
  controller.context.reset()
  controller.observer.resigned()
}

export function* elect(controller: Controller): Task<void> {
  const { zk, context, brokerId } = controller
  controller.activeControllerId = yield* zk.readControllerId()
  if (controller.activeControllerId !== -1) return
  // This broker's own znode may have gone since `maybeResign` looked, and a failover must begin with an empty context.
  resign(controller)
  try {
    const { epoch, zkVersion } = yield* zk.registerControllerAndIncrementEpoch(brokerId)
    context.epoch = epoch
    context.epochZkVersion = zkVersion
    controller.activeControllerId = brokerId
    controller.observer.activated()
    yield* onControllerFailover(controller)
  } catch (error) {
    if (caught(error) instanceof ControllerMovedError) yield* maybeResign(controller)
    else yield* triggerControllerMove(controller)
  }
}

/** A broker that could not take over makes way for a new election. */
function* triggerControllerMove(controller: Controller): Task<void> {
  const { zk, context } = controller
  controller.activeControllerId = yield* zk.readControllerId()
  if (!isActive(controller)) return
  const { epochZkVersion } = context
  controller.activeControllerId = -1
  resign(controller)
  yield* zk.deleteAll([CONTROLLER_PATH], epochZkVersion)
}

function* onControllerFailover(controller: Controller): Task<void> {
  const { env, zk, watches, config, context } = controller
  yield* enableFeatureVersioning(controller)
  // Watches come before the reads, so that no change is missed.
  watches.onChildren(BROKER_IDS_PATH, () => processBrokerChange(controller))
  watches.onChildren(TOPICS_PATH, () => processTopicChange(controller))
  watches.onChildren(DELETE_TOPICS_PATH, () => processTopicDeletion(controller))
  watches.onChildren(LOG_DIR_EVENT_NOTIFICATION_PATH, () => processLogDirEventNotification(controller))
  watches.onChildren(ISR_CHANGE_NOTIFICATION_PATH, () => processIsrChangeNotification(controller))
  watches.on('created', PREFERRED_REPLICA_ELECTION_PATH, () => processZkPreferredElection(controller))
  yield* zk.pathExists(PREFERRED_REPLICA_ELECTION_PATH)
  watches.on('created', REASSIGN_PARTITIONS_PATH, () => onZkReassignment(controller))
  yield* zk.pathExists(REASSIGN_PARTITIONS_PATH)
  // Reading all states and telling all replicas makes up for the notifications.
  yield* zk.deleteAll(yield* zk.childPaths(LOG_DIR_EVENT_NOTIFICATION_PATH))
  yield* zk.deleteAll(yield* zk.childPaths(ISR_CHANGE_NOTIFICATION_PATH))
  yield* initializeContext(controller)
  yield* loadTopicDeletions(controller)
  yield* admitBrokers(controller, [...context.brokers.values()])
  // A follower can only follow a leader that its metadata lists among the brokers.
  if (!env.defects.has('KAFKA-4443')) sendUpdateMetadata(controller)
  yield* startReplicaStateMachine(controller)
  yield* startPartitionStateMachine(controller)
  if (env.defects.has('KAFKA-4443')) sendUpdateMetadata(controller)
  const resumed = yield* processZkReassignment(controller)
  yield* resumeReassignments(controller, partition => !resumed.includes(partition))
  yield* resumeDeletions(controller)
  yield* runZkPreferredElection(controller)
  if (config.autoLeaderRebalanceEnable)
    scheduleLeaderRebalance(controller, zk.client.settings.firstLeaderImbalanceCheckMs)
  env.observe({ kind: 'controller-ready', epoch: context.epoch, liveBrokers: [...context.brokers.keys()] })
}

function* initializeContext(controller: Controller): Task<void> {
  const { zk, context } = controller
  for (const broker of yield* zk.getAllBrokers()) context.brokers.set(broker.id, broker)
  const partitions = yield* loadTopics(controller)
  for (const partition of partitions)
    if (isBeingReassigned(partition.assignment)) context.partitionsBeingReassigned.add(partition)
  for (const id of new Set(partitions.flatMap(({ assignment }) => assignment.replicas)))
    if (!context.brokers.has(id)) controller.observer.brokerGone(id)
  yield* watchBrokers(controller, [...context.brokers.keys()])
  yield* refreshStates(controller, partitions)
  for (const broker of context.brokers.values()) controller.channels.addBroker(broker)
}
