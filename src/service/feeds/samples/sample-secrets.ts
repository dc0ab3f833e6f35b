/** Finds the credentials in samples. The service gets them as they are, and output masks them. */
import { declaredCredentialsIn } from '../../../base/credentials.ts'
import { isRandom } from '../../../base/secret-forms.ts'
import { addSecret } from '../../../base/secrets.ts'
import { FIRST_ID } from '../../traces.ts'
import { mapFields, type SampleParts, withId } from './sample-fields.ts'

type Secret = readonly [name: string, value: string]

interface Credential {
  /** Such as `value.user.password`. */
  readonly path: string
  /** Such as `password`. */
  readonly name: string
  /** The whole text of the field, such as a URL. */
  readonly field: string
  readonly text: string
}

/** A symbol stays in the copies of a feed or request, and is no field that a definition could set. */
const SECRETS = Symbol('the secrets of samples')
const MAX_NAMED_FIELDS = 5

/** Unlike in a setting, a value does not count merely because it looks generated: most such values are ids. */
function credentialsOf(samples: readonly SampleParts[]): readonly Credential[] {
  const found: Credential[] = []
  for (const sample of samples)
    mapFields(sample, (value, names) => {
      // The key of a record, a position in a list, and the branch of a union in Avro's JSON say nothing of the value.
      const name = names.slice(1).findLast(one => !/^(?:\d+|string)$/.test(one)) ?? 'sample'
      const field = String(value)
      for (const text of declaredCredentialsIn(name, field)) found.push({ path: names.join('.'), name, field, text })
      return value
    })
  return found
}

/** The pieces of a credential that are still sent when its field gets the id of a record. */
function piecesAroundId({ field, text }: Credential): readonly string[] {
  // Two ids, because the credential may have the first or last digits of one.
  const sent = [FIRST_ID, 2 * FIRST_ID + 1].map(id => String(withId(field, id, [])))
  if (sent.every(one => one.includes(text))) return [text]
  let [head, tail] = [0, 0]
  while (head < field.length && sent.every(one => one[head] === field[head])) head++
  while (tail < field.length && sent.every(one => one.at(-1 - tail) === field.at(-1 - tail))) tail++
  const start = Math.max(0, field.indexOf(text))
  return [field.slice(start, head), field.slice(field.length - tail, start + text.length)].filter(isRandom)
}

/**
 * Output masks the credentials of these samples from now on.
 * @param varied the fields that get an id
 * @returns fields for the feed or request, in which `secretsOfSamples` finds them again
 */
export function maskSamples(samples: readonly SampleParts[], varied: readonly string[]): object {
  const secrets = credentialsOf(samples).flatMap(one =>
    (varied.includes(one.path) ? piecesAroundId(one) : [one.text]).map((text): Secret => [one.name, text]),
  )
  for (const [name, value] of secrets) addSecret(name, value)
  return secrets.length === 0 ? {} : { [SECRETS]: secrets }
}

export const secretsOfSamples = (input: object): readonly Secret[] => Reflect.get(input, SECRETS) ?? []

export function credentialWarnings(samples: readonly SampleParts[], file: string): readonly string[] {
  const paths = [...new Set(credentialsOf(samples).map(({ path }) => path))]
  if (paths.length === 0) return []
  const more = paths.length > MAX_NAMED_FIELDS ? ` and ${paths.length - MAX_NAMED_FIELDS} more fields` : ''
  return [
    `warning: ${file} seems to have credentials in ${paths.slice(0, MAX_NAMED_FIELDS).join(', ')}${more}. ` +
      'Reports mask them. If they are real, replace them and run `trial init` again before you commit anything',
  ]
}
