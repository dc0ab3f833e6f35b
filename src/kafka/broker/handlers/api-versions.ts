/**
 * ApiVersions (KafkaApis#handleApiVersionsRequest): returns the versions of each API that this broker supports, and the
 * features of the cluster (KIP-584).
 */
import type { ServerConfig } from '../../../config/cluster.ts'
import { type FeatureRange, TRANSACTION_VERSION_FEATURE } from '../../metadata/features.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'

const EPOCH_BUMP_VERSION = 2
/** The first request version with the name and version of the client's software. */
const SOFTWARE_VERSION = 3
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?$/
/** Clients read features with a lowest level of 0 since this version (KAFKA-17492). */
const LEVEL_0_VERSION = 4

export interface ApiRange {
  readonly apiKey: number
  readonly minVersion: number
  readonly maxVersion: number
}

export interface ApisOfBroker {
  /** The APIs that the clients of a simulation use. */
  readonly simulated: readonly ApiRange[]
  /** All APIs of a broker. */
  readonly all: readonly ApiRange[]
  supportedFeatures(server: ServerConfig): readonly FeatureRange[]
  featuresEpoch(image: MetadataImage): number
}

export function handleApiVersions(
  context: BrokerContext,
  request: RpcRequest<'ApiVersions'>,
  apis: ApisOfBroker,
): void {
  const features = new Map(context.image.features)
  // `--fix KAFKA-17754` corrects the effect of delayed copies of EndTxn and of markers: clients then use
  // transaction.version 2, where producer epochs identify such copies.
  if (context.env.fixes.has('KAFKA-17754')) features.set(TRANSACTION_VERSION_FEATURE, EPOCH_BUMP_VERSION)
  const finalized = {
    finalizedFeaturesEpoch: apis.featuresEpoch(context.image),
    finalizedFeatures: [...features].map(([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
  }
  if (!isExact(context)) {
    request.respond({ errorCode: ErrorCode.NONE, apiKeys: apis.simulated, ...finalized, supportedFeatures: [] })
  } else if (isValid(request)) {
    const supportedFeatures = featureRanges(apis.supportedFeatures(context.cluster.server), request.apiVersion)
    request.respond({ apiKeys: apis.all, ...finalized, supportedFeatures })
  } else request.respond({ errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] })
}

export function rangesOf(
  apiKeys: readonly number[],
  versions: (apiKey: number) => { readonly min: number; readonly max: number },
): ApiRange[] {
  return apiKeys.map(apiKey => {
    const { min, max } = versions(apiKey)
    return { apiKey, minVersion: min, maxVersion: max }
  })
}

function isValid({ apiVersion, body }: RpcRequest<'ApiVersions'>): boolean {
  const { clientSoftwareName, clientSoftwareVersion } = body
  return apiVersion < SOFTWARE_VERSION || (SOFTWARE.test(clientSoftwareName) && SOFTWARE.test(clientSoftwareVersion))
}

function featureRanges(supported: readonly FeatureRange[], apiVersion: number): object[] {
  return supported
    .filter(({ minSupportedVersion }) => apiVersion >= LEVEL_0_VERSION || minSupportedVersion > 0)
    .map(({ name, minSupportedVersion: minVersion, maxSupportedVersion: maxVersion }) => ({
      name,
      minVersion,
      maxVersion,
    }))
}
