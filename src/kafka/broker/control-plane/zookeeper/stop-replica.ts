/**
 * Stops or deletes the replicas that a StopReplica request names (Kafka: ReplicaManager#stopReplicas). The request has
 * no topic ids. Without deletion only the fetcher stops: a leader stays leader.
 */
import { partitionName } from '../../../../base/names/partition-name.ts'
import type { Task } from '../../../../base/task.ts'
import type { Defects } from '../../../../catalogue/defects.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  StopReplicaRequest,
  StopReplicaRequestStopReplicaPartitionState,
  StopReplicaResponseStopReplicaPartitionError,
} from '../../../protocol/zookeeper/generated/types.ts'
import type { ManagedBroker } from '../control-plane.ts'

type Named = StopReplicaRequestStopReplicaPartitionState & { readonly topicName: string }

export function* stopReplicas(
  broker: ManagedBroker,
  { topicStates }: StopReplicaRequest,
): Task<StopReplicaResponseStopReplicaPartitionError[]> {
  const { fetchers, replicas } = broker
  const outcomes = topicStates.flatMap(({ topicName, partitionStates }) =>
    partitionStates.map(state => ({ ...state, topicName, errorCode: refusal(broker, topicName, state) })),
  )
  const accepted = outcomes.filter(({ errorCode }) => errorCode === ErrorCode.NONE)
  const hosted = (states: readonly Named[]) =>
    states.flatMap(({ topicName, partitionIndex }) => replicas.findNamed(topicName, partitionIndex) ?? [])
  const stopped = hosted(accepted.filter(({ deletePartition }) => !deletePartition))
  yield* fetchers.remove(stopped.map(({ topicId, partition }) => partitionName(topicId, partition)))
  for (const partition of stopped) partition.completeDelayedRequests()
  const deleted = accepted.filter(({ deletePartition }) => deletePartition)
  yield* replicas.delete(hosted(deleted))
  for (const state of deleted) {
    replicas.unassigned.delete(partitionName(state.topicName, state.partitionIndex))
    afterDeletion(broker, state)
  }
  fetchers.shutdownIdle()
  return outcomes.map(({ topicName, partitionIndex, errorCode }) => ({ topicName, partitionIndex, errorCode }))
}

function refusal(
  { env, replicas }: ManagedBroker,
  topic: string,
  { partitionIndex, leaderEpoch }: StopReplicaRequestStopReplicaPartitionState,
): number {
  if (replicas.isOffline(topic, partitionIndex)) return ErrorCode.KAFKA_STORAGE_ERROR
  const hosted = replicas.findNamed(topic, partitionIndex)
  // A negative epoch always counts: -2 for a topic that is being deleted, -1 if the controller knows none.
  if (hosted === undefined || leaderEpoch < 0) return ErrorCode.NONE
  return isCurrent(env.defects, leaderEpoch, hosted.leaderEpoch) ? ErrorCode.NONE : ErrorCode.FENCED_LEADER_EPOCH
}

/**
 * A request from before the replica's last LeaderAndIsr must not stop it (KIP-570). An equal epoch counts, because the
 * controller raises none when it cancels a reassignment whose new replica is not in the ISR (KAFKA-13972).
 */
function isCurrent(defects: Defects, requested: number, own: number): boolean {
  if (defects.has('KAFKA-9539')) return true
  if (defects.has('KAFKA-13972')) return requested > own
  return requested >= own
}

function afterDeletion({ logs, coordinators }: ManagedBroker, { topicName, partitionIndex, leaderEpoch }: Named): void {
  // A broker that was down when its topic was deleted has the log, but never got a role for it.
  const unhosted = logs.getNamed(topicName, partitionIndex)
  if (unhosted !== undefined) logs.delete(unhosted.topicId, partitionIndex)
  for (const copy of logs.futures.all())
    if (copy.topic === topicName && copy.partition === partitionIndex) logs.futures.discard(copy)
  const coordinator = coordinators.find(({ topic }) => topic === topicName)
  coordinator?.onResignation(partitionIndex, leaderEpoch < 0 ? undefined : leaderEpoch)
}
