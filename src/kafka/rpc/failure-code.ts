/**
 * The error code that clients use for a request without a response (AbstractCoordinator: DisconnectException,
 * UnsupportedVersionException).
 */
import { ErrorCode } from '../protocol/errors.ts'
import type { RpcResult } from './rpc-client.ts'

export function failureCode({ reason }: RpcResult & { readonly ok: false }): number {
  return reason === 'unsupported-version' ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.NETWORK_EXCEPTION
}
