/**
 * Selects the handler for each API on the broker's port (Kafka: KafkaApis#handle). Handlers that never wait run at
 * once. The others run as separate tasks, like Kafka's request handler threads.
 */
import type { Task } from '../base/task.ts'
import { ApiKey, type ApiName } from '../protocol/api-keys.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { BrokerContext } from './broker-context.ts'
import { handleAddOffsetsToTxn, handleAddPartitionsToTxn } from './handlers/add-partitions-to-txn.ts'
import { handleAlterConfigs } from './handlers/alter-configs.ts'
import { handleAlterReplicaLogDirs } from './handlers/alter-replica-log-dirs.ts'
import { type ApisOfBroker, handleApiVersions } from './handlers/api-versions.ts'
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
import { handleForwarded } from './handlers/forwarded.ts'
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

type Handler<Api extends ApiName = ApiName, Result = void> = (
  context: BrokerContext,
  request: RpcRequest<Api>,
) => Result

/** Each handler must accept the requests of the API that it is listed under. */
function byKey(handlers: { readonly [Api in ApiName]?: Handler<Api> }): [apiKey: number, handle: Handler][] {
  return Object.entries(handlers).map(([name, handle]) => [ApiKey[name as ApiName], handle as Handler])
}

/** Runs a handler that may wait as a separate task. `name`: name of the task. */
function asTask<Api extends ApiName>(name: string, handle: Handler<Api, Task<void>>): Handler<Api> {
  return (context, request) => context.env.spawn(name, handle(context, request))
}

/** APIs that the broker forwards to the active controller. */
const FORWARDED: readonly number[] = [
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.ElectLeaders,
  ApiKey.AlterPartitionReassignments,
  ApiKey.ListPartitionReassignments,
  ApiKey.UnregisterBroker,
  ApiKey.DescribeQuorum,
  ApiKey.AlterClientQuotas,
  ApiKey.UpdateFeatures,
  ApiKey.AddRaftVoter,
  ApiKey.RemoveRaftVoter,
]

const OWN_HANDLERS = byKey({
  Produce: asTask('produce', handleProduce),
  Fetch: asTask('fetch', handleFetch),
  ListOffsets: handleListOffsets,
  Metadata: handleMetadata,
  OffsetForLeaderEpoch: handleOffsetForLeaderEpoch,
  ApiVersions: (context, request) => handleApiVersions(context, request, APIS),
  InitProducerId: handleInitProducerId,
  DeleteRecords: asTask('delete-records', handleDeleteRecords),
  AddPartitionsToTxn: asTask('add-partitions-to-txn', handleAddPartitionsToTxn),
  AddOffsetsToTxn: asTask('add-offsets-to-txn', handleAddOffsetsToTxn),
  EndTxn: asTask('end-txn', handleEndTxn),
  DescribeTransactions: handleDescribeTransactions,
  ListTransactions: handleListTransactions,
  WriteTxnMarkers: asTask('write-txn-markers', handleWriteTxnMarkers),
  DescribeProducers: handleDescribeProducers,
  DescribeConfigs: handleDescribeConfigs,
  AlterConfigs: asTask('forward', handleAlterConfigs),
  IncrementalAlterConfigs: asTask('forward', handleAlterConfigs),
  DescribeCluster: handleDescribeCluster,
  DescribeTopicPartitions: handleDescribeTopicPartitions,
  DescribeLogDirs: handleDescribeLogDirs,
  AlterReplicaLogDirs: asTask('alter-replica-log-dirs', handleAlterReplicaLogDirs),
  DescribeClientQuotas: handleDescribeClientQuotas,
  ListConfigResources: handleListConfigResources,
  FindCoordinator: handleFindCoordinator,
  JoinGroup: asTask('join-group', handleJoinGroup),
  SyncGroup: asTask('sync-group', handleSyncGroup),
  Heartbeat: asTask('heartbeat', handleHeartbeat),
  LeaveGroup: asTask('leave-group', handleLeaveGroup),
  ConsumerGroupHeartbeat: asTask('consumer-group-heartbeat', handleConsumerGroupHeartbeat),
  OffsetCommit: asTask('offset-commit', handleOffsetCommit),
  OffsetFetch: asTask('offset-fetch', handleOffsetFetch),
  TxnOffsetCommit: asTask('txn-offset-commit', handleTxnOffsetCommit),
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
const HANDLERS_FOR_OUTSIDE = byKey({
  DescribeAcls: handleDescribeAcls,
  CreateAcls: handleCreateAcls,
  DeleteAcls: handleDeleteAcls,
  DescribeUserScramCredentials: handleDescribeUserScramCredentials,
  AlterUserScramCredentials: asTask('forward', handleForwarded),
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

const SIMULATED_APIS: ReadonlySet<number> = new Set([...OWN_HANDLERS.map(([apiKey]) => apiKey), ...FORWARDED])
export const SERVED_APIS: ReadonlySet<number> = new Set([
  ...SIMULATED_APIS,
  ...HANDLERS_FOR_OUTSIDE.map(([apiKey]) => apiKey),
])
const APIS: ApisOfBroker = { simulated: SIMULATED_APIS, all: SERVED_APIS }

const forward = asTask('forward', handleForwarded)
const HANDLERS: ReadonlyMap<number, Handler> = new Map([
  ...OWN_HANDLERS,
  ...HANDLERS_FOR_OUTSIDE,
  ...FORWARDED.map((apiKey): [number, Handler] => [apiKey, forward]),
  // With `--fix producer-state-behind-log-start`, replicas fetch the producer state of a partition from its leader.
  // They borrow FetchSnapshot for this, which Kafka's brokers do not serve. Since only replicas use it, ApiVersions
  // does not list it.
  ...byKey({ FetchSnapshot: handleFetchProducers }),
])

export function routeRequest(context: BrokerContext, request: RpcRequest): void {
  const handle = HANDLERS.get(request.apiKey)
  if (handle === undefined) request.close()
  else handle(context, request)
}
