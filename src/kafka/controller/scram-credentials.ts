/**
 * AlterUserScramCredentials: administrators store and remove credentials of users (Kafka: ScramControlManager). No
 * broker of the simulation authenticates clients, so the keys that Kafka derives from a password are left out.
 */
import { alteredTwiceError, checkScramChange, noCredentialError, type ScramChange } from '../metadata/scram-changes.ts'
import type { ScramCredentials } from '../metadata/scram-image.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from '../protocol/generated/types.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { ControllerState } from './controller-state.ts'
import type { Decision } from './decision.ts'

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
      if (second !== undefined) throw alteredTwiceError()
      records.push(record)
      return { user, errorCode: ErrorCode.NONE, errorMessage: null }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { user, errorCode: error.code, errorMessage: error.message }
    }
  })
  return { records, response: { throttleTimeMs: 0, results } }
}

/** @throws ApiError */
function recordOf(credentials: ScramCredentials, change: ScramChange): MetadataRecord {
  const { name, mechanism } = change
  checkScramChange(change)
  if ('iterations' in change) {
    const { iterations, salt } = change
    return metadataRecord('UserScramCredentialRecord', { name, mechanism, salt, iterations })
  }
  if (credentials.get(name)?.has(mechanism) !== true) throw noCredentialError()
  return metadataRecord('RemoveUserScramCredentialRecord', { name, mechanism })
}
