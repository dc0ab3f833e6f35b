/**
 * AlterPartition: a leader proposes a new ISR (Kafka: ReplicationControlManager#alterPartition,
 * #validateAlterPartitionData; KIP-497, KIP-841, KIP-903).
 *
 *   rejected when (checked in this order)                              | error
 *   -------------------------------------------------------------------|---------------------------
 *   the sender's broker epoch is old (whole request)                   | STALE_BROKER_EPOCH
 *   the topic id is unknown                                            | UNKNOWN_TOPIC_ID
 *   the partition is unknown                                           | UNKNOWN_TOPIC_OR_PARTITION
 *   leader or partition epoch is above the controller's, which is old  | NOT_CONTROLLER
 *   leader epoch is below the controller's                             | FENCED_LEADER_EPOCH
 *   the sender is not the leader                                       | INVALID_REQUEST
 *   partition epoch is below the controller's                          | INVALID_UPDATE_VERSION
 *   the ISR is not a set of replicas that includes the leader          | INVALID_REQUEST
 *   RECOVERING with more than one member, or after RECOVERED           | INVALID_REQUEST
 *   a member is unregistered, fenced, shutting down or has restarted   | INELIGIBLE_REPLICA
 *
 * A change that completes a reassignment may elect another leader. Then the sender gets NEW_LEADER_ELECTED, although
 * the records are written.
 */
import type { Defects } from '../../catalogue/defects.ts'
import { mayJoinIsr } from '../metadata/broker-registration.ts'
import type { PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import { mergePartition, NO_LEADER_CHANGE, recoveryStateOf, recoveryStateValue } from '../metadata/partition-image.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterPartitionRequest,
  AlterPartitionRequestBrokerState,
  AlterPartitionRequestPartitionData,
  AlterPartitionResponse,
  AlterPartitionResponsePartitionData,
} from '../protocol/generated/types.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import type { ControllerState, LocatedPartition } from './controller-state.ts'
import { DecisionDraft } from './decision.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { changePartition } from './partition-updates.ts'
import { UnexpectedError } from './unexpected-error.ts'

/** Sent by brokers that do not know their followers' epochs. It is not checked. */
const UNKNOWN_BROKER_EPOCH = -1

/** @throws ApiError STALE_BROKER_EPOCH */
export function alterPartition(
  state: ControllerState,
  context: ControllerContext,
  request: AlterPartitionRequest,
): Decision<AlterPartitionResponse> {
  if (request.topics.length > 0) checkBrokerEpoch(state, context.defects, request.brokerId, request.brokerEpoch)
  const draft = new DecisionDraft()
  const alterOne = (
    topic: TopicImage,
    data: AlterPartitionRequestPartitionData,
  ): AlterPartitionResponsePartitionData => {
    const index = data.partitionIndex
    const partition = topic.partitions.get(index)
    const errorCode =
      partition === undefined
        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : validateAlterPartition(state, context.defects, request.brokerId, partition, data)
    if (partition !== undefined && errorCode === ErrorCode.NONE)
      return changeIsr(state, context, draft, { topic, index, partition }, data)
    draft.observations.push({
      kind: 'alter-partition-rejected',
      topicId: topic.id,
      topic: topic.name,
      partition: index,
      brokerId: request.brokerId,
      errorCode,
    })
    return rejection(index, errorCode)
  }
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = state.image.topics.get(topicId)
    return {
      topicId,
      partitions: partitions.map(data =>
        topic === undefined ? rejection(data.partitionIndex, ErrorCode.UNKNOWN_TOPIC_ID) : alterOne(topic, data),
      ),
    }
  })
  return draft.decide({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, topics })
}

/** Carries out a valid request of the partition's leader. */
function changeIsr(
  state: ControllerState,
  context: ControllerContext,
  draft: DecisionDraft,
  located: LocatedPartition,
  data: AlterPartitionRequestPartitionData,
): AlterPartitionResponsePartitionData {
  const { index, partition } = located
  const change = changePartition(state, context, located, {
    isr: membersOf(data).map(member => member.brokerId),
    leaderRecoveryState: recoveryStateOf(data.leaderRecoveryState),
  })
  if (change === undefined) return success(index, partition)
  draft.addPartitionChange(located, change)
  if (change.leader !== NO_LEADER_CHANGE && change.leader !== partition.leader)
    return rejection(index, ErrorCode.NEW_LEADER_ELECTED)
  return success(
    index,
    change.record.type === 'PartitionChangeRecord' ? mergePartition(partition, change.record.data) : partition,
  )
}

/** Returns the error of the first rule in the table above that the change breaks, or NONE. */
function validateAlterPartition(
  state: ControllerState,
  defects: Defects,
  brokerId: number,
  partition: PartitionImage,
  data: AlterPartitionRequestPartitionData,
): number {
  if (data.leaderEpoch > partition.leaderEpoch) return ErrorCode.NOT_CONTROLLER
  if (data.partitionEpoch > partition.partitionEpoch) return ErrorCode.NOT_CONTROLLER
  if (data.leaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
  if (brokerId !== partition.leader) return ErrorCode.INVALID_REQUEST
  if (data.partitionEpoch < partition.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION

  const members = membersOf(data)
  const isr = members.map(member => member.brokerId)
  if (new Set(isr).size !== isr.length || isr.some(id => !partition.replicas.includes(id)))
    return ErrorCode.INVALID_REQUEST
  if (!isr.includes(partition.leader)) return ErrorCode.INVALID_REQUEST
  // Unreached: no broker sends another state, and no stray client may, since the controller then resigns.
  if (recoveryStateValue(recoveryStateOf(data.leaderRecoveryState)) !== data.leaderRecoveryState)
    throw new UnexpectedError(`${data.leaderRecoveryState} is no leader recovery state`)
  const recovering = recoveryStateOf(data.leaderRecoveryState) === 'RECOVERING'
  if (recovering && isr.length > 1) return ErrorCode.INVALID_REQUEST
  if (recovering && partition.leaderRecoveryState === 'RECOVERED') return ErrorCode.INVALID_REQUEST
  return members.every(member => isEligibleForIsr(state, defects, member))
    ? ErrorCode.NONE
    : ErrorCode.INELIGIBLE_REPLICA
}

function isEligibleForIsr(state: ControllerState, defects: Defects, member: AlterPartitionRequestBrokerState): boolean {
  const broker = state.image.brokers.get(member.brokerId)
  if (broker === undefined || !mayJoinIsr(defects, broker)) return false
  return member.brokerEpoch === UNKNOWN_BROKER_EPOCH || member.brokerEpoch === broker.brokerEpoch // KIP-903
}

/** Version 2 contains only ids, version 3 ids with broker epochs. */
function membersOf(data: AlterPartitionRequestPartitionData): readonly AlterPartitionRequestBrokerState[] {
  if (data.newIsrWithEpochs.length > 0 || data.newIsr.length === 0) return data.newIsrWithEpochs
  return data.newIsr.map(brokerId => ({ brokerId, brokerEpoch: UNKNOWN_BROKER_EPOCH }))
}

function rejection(partitionIndex: number, errorCode: number): AlterPartitionResponsePartitionData {
  return { partitionIndex, errorCode, leaderId: 0, leaderEpoch: 0, isr: [], leaderRecoveryState: 0, partitionEpoch: 0 }
}

function success(partitionIndex: number, partition: PartitionImage): AlterPartitionResponsePartitionData {
  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    isr: [...partition.isr],
    leaderRecoveryState: recoveryStateValue(partition.leaderRecoveryState),
    partitionEpoch: partition.partitionEpoch,
  }
}
