/**
 * Leader elections on request (ElectLeaders) and periodic elections. The latter elect preferred leaders and, if the
 * topic allows it, unclean leaders for partitions without a leader (Kafka: ReplicationControlManager#electLeaders,
 * #maybeBalancePartitionLeaders, #maybeElectUncleanLeaders).
 */
import { hasPreferredLeader, NO_LEADER } from '../metadata/partition-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { ElectLeadersRequest, ElectLeadersResponse } from '../protocol/generated/types.ts'
import type { ControllerState, LocatedPartition } from './controller-state.ts'
import { DecisionDraft } from './decision.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { changePartition, isUncleanEnabled, partitionsWithoutLeader } from './partition-updates.ts'

/** Maximum number of elections in one periodic run (MAX_ELECTIONS_PER_IMBALANCE). */
const MAX_ELECTIONS = 1_000
const PREFERRED = 0
const UNCLEAN = 1

/** @throws ApiError INVALID_REQUEST for an unknown election type */
export function electLeaders(
  state: ControllerState,
  context: ControllerContext,
  request: ElectLeadersRequest,
): Decision<ElectLeadersResponse> {
  const { electionType } = request
  if (electionType !== PREFERRED && electionType !== UNCLEAN && request.topicPartitions?.length !== 0)
    throw new ApiError(ErrorCode.INVALID_REQUEST, 'Unknown election type')
  const draft = new DecisionDraft()
  const results: ElectLeadersResponse['replicaElectionResults'] = []
  const electOne = (topicName: string, partitionId: number) => {
    const topic = state.image.topicByName(topicName)
    const partition = topic?.partitions.get(partitionId)
    const errorCode =
      topic === undefined || partition === undefined
        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : electIfNeeded(state, context, draft, { topic, index: partitionId, partition }, electionType)
    return { partitionId, errorCode, errorMessage: null }
  }
  if (request.topicPartitions === null) {
    // All partitions: the response omits those that need no election.
    for (const topic of state.image.topics.values()) {
      const partitionResult = [...topic.partitions.keys()]
        .map(index => electOne(topic.name, index))
        .filter(each => each.errorCode !== ErrorCode.ELECTION_NOT_NEEDED)
      results.push({ topic: topic.name, partitionResult })
    }
  } else {
    for (const { topic, partitions } of request.topicPartitions) {
      results.push({ topic, partitionResult: partitions.map(index => electOne(topic, index)) })
    }
  }
  return draft.decide({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, replicaElectionResults: results })
}

/**
 * Elects the preferred leader of each partition that has another leader or none, if that replica is valid. Returns true
 * when there may be more.
 */
export function balanceLeaders(state: ControllerState, context: ControllerContext): Decision<boolean> {
  const draft = new DecisionDraft()
  for (const located of state.partitions()) {
    if (draft.records.length >= MAX_ELECTIONS) break
    if (hasPreferredLeader(located.partition)) continue
    elect(state, context, draft, located, PREFERRED)
  }
  return draft.decide(draft.records.length >= MAX_ELECTIONS)
}

/**
 * Elects unclean leaders for partitions without a leader, if the topic allows it. Returns true when there may be more.
 */
export function electUncleanLeaders(state: ControllerState, context: ControllerContext): Decision<boolean> {
  const draft = new DecisionDraft()
  for (const located of partitionsWithoutLeader(state)) {
    if (draft.records.length >= MAX_ELECTIONS) break
    if (isUncleanEnabled(state, context, located.topic.name)) elect(state, context, draft, located, UNCLEAN)
  }
  return draft.decide(draft.records.length >= MAX_ELECTIONS)
}

/** Returns an error code. */
function electIfNeeded(
  state: ControllerState,
  context: ControllerContext,
  draft: DecisionDraft,
  located: LocatedPartition,
  electionType: number,
): number {
  const { partition } = located
  const isNeeded = electionType === PREFERRED ? !hasPreferredLeader(partition) : partition.leader === NO_LEADER
  if (!isNeeded) return ErrorCode.ELECTION_NOT_NEEDED
  if (elect(state, context, draft, located, electionType)) return ErrorCode.NONE
  return electionType === PREFERRED
    ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE
    : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE
}

/** Returns false when the partition stays as it is, because no other leader can be elected. */
function elect(
  state: ControllerState,
  context: ControllerContext,
  draft: DecisionDraft,
  located: LocatedPartition,
  electionType: number,
): boolean {
  const change = changePartition(state, context, located, {
    election: electionType === PREFERRED ? 'preferred' : 'unclean',
  })
  if (change === undefined) return false
  draft.addPartitionChange(located, change)
  return true
}
