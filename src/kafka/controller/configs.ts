/**
 * IncrementalAlterConfigs (Kafka: ConfigurationControlManager). A change of min.insync.replicas clears the ELR of the
 * affected partitions. An ELR member has all committed records only because the high watermark does not advance while
 * the ISR has fewer than min.insync.replicas members. With a lower value, the ISR could commit records that the ELR
 * member lacks (KIP-966, KAFKA-16540).
 *
 * As in Kafka, enabling unclean election does not start an election; the periodic task does.
 */
import { BROKER_CONFIGS } from '../../config/settings/broker-configs.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { type ConfigKey, configValueProblem } from '../../config/settings/config-key.ts'
import { CLIENT_METRICS_CONFIGS, GROUP_CONFIGS, groupConfigProblem } from '../../config/settings/group-configs.ts'
import { TOPIC_CONFIGS, topicConfigProblem, topicNameProblem } from '../../config/topic.ts'
import type { Observation } from '../../simulator/api/observation.ts'
import { changedValue, ConfigOperation } from '../metadata/config-operations.ts'
import { CLUSTER_DEFAULT, MIN_INSYNC_REPLICAS } from '../metadata/effective-config.ts'
import {
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
  resourceKey,
  TOPIC_RESOURCE,
} from '../metadata/metadata-image.ts'
import { NO_LEADER, withoutElr } from '../metadata/partition-image.ts'
import type { PartitionImage } from '../metadata/partition-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type {
  AlterConfigsRequest,
  AlterConfigsResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsResponse,
} from '../protocol/generated/types.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'

const MAX_VALUE_LENGTH = 32_767
/** Kafka's lowest value for segment.bytes. */
const MIN_SEGMENT_BYTES = 1_048_576

type ConfigContext = Pick<ControllerContext, 'defects' | 'fixes' | 'server'>

export interface ConfigError {
  readonly errorCode: number
  readonly errorMessage: string | null
}

const OK: ConfigError = { errorCode: ErrorCode.NONE, errorMessage: null }

export function incrementalAlterConfigs(
  state: ControllerState,
  context: ConfigContext,
  request: IncrementalAlterConfigsRequest,
): Decision<IncrementalAlterConfigsResponse> {
  const records: MetadataRecord[] = []
  const responses = request.resources.map(resource => {
    const { resourceType, resourceName } = resource
    return { ...alterResource(state, context.server, resource, records), resourceType, resourceName }
  })
  const cleared = clearElr(state, context, records)
  records.push(...cleared.records)
  return request.validateOnly
    ? { records: [], response: { throttleTimeMs: 0, responses } }
    : { records, response: { throttleTimeMs: 0, responses }, observations: cleared.observations }
}

/**
 * AlterConfigs: replaces all entries of a resource by the given entries
 * (ConfigurationControlManager#legacyAlterConfigs).
 */
export function legacyAlterConfigs(
  state: ControllerState,
  context: ConfigContext,
  request: AlterConfigsRequest,
): Decision<AlterConfigsResponse> {
  const resources = request.resources.map(({ resourceType, resourceName, configs }) => {
    const given = new Set(configs.map(({ name }) => name))
    const dropped = [...(state.image.configs.get(resourceKey(resourceType, resourceName))?.keys() ?? [])].filter(
      name => !given.has(name),
    )
    return {
      resourceType,
      resourceName,
      configs: [
        ...configs.map(({ name, value }) => ({ name, configOperation: ConfigOperation.Set, value })),
        ...dropped.map(name => ({ name, configOperation: ConfigOperation.Delete, value: null })),
      ],
    }
  })
  return incrementalAlterConfigs(state, context, { resources, validateOnly: request.validateOnly })
}

/** Adds the ConfigRecords of a new topic. Adds nothing when it returns an error. */
export function configRecordsOfNewTopic(
  server: ServerConfig,
  topic: string,
  configs: readonly { readonly name: string; readonly value: string | null }[],
  records: MetadataRecord[],
): ConfigError {
  for (const { name, value } of configs) {
    if (value === null) return invalid(`Null value not supported for topic configs: ${name}`)
    const problem = topicProblem(server, name, value)
    if (problem !== undefined) return invalid(problem)
  }
  for (const { name, value } of configs) records.push(configRecord(TOPIC_RESOURCE, topic, name, value))
  return OK
}

function alterResource(
  state: ControllerState,
  server: ServerConfig,
  resource: IncrementalAlterConfigsRequestAlterConfigsResource,
  records: MetadataRecord[],
): ConfigError {
  const { resourceType, resourceName, configs } = resource
  const isTopic = resourceType === TOPIC_RESOURCE
  const drafted: MetadataRecord[] = []
  try {
    const current = state.image.configs.get(resourceKey(resourceType, resourceName))
    // An operation that does not fit its setting fails before the resource and the values are checked.
    const values = configs.map(one => changedValue(one, configKeyOf(resourceType, one.name), current?.get(one.name)))
    checkResource(resource)
    for (const [index, { name }] of configs.entries()) {
      const wanted = values[index] ?? null
      if (wanted !== null && wanted.length > MAX_VALUE_LENGTH)
        return invalid('The configuration value exceeds the maximum size')
      const problem =
        resourceType === BROKER_RESOURCE
          ? minIsrProblem(state, resourceName, name, wanted)
          : valueProblem(server, resourceType, name, wanted)
      if (problem !== undefined && resourceType === CLIENT_METRICS_RESOURCE)
        throw new ApiError(ErrorCode.INVALID_REQUEST, problem)
      if (problem !== undefined) return invalid(problem)
      // Write broker configs even if they are unchanged, so that brokers reload them (KAFKA-14136).
      if ((current?.get(name) ?? null) !== wanted || !isTopic)
        drafted.push(configRecord(resourceType, resourceName, name, wanted))
    }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { errorCode: error.code, errorMessage: error.message }
  }
  if (isTopic && !state.image.topicIds.has(resourceName))
    return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null }
  records.push(...drafted)
  return OK
}

/** @throws ApiError */
function checkResource(resource: IncrementalAlterConfigsRequestAlterConfigsResource): void {
  const { resourceType, resourceName, configs } = resource
  const refuse = (message: string, code: number = ErrorCode.INVALID_REQUEST): never => {
    throw new ApiError(code, message)
  }
  if (resourceType === TOPIC_RESOURCE) {
    if (resourceName === '') refuse('Default topic resources are not allowed.')
    const problem = topicNameProblem(resourceName)
    if (problem !== undefined) refuse(`the topic name ${problem}`, ErrorCode.INVALID_TOPIC_EXCEPTION)
  } else if (resourceType === GROUP_RESOURCE || resourceType === CLIENT_METRICS_RESOURCE) {
    if (resourceName === '') refuse('Default resources of this type are not allowed.')
  } else if (resourceType !== BROKER_RESOURCE || !/^\d*$/.test(resourceName))
    refuse(`Cannot alter resource ${resourceType} '${resourceName}'`)
  if (new Set(configs.map(({ name }) => name)).size < configs.length) refuse('Error due to duplicate config keys')
}

function configKeyOf(resourceType: number, name: string): ConfigKey | undefined {
  if (resourceType === TOPIC_RESOURCE) return TOPIC_CONFIGS[name]
  if (resourceType === BROKER_RESOURCE) return BROKER_CONFIGS.get(name)
  return resourceType === GROUP_RESOURCE ? GROUP_CONFIGS[name] : CLIENT_METRICS_CONFIGS[name]
}

/** `value` null: the setting is removed. */
function valueProblem(
  server: ServerConfig,
  resourceType: number,
  name: string,
  value: string | null,
): string | undefined {
  // Kafka validates the settings that remain, so removing an unknown one is no error.
  if (value === null) return undefined
  if (resourceType === TOPIC_RESOURCE) return topicProblem(server, name, value)
  if (resourceType === GROUP_RESOURCE) return groupConfigProblem(name, value)
  const key = CLIENT_METRICS_CONFIGS[name]
  const problem = key === undefined ? 'Unknown client metrics configuration' : configValueProblem(key, value)
  return problem === undefined ? undefined : `Invalid value ${value} for configuration ${name}: ${problem}`
}

/**
 * Like Kafka's own tests (internal.segment.bytes), generated plans have segments below Kafka's minimum. So it applies
 * only to clusters with `OUTSIDE_CLIENT_SETTINGS`, and only if their own segments are not smaller.
 */
function allowsSmallSegments(server: ServerConfig): boolean {
  const smallest = Math.min(
    server.logSegmentBytes,
    server.offsetsTopicSegmentBytes,
    server.transactionStateLogSegmentBytes,
  )
  return server.autoCreateTopicsEnable === undefined || smallest < MIN_SEGMENT_BYTES
}

function topicProblem(server: ServerConfig, name: string, value: string): string | undefined {
  const problem = topicConfigProblem(name, value)
  if (problem !== undefined || allowsSmallSegments(server)) return problem
  return name === 'segment.bytes' && Number(value) < MIN_SEGMENT_BYTES
    ? `Invalid value ${value} for configuration ${name}: Value must be at least ${MIN_SEGMENT_BYTES}`
    : undefined
}

/**
 * With ELR, min.insync.replicas always has a value for the whole cluster, and brokers cannot have another (KIP-966).
 */
function minIsrProblem(
  state: ControllerState,
  brokerName: string,
  name: string,
  value: string | null,
): string | undefined {
  if (name !== MIN_INSYNC_REPLICAS || !state.elrEnabled) return undefined
  if (brokerName !== CLUSTER_DEFAULT) return 'Broker-level min.insync.replicas cannot be altered while ELR is enabled.'
  return value === null ? 'Cluster-level min.insync.replicas cannot be removed while ELR is enabled.' : undefined
}

/**
 * Returns the records that clear ELRs, and an observation for each partition that loses an ELR which it needs.
 *
 * Known issue elr-cleared-without-leader: Kafka does not check whether the partition can commit records without its
 * eligible replicas. That takes an ISR with min.insync.replicas members. With a smaller ISR, the eligible replicas
 * still have all committed records. With `--fix elr-cleared-without-leader`, the controller clears the ELR only if
 * the ISR is large enough.
 */
export function clearElr(
  state: ControllerState,
  { defects, fixes }: Pick<ControllerContext, 'defects' | 'fixes'>,
  altered: readonly MetadataRecord[],
): { records: MetadataRecord[]; observations: Observation[] } {
  const records: MetadataRecord[] = []
  const observations: Observation[] = []
  if (!state.elrEnabled || defects.has('KAFKA-16540')) return { records, observations }
  for (const record of altered) {
    if (record.type !== 'ConfigRecord' || record.data.name !== MIN_INSYNC_REPLICAS) continue
    // Empty for the cluster-wide default, which affects all topics.
    const topicName = record.data.resourceType === TOPIC_RESOURCE ? record.data.resourceName : ''
    const minIsr = Number(
      record.data.value ??
        state.image.configs.get(resourceKey(BROKER_RESOURCE, CLUSTER_DEFAULT))?.get(MIN_INSYNC_REPLICAS) ??
        1,
    )
    // The partition needs its ELR: it has no leader, or the ISR is too small to commit without it.
    const isStranded = (partition: PartitionImage): boolean =>
      partition.leader === NO_LEADER ||
      (partition.elr.length > 0 && partition.isr.length < Math.min(minIsr, partition.replicas.length))
    const stranded = [...state.partitions()].filter(
      ({ topic, partition }) => (topicName === '' || topic.name === topicName) && isStranded(partition),
    )
    if (stranded.length === 0 || !fixes.has('elr-cleared-without-leader')) {
      records.push(metadataRecord('ClearElrRecord', { topicName }))
      for (const { topic, index } of stranded)
        observations.push({
          kind: 'elr-cleared-without-leader',
          topicId: topic.id,
          topic: topic.name,
          partition: index,
        })
      continue
    }
    // With the fix: clear only ELRs that are not needed. `withoutElr` returns the same object if there is no ELR.
    for (const { topic, index, partition } of state.partitions()) {
      if (
        (topicName !== '' && topic.name !== topicName) ||
        isStranded(partition) ||
        withoutElr(partition) === partition
      )
        continue
      records.push(
        metadataRecord('PartitionChangeRecord', {
          topicId: topic.id,
          partitionId: index,
          eligibleLeaderReplicas: [],
          lastKnownElr: [],
        }),
      )
    }
  }
  return { records, observations }
}

function configRecord(resourceType: number, resourceName: string, name: string, value: string | null): MetadataRecord {
  return metadataRecord('ConfigRecord', { resourceType, resourceName, name, value })
}

function invalid(errorMessage: string): ConfigError {
  return { errorCode: ErrorCode.INVALID_CONFIG, errorMessage }
}
