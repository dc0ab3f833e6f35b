/**
 * The APIs of the active controller: the function that decides each request, and its error response (Kafka:
 * ControllerApis, and AbstractRequest#getErrorResponse of each request).
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import { featuresOfController, KRAFT_VERSION_FEATURE } from '../metadata/features.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { ApiKey, apiVersions, type RequestOf, type ResponseOf } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { AlterConfigsRequest, AlterConfigsResponse, ApiVersionsResponse } from '../protocol/generated/types.ts'
import type { Draft } from '../protocol/codec.ts'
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

/** Ties the types of an API to its two functions. By default, an error response has only an error code. */
function api<K extends ApiKey>(
  apiKey: K,
  decide: (state: ControllerState, context: ControllerContext, request: RequestOf<K>) => Decision<Draft<ResponseOf<K>>>,
  failure?: (request: RequestOf<K>, errorCode: number, server: ServerConfig) => Draft<ResponseOf<K>>,
): [K, ControllerApi] {
  return [apiKey, { decide, failure: failure ?? ((_, errorCode) => ({ errorCode })) } as ControllerApi]
}

function configsFailure({ resources }: AlterConfigsRequest, errorCode: number): Draft<AlterConfigsResponse> {
  const error = { errorCode, errorMessage: null }
  return { responses: resources.map(({ resourceType, resourceName }) => ({ ...error, resourceType, resourceName })) }
}

export const CONTROLLER_APIS: ReadonlyMap<number, ControllerApi> = new Map<number, ControllerApi>([
  api(ApiKey.BrokerRegistration, registerBroker),
  api(ApiKey.BrokerHeartbeat, processHeartbeat),
  api(ApiKey.UnregisterBroker, unregisterBroker, (_, errorCode) => ({ errorCode, errorMessage: null })),
  api(
    ApiKey.ControllerRegistration,
    (state, _, request) => registerController(state, request),
    (_, errorCode) => ({ errorCode, errorMessage: null }),
  ),
  api(ApiKey.AlterPartition, alterPartition),
  api(ApiKey.AssignReplicasToDirs, assignReplicasToDirs),
  api(ApiKey.AllocateProducerIds, allocateProducerIds),
  api(ApiKey.CreateTopics, createTopics, ({ topics }, errorCode) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, errorMessage: null })),
  })),
  api(ApiKey.DeleteTopics, deleteTopics, ({ topics, topicNames }, errorCode) => ({
    responses: [
      ...topicNames.map(name => ({ name, errorCode })),
      ...topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
    ],
  })),
  api(ApiKey.CreatePartitions, createPartitions, ({ topics }, errorCode) => ({
    results: topics.map(({ name }) => ({ name, errorCode })),
  })),
  api(ApiKey.IncrementalAlterConfigs, incrementalAlterConfigs, configsFailure),
  api(ApiKey.UpdateFeatures, updateFeatures, (_, errorCode) => ({ errorCode, errorMessage: null, results: [] })),
  api(ApiKey.AlterConfigs, legacyAlterConfigs, configsFailure),
  api(ApiKey.AlterClientQuotas, alterClientQuotas, ({ entries }, errorCode) => ({
    entries: entries.map(({ entity }) => ({ errorCode, errorMessage: null, entity })),
  })),
  api(
    ApiKey.AlterUserScramCredentials,
    (state, _, request) => alterScramCredentials(state, request),
    ({ deletions, upsertions }, errorCode) => ({
      results: [...deletions, ...upsertions].map(({ name }) => ({ user: name, errorCode, errorMessage: null })),
    }),
  ),
  api(ApiKey.ElectLeaders, electLeaders, ({ topicPartitions }, errorCode, server) => ({
    errorCode,
    replicaElectionResults: (behaviourOf(server).hasExactResponses ? (topicPartitions ?? []) : []).map(
      ({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map(partitionId => ({ partitionId, errorCode, errorMessage: null })),
      }),
    ),
  })),
  api(ApiKey.AlterPartitionReassignments, alterPartitionReassignments, ({ topics }, errorCode, server) => ({
    errorCode,
    errorMessage: null,
    responses: (behaviourOf(server).hasExactResponses ? topics : []).map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, errorMessage: null })),
    })),
  })),
  api(
    ApiKey.ListPartitionReassignments,
    (state, _, request) => listPartitionReassignments(state, request),
    (_, errorCode) => ({ errorCode, errorMessage: null, topics: [] }),
  ),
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
  const isListed = (key: number): boolean =>
    behaviourOf(server).hasExactResponses || key !== ApiKey.AlterUserScramCredentials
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
      value.some(item => typeof item === 'object' && item !== null && saysNotController(item))
    )
      return true
  }
  return false
}
