/** The exceptions that Kafka's controller catches. Any other error is a bug of this project and ends the process. */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { KeeperError } from '../metadata/zookeeper-client.ts'

/** Another broker has become the controller (ControllerMovedException). */
export class ControllerMovedError extends Error {}

/** A partition or replica is not in a state that allows the change (StateChangeFailedException). */
export class StateChangeFailedError extends Error {}

/** Throws `error` again unless Kafka would have it too. */
export function caught(error: unknown): Error {
  const kinds = [KeeperError, ApiError, ControllerMovedError, StateChangeFailedError]
  if (kinds.some(kind => error instanceof kind)) return error as Error
  throw error
}

/** As `caught`, for code that cannot go on once the controller has moved. */
export function caughtUnlessMoved(error: unknown): Error {
  if (error instanceof ControllerMovedError) throw error
  return caught(error)
}

/** Errors#forException. */
export function errorCodeOf(error: Error): number {
  if (error instanceof ApiError) return error.code
  return error instanceof ControllerMovedError ? ErrorCode.STALE_CONTROLLER_EPOCH : ErrorCode.UNKNOWN_SERVER_ERROR
}

/** The result for one partition in a response. */
export interface PartitionOutcome {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export function outcome(errorCode: number, errorMessage: string | null = null): PartitionOutcome {
  return { errorCode, errorMessage }
}

export const NO_SUCH_PARTITION = outcome(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'The partition does not exist.')
