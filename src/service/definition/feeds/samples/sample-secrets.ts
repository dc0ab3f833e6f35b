/** Finds the credentials in samples. The service gets them as they are, and output masks them. */
import { declaredCredentialsIn, looksGenerated } from '../../../../base/secrets/credentials.ts'
import { isHarmless, isSecretName } from '../../../../base/secrets/env-file.ts'
import { isRandom } from '../../../../base/secrets/secret-forms.ts'
import { addSecret, type KnownSecret, type SecretRow } from '../../../../base/secrets/secrets.ts'
import { FIRST_ID } from '../../../side-effects.ts'
import { printedHeaders } from '../../../../formats/samples/read-samples.ts'
import { fieldsOfSample, mapFields, type SampleParts, withId } from './sample-fields.ts'

type Secret = readonly [name: string, value: string]

interface Credential {
  /** Such as `value.user.password`. */
  readonly path: string
  /** Such as `password`. */
  readonly name: string
  /** The whole text of the field, such as a URL. */
  readonly field: string
  readonly text: string
  /** It is too short or too plain to be masked outside its field. */
  readonly isWeak: boolean
  readonly row: SecretRow
}

/** A symbol stays in the copies of a feed or request, and is no field that a definition could set. */
const SECRETS = Symbol('the secrets of samples')
const MIN_WEAK_LENGTH = 3
const MAX_NAMED_FIELDS = 5

const OF_COOKIES = /cookies?$/i

/** Unlike in a setting, a value does not count merely because it looks generated: most such values are ids. */
function credentialsOf(samples: readonly SampleParts[]): readonly Credential[] {
  const found: Credential[] = []
  for (const sample of samples) {
    const fields = new Map([...fieldsOfSample(sample)].map(([path, field]) => [path.toLowerCase(), String(field)]))
    const row: SecretRow = {
      isListed: true,
      fields: () => [...fields].map(([path, value]) => [path.split('.'), value]),
    }
    mapFields(sample, (value, names) => {
      const field = String(value)
      const path = names.join('.')
      const secrets = secretsInField(field, names, fields)
      for (const [name, text] of secrets) found.push({ path, name, field, text, isWeak: false, row })
      const name = tellingNames(names).at(-1) ?? ''
      if (secrets.length === 0 && isWeakCredential(name, field))
        found.push({ path, name, field, text: field, isWeak: true, row })
      return value
    })
  }
  return found
}

/** The key of a record, a position in a list, and a wrapper, as of a union in Avro's JSON, say nothing of the value. */
const tellingNames = (path: readonly string[]) => path.slice(1).filter(one => !/^(?:\d+|string|value)$/i.test(one))

/** A plain value of a field such as `idempotencyKey` is an id, and a number in one such as `tokens` is a count. */
const isWeakCredential = (name: string, text: string): boolean =>
  text.length >= MIN_WEAK_LENGTH &&
  !(/[^s]s$/i.test(name) && /^\d+$/.test(text)) &&
  isSecretName(name) &&
  !/keys?$/i.test(name) &&
  !isHarmless(name, text)

/** @param fields all of the sample, by their paths in lower case */
function secretsInField(
  field: string,
  path: readonly string[],
  fields: ReadonlyMap<string, string>,
): readonly Secret[] {
  const names = tellingNames(path)
  const own = secretsNamed(names.at(-1) ?? 'sample', field)
  // Headers that the console consumer prints without a key cannot be told from a key.
  if (path.join() === 'key')
    return [...own, ...Object.entries(printedHeaders(field)).flatMap(header => secretsNamed(...header))]
  // As in `{ "name": "password", "value": "..." }`.
  const pair = /^(.+)\.value(?:\.string)?$/.exec(path.join('.').toLowerCase())?.[1]
  const label = pair && (fields.get(`${pair}.name`) ?? fields.get(`${pair}.key`))
  // An object such as `credentials` also has open fields, and one such as `primaryKey` has only ids.
  const parent = names
    .slice(0, -1)
    .findLast(name => OF_COOKIES.test(name) || (isSecretName(name) && !/key$/i.test(name)))
  return [
    ...own,
    ...(label && /^[\w.-]+$/.test(label) ? secretsNamed(label, field) : []),
    ...(parent && looksGenerated(field) ? secretsNamed(parent, field) : []),
  ]
}

/** A session's cookie may have any name. */
function secretsNamed(name: string, text: string): readonly Secret[] {
  const cookies = OF_COOKIES.test(name) ? text.split(';').map(one => one.replace(/^[^=]*=(?=[^=])/, '').trim()) : []
  return [...declaredCredentialsIn(name, text), ...cookies.filter(looksGenerated)].map(secret => [name, secret])
}

/** The pieces of a credential that are still sent when its field gets the id of a record. */
function piecesAroundId({ field, text }: Credential): readonly string[] {
  // Two ids, because the credential may have the first or last digits of one.
  const sent = [FIRST_ID, 2 * FIRST_ID + 1].map(id => String(withId(field, id, [])))
  if (sent.every(one => one.includes(text))) return [text]
  let head = 0
  let tail = 0
  while (head < field.length && sent.every(one => one[head] === field[head])) head++
  while (tail < field.length && sent.every(one => one.at(-1 - tail) === field.at(-1 - tail))) tail++
  const start = Math.max(0, field.indexOf(text))
  return [field.slice(start, head), field.slice(field.length - tail, start + text.length)].filter(isRandom)
}

/**
 * Output masks the credentials of these samples from now on.
 * @param varied the fields that get an id
 * @param file the absolute path of the samples
 * @returns fields for the feed or request, in which `secretsOfSamples` finds them again
 */
export function maskSamples(samples: readonly SampleParts[], varied: readonly string[], file: string): object {
  const source = `file:${file}` as const
  const credentials = credentialsOf(samples)
  const secrets = credentials
    .filter(({ isWeak }) => !isWeak)
    .flatMap(one =>
      (varied.includes(one.path) ? piecesAroundId(one) : [one.text]).map(value => ({
        name: one.name,
        value,
        source,
        row: one.row,
      })),
    )
  secrets.forEach(addSecret)
  for (const { isWeak, path, name, text } of credentials)
    if (isWeak && !varied.includes(path)) addSecret({ name, value: text, source, isWeak })
  return secrets.length === 0 ? {} : { [SECRETS]: secrets }
}

export const secretsOfSamples = (input: object): readonly KnownSecret[] => Reflect.get(input, SECRETS) ?? []

export function credentialWarnings(samples: readonly SampleParts[], file: string): readonly string[] {
  const paths = [...new Set(credentialsOf(samples).map(({ path }) => path))]
  if (paths.length === 0) return []
  const more = paths.length > MAX_NAMED_FIELDS ? ` and ${paths.length - MAX_NAMED_FIELDS} more fields` : ''
  return [
    `warning: ${file} seems to have credentials in ${paths.slice(0, MAX_NAMED_FIELDS).join(', ')}${more}. ` +
      'Reports mask them. If they are real, replace them and run `trial init` again before you commit anything',
  ]
}
