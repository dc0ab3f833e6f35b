/**
 * Forwards client requests to the active controller (KIP-590: ForwardingManager). If the controller does not respond in
 * time, or rejects the envelope, the broker closes the connection instead of responding: the request may have been
 * executed.
 */
import type { Task } from '../../../../base/task.ts'
import type { Millis } from '../../../../base/time.ts'
import { behaviourOf } from '../../../../config/revision.ts'
import { decodeEnvelopeResponse, encodeEnvelope } from '../../../controller/envelope.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import type { RpcRequest } from '../../../rpc/rpc-server.ts'
import type { BrokerContext } from '../../broker-context.ts'

export function* handleForwarded(context: BrokerContext, request: RpcRequest): Task<void> {
  const response = yield* forward(context, request)
  if (response === undefined) request.close()
  // The broker applies the controller's throttle time to the client's connection.
  else request.respond(response, (response as { readonly throttleTimeMs?: Millis }).throttleTimeMs)
}

/** Returns the controller's response, or undefined if there is none. */
export function* forward(
  context: BrokerContext,
  { apiKey, apiVersion, clientId, body }: Pick<RpcRequest, 'apiKey' | 'apiVersion' | 'clientId' | 'body'>,
): Task<object | undefined> {
  // Correlation id 0: the envelope has its own, with which its response is recognised.
  const envelope = encodeEnvelope(
    { apiKey, apiVersion, correlationId: 0, clientId, body },
    behaviourOf(context.cluster).hasExactResponses,
  )
  const reply = yield* context.forwarding.send(ApiKey.Envelope, envelope).wait()
  return reply.ok ? decodeEnvelopeResponse(apiKey, apiVersion, reply.body) : undefined
}
