/**
 * Client telemetry (KIP-714) of a broker without a plugin that would export it (ClientMetricsManager). ApiVersions does
 * not list these APIs then. Unlike Kafka, subscriptions in the metadata are ignored: no client is asked for metrics.
 */
import { crc32c } from '../../../base/crc32c.ts'
import type { Millis } from '../../../base/time.ts'
import { CompressionError, expand } from '../../protocol/compression/compress.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { PushTelemetryRequest } from '../../protocol/generated/types.ts'
import { METADATA_TOPIC_ID, uuidFromDraws, uuidToBytes, ZERO_UUID } from '../../protocol/uuid.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { type ClientInstance, PUSH_INTERVAL_MS } from '../client-instances.ts'

/** telemetry.max.bytes */
const MAX_BYTES = 1_048_576
/** Ids of zstd, lz4, gzip and snappy, in the order of preference. */
const COMPRESSION_TYPES = [4, 3, 1, 2]
const RESERVED_IDS = [ZERO_UUID, METADATA_TOPIC_ID]

export function handleGetTelemetrySubscriptions(
  { env, clientInstances }: BrokerContext,
  request: RpcRequest<'GetTelemetrySubscriptions'>,
): void {
  const asked = request.body.clientInstanceId
  const draw = (part: number): number => env.draw('client-instance-id', env.now(), request.connectionId * 4 + part)
  const clientInstanceId = asked === ZERO_UUID ? uuidFromDraws(draw(0), draw(1), draw(2), draw(3)) : asked
  const instance = clientInstances.find(clientInstanceId, request.connectionId, env.wallClock())
  if (!instance.admitsGet(env.wallClock())) return request.respond({ errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED })
  instance.lastError = ErrorCode.NONE
  request.respond({
    clientInstanceId,
    subscriptionId: subscriptionIdOf(clientInstanceId),
    acceptedCompressionTypes: COMPRESSION_TYPES,
    pushIntervalMs: PUSH_INTERVAL_MS,
    telemetryMaxBytes: MAX_BYTES,
    deltaTemporality: true,
    requestedMetrics: [],
  })
}

export function handlePushTelemetry(
  { env, clientInstances }: BrokerContext,
  request: RpcRequest<'PushTelemetry'>,
): void {
  const push = request.body
  if (RESERVED_IDS.includes(push.clientInstanceId)) return request.respond({ errorCode: ErrorCode.INVALID_REQUEST })
  const instance = clientInstances.find(push.clientInstanceId, request.connectionId, env.wallClock())
  instance.lastError = errorOfPush(instance, push, env.wallClock())
  instance.isTerminating = push.terminating
  request.respond({ errorCode: instance.lastError })
}

function errorOfPush(instance: ClientInstance, push: PushTelemetryRequest, nowMs: Millis): number {
  if (instance.isTerminating) return ErrorCode.INVALID_REQUEST
  if (!instance.admitsPush(nowMs) && !push.terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED
  if (push.subscriptionId !== subscriptionIdOf(push.clientInstanceId)) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID
  if (push.compressionType !== 0 && !COMPRESSION_TYPES.includes(push.compressionType))
    return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE
  if (push.metrics.length > MAX_BYTES) return ErrorCode.TELEMETRY_TOO_LARGE
  return push.metrics.length === 0 || isReadable(push) ? ErrorCode.NONE : ErrorCode.INVALID_RECORD
}

/** Kafka decompresses metrics even without a plugin that would read them. */
function isReadable({ compressionType, metrics }: PushTelemetryRequest): boolean {
  try {
    return expand(compressionType, metrics).length <= MAX_BYTES
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error
    return false
  }
}

/** Depends only on the client, because its subscription never changes. Every broker computes the same id. */
function subscriptionIdOf(clientInstanceId: string): number {
  return crc32c(uuidToBytes(clientInstanceId)) | 0
}
