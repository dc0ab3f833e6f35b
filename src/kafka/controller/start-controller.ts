/**
 * The controller part of a server: the quorum controller with its port, and its registration (Kafka: ControllerServer,
 * ControllerApis). The raft client handles raft's own APIs. Every voter answers ApiVersions and DescribeCluster. For
 * all other APIs a standby controller returns NOT_CONTROLLER.
 */
import { type Millis, msToUs } from '../../base/time.ts'
import { CONTROLLER_PORT, controllersOf } from '../../config/cluster.ts'
import type { ClusterConfig, ServerConfig, ServerSpec } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Env } from '../../simulator/api/env.ts'
import { isForced } from '../../simulator/api/force.ts'
import { describeControllers } from '../metadata/describe-cluster.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ApiKey, apiName } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { BrokerHeartbeatRequest } from '../protocol/generated/types.ts'
import { ConnectionQuotas } from '../quota/connection-quotas.ts'
import type { RaftClient } from '../raft/raft-client.ts'
import { SnapshotGenerator } from '../raft/snapshot-generator.ts'
import { LISTENER_NAME } from '../raft/voter-set.ts'
import { RpcServer } from '../rpc/rpc-server.ts'
import type { AnyRequest, RpcRequest } from '../rpc/rpc-server.ts'
import { processExpiredHeartbeat } from './broker-lifecycle.ts'
import { CONTROLLER_APIS, controllerApiVersions, saysNotController } from './controller-apis.ts'
import { ControllerChannel } from './controller-channel.ts'
import { decodeEnvelope, encodeEnvelopeResponse } from './envelope.ts'
import type { EnvelopedRequest } from './envelope.ts'
import { MutationQuotas } from '../quota/mutation-quotas.ts'
import { type Deadline, QuorumController } from './quorum-controller.ts'
import { RegistrationSender } from './registration-sender.ts'
import { UnexpectedError } from './unexpected-error.ts'

/** How long a registration request looks for the active controller before it fails. */
const REGISTRATION_TIMEOUT_MS = 5_000

export interface ControllerHandle {
  readonly controller: QuorumController
}

/** Begins to listen at once. The node becomes active when raft elects it. */
export function startController(
  env: Env,
  cluster: ClusterConfig,
  spec: ServerSpec,
  raft: RaftClient,
): ControllerHandle {
  const { clusterId, server } = cluster
  const registration = behaviourOf(cluster).registersControllers
    ? registrationSender(env, server, spec, raft)
    : undefined
  const controller = new QuorumController(env, {
    nodeId: spec.nodeId,
    clusterId,
    server,
    raft,
    snapshots: new SnapshotGenerator(env, server, raft),
    // Features can change only when all these voters have registered. The list is empty if controllers do not register,
    // and with kraft.version 1, where the metadata log and not the configuration names the voters.
    configuredVoters:
      registration === undefined || server.quorumKraftVersion === 1
        ? []
        : controllersOf(cluster).map(({ nodeId }) => nodeId),
    published: image => registration?.metadataChanged(image),
  })
  const apis: ControllerApis = { env, controller, clusterId, server, raft, quotas: new MutationQuotas(env, server) }
  new RpcServer(
    env,
    CONTROLLER_PORT,
    request => {
      if (!raft.handle(request)) serve(apis, request)
    },
    { acceptor: new ConnectionQuotas(env, server, () => controller.committedImage.quotas) },
  )
  return { controller }
}

function registrationSender(env: Env, server: ServerConfig, spec: ServerSpec, locator: RaftClient): RegistrationSender {
  const { replicaSocketTimeoutMs: requestTimeoutMs, socketConnectionSetupTimeoutMs: connectionSetupTimeoutMs } = server
  const channel = new ControllerChannel(env, {
    name: 'registration',
    locator,
    requestTimeoutMs,
    connectionSetupTimeoutMs,
    retryTimeoutMs: REGISTRATION_TIMEOUT_MS,
  })
  return new RegistrationSender(env, { spec, server, channel })
}

interface ControllerApis {
  readonly env: Env
  readonly controller: QuorumController
  readonly clusterId: string
  readonly server: ServerConfig
  readonly raft: RaftClient
  readonly quotas: MutationQuotas
}

function serve(apis: ControllerApis, request: AnyRequest): void {
  const { controller, clusterId, server, raft } = apis
  const image = controller.committedImage
  if (request.apiKey === ApiKey.ApiVersions) request.respond(controllerApiVersions(server, image, raft.kraftVersion))
  else if (request.apiKey === ApiKey.DescribeCluster)
    request.respond(describeControllers(request, clusterId, image, raft.leaderAndEpoch.leaderId, LISTENER_NAME))
  else if (request.apiKey === ApiKey.Envelope) serveEnvelope(apis, request)
  else if (!handleRequest(apis, request, (response, throttleTimeMs) => request.respond(response, throttleTimeMs)))
    request.close()
}

/** Raft APIs that brokers forward for clients. */
const ENVELOPED_RAFT_APIS: readonly number[] = [ApiKey.DescribeQuorum, ApiKey.AddRaftVoter, ApiKey.RemoveRaftVoter]

function serveEnvelope(apis: ControllerApis, request: RpcRequest<'Envelope'>): void {
  const respond = (response: object): void => request.respond(response)
  let inner: EnvelopedRequest
  try {
    inner = decodeEnvelope(request.body, behaviourOf(apis.server).hasExactResponses)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    respond({ responseData: null, errorCode: error.code })
    return
  }
  if (ENVELOPED_RAFT_APIS.includes(inner.apiKey)) {
    const { apiKey, apiVersion, clientId, body } = inner
    const { sendOrder, connectionId, peer, isConnected } = request
    apis.raft.handle({
      apiKey,
      apiVersion,
      clientId,
      sendOrder,
      body,
      connectionId,
      peer,
      isConnected,
      respond: (response: object) => respond(encodeEnvelopeResponse(inner, response)),
      noResponse: () => request.noResponse(),
      close: () => request.close(),
    } as AnyRequest)
    return
  }
  // Do not throttle the connection of the forwarding broker. The broker throttles its client instead
  // (RequestHandlerHelper).
  handleRequest(apis, inner, response => {
    // As the error of the envelope, NOT_CONTROLLER makes the broker look for the active controller and forward again.
    if (saysNotController(response)) respond({ responseData: null, errorCode: ErrorCode.NOT_CONTROLLER })
    else respond(encodeEnvelopeResponse(inner, response))
  })
}

/** The requests at which the buggify site `controller-exception` acts. */
const MAY_THROW: readonly number[] = [ApiKey.AlterPartition, ApiKey.BrokerHeartbeat]

/**
 * Responds to a request, at once or when its records are committed. Returns false for an API that controllers do not
 * serve.
 */
function handleRequest(
  apis: ControllerApis,
  { apiKey, apiVersion, clientId, body }: Omit<EnvelopedRequest, 'correlationId'>,
  respond: (response: object, throttleTimeMs: Millis) => void,
): boolean {
  const api = CONTROLLER_APIS.get(apiKey)
  if (api === undefined) return false
  const { env, controller, quotas, server } = apis
  const deadline =
    apiKey === ApiKey.BrokerHeartbeat ? receiveHeartbeat(apis, body as BrokerHeartbeatRequest) : undefined
  const quota = quotas.quotaFor(controller.committedImage, apiKey, apiVersion, clientId)
  const future = controller.submit((state, context) => {
    if (MAY_THROW.includes(apiKey) && isForced(env, 'controller-exception', apiName(apiKey)))
      throw new UnexpectedError('the operation has thrown an exception')
    return api.decide(
      state,
      quota === undefined ? context : { ...context, chargePartitions: count => quota.charge(count) },
      body,
    )
  }, deadline)
  future.onSettled(() => {
    let response: object
    try {
      response = future.result()
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      response = api.failure(body, error.code, server)
    }
    const throttleTimeMs = quota?.throttleTimeMs() ?? 0
    respond(throttleTimeMs > 0 ? { ...response, throttleTimeMs } : response, throttleTimeMs)
  })
  return true
}

/** The heartbeat counts from now on, even if it waits in the controller's queue. It may do so for half an interval. */
function receiveHeartbeat(
  { env, controller, server }: ControllerApis,
  request: BrokerHeartbeatRequest,
): Deadline | undefined {
  const isActive = controller.contact(request.brokerId, request.brokerEpoch)
  if (!isActive) return undefined
  return {
    at: env.now() + msToUs(Math.floor(server.brokerHeartbeatIntervalMs / 2)),
    expired: (state, context) => processExpiredHeartbeat(state, context, request),
  }
}
