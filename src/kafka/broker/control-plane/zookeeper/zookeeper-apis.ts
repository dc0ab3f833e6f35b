/**
 * The APIs and versions that a broker of Kafka 3.9 serves in ZooKeeper mode (ApiKeys#zkBrokerApis), and the handlers of
 * those that it passes to its controller or refuses.
 *
 * Of the old versions that 4.0 removed (KIP-896), it lacks those of old message formats, of offsets in ZooKeeper, and
 * those that only older brokers send. It does not list them.
 */
import type { Future } from '../../../../base/task.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import {
  advertisedVersions,
  ApiKey,
  type ApiName,
  apiVersions,
  type KeyOf,
  type RequestOf,
  type ResponseOf,
} from '../../../protocol/api-keys.ts'
import type { Draft } from '../../../protocol/codec.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import { LOWEST_OLD_VERSIONS } from '../../../protocol/zookeeper/old-versions.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { KafkaController } from '../../../zookeeper/controller/kafka-controller.ts'
import type { BrokerContext } from '../../broker-context.ts'
import { type ApisOfBroker, handleApiVersions, rangesOf } from '../../handlers/api-versions.ts'
import {
  asTask,
  byKey,
  type Handler,
  HANDLERS_FOR_OUTSIDE,
  OWN_HANDLERS,
  UNLISTED_HANDLERS,
} from '../../request-router.ts'
import type { ControlRequests } from './control-requests.ts'

type Versions = { readonly [Api in ApiName]?: number }

/** All APIs up to AlterUserScramCredentials, and these. */
const API_KEYS: readonly number[] = [
  ...Object.values(ApiKey).filter(key => key <= ApiKey.AlterUserScramCredentials),
  ApiKey.AlterPartition,
  ApiKey.UpdateFeatures,
  ApiKey.Envelope,
  ApiKey.DescribeCluster,
  ApiKey.DescribeProducers,
  ApiKey.DescribeTransactions,
  ApiKey.ListTransactions,
  ApiKey.AllocateProducerIds,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ConsumerGroupDescribe,
]
/** The highest versions of 3.9, where they are below those of 4.3. */
const HIGHEST: Versions = {
  Fetch: 17,
  ListOffsets: 9,
  Metadata: 12,
  OffsetCommit: 9,
  OffsetFetch: 9,
  DescribeGroups: 5,
  DescribeLogDirs: 4,
  AlterPartitionReassignments: 0,
  UpdateFeatures: 1,
  DescribeCluster: 1,
  ListTransactions: 1,
  ConsumerGroupHeartbeat: 0,
  ConsumerGroupDescribe: 0,
}
/** Those that transaction.version 2 raises, to which `--fix KAFKA-17754` switches. */
const HIGHEST_OF_TV1: Versions = { Produce: 11, EndTxn: 4, TxnOffsetCommit: 4, WriteTxnMarkers: 1 }
/**
 * LeaderAndIsr, StopReplica and UpdateMetadata are served from the versions that have topic ids and leader epochs.
 * ControlledShutdown 0 has a request header of its own.
 */
const LOWEST: Versions = {
  ...LOWEST_OLD_VERSIONS,
  LeaderAndIsr: 5,
  StopReplica: 3,
  UpdateMetadata: 7,
  ControlledShutdown: 1,
}

function apisWith(highest: Versions): ApisOfBroker {
  const names = new Map(Object.entries(ApiKey).map(([name, key]): [number, ApiName] => [key, name as ApiName]))
  const within = (versions: typeof apiVersions) => (apiKey: number) => {
    const { min, max } = versions(apiKey)
    return { min: LOWEST[names.get(apiKey)!] ?? min, max: highest[names.get(apiKey)!] ?? max }
  }
  return {
    simulated: rangesOf(API_KEYS, within(apiVersions)),
    all: rangesOf(API_KEYS, within(advertisedVersions)),
    supportedFeatures: () => [],
    // The version of /feature, which nobody changes.
    featuresEpoch: () => 0,
  }
}

const APIS = apisWith({ ...HIGHEST, ...HIGHEST_OF_TV1 })
const APIS_WITH_TV2 = apisWith(HIGHEST)

export const SERVED_VERSIONS = APIS.simulated

export const apisOf = ({ fixes }: Env): ApisOfBroker => (fixes.has('KAFKA-17754') ? APIS_WITH_TV2 : APIS)

export class ZooKeeperApis {
  private readonly context: BrokerContext
  private readonly routes = new Map<number, { min: number; max: number; handle: Handler | undefined }>()

  /** `admin`: the handlers that read and write znodes. */
  constructor(
    context: BrokerContext,
    controller: KafkaController,
    controlRequests: ControlRequests,
    admin: ReadonlyMap<number, (request: RpcRequest) => void>,
  ) {
    this.context = context
    const apis = apisOf(context.env)
    const handlers = new Map<number, Handler>([
      ...OWN_HANDLERS,
      ...HANDLERS_FOR_OUTSIDE,
      ...WITHOUT_CONSUMER_GROUPS,
      ...controllerHandlers(controller),
      ...byKey({
        ApiVersions: (_, request) => handleApiVersions(context, request, apis),
        LeaderAndIsr: asTask('control-request', (_, request) => controlRequests.handle(request)),
        UpdateMetadata: asTask('control-request', (_, request) => controlRequests.handle(request)),
        StopReplica: asTask('control-request', (_, request) => controlRequests.handle(request)),
      }),
    ])
    for (const [apiKey, handle] of admin) handlers.set(apiKey, (_, request) => handle(request))
    // Envelope has no handler: outside a migration, Kafka lists it but closes the connection.
    for (const { apiKey, minVersion: min, maxVersion: max } of apis.simulated)
      this.routes.set(apiKey, { min, max, handle: handlers.get(apiKey) })
    for (const [apiKey, handle] of UNLISTED_HANDLERS) this.routes.set(apiKey, { min: 0, max: Infinity, handle })
  }

  /** Closes the connection for an API or version that is not served, as SocketServer does. */
  route(request: RpcRequest): void {
    const route = this.routes.get(request.apiKey)
    if (route?.handle === undefined || request.apiVersion > route.max || request.apiVersion < route.min) request.close()
    else route.handle(this.context, request)
  }
}

/** The coordinator of ZooKeeper mode knows only classic groups. */
const WITHOUT_CONSUMER_GROUPS = byKey({
  ConsumerGroupHeartbeat: (_, request) => request.respond({ errorCode: ErrorCode.UNSUPPORTED_VERSION }),
  ConsumerGroupDescribe: (_, request) =>
    request.respond({
      groups: request.body.groupIds.map(groupId => ({ groupId, errorCode: ErrorCode.UNSUPPORTED_VERSION })),
    }),
})

/** Every broker has a controller, which responds with NOT_CONTROLLER unless it is the active one. */
function controllerHandlers(controller: KafkaController): [number, Handler][] {
  return byKey({
    AlterPartition: passing(body => controller.alterPartition(body)),
    AllocateProducerIds: passing(body => controller.allocateProducerIds(body)),
    ControlledShutdown: passing(body => controller.controlledShutdown(body)),
    UpdateFeatures: passing(body => controller.updateFeatures(body)),
    ElectLeaders: passing(body => controller.electLeaders(body)),
    AlterPartitionReassignments: passing(body => controller.alterPartitionReassignments(body)),
    ListPartitionReassignments: passing(body => controller.listPartitionReassignments(body)),
  })
}

function passing<Api extends ApiName>(
  ask: (body: RequestOf<KeyOf<Api>>) => Future<Draft<ResponseOf<KeyOf<Api>>>>,
): Handler<Api> {
  return (_, request) => {
    const response = ask(request.body)
    response.onSettled(() => request.respond(response.result()))
  }
}
