/**
 * Limits the share of a request thread that clients may use (Kafka: ClientRequestQuotaManager, KIP-124), in percent of
 * one thread. A client above its quota is throttled, for one window at most. Follower fetches, transaction markers and
 * acks=0 are exempt.
 *
 * Unlike Kafka, which measures the handling time, the time is estimated from the request size, because request handling
 * takes no virtual time here.
 */
import type { Millis } from '../../base/time.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { frameSize } from '../protocol/frame-codec.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { BrokerContext } from './broker-context.ts'
import { wrapRequest } from './wrapped-request.ts'

/** Estimated handling time in microseconds: of each request, and of each KiB of a request. */
const MICROS_A_REQUEST = 100
const MICROS_A_KIB = 10
/** One microsecond as a percentage of a second. */
const PERCENT_A_MICRO = 100 / 1_000_000

/** Records a request before its response is sent. Returns the client's throttle time. */
function requestThrottleTimeMs(
  { requestQuotas }: BrokerContext,
  { apiKey, apiVersion, clientId, body }: RpcRequest,
): Millis {
  if (!requestQuotas.measures(clientId)) return 0
  const kib = frameSize({ apiKey, apiVersion, isResponse: false, clientId, body }) / 1_024
  return requestQuotas.throttleTimeMs(clientId, (MICROS_A_REQUEST + MICROS_A_KIB * kib) * PERCENT_A_MICRO)
}

/**
 * Throttle time of a consumer for a response of `size` bytes, from its byte quota and its request quota. A throttled
 * consumer gets an empty response, so the bytes are not counted (KIP-219).
 */
export function fetchThrottleTimeMs(context: BrokerContext, request: RpcRequest, size: number): Millis {
  const throttleTimeMs = Math.max(
    context.fetchQuotas.throttleTimeMs(request.clientId, size),
    requestThrottleTimeMs(context, request),
  )
  if (throttleTimeMs === 0) return 0
  context.fetchQuotas.unrecord(request.clientId, size)
  context.env.observe({ kind: 'mark', name: 'fetch-throttled' })
  return throttleTimeMs
}

/**
 * Wraps a request so that its response obeys the request quota (RequestHandlerHelper#sendMaybeThrottle). Fetch handlers
 * apply the quota themselves, and WriteTxnMarkers is exempt.
 */
export function withRequestQuota(context: BrokerContext, request: RpcRequest): RpcRequest {
  const { apiKey } = request
  if (apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch || apiKey === ApiKey.WriteTxnMarkers) return request
  // `mutedForMs` is the throttle time of another quota. The longer of the two times applies.
  return wrapRequest(request, (body, mutedForMs = 0) => {
    const throttleTimeMs = requestThrottleTimeMs(context, request)
    if (throttleTimeMs > 0) context.env.observe({ kind: 'mark', name: 'request-throttled' })
    if (throttleTimeMs > mutedForMs) request.respond({ ...body, throttleTimeMs }, throttleTimeMs)
    else request.respond(body, mutedForMs)
  })
}
