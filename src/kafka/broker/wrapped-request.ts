/** A request whose response changes before it is sent. */
import type { Millis } from '../../base/time.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'

/** `respond` gets each response instead of `request`, to which it passes the changed response. */
export function wrapRequest(request: RpcRequest, respond: (body: object, mutedForMs?: Millis) => void): RpcRequest {
  const { apiKey, apiVersion, clientId, sendOrder, connectionId, peer } = request
  return {
    apiKey,
    apiVersion,
    clientId,
    sendOrder,
    connectionId,
    peer,
    body: request.body,
    get isConnected() {
      return request.isConnected
    },
    respond,
    noResponse: mutedForMs => request.noResponse(mutedForMs),
    close: () => request.close(),
  }
}
