/**
 * Which error codes of a response make an admin call try again. Kafka has no general rule: each call of
 * KafkaAdminClient and each AdminApiHandler has a list of its own. Any other error is the result, even if it is
 * retriable elsewhere.
 */
import { ErrorCode } from '../../protocol/errors.ts'

export type RetryRule = (errorCode: number) => boolean

export const retryOn =
  (...errorCodes: readonly number[]): RetryRule =>
  errorCode =>
    errorCodes.includes(errorCode)

export const NO_RETRY = retryOn()
export const CONTROLLER_MOVED = retryOn(ErrorCode.NOT_CONTROLLER)

/** The rule of calls to a coordinator, with further errors that a single call retries. */
export const coordinatorNotReady = (...others: readonly number[]): RetryRule =>
  retryOn(
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    ErrorCode.COORDINATOR_NOT_AVAILABLE,
    ErrorCode.NOT_COORDINATOR,
    ...others,
  )
