/**
 * Error messages as Kafka's. The messages of an ApiError begin with the name of the error, and so do those in the
 * responses of older plans. Clients show the name of an error themselves.
 */
import { ApiKey } from '../protocol/api-keys.ts'
import { errorName } from '../protocol/errors.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { wrapRequest } from './wrapped-request.ts'

/** Responses without messages that can be large. */
const WITHOUT_MESSAGES: readonly number[] = [ApiKey.Fetch, ApiKey.ShareFetch, ApiKey.Metadata]

export function withPlainMessages(request: RpcRequest): RpcRequest {
  if (WITHOUT_MESSAGES.includes(request.apiKey)) return request
  return wrapRequest(request, (body, mutedForMs) => request.respond(plain(body) as object, mutedForMs))
}

/** Copies only what it changes, since few responses have a message. */
function plain(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  if (Array.isArray(value)) {
    const items = value.map(plain)
    return items.some((item, index) => item !== value[index]) ? items : value
  }
  let fields = value as Record<string, unknown>
  for (const name in value) {
    const field = plain(fields[name])
    if (field !== fields[name]) fields = { ...fields, [name]: field }
  }
  const { errorCode, errorMessage } = fields
  if (typeof errorCode !== 'number' || typeof errorMessage !== 'string') return fields
  return { ...fields, errorMessage: withoutName(errorMessage, errorName(errorCode)) }
}

function withoutName(message: string, name: string): string | null {
  if (message === name && name !== 'NONE') return null
  return message.startsWith(`${name}: `) ? message.slice(name.length + 2) : message
}
