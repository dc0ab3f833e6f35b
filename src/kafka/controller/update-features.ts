/**
 * UpdateFeatures (KIP-584, KIP-778; Kafka: FeatureControlManager). Changes the finalized level of a feature if this
 * controller and every registered broker support it. Where the metadata version lets controllers register, every
 * registered controller must support it, too, and every configured voter must have registered. Either all updates of a
 * request are applied or none.
 *
 * metadata.version may be lowered only past levels that did not change the format of the metadata.
 */
import { CLUSTER_DEFAULT, MIN_INSYNC_REPLICAS } from '../metadata/effective-config.ts'
import {
  controllersRegister,
  ELR_FEATURE,
  type FeatureRange,
  METADATA_VERSION_FEATURE,
  supportedFeatures,
} from '../metadata/features.ts'
import { BROKER_RESOURCE, resourceKey } from '../metadata/metadata-image.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  UpdateFeaturesRequest,
  UpdateFeaturesRequestFeatureUpdateKey,
  UpdateFeaturesResponse,
} from '../protocol/generated/types.ts'
import { metadataRecord, type MetadataRecord } from '../protocol/metadata-records.ts'
import { type ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'

const UPGRADE = 1
const UNSAFE_DOWNGRADE = 3
/** Levels of metadata.version that changed the format of the metadata (MetadataVersion#didMetadataChange). */
const FORMAT_CHANGES = [7, 8, 11, 13, 14, 15, 17, 23, 30]
/** ELR depends on metadata.version 4.0-IV1 (EligibleLeaderReplicasVersion). */
const ELR_METADATA_VERSION = 23
/** Features that Kafka knows, and that may be missing from `supportedFeatures`. */
const OTHER_FEATURES = new Set(['kraft.version', 'share.version', 'streams.version'])

export function updateFeatures(
  state: ControllerState,
  context: ControllerContext,
  request: UpdateFeaturesRequest,
): Decision<UpdateFeaturesResponse> {
  // Of two updates of one feature the last counts.
  const updates = new Map(request.featureUpdates.map(update => [update.feature, update]))
  const metadataVersion =
    updates.get(METADATA_VERSION_FEATURE)?.maxVersionLevel ?? state.image.features.get(METADATA_VERSION_FEATURE) ?? 0
  const records = (updates.get(ELR_FEATURE)?.maxVersionLevel ?? 0) > 0 ? sharedMinIsrRecords(state, context) : []
  for (const update of updates.values()) {
    const errorMessage = problemOf(state, context, update) ?? unmetDependency(update, metadataVersion)
    if (errorMessage !== undefined) {
      const errorCode = ErrorCode.INVALID_UPDATE_VERSION
      return { records: [], response: { throttleTimeMs: 0, errorCode, errorMessage, results: [] } }
    }
    records.push(metadataRecord('FeatureLevelRecord', { name: update.feature, featureLevel: update.maxVersionLevel }))
  }
  const success = { errorCode: ErrorCode.NONE, errorMessage: null }
  // Only versions 0 and 1 of the response contain these results.
  const results = request.featureUpdates.map(({ feature }) => ({ feature, ...success }))
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, ...success, results } }
}

/**
 * With ELR all brokers must have the same min.insync.replicas: the cluster gets a value if it has none, and single
 * brokers lose theirs (ConfigurationControlManager#maybeGenerateElrSafetyRecords).
 */
function sharedMinIsrRecords({ image }: ControllerState, { server }: ControllerContext): MetadataRecord[] {
  const record = (resourceName: string, value: string | null): MetadataRecord =>
    metadataRecord('ConfigRecord', { resourceType: BROKER_RESOURCE, resourceName, name: MIN_INSYNC_REPLICAS, value })
  const prefix = resourceKey(BROKER_RESOURCE, '')
  const owners = [...image.configs].flatMap(([key, configs]) =>
    key.startsWith(prefix) && configs.has(MIN_INSYNC_REPLICAS) ? [key.slice(prefix.length)] : [],
  )
  const removals = owners.flatMap(name => (name === CLUSTER_DEFAULT ? [] : [record(name, null)]))
  if (owners.includes(CLUSTER_DEFAULT)) return removals
  return [record(CLUSTER_DEFAULT, String(server.minInsyncReplicas)), ...removals]
}

/** `metadataVersion`: the level that the cluster has after the request. */
function unmetDependency(update: UpdateFeaturesRequestFeatureUpdateKey, metadataVersion: number): string | undefined {
  const { feature, maxVersionLevel: level } = update
  if (feature !== ELR_FEATURE || level === 0 || metadataVersion >= ELR_METADATA_VERSION) return undefined
  return `Invalid update version ${level} for feature ${feature}. It needs metadata.version ${ELR_METADATA_VERSION}.`
}

function problemOf(
  { image }: ControllerState,
  { server, nodeId, configuredVoters }: ControllerContext,
  update: UpdateFeaturesRequestFeatureUpdateKey,
): string | undefined {
  const { feature, maxVersionLevel: level, upgradeType } = update
  const isInvalid = `Invalid update version ${level} for feature ${feature}.`
  if (upgradeType < UPGRADE || upgradeType > UNSAFE_DOWNGRADE)
    return `${isInvalid} The controller does not support the given upgrade type.`
  if (level < 0) return `${isInvalid} A feature version cannot be less than 0.`
  if (!isSupported(supportedFeatures(server), feature, level)) return `${isInvalid} The controller does not support it.`
  if (!OTHER_FEATURES.has(feature) && !supportedFeatures(server).some(({ name }) => name === feature))
    return `${isInvalid} There is no such feature.`
  for (const broker of image.brokers.values()) {
    if (!isSupported(broker.features, feature, level))
      return `${isInvalid} Broker ${broker.brokerId} does not support it.`
  }
  if (controllersRegister(image)) {
    // This controller itself was checked above.
    for (const { controllerId, features } of image.controllers.values()) {
      if (controllerId !== nodeId && !isSupported(features, feature, level))
        return `${isInvalid} Controller ${controllerId} does not support it.`
    }
    const silent = configuredVoters.find(id => id !== nodeId && !image.controllers.has(id))
    if (silent !== undefined) return `${isInvalid} Controller ${silent} has not registered, and may not support it.`
  }
  const current = image.features.get(feature) ?? 0
  if (level < current && upgradeType === UPGRADE)
    return `${isInvalid} Can't downgrade without setting the upgrade type to either safe or unsafe downgrade.`
  if (feature === METADATA_VERSION_FEATURE && FORMAT_CHANGES.some(change => level < change && change <= current))
    return `${isInvalid} Refusing to perform the requested downgrade because it might delete metadata information.`
  if (level > current && upgradeType !== UPGRADE) return `${isInvalid} Can't downgrade to a newer version.`
  return undefined
}

/** A server supports only level 0 of a feature that it does not list. */
function isSupported(ranges: readonly FeatureRange[], name: string, level: number): boolean {
  const range = ranges.find(feature => feature.name === name)
  return level >= (range?.minSupportedVersion ?? 0) && level <= (range?.maxSupportedVersion ?? 0)
}
