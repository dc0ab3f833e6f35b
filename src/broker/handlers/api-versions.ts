/**
 * ApiVersions (KafkaApis#handleApiVersionsRequest): returns the versions of each API that this broker supports, and the
 * features of the cluster (KIP-584).
 */
import {
  KRAFT_VERSION_FEATURE,
  SUPPORTED_KRAFT_VERSIONS,
  supportedFeatures,
  TRANSACTION_VERSION_FEATURE,
} from '../../metadata/features.ts'
import { advertisedVersions, ALL_API_KEYS, ApiKey, apiVersions } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'

const EPOCH_BUMP_VERSION = 2
/** The first request version with the name and version of the client's software. */
const SOFTWARE_VERSION = 3
const SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?$/
/** Clients read features with a lowest level of 0 since this version (KAFKA-17492). */
const LEVEL_0_VERSION = 4
/** Not listed, because no plugin exports telemetry. */
const TELEMETRY: readonly number[] = [ApiKey.GetTelemetrySubscriptions, ApiKey.PushTelemetry]

export interface ApisOfBroker {
  /** The APIs that the clients of a simulation use. */
  readonly simulated: ReadonlySet<number>
  /** All APIs of a broker. */
  readonly all: ReadonlySet<number>
}

export function handleApiVersions(
  context: BrokerContext,
  request: RpcRequest<'ApiVersions'>,
  apis: ApisOfBroker,
): void {
  const { offset } = context.image
  const features = new Map(context.image.features)
  // `--fix KAFKA-17754` corrects the effect of delayed copies of EndTxn and of markers: clients then use
  // transaction.version 2, where producer epochs identify such copies.
  if (context.env.fixes.has('KAFKA-17754')) features.set(TRANSACTION_VERSION_FEATURE, EPOCH_BUMP_VERSION)
  const finalized = {
    finalizedFeaturesEpoch: offset,
    finalizedFeatures: [...features].map(([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
  }
  if (!isExact(context)) {
    const apiKeys = rangesOf(apis.simulated, apiVersions)
    request.respond({ errorCode: ErrorCode.NONE, apiKeys, ...finalized, supportedFeatures: [] })
  } else if (isValid(request)) {
    const apiKeys = rangesOf(apis.all, advertisedVersions).filter(({ apiKey }) => !TELEMETRY.includes(apiKey))
    request.respond({ apiKeys, ...finalized, supportedFeatures: featureRanges(context, request.apiVersion) })
  } else request.respond({ errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] })
}

function rangesOf(
  apis: ReadonlySet<number>,
  versions: typeof apiVersions,
): { apiKey: number; minVersion: number; maxVersion: number }[] {
  return ALL_API_KEYS.filter(key => apis.has(key)).map(apiKey => {
    const { min, max } = versions(apiKey)
    return { apiKey, minVersion: min, maxVersion: max }
  })
}

function isValid({ apiVersion, body }: RpcRequest<'ApiVersions'>): boolean {
  const { clientSoftwareName, clientSoftwareVersion } = body
  return apiVersion < SOFTWARE_VERSION || (SOFTWARE.test(clientSoftwareName) && SOFTWARE.test(clientSoftwareVersion))
}

function featureRanges({ cluster }: BrokerContext, apiVersion: number): object[] {
  return [...supportedFeatures(cluster.server), { name: KRAFT_VERSION_FEATURE, ...SUPPORTED_KRAFT_VERSIONS }]
    .filter(({ minSupportedVersion }) => apiVersion >= LEVEL_0_VERSION || minSupportedVersion > 0)
    .map(({ name, minSupportedVersion: minVersion, maxSupportedVersion: maxVersion }) => ({
      name,
      minVersion,
      maxVersion,
    }))
}
