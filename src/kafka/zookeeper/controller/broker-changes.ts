/** Brokers that register, go, bounce or lose a log directory (KafkaController#processBrokerChange and others). */
import type { Task } from '../../../base/task.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { LeaderAndIsrResponse } from '../../protocol/zookeeper/generated/types.ts'
import type { RegisteredBroker } from '../metadata/kafka-zk-client.ts'
import { brokerPath, LOG_DIR_EVENT_NOTIFICATION_PATH } from '../metadata/paths.ts'
import { BrokerIdZNode, LogDirEventZNode } from '../metadata/zk-data.ts'
import { targetReplicas, without } from './assignment.ts'
import { NO_LEADER, type ZkReplica } from './controller-context.ts'
import { type Controller, isActive } from './controller.ts'
import { withoutUncleanMember } from './eligibility.ts'
import { movePartitions, triggerOnlineStateChange } from './partition-state-machine.ts'
import { resumeReassignments } from './reassignments.ts'
import { moveReplicas, takeOffline } from './replica-state-machine.ts'
import { RequestBatch, sendUpdateMetadata } from './request-batch.ts'
import { inNewEpoch, refreshStates, writeStates } from './state-znodes.ts'
import { failReplicaDeletion, resumeDeletionForTopics } from './topic-deletion.ts'

const idsOf = (brokers: readonly RegisteredBroker[]): number[] => brokers.map(({ id }) => id)

export function* processBrokerChange(controller: Controller): Task<void> {
  if (!isActive(controller)) return
  const { env, context, channels } = controller
  const current = yield* controller.zk.getAllBrokers()
  const added = current.filter(({ id }) => !context.brokers.has(id))
  const dead = without([...context.brokers.keys()], idsOf(current))
  const bounced = current.filter(({ id, epoch }) => epoch > (context.brokers.get(id)?.epoch ?? epoch))
  if (env.defects.has('KAFKA-7235')) {
    // Before KIP-380 the controller knew only ids: for it, a broker that has bounced never left.
    for (const broker of bounced.splice(0)) {
      context.brokers.set(broker.id, broker)
      controller.observer.brokerRegistered(broker)
      controller.observer.brokerLive(broker)
    }
  }
  for (const id of [...idsOf(bounced), ...dead]) channels.removeBroker(id)
  for (const broker of [...added, ...bounced]) channels.addBroker(broker)
  if (added.length > 0) yield* onBrokerStartup(controller, added)
  if (bounced.length > 0) {
    for (const { id, epoch } of bounced) env.observe({ kind: 'broker-bounced', brokerId: id, brokerEpoch: epoch })
    yield* onBrokerFailure(controller, idsOf(bounced))
    yield* onBrokerStartup(controller, bounced)
  }
  if (dead.length > 0) yield* onBrokerFailure(controller, dead)
}

function* onBrokerStartup(controller: Controller, brokers: readonly RegisteredBroker[]): Task<void> {
  const { context } = controller
  const ids = idsOf(brokers)
  for (const broker of brokers) {
    context.brokers.set(broker.id, broker)
    context.replicasOnOfflineDirs.delete(broker.id)
  }
  yield* admitBrokers(controller, brokers)
  sendUpdateMetadata(controller, [], without([...context.brokers.keys()], ids))
  const served = context.allPartitions().filter(partition => !context.isQueuedForDeletion(partition))
  sendUpdateMetadata(controller, served, ids)
  const replicas = context.replicasOnBrokers(ids)
  moveReplicas(controller, replicas, 'Online')
  yield* triggerOnlineStateChange(controller)
  yield* resumeReassignments(controller, ({ assignment }) => targetReplicas(assignment).some(id => ids.includes(id)))
  yield* resumeDeletionForTopics(
    controller,
    replicas.map(({ partition }) => partition.topic),
  )
  yield* watchBrokers(controller, ids)
}

/**
 * Publishes brokers that are new to this controller. Kafka trusts a member of an ISR however it has restarted; with the
 * fix `last-replica-standing`, one that may have lost records leaves the ISR before it counts as live.
 */
export function* admitBrokers(controller: Controller, brokers: readonly RegisteredBroker[]): Task<void> {
  const { env, context, observer } = controller
  for (const broker of brokers) observer.brokerRegistered(broker)
  for (const { id } of brokers) {
    for (let remaining = context.allPartitions(); remaining.length > 0;) {
      const changes = remaining.flatMap(partition => {
        const state = context.isQueuedForDeletion(partition) ? undefined : partition.leadership
        const changed = state && withoutUncleanMember(controller, partition, state, id)
        return changed === undefined ? [] : [inNewEpoch(partition, state!, changed)]
      })
      if (changes.length === 0 || !env.fixes.has('last-replica-standing')) {
        for (const { partition } of changes)
          env.observe({ kind: 'unclean-replica-trusted', ...partition.place, brokerId: id })
        break
      }
      const { states, conflicts } = yield* writeStates(controller, changes)
      yield* refreshStates(controller, conflicts)
      for (const [partition, state] of states) partition.leadership = state
      const batch = new RequestBatch(controller)
      // During a failover the state machines start later, and tell all replicas.
      for (const { partition } of changes.filter(change => change.partition.state !== 'NonExistent')) {
        const state = partition.leadership!
        if (state.leader === NO_LEADER) movePartitions(controller, [partition], 'Offline')
        batch.addLeaderAndIsr(without(partition.assignment.replicas, idsOf(brokers)), partition, state, false)
      }
      batch.send()
      remaining = conflicts
    }
  }
  for (const broker of brokers) observer.brokerLive(broker)
}

function* onBrokerFailure(controller: Controller, ids: readonly number[]): Task<void> {
  const { context } = controller
  for (const id of ids) {
    context.brokers.delete(id)
    context.replicasOnOfflineDirs.delete(id)
    context.shuttingDown.delete(id)
    controller.observer.brokerGone(id)
  }
  yield* onReplicasBecomeOffline(controller, context.replicasOnBrokers(ids))
  for (const id of ids) controller.watches.remove(brokerPath(id))
}

function* onReplicasBecomeOffline(controller: Controller, replicas: readonly ZkReplica[]): Task<void> {
  const { context } = controller
  const doomed = replicas.filter(({ partition }) => context.isQueuedForDeletion(partition))
  const others = replicas.filter(({ partition }) => !context.isQueuedForDeletion(partition))
  const leaderless = context.allPartitions().filter(partition => {
    const { leadership } = partition
    if (leadership === undefined || context.isQueuedForDeletion(partition)) return false
    return !context.isReplicaOnline(leadership.leader, partition)
  })
  movePartitions(controller, leaderless, 'Offline')
  const elections = yield* triggerOnlineStateChange(controller)
  yield* takeOffline(controller, others)
  yield* failReplicaDeletion(controller, doomed)
  // Otherwise the steps above have told all brokers who is left.
  if (others.length === 0 && [...elections.values()].every(result => result instanceof Error))
    sendUpdateMetadata(controller)
}

export function* watchBrokers(controller: Controller, ids: readonly number[]): Task<void> {
  for (const id of ids) {
    controller.watches.on('data-changed', brokerPath(id), () => processBrokerModification(controller, id))
    yield* controller.zk.pathExists(brokerPath(id))
  }
}

function* processBrokerModification(controller: Controller, id: number): Task<void> {
  if (!isActive(controller)) return
  const znode = yield* controller.zk.getData(brokerPath(id))
  const known = controller.context.brokers.get(id)
  if (znode === undefined || known === undefined) return
  const { host, port } = BrokerIdZNode.decode(id, znode.data)
  if (host === known.host && port === known.port) return
  controller.context.brokers.set(id, { ...known, host, port })
  sendUpdateMetadata(controller)
}

/** A notification names only the broker. Its response to LeaderAndIsr tells which replicas are offline. */
export function* processLogDirEventNotification(controller: Controller): Task<void> {
  if (!isActive(controller)) return
  const { zk, context } = controller
  const paths = yield* zk.childPaths(LOG_DIR_EVENT_NOTIFICATION_PATH)
  const ids = (yield* zk.getAllData(paths)).flatMap(znode => (znode ? [LogDirEventZNode.decode(znode.data)] : []))
  moveReplicas(controller, context.replicasOnBrokers([...new Set(ids)]), 'Online')
  yield* zk.deleteAll(paths)
}

export function* processLeaderAndIsrResponse(
  controller: Controller,
  brokerId: number,
  response: LeaderAndIsrResponse,
): Task<void> {
  if (!isActive(controller) || response.errorCode !== ErrorCode.NONE) return
  const { context } = controller
  const offline = context.replicasOnOfflineDirs.get(brokerId) ?? new Set<string>()
  context.replicasOnOfflineDirs.set(brokerId, offline)
  const failed: ZkReplica[] = []
  for (const { topicId, partitionErrors } of response.topics) {
    for (const { partitionIndex, errorCode } of partitionErrors) {
      const partition = context.topicsById.get(topicId)?.partitions.get(partitionIndex)
      if (partition === undefined) continue
      if (errorCode === ErrorCode.NONE) offline.delete(partition.name)
      if (errorCode !== ErrorCode.KAFKA_STORAGE_ERROR || offline.has(partition.name)) continue
      offline.add(partition.name)
      failed.push({ partition, brokerId })
    }
  }
  if (failed.length > 0) yield* onReplicasBecomeOffline(controller, failed)
}
