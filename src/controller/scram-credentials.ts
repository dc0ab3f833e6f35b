/**
 * AlterUserScramCredentials: administrators store and remove credentials of users (Kafka: ScramControlManager). No
 * broker of the simulation authenticates clients, so the keys that Kafka derives from a password are left out.
 */
import type { ScramCredentials } from '../metadata/scram-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsRequestScramCredentialUpsertion as Upsertion,
  AlterUserScramCredentialsResponse,
} from '../protocol/generated/types.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { ControllerState } from './controller-state.ts'
import type { Decision } from './decision.ts'

/** Ids of SCRAM-SHA-256 and SCRAM-SHA-512. */
const MECHANISMS: readonly number[] = [1, 2]
const MIN_ITERATIONS = 4_096
const MAX_ITERATIONS = 16_384

export function alterScramCredentials(
  { image }: ControllerState,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): Decision<AlterUserScramCredentialsResponse> {
  const records: MetadataRecord[] = []
  const changes = [...deletions, ...upsertions]
  const users = [...new Set(changes.map(({ name }) => name))]
  const results = users.map(user => {
    const [change, second] = changes.filter(({ name }) => name === user)
    try {
      // An error in the first change comes before the error for a second one.
      const record = recordOf(image.scramCredentials, change!)
      if (second !== undefined)
        refuse('A user credential cannot be altered twice in the same request', 'DUPLICATE_RESOURCE')
      records.push(record)
      return { user, errorCode: ErrorCode.NONE, errorMessage: null }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { user, errorCode: error.code, errorMessage: error.message }
    }
  })
  return { records, response: { throttleTimeMs: 0, results } }
}

type Change = AlterUserScramCredentialsRequest['deletions'][number] | Upsertion

/** @throws ApiError */
function recordOf(credentials: ScramCredentials, change: Change): MetadataRecord {
  const { name, mechanism } = change
  if (name === '') refuse('Username must not be empty')
  if (!MECHANISMS.includes(mechanism)) refuse('Unknown SCRAM mechanism', 'UNSUPPORTED_SASL_MECHANISM')
  if (!('iterations' in change)) {
    if (credentials.get(name)?.has(mechanism) !== true)
      refuse('Attempt to delete a user credential that does not exist', 'RESOURCE_NOT_FOUND')
    return metadataRecord('RemoveUserScramCredentialRecord', { name, mechanism })
  }
  const { iterations, salt } = change
  if (iterations < MIN_ITERATIONS) refuse('Too few iterations')
  if (iterations > MAX_ITERATIONS) refuse('Too many iterations')
  return metadataRecord('UserScramCredentialRecord', { name, mechanism, salt, iterations })
}

function refuse(message: string, error: keyof typeof ErrorCode = 'UNACCEPTABLE_CREDENTIAL'): never {
  throw new ApiError(ErrorCode[error], message)
}
