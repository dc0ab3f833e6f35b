/** The checks of AlterUserScramCredentials (ScramControlManager, ZkAdminManager). */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { AlterUserScramCredentialsRequest } from '../protocol/generated/types.ts'

export type ScramChange = AlterUserScramCredentialsRequest['deletions' | 'upsertions'][number]

/** Names by id. */
export const SCRAM_MECHANISMS: ReadonlyMap<number, string> = new Map([
  [1, 'SCRAM-SHA-256'],
  [2, 'SCRAM-SHA-512'],
])
const MIN_ITERATIONS = 4_096
const MAX_ITERATIONS = 16_384

/** @throws ApiError */
export function checkScramChange(change: ScramChange): void {
  const unacceptable = (message: string): ApiError => new ApiError(ErrorCode.UNACCEPTABLE_CREDENTIAL, message)
  if (change.name === '') throw unacceptable('Username must not be empty')
  if (!SCRAM_MECHANISMS.has(change.mechanism))
    throw new ApiError(ErrorCode.UNSUPPORTED_SASL_MECHANISM, 'Unknown SCRAM mechanism')
  if (!('iterations' in change)) return
  if (change.iterations < MIN_ITERATIONS) throw unacceptable('Too few iterations')
  if (change.iterations > MAX_ITERATIONS) throw unacceptable('Too many iterations')
}

export const alteredTwiceError = (): ApiError =>
  new ApiError(ErrorCode.DUPLICATE_RESOURCE, 'A user credential cannot be altered twice in the same request')

export const noCredentialError = (): ApiError =>
  new ApiError(ErrorCode.RESOURCE_NOT_FOUND, 'Attempt to delete a user credential that does not exist')
