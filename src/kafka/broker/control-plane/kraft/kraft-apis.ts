/** Selects the handler for each API on the port of a broker in KRaft mode (Kafka: KafkaApis#handle). */
import { KRAFT_VERSION_FEATURE, SUPPORTED_KRAFT_VERSIONS, supportedFeatures } from '../../../metadata/features.ts'
import { advertisedVersions, ALL_API_KEYS, ApiKey, apiVersions } from '../../../protocol/api-keys.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { BrokerContext } from '../../broker-context.ts'
import { handleAlterConfigs } from '../../handlers/alter-configs.ts'
import { type ApisOfBroker, handleApiVersions, rangesOf } from '../../handlers/api-versions.ts'
import {
  asTask,
  byKey,
  type Handler,
  HANDLERS_FOR_OUTSIDE,
  OWN_HANDLERS,
  UNLISTED_HANDLERS,
} from '../../request-router.ts'
import { handleForwarded } from './forwarded.ts'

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

/** Not listed, because no plugin exports telemetry. */
const TELEMETRY: readonly number[] = [ApiKey.GetTelemetrySubscriptions, ApiKey.PushTelemetry]

const forward = asTask('forward', handleForwarded)
/** The APIs that the clients of a simulation use. */
const SIMULATED: ReadonlyMap<number, Handler> = new Map([
  ...OWN_HANDLERS,
  ...FORWARDED.map((apiKey): [number, Handler] => [apiKey, forward]),
  ...byKey({
    ApiVersions: (context, request) => handleApiVersions(context, request, APIS),
    AlterConfigs: asTask('forward', handleAlterConfigs),
    IncrementalAlterConfigs: asTask('forward', handleAlterConfigs),
  }),
])
const SERVED = new Map([...SIMULATED, ...HANDLERS_FOR_OUTSIDE, [ApiKey.AlterUserScramCredentials, forward]])
const HANDLERS: ReadonlyMap<number, Handler> = new Map([...SERVED, ...UNLISTED_HANDLERS])

export const SERVED_APIS: ReadonlySet<number> = new Set(SERVED.keys())

const APIS: ApisOfBroker = {
  simulated: rangesOf(
    ALL_API_KEYS.filter(key => SIMULATED.has(key)),
    apiVersions,
  ),
  all: rangesOf(
    ALL_API_KEYS.filter(key => SERVED.has(key) && !TELEMETRY.includes(key)),
    advertisedVersions,
  ),
  supportedFeatures: server => [
    ...supportedFeatures(server),
    { name: KRAFT_VERSION_FEATURE, ...SUPPORTED_KRAFT_VERSIONS },
  ],
  featuresEpoch: ({ offset }) => offset,
}

export function routeRequest(context: BrokerContext, request: RpcRequest): void {
  const handle = HANDLERS.get(request.apiKey)
  if (handle === undefined) request.close()
  else handle(context, request)
}
