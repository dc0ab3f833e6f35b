/**
 * The handlers of the broker's port that do not depend on the control plane, which adds its own (Kafka:
 * KafkaApis#handle). Handlers that never wait run at once. The others run as separate tasks, like Kafka's request
 * handler threads.
 */
import type { Task } from '../../base/task.ts'
import { ApiKey, type ApiName } from '../protocol/api-keys.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { BrokerContext } from './broker-context.ts'
import { handleAddOffsetsToTxn, handleAddPartitionsToTxn } from './handlers/add-partitions-to-txn.ts'
import { handleAlterReplicaLogDirs } from './handlers/alter-replica-log-dirs.ts'
import { handleDeleteRecords } from './handlers/delete-records.ts'
import { handleDescribeClientQuotas } from './handlers/describe-client-quotas.ts'
import { handleDescribeConfigs } from './handlers/describe-configs.ts'
import { handleDescribeLogDirs } from './handlers/describe-log-dirs.ts'
import { handleDescribeProducers } from './handlers/describe-producers.ts'
import { handleDescribeTopicPartitions } from './handlers/describe-topic-partitions.ts'
import { handleDescribeTransactions, handleListTransactions } from './handlers/describe-transactions.ts'
import { handleEndTxn } from './handlers/end-txn.ts'
import { handleFetch } from './handlers/fetch.ts'
import { handleFetchProducers } from './handlers/fetch-producers.ts'
import { handleFindCoordinator } from './handlers/find-coordinator.ts'
import {
  handleConsumerGroupHeartbeat,
  handleHeartbeat,
  handleJoinGroup,
  handleLeaveGroup,
  handleShareGroupHeartbeat,
  handleSyncGroup,
} from './handlers/group-membership.ts'
import {
  handleOffsetCommit,
  handleOffsetDelete,
  handleOffsetFetch,
  handleTxnOffsetCommit,
} from './handlers/group-offsets.ts'
import {
  handleConsumerGroupDescribe,
  handleDeleteGroups,
  handleDescribeGroups,
  handleListGroups,
  handleShareGroupDescribe,
} from './handlers/groups.ts'
import { handleInitProducerId } from './handlers/init-producer-id.ts'
import { handleListConfigResources } from './handlers/list-config-resources.ts'
import { handleListOffsets } from './handlers/list-offsets.ts'
import { handleDescribeCluster, handleMetadata } from './handlers/metadata.ts'
import { handleOffsetForLeaderEpoch } from './handlers/offset-for-leader-epoch.ts'
import { handleProduce } from './handlers/produce.ts'
import {
  handleChangeDelegationToken,
  handleCreateAcls,
  handleCreateDelegationToken,
  handleDeleteAcls,
  handleDescribeAcls,
  handleDescribeDelegationToken,
  handleDescribeUserScramCredentials,
  handleSasl,
} from './handlers/security.ts'
import { handleShareAcknowledge } from './handlers/share-acknowledge.ts'
import {
  handleAlterShareGroupOffsets,
  handleDeleteShareGroupOffsets,
  handleDescribeShareGroupOffsets,
} from './handlers/share-group-offsets.ts'
import { handleShareFetch } from './handlers/share-fetch.ts'
import {
  handleDeleteShareGroupState,
  handleInitializeShareGroupState,
  handleReadShareGroupState,
  handleReadShareGroupStateSummary,
  handleWriteShareGroupState,
} from './handlers/share-state.ts'
import { handleStreamsGroupDescribe, handleStreamsGroupHeartbeat } from './handlers/streams-groups.ts'
import { handleGetTelemetrySubscriptions, handlePushTelemetry } from './handlers/telemetry.ts'
import { handleWriteTxnMarkers } from './handlers/write-txn-markers.ts'
import { observed } from './observed-requests.ts'

export type Handler<Api extends ApiName = ApiName, Result = void> = (
  context: BrokerContext,
  request: RpcRequest<Api>,
) => Result

/** Each handler must accept the requests of the API that it is listed under. */
export function byKey(handlers: { readonly [Api in ApiName]?: Handler<Api> }): [apiKey: number, handle: Handler][] {
  return Object.entries(handlers).map(([name, handle]) => [ApiKey[name as ApiName], handle as Handler])
}

/** Runs a handler that may wait as a separate task. `name`: name of the task. */
export function asTask<Api extends ApiName>(name: string, handle: Handler<Api, Task<void>>): Handler<Api> {
  return (context, request) => context.env.spawn(name, handle(context, request))
}

export const OWN_HANDLERS = byKey({
  Produce: asTask('produce', handleProduce),
  Fetch: asTask('fetch', handleFetch),
  ListOffsets: handleListOffsets,
  Metadata: handleMetadata,
  OffsetForLeaderEpoch: handleOffsetForLeaderEpoch,
  InitProducerId: observed('InitProducerId', handleInitProducerId),
  DeleteRecords: asTask('delete-records', handleDeleteRecords),
  AddPartitionsToTxn: observed('AddPartitionsToTxn', asTask('add-partitions-to-txn', handleAddPartitionsToTxn)),
  AddOffsetsToTxn: observed('AddOffsetsToTxn', asTask('add-offsets-to-txn', handleAddOffsetsToTxn)),
  EndTxn: asTask('end-txn', handleEndTxn),
  DescribeTransactions: handleDescribeTransactions,
  ListTransactions: handleListTransactions,
  WriteTxnMarkers: asTask('write-txn-markers', handleWriteTxnMarkers),
  DescribeProducers: handleDescribeProducers,
  DescribeConfigs: handleDescribeConfigs,
  DescribeCluster: handleDescribeCluster,
  DescribeTopicPartitions: handleDescribeTopicPartitions,
  DescribeLogDirs: handleDescribeLogDirs,
  AlterReplicaLogDirs: asTask('alter-replica-log-dirs', handleAlterReplicaLogDirs),
  DescribeClientQuotas: handleDescribeClientQuotas,
  ListConfigResources: handleListConfigResources,
  FindCoordinator: handleFindCoordinator,
  JoinGroup: observed('JoinGroup', asTask('join-group', handleJoinGroup)),
  SyncGroup: asTask('sync-group', handleSyncGroup),
  Heartbeat: asTask('heartbeat', handleHeartbeat),
  LeaveGroup: asTask('leave-group', handleLeaveGroup),
  ConsumerGroupHeartbeat: asTask('consumer-group-heartbeat', handleConsumerGroupHeartbeat),
  OffsetCommit: observed('OffsetCommit', asTask('offset-commit', handleOffsetCommit)),
  OffsetFetch: asTask('offset-fetch', handleOffsetFetch),
  TxnOffsetCommit: observed('TxnOffsetCommit', asTask('txn-offset-commit', handleTxnOffsetCommit)),
  OffsetDelete: asTask('offset-delete', handleOffsetDelete),
  DescribeGroups: handleDescribeGroups,
  ConsumerGroupDescribe: handleConsumerGroupDescribe,
  ListGroups: handleListGroups,
  DeleteGroups: asTask('delete-groups', handleDeleteGroups),
  ShareGroupHeartbeat: asTask('share-group-heartbeat', handleShareGroupHeartbeat),
  ShareGroupDescribe: handleShareGroupDescribe,
  ShareFetch: asTask('share-fetch', handleShareFetch),
  ShareAcknowledge: asTask('share-acknowledge', handleShareAcknowledge),
  InitializeShareGroupState: asTask('share-state', handleInitializeShareGroupState),
  ReadShareGroupState: asTask('share-state', handleReadShareGroupState),
  WriteShareGroupState: asTask('share-state', handleWriteShareGroupState),
  DeleteShareGroupState: asTask('share-state', handleDeleteShareGroupState),
  ReadShareGroupStateSummary: handleReadShareGroupStateSummary,
  DescribeShareGroupOffsets: asTask('share-group-offsets', handleDescribeShareGroupOffsets),
  AlterShareGroupOffsets: asTask('share-group-offsets', handleAlterShareGroupOffsets),
  DeleteShareGroupOffsets: asTask('share-group-offsets', handleDeleteShareGroupOffsets),
})

/** APIs that only clients outside the simulation use. */
export const HANDLERS_FOR_OUTSIDE = byKey({
  DescribeAcls: handleDescribeAcls,
  CreateAcls: handleCreateAcls,
  DeleteAcls: handleDeleteAcls,
  DescribeUserScramCredentials: handleDescribeUserScramCredentials,
  SaslHandshake: handleSasl,
  SaslAuthenticate: handleSasl,
  CreateDelegationToken: handleCreateDelegationToken,
  RenewDelegationToken: handleChangeDelegationToken,
  ExpireDelegationToken: handleChangeDelegationToken,
  DescribeDelegationToken: handleDescribeDelegationToken,
  GetTelemetrySubscriptions: handleGetTelemetrySubscriptions,
  PushTelemetry: handlePushTelemetry,
  StreamsGroupHeartbeat: handleStreamsGroupHeartbeat,
  StreamsGroupDescribe: handleStreamsGroupDescribe,
})

/**
 * With `--fix producer-state-behind-log-start`, replicas fetch the producer state of a partition from its leader. They
 * borrow FetchSnapshot for this, which Kafka's brokers do not serve. Since only replicas use it, ApiVersions does not
 * list it.
 */
export const UNLISTED_HANDLERS = byKey({ FetchSnapshot: handleFetchProducers })
