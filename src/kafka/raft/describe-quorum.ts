/** DescribeQuorum (KafkaRaftClient#handleDescribeQuorumRequest). */
import { usToMs } from '../../base/time.ts'
import { CONTROLLER_PORT } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  DescribeQuorumRequest,
  DescribeQuorumResponse,
  DescribeQuorumResponsePartitionData as PartitionData,
  DescribeQuorumResponseReplicaState as ReplicaState,
} from '../protocol/generated/types.ts'
import type { ReplicaProgress } from './leader-progress.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import { LISTENER_NAME } from './voter-set.ts'

type Replicas = Iterable<readonly [id: number, replica: ReplicaProgress]>

const NEVER = -1
/** An observer that has not fetched for this long is left out (LeaderState#OBSERVER_SESSION_TIMEOUT_MS). */
const OBSERVER_SESSION_US = 300_000_000

export function describeQuorum(
  quorum: Quorum,
  request: DescribeQuorumRequest,
  highWatermark: number,
): Draft<DescribeQuorumResponse> {
  const { topics } = request
  if (!asksForMetadataLog(request))
    return {
      topics: topics.map(({ topicName, partitions }) => ({
        topicName,
        partitions: partitions.map(({ partitionIndex }) => ({
          partitionIndex,
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        })),
      })),
    }
  const { role, leaderId, epoch: leaderEpoch } = quorum
  if (role.kind !== 'leader') return answer({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, leaderId, leaderEpoch })
  const { voters } = role.progress
  const silentSince = quorum.env.now() - OBSERVER_SESSION_US
  const isExact = behaviourOf(quorum.options.config).hasExactResponses
  const observers = [...role.progress.observers, ...(isExact ? role.progress.replacedObservers.values() : [])].filter(
    ([, { lastFetch }]) => lastFetch > silentSince,
  )
  if (!isExact) {
    const ends = (replicas: Replicas): Draft<ReplicaState>[] =>
      [...replicas].map(([replicaId, { endOffset }]) => ({ replicaId, logEndOffset: endOffset }))
    return answer({ leaderId, leaderEpoch, highWatermark, currentVoters: ends(voters), observers: ends(observers) })
  }
  const states = (replicas: Replicas): Draft<ReplicaState>[] =>
    [...replicas].map(([replicaId, replica]) => stateOf(quorum, replicaId, replica))
  return {
    ...answer({ leaderId, leaderEpoch, highWatermark, currentVoters: states(voters), observers: states(observers) }),
    nodes: quorum.voters.voters.map(({ id, host }) => ({
      nodeId: id,
      listeners: [{ name: LISTENER_NAME, host, port: CONTROLLER_PORT }],
    })),
  }
}

function asksForMetadataLog({ topics }: DescribeQuorumRequest): boolean {
  if (topics.length !== 1) return false
  const { topicName, partitions } = topics[0]!
  return topicName === TOPIC_NAME && partitions.length === 1 && partitions[0]!.partitionIndex === 0
}

function answer(partition: Draft<PartitionData>): Draft<DescribeQuorumResponse> {
  return { topics: [{ topicName: TOPIC_NAME, partitions: [{ partitionIndex: 0, ...partition }] }] }
}

function stateOf(quorum: Quorum, replicaId: number, replica: ReplicaProgress): Draft<ReplicaState> {
  const { env, options } = quorum
  const isSelf = replicaId === options.nodeId
  const timestamp = (at: number): number => {
    if (isSelf) return env.wallClock()
    return at < 0 ? NEVER : env.wallClock() - usToMs(env.now() - at)
  }
  return {
    replicaId,
    replicaDirectoryId: replica.directoryId,
    logEndOffset: replica.endOffset,
    lastFetchTimestamp: timestamp(replica.lastFetch),
    lastCaughtUpTimestamp: timestamp(replica.lastCaughtUp),
  }
}
