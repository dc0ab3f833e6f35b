/**
 * Describes the row of a secret without its secrets, so that a replay notices if another row has moved to its position.
 * A digest is a hash of the fields, followed by the positions of those whose values it leaves out, as in `9f2c.0.3`. So a
 * replay leaves out the same ones, whichever secrets its machine has. This is part of the stored formats.
 */
import { createHash } from 'node:crypto'
import { credentialsIn } from '../../../base/secrets/credentials.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import { secretPartsOf } from '../../../base/secrets/secret-forms.ts'
import { type KnownSecret, type SecretRow, searchedSecrets } from '../../../base/secrets/secrets.ts'
import { isGeneratedToken } from '../../../base/secrets/url-tokens.ts'

/** Too few to confirm the guess of a secret that was not recognized. */
const HASH_DIGITS = 4

type Field = ReturnType<SecretRow['fields']>[number]
/** `texts` are its keys and its value as the file has them. */
type SortedField = readonly [...Field, texts: readonly string[]]

/** The order of the fields means nothing. A key may be an id, which changes as a secret does. */
const sortedFields = (row: SecretRow): readonly SortedField[] =>
  row
    .fields()
    .map(([path, value]): SortedField => [
      path.map(key => (isGeneratedToken(key) ? '*' : key)),
      value,
      [...path, value],
    ])
    .sort(([a], [b]) => Number(a.join() > b.join()) - Number(a.join() < b.join()))

function digestOf(fields: readonly SortedField[], secret: readonly number[]): string {
  const open = fields.map(([path, value], at) => [path, secret.includes(at) ? null : value])
  return [createHash('sha256').update(JSON.stringify(open)).digest('hex').slice(0, HASH_DIGITS), ...secret].join('.')
}

export function rowDigestOf(row: SecretRow): string {
  const parts = searchedSecrets().flatMap(({ value }) => secretPartsOf(value))
  const isSecret = ([path, value]: SortedField): boolean =>
    isSecretName(path.at(-1) ?? '') ||
    credentialsIn('', value).length > 0 ||
    isGeneratedToken(value) ||
    parts.some(part => value.includes(part))
  const fields = sortedFields(row)
  return digestOf(
    fields,
    fields.flatMap((field, at) => (isSecret(field) ? at : [])),
  )
}

const leftOutOf = (digest: string): readonly number[] => digest.split('.').slice(1).map(Number)

export const isSameRow = (row: SecretRow | undefined, digest: string): boolean =>
  row !== undefined && digestOf(sortedFields(row), leftOutOf(digest)) === digest

/** Whether two secrets with the same digest have rows that differ in more than these two values. */
export function haveOtherFields(one: KnownSecret, other: KnownSecret): boolean {
  const [own, others] = [one, other].map(({ row }) => sortedFields(row!).flatMap(([, , texts]) => texts))
  return own!.some((text, at) => text !== others![at] && text.split(one.value).join(other.value) !== others![at])
}

/** Whether the digest leaves out a field that does not have the secret itself. */
export function leavesOutOthers({ row, value }: KnownSecret, digest: string): boolean {
  const fields = sortedFields(row!)
  return leftOutOf(digest).some(at => fields[at]?.[1].includes(value) !== true)
}
