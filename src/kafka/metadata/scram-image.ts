/** Credentials of users for SCRAM in the metadata log (Kafka: ScramImage). */
import { ErrorCode } from '../protocol/errors.ts'
import type { DescribeUserScramCredentialsRequest } from '../protocol/generated/types.ts'
import type { MetadataRecordData } from '../protocol/metadata-records.ts'

type ScramCredential = MetadataRecordData<'UserScramCredentialRecord'>
/** By user, then by mechanism. Replaced whenever a credential changes. */
export type ScramCredentials = ReadonlyMap<string, ReadonlyMap<number, ScramCredential>>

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

/** The response to DescribeUserScramCredentials. */
export function describeScramCredentials(
  credentials: ReadonlyMap<string, ReadonlyMap<number, Pick<ScramCredential, 'mechanism' | 'iterations'>>>,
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
