/**
 * Finalized features (KIP-584, KIP-1022): the initial levels of a new cluster, the levels that servers support, and the
 * levels that a broker must support to register (ClusterControlManager#processRegistrationFeature,
 * ActivationRecordsGenerator).
 *
 * Unlike Kafka, the bootstrap records are one atomic batch instead of a metadata transaction. The raft client handles
 * kraft.version (see VoterHistory), which never changes.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import { CLUSTER_DEFAULT, MIN_INSYNC_REPLICAS } from './effective-config.ts'
import { BROKER_RESOURCE, type MetadataImage } from './metadata-image.ts'

export interface FeatureRange {
  readonly name: string
  readonly minSupportedVersion: number
  readonly maxSupportedVersion: number
}

export const METADATA_VERSION_FEATURE = 'metadata.version'
export const ELR_FEATURE = 'eligible.leader.replicas.version'
export const KRAFT_VERSION_FEATURE = 'kraft.version'
export const SUPPORTED_KRAFT_VERSIONS = { minSupportedVersion: 0, maxSupportedVersion: 1 } as const
/**
 * Level 2 is KIP-890 ("TV2"): the leader adds partitions to transactions, and the end of each transaction increases the
 * epoch.
 */
export const TRANSACTION_VERSION_FEATURE = 'transaction.version'

/**
 * For BrokerRegistration requests and ApiVersions responses. Of metadata.version, level 7 is 3.3-IV3, the oldest that
 * Kafka 4 supports, and level 30 is 4.3-IV0.
 */
export function supportedFeatures(server: ServerConfig): readonly FeatureRange[] {
  return [
    { name: METADATA_VERSION_FEATURE, minSupportedVersion: 7, maxSupportedVersion: server.metadataVersionSupported },
    { name: TRANSACTION_VERSION_FEATURE, minSupportedVersion: 0, maxSupportedVersion: 2 },
    { name: 'group.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
    { name: ELR_FEATURE, minSupportedVersion: 0, maxSupportedVersion: 1 },
    // Without this feature, clients outside the simulation do not begin to use share groups.
    ...(behaviourOf(server).hasExactResponses
      ? [{ name: 'share.version', minSupportedVersion: 0, maxSupportedVersion: 1 }]
      : []),
  ]
}

/** 3.7-IV0, the first metadata.version with registrations of controllers. */
const CONTROLLER_REGISTRATION_VERSION = 15

/** Whether the cluster's metadata version supports registration of controllers. */
export function controllersRegister(image: MetadataImage): boolean {
  return (image.features.get(METADATA_VERSION_FEATURE) ?? 0) >= CONTROLLER_REGISTRATION_VERSION
}

/** Controllers also name kraft.version. */
export function featuresOfController(server: ServerConfig): readonly FeatureRange[] {
  return [...supportedFeatures(server), { name: KRAFT_VERSION_FEATURE, ...SUPPORTED_KRAFT_VERSIONS }]
}

/**
 * The first records in an empty log, written by its first leader. With ELR enabled, min.insync.replicas becomes a
 * cluster-wide config, because brokers must not have different values (KIP-966).
 */
export function bootstrapRecords(server: ServerConfig): MetadataRecord[] {
  const records: MetadataRecord[] = []
  for (const { name, maxSupportedVersion } of supportedFeatures(server)) {
    if (name === ELR_FEATURE && !server.eligibleLeaderReplicasEnable) continue
    records.push(
      metadataRecord('FeatureLevelRecord', { name, featureLevel: bornWith(server, name) ?? maxSupportedVersion }),
    )
  }
  if (server.eligibleLeaderReplicasEnable) {
    records.push(
      metadataRecord('ConfigRecord', {
        resourceType: BROKER_RESOURCE,
        resourceName: CLUSTER_DEFAULT,
        name: MIN_INSYNC_REPLICAS,
        value: String(server.minInsyncReplicas),
      }),
    )
  }
  return records
}

/** The configured initial level of a feature; undefined: the newest level. */
function bornWith(server: ServerConfig, feature: string): number | undefined {
  if (feature === METADATA_VERSION_FEATURE) return server.metadataVersion
  return feature === TRANSACTION_VERSION_FEATURE ? server.transactionVersion : undefined
}

/**
 * @throws ApiError INVALID_REGISTRATION without metadata.version, UNSUPPORTED_VERSION for an unsupported finalized
 * level
 */
export function checkBrokerFeatures(
  finalized: ReadonlyMap<string, number>,
  supported: readonly FeatureRange[],
  kraftVersion: number,
): void {
  for (const { name, minSupportedVersion, maxSupportedVersion } of supported) {
    const level = name === KRAFT_VERSION_FEATURE ? kraftVersion : (finalized.get(name) ?? 0)
    if (level < minSupportedVersion || level > maxSupportedVersion) throw new ApiError(ErrorCode.UNSUPPORTED_VERSION)
  }
  const isMissing = (name: string): boolean => !supported.some(feature => feature.name === name)
  if (isMissing(METADATA_VERSION_FEATURE)) throw new ApiError(ErrorCode.INVALID_REGISTRATION)
  for (const [name, level] of finalized)
    if (level > 0 && isMissing(name)) throw new ApiError(ErrorCode.UNSUPPORTED_VERSION)
}
