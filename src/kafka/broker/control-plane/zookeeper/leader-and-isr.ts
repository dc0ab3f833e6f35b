/**
 * Gives replicas the roles that a LeaderAndIsr request names (Kafka: ReplicaManager#becomeLeaderOrFollower). Only a
 * greater leader epoch counts, so a leader learns of an ISR change only from the response to its own AlterPartition.
 */
import { partitionName } from '../../../../base/names/partition-name.ts'
import type { Task } from '../../../../base/task.ts'
import { recoveryStateOf } from '../../../metadata/partition-image.ts'
import { DirectoryId } from '../../../protocol/directory-id.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  LeaderAndIsrRequest,
  LeaderAndIsrRequestLeaderAndIsrPartitionState,
} from '../../../protocol/zookeeper/generated/types.ts'
import { KeeperError } from '../../../zookeeper/metadata/zookeeper-client.ts'
import type { LocalChange } from '../../replication/replicas.ts'
import type { ManagedBroker } from '../control-plane.ts'

const NONE: readonly number[] = Object.freeze([])

export type LoadTopicConfigs = (topics: readonly string[]) => Task<void>

interface Outcome {
  readonly change: LocalChange
  errorCode: number
}

/** Returns the topics of the response. */
export function* becomeLeaderOrFollower(
  broker: ManagedBroker,
  { topicStates }: LeaderAndIsrRequest,
  loadTopicConfigs: LoadTopicConfigs,
): Task<{ topicId: string; partitionErrors: { partitionIndex: number; errorCode: number }[] }[]> {
  const topics = topicStates.map(({ topicId, topicName, partitionStates }) => ({
    topicId,
    outcomes: partitionStates.map((state): Outcome => {
      const change = changeOf({ id: topicId, name: topicName }, state)
      return { change, errorCode: refusal(broker, change) }
    }),
  }))
  for (const { change, errorCode } of topics.flatMap(({ outcomes }) => outcomes))
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      broker.replicas.unassigned.add(partitionName(change.topic.name, change.index))
  const accepted = topics.flatMap(({ outcomes }) => outcomes.filter(({ errorCode }) => errorCode === ErrorCode.NONE))
  const changes = accepted.map(({ change }) => change)
  yield* takeRoles(broker, yield* withConfigs(broker, changes, loadTopicConfigs))
  for (const outcome of accepted) {
    const { topic, index } = outcome.change
    if (broker.replicas.isOffline(topic.name, index)) outcome.errorCode = ErrorCode.KAFKA_STORAGE_ERROR
  }
  return topics.map(({ topicId, outcomes }) => ({
    topicId,
    partitionErrors: outcomes.map(({ change, errorCode }) => ({ partitionIndex: change.index, errorCode })),
  }))
}

function changeOf(topic: LocalChange['topic'], state: LeaderAndIsrRequestLeaderAndIsrPartitionState): LocalChange {
  // A log that is missing may be in an offline directory, unless the replica is new (LogManager#getOrCreateLog).
  const directory = state.isNew ? DirectoryId.UNASSIGNED : DirectoryId.LOST
  return {
    topic,
    index: state.partitionIndex,
    registration: {
      replicas: state.replicas,
      isr: state.isr,
      elr: NONE,
      lastKnownElr: NONE,
      removingReplicas: state.removingReplicas,
      addingReplicas: state.addingReplicas,
      leader: state.leader,
      leaderEpoch: state.leaderEpoch,
      partitionEpoch: state.partitionEpoch,
      leaderRecoveryState: recoveryStateOf(state.leaderRecoveryState),
      directories: state.replicas.map(() => directory),
    },
  }
}

function refusal({ brokerId, logs, replicas }: ManagedBroker, { topic, index, registration }: LocalChange): number {
  if (replicas.isOffline(topic.name, index)) return ErrorCode.KAFKA_STORAGE_ERROR
  const log = logs.getNamed(topic.name, index)
  if (log !== undefined && log.topicId !== topic.id) return ErrorCode.INCONSISTENT_TOPIC_ID
  if (registration.leaderEpoch <= (replicas.find(topic.id, index)?.leaderEpoch ?? -1))
    return ErrorCode.STALE_CONTROLLER_EPOCH
  return registration.replicas.includes(brokerId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
}

/**
 * A new log gets its configuration from ZooKeeper (LogManager#fetchLogConfig), and control requests wait for that. If
 * the session ends meanwhile, those replicas get no role (Partition#makeLeader). Returns the changes that remain.
 */
function* withConfigs(
  { logs }: ManagedBroker,
  changes: readonly LocalChange[],
  loadTopicConfigs: LoadTopicConfigs,
): Task<readonly LocalChange[]> {
  const hasLog = ({ topic, index }: LocalChange): boolean => logs.get(topic.id, index) !== undefined
  const topics = new Set(changes.filter(change => !hasLog(change)).map(({ topic }) => topic.name))
  try {
    if (topics.size > 0) yield* loadTopicConfigs([...topics])
    return changes
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error
    return changes.filter(hasLog)
  }
}

function* takeRoles(broker: ManagedBroker, changes: readonly LocalChange[]): Task<void> {
  const { env, brokerId, image, replicas } = broker
  const leaders: LocalChange[] = []
  const followers: LocalChange[] = []
  for (const change of changes) {
    const { leader } = change.registration
    if (leader === brokerId) leaders.push(change)
    else if (image.brokers.has(leader)) followers.push(change)
    else {
      // Without a live leader to follow, the replica keeps its role, even as leader. Only its log is created.
      env.observe({ kind: 'mark', name: 'follower-without-live-leader' })
      replicas.withLog(change, () => {})
    }
  }
  yield* replicas.takeRoles(leaders, followers)
  for (const { topic, index, registration } of leaders.concat(followers)) {
    const partition = replicas.find(topic.id, index)
    // The replica is offline, or has ignored a state with an older partition epoch.
    if (partition?.leaderEpoch !== registration.leaderEpoch) continue
    // A broker that is shutting down starts no fetcher, and still has to answer the parked requests.
    if (!partition.isLeader && replicas.stopsFetching !== undefined) partition.completeDelayedRequests()
    const coordinator = broker.coordinators.find(one => one.topic === topic.name)
    if (partition.isLeader) coordinator?.onElection(index, partition.leaderEpoch)
    else coordinator?.onResignation(index, partition.leaderEpoch)
  }
}
