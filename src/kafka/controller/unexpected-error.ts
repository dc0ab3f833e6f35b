/**
 * An error that Kafka's controller does not expect of an operation. The request fails with UNKNOWN_SERVER_ERROR, and
 * the controller gives up leadership (EventHandlerExceptionInfo).
 */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'

export class UnexpectedError extends ApiError {
  constructor(message: string) {
    super(ErrorCode.UNKNOWN_SERVER_ERROR, message)
  }
}

/** PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL. */
const SECURITY_PROTOCOLS = [0, 1, 2, 3]

/** @throws UnexpectedError for a listener of a registration with an unknown security protocol (ListenerInfo) */
export function checkListeners(listeners: readonly { readonly securityProtocol: number }[]): void {
  // Unreached: no broker has another protocol, and no stray client may, since the controller then resigns.
  if (listeners.some(({ securityProtocol }) => !SECURITY_PROTOCOLS.includes(securityProtocol)))
    throw new UnexpectedError('a listener has an unknown security protocol')
}
