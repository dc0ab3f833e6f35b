/**
 * Credentials of users for SCRAM (ScramControlManager, ScramImage). Administrators can store and list them. No
 * broker of the simulation authenticates clients, so the keys that Kafka derives from a password are left out.
 */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsRequestScramCredentialUpsertion as Upsertion,
  AlterUserScramCredentialsResponse,
  DescribeUserScramCredentialsRequest,
} from '../protocol/generated/types.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord, MetadataRecordData } from '../protocol/metadata-records.ts'
import type { ControllerState } from './controller-state.ts'
import type { Decision } from './decision.ts'

export type ScramCredential = MetadataRecordData<'UserScramCredentialRecord'>
/** By user, then by mechanism. Replaced whenever a credential changes. */
export type ScramCredentials = ReadonlyMap<string, ReadonlyMap<number, ScramCredential>>

/** Ids of SCRAM-SHA-256 and SCRAM-SHA-512. */
const MECHANISMS: readonly number[] = [1, 2]
const MIN_ITERATIONS = 4_096
const MAX_ITERATIONS = 16_384

/** `credential` undefined: removes it. */
export function withCredential(
  credentials: ScramCredentials,
  { name, mechanism }: Pick<ScramCredential, 'name' | 'mechanism'>,
  credential?: ScramCredential,
): ScramCredentials {
  const own = new Map(credentials.get(name))
  if (credential === undefined) own.delete(mechanism)
  else own.set(mechanism, credential)
  const changed = new Map(credentials).set(name, own)
  if (own.size === 0) changed.delete(name)
  return changed
}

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

/** The response to DescribeUserScramCredentials. */
export function describeScramCredentials(
  credentials: ScramCredentials,
  { users }: DescribeUserScramCredentialsRequest,
): object {
  const asked = (users ?? []).map(({ name }) => name)
  const names = asked.length === 0 ? [...credentials.keys()] : [...new Set(asked)]
  const results = names.map(user => {
    if (asked.filter(name => name === user).length > 1)
      return { user, errorCode: ErrorCode.DUPLICATE_RESOURCE, errorMessage: `User ${user} is in the request twice` }
    const own = credentials.get(user)
    if (own === undefined)
      return { user, errorCode: ErrorCode.RESOURCE_NOT_FOUND, errorMessage: `User ${user} has no credential` }
    const credentialInfos = [...own.values()].map(({ mechanism, iterations }) => ({ mechanism, iterations }))
    return { user, errorCode: ErrorCode.NONE, errorMessage: '', credentialInfos }
  })
  return { errorCode: ErrorCode.NONE, errorMessage: '', results }
}
