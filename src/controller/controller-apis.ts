/**
 * The APIs of the active controller: the function that decides each request, and its error response (Kafka:
 * ControllerApis, and AbstractRequest#getErrorResponse of each request).
 */
import type { ServerConfig } from '../config/cluster.ts'
import { featuresOfController, KRAFT_VERSION_FEATURE } from '../metadata/features.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiKey, apiVersions } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AllocateProducerIdsRequest,
  AlterClientQuotasRequest,
  AlterConfigsRequest,
  AlterPartitionReassignmentsRequest,
  AlterPartitionRequest,
  AlterUserScramCredentialsRequest,
  ApiVersionsResponse,
  AssignReplicasToDirsRequest,
  BrokerHeartbeatRequest,
  BrokerRegistrationRequest,
  ControllerRegistrationRequest,
  CreatePartitionsRequest,
  CreateTopicsRequest,
  DeleteTopicsRequest,
  ElectLeadersRequest,
  IncrementalAlterConfigsRequest,
  ListPartitionReassignmentsRequest,
  UnregisterBrokerRequest,
  UpdateFeaturesRequest,
} from '../protocol/generated/types.ts'
import { alterPartition } from './alter-partition.ts'
import { processHeartbeat, registerBroker, unregisterBroker } from './broker-lifecycle.ts'
import { alterClientQuotas } from './client-quotas.ts'
import { incrementalAlterConfigs, legacyAlterConfigs } from './configs.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { electLeaders } from './leader-elections.ts'
import { assignReplicasToDirs } from './log-directories.ts'
import { createPartitions } from './partition-assignment.ts'
import { allocateProducerIds } from './producer-ids.ts'
import { alterPartitionReassignments, listPartitionReassignments } from './reassignments.ts'
import { registerController } from './register-controller.ts'
import { alterScramCredentials } from './scram-credentials.ts'
import { createTopics, deleteTopics } from './topics.ts'
import { updateFeatures } from './update-features.ts'

export interface ControllerApi {
  readonly decide: (state: ControllerState, context: ControllerContext, request: object) => Decision<object>
  /** The response when the whole request fails. */
  readonly failure: (request: object, errorCode: number, server: ServerConfig) => object
}

/** Ties the request type of an API to its two functions. By default, an error response has only an error code. */
function api<Request extends object>(
  decide: (state: ControllerState, context: ControllerContext, request: Request) => Decision<object>,
  failure: (request: Request, errorCode: number, server: ServerConfig) => object = (_, errorCode) => ({ errorCode }),
): ControllerApi {
  return { decide, failure } as unknown as ControllerApi
}

export const CONTROLLER_APIS: ReadonlyMap<number, ControllerApi> = new Map<number, ControllerApi>([
  [ApiKey.BrokerRegistration, api<BrokerRegistrationRequest>(registerBroker)],
  [ApiKey.BrokerHeartbeat, api<BrokerHeartbeatRequest>(processHeartbeat)],
  [
    ApiKey.UnregisterBroker,
    api<UnregisterBrokerRequest>(unregisterBroker, (_, errorCode) => ({ errorCode, errorMessage: null })),
  ],
  [
    ApiKey.ControllerRegistration,
    api<ControllerRegistrationRequest>(
      (state, _, request) => registerController(state, request),
      (_, errorCode) => ({ errorCode, errorMessage: null }),
    ),
  ],
  [ApiKey.AlterPartition, api<AlterPartitionRequest>(alterPartition)],
  [ApiKey.AssignReplicasToDirs, api<AssignReplicasToDirsRequest>(assignReplicasToDirs)],
  [ApiKey.AllocateProducerIds, api<AllocateProducerIdsRequest>(allocateProducerIds)],
  [
    ApiKey.CreateTopics,
    api<CreateTopicsRequest>(createTopics, ({ topics }, errorCode) => ({
      topics: topics.map(({ name }) => ({ name, errorCode, errorMessage: null })),
    })),
  ],
  [
    ApiKey.DeleteTopics,
    api<DeleteTopicsRequest>(deleteTopics, ({ topics, topicNames }, errorCode) => ({
      responses: [
        ...topicNames.map(name => ({ name, errorCode })),
        ...topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
      ],
    })),
  ],
  [
    ApiKey.CreatePartitions,
    api<CreatePartitionsRequest>(createPartitions, ({ topics }, errorCode) => ({
      results: topics.map(({ name }) => ({ name, errorCode })),
    })),
  ],
  [
    ApiKey.IncrementalAlterConfigs,
    api<IncrementalAlterConfigsRequest>(
      (state, context, request) => incrementalAlterConfigs(state, context, request),
      ({ resources }, errorCode) => ({
        responses: resources.map(({ resourceType, resourceName }) => ({
          errorCode,
          errorMessage: null,
          resourceType,
          resourceName,
        })),
      }),
    ),
  ],
  [
    ApiKey.UpdateFeatures,
    api<UpdateFeaturesRequest>(updateFeatures, (_, errorCode) => ({ errorCode, errorMessage: null, results: [] })),
  ],
  [
    ApiKey.AlterConfigs,
    api<AlterConfigsRequest>(
      (state, context, request) => legacyAlterConfigs(state, context, request),
      ({ resources }, errorCode) => ({
        responses: resources.map(({ resourceType, resourceName }) => ({
          errorCode,
          errorMessage: null,
          resourceType,
          resourceName,
        })),
      }),
    ),
  ],
  [
    ApiKey.AlterClientQuotas,
    api<AlterClientQuotasRequest>(alterClientQuotas, ({ entries }, errorCode) => ({
      entries: entries.map(({ entity }) => ({ errorCode, errorMessage: null, entity })),
    })),
  ],
  [
    ApiKey.AlterUserScramCredentials,
    api<AlterUserScramCredentialsRequest>(
      (state, _, request) => alterScramCredentials(state, request),
      ({ deletions, upsertions }, errorCode) => ({
        results: [...deletions, ...upsertions].map(({ name }) => ({ user: name, errorCode, errorMessage: null })),
      }),
    ),
  ],
  [
    ApiKey.ElectLeaders,
    api<ElectLeadersRequest>(electLeaders, ({ topicPartitions }, errorCode, { exactResponses }) => ({
      errorCode,
      replicaElectionResults: (exactResponses === true ? (topicPartitions ?? []) : []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map(partitionId => ({ partitionId, errorCode, errorMessage: null })),
      })),
    })),
  ],
  [
    ApiKey.AlterPartitionReassignments,
    api<AlterPartitionReassignmentsRequest>(
      alterPartitionReassignments,
      ({ topics }, errorCode, { exactResponses }) => ({
        errorCode,
        errorMessage: null,
        responses: (exactResponses === true ? topics : []).map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, errorMessage: null })),
        })),
      }),
    ),
  ],
  [
    ApiKey.ListPartitionReassignments,
    api<ListPartitionReassignmentsRequest>(
      (state, _, request) => listPartitionReassignments(state, request),
      (_, errorCode) => ({ errorCode, errorMessage: null, topics: [] }),
    ),
  ],
])

const RAFT_APIS = [
  ApiKey.Fetch,
  ApiKey.Vote,
  ApiKey.BeginQuorumEpoch,
  ApiKey.EndQuorumEpoch,
  ApiKey.FetchSnapshot,
  ApiKey.DescribeQuorum,
  ApiKey.AddRaftVoter,
  ApiKey.RemoveRaftVoter,
  ApiKey.UpdateRaftVoter,
]
/** All APIs on a controller's port. */
export const CONTROLLER_SERVED_APIS: readonly number[] = [
  ...CONTROLLER_APIS.keys(),
  ...RAFT_APIS,
  ApiKey.ApiVersions,
  ApiKey.DescribeCluster,
  ApiKey.Envelope,
].sort((a, b) => a - b)

/** The response to ApiVersions on a controller's port. */
export function controllerApiVersions(
  server: ServerConfig,
  image: MetadataImage,
  kraftVersion: number,
): ApiVersionsResponse {
  // Older plans lack this API.
  const isListed = (key: number): boolean => server.exactResponses === true || key !== ApiKey.AlterUserScramCredentials
  return {
    errorCode: ErrorCode.NONE,
    apiKeys: CONTROLLER_SERVED_APIS.filter(isListed).map(apiKey => {
      const { min, max } = apiVersions(apiKey)
      return { apiKey, minVersion: min, maxVersion: max }
    }),
    throttleTimeMs: 0,
    supportedFeatures: featuresOfController(server).map(({ name, minSupportedVersion, maxSupportedVersion }) => ({
      name,
      minVersion: minSupportedVersion,
      maxVersion: maxSupportedVersion,
    })),
    finalizedFeaturesEpoch: image.offset,
    finalizedFeatures: Array.from(
      [...image.features, ...(kraftVersion === 0 ? [] : [[KRAFT_VERSION_FEATURE, kraftVersion] as const])],
      ([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level }),
    ),
    zkMigrationReady: false,
  }
}

/** Whether the response contains NOT_CONTROLLER at any level, such as that of a topic (Kafka: errorCounts). */
export function saysNotController(response: object): boolean {
  for (const [name, value] of Object.entries(response)) {
    if (name === 'errorCode' && value === ErrorCode.NOT_CONTROLLER) return true
    if (
      Array.isArray(value) &&
      value.some(item => typeof item === 'object' && item !== null && saysNotController(item as object))
    )
      return true
  }
  return false
}
