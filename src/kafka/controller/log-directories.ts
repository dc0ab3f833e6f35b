/**
 * Log directories of replicas, for brokers with several directories (KIP-858; Kafka:
 * ReplicationControlManager#handleAssignReplicasToDirs, #handleDirectoriesOffline).
 *
 *   event                                      | records, in this order
 *   -------------------------------------------|------------------------------------------------------
 *   a broker assigns a replica to a directory  | PartitionChange with the directory
 *   a broker assigns a replica to a directory  | the same, then removal of the replica from leadership
 *   that is offline                            | and ISR
 *   a heartbeat reports offline directories    | removal of their replicas from leaderships and ISRs;
 *                                              | RegistrationChange with the remaining directories
 *   a heartbeat reports other cordoned         | RegistrationChange with these directories
 *   directories than before (KIP-1066)         |
 */
import type { BrokerRegistration } from '../metadata/broker-registration.ts'
import { METADATA_VERSION_FEATURE } from '../metadata/features.ts'
import { directoryOf } from '../metadata/partition-image.ts'
import { isOnlineDirectory } from '../protocol/directory-id.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { AssignReplicasToDirsRequest, AssignReplicasToDirsResponse } from '../protocol/generated/types.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import type { ControllerState, LocatedPartition } from './controller-state.ts'
import { DecisionDraft } from './decision.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { changePartition, updateLeadersAndIsrs } from './partition-updates.ts'

/** 4.3-IV0, the first metadata.version with cordoned directories. */
const FIRST_WITH_CORDONS = 30

/** @throws ApiError STALE_BROKER_EPOCH */
export function assignReplicasToDirs(
  state: ControllerState,
  context: ControllerContext,
  request: AssignReplicasToDirsRequest,
): Decision<AssignReplicasToDirsResponse> {
  const { brokerId, brokerEpoch } = request
  const broker = checkBrokerEpoch(state, context.defects, brokerId, brokerEpoch)
  const draft = new DecisionDraft()
  const offline: LocatedPartition[] = []
  const assign = (directory: string, topicId: string, index: number): number => {
    const topic = state.image.topics.get(topicId)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    const partition = topic.partitions.get(index)
    if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (!partition.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const located = { topic, index, partition }
    // As in Kafka, no unclean election, whatever the topic allows.
    const change = changePartition(state, context, located, {
      directory: { brokerId, id: directory },
      election: 'online',
    })
    if (change !== undefined) draft.addPartitionChange(located, change)
    if (!isOnlineDirectory(directory, broker.logDirs)) offline.push(located)
    return ErrorCode.NONE
  }
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: assign(id, topicId, partitionIndex),
      })),
    })),
  }))
  updateLeadersAndIsrs(state, context, draft, { leaving: brokerId }, offline)
  return draft.decide({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, directories })
}

/** Removes the broker's replicas in `directories` from leaderships and ISRs. */
export function removeReplicasIn(
  state: ControllerState,
  context: ControllerContext,
  draft: DecisionDraft,
  brokerId: number,
  directories: readonly string[],
): void {
  updateLeadersAndIsrs(state, context, draft, { leaving: brokerId }, partitionsIn(state, brokerId, directories))
}

/** Removes the failed directories from the broker's registration. */
export function unregisterDirectories(
  draft: DecisionDraft,
  { brokerId, brokerEpoch, logDirs }: BrokerRegistration,
  failed: readonly string[],
): void {
  draft.records.push(
    metadataRecord('BrokerRegistrationChangeRecord', {
      brokerId,
      brokerEpoch,
      logDirs: logDirs.filter(directory => !failed.includes(directory)),
    }),
  )
  draft.observations.push({ kind: 'log-dirs-offline', brokerId, brokerEpoch, directories: failed })
}

/** Records the directories in which the broker wants no new replicas. */
export function cordonDirectories(
  { image }: ControllerState,
  draft: DecisionDraft,
  { brokerId, brokerEpoch, cordonedLogDirs: before }: BrokerRegistration,
  cordonedLogDirs: readonly string[],
): void {
  const isSame = before?.every(id => cordonedLogDirs.includes(id)) && cordonedLogDirs.every(id => before.includes(id))
  if (isSame === true || (image.features.get(METADATA_VERSION_FEATURE) ?? 0) < FIRST_WITH_CORDONS) return
  draft.records.push(metadataRecord('BrokerRegistrationChangeRecord', { brokerId, brokerEpoch, cordonedLogDirs }))
}

function* partitionsIn(
  state: ControllerState,
  brokerId: number,
  directories: readonly string[],
): Generator<LocatedPartition> {
  for (const located of state.partitions()) {
    const directory = directoryOf(located.partition, brokerId)
    if (directory !== undefined && directories.includes(directory)) yield located
  }
}
