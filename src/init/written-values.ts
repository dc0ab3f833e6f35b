/** Replaces secrets in the values that `trial init` writes into a config, because people commit that file. */
import { credentialsIn, distinctiveCredentialsIn, secretsIn, type SettingValue } from '../base/secrets/credentials.ts'
import { isHarmless, isSecretName } from '../base/secrets/env-file.ts'
import { generatedPartsOf } from '../base/secrets/generated-parts.ts'
import { formsOf, isRandom } from '../base/secrets/secret-forms.ts'
import { addSecret } from '../base/secrets/secrets.ts'
import { literalPattern } from '../base/secrets/spellings.ts'
import { placeholderOf } from './placeholder.ts'

const confidentialParts = (name: string, value: string): readonly string[] =>
  [...credentialsIn(name, value), ...generatedPartsOf(name, value)].sort((a, b) => b.length - a.length)

export const isConfidential = ({ name, value, isPrivate }: SettingValue): boolean =>
  !isHarmless(name, value) && (isPrivate || isSecretName(name) || confidentialParts(name, value).length > 0)

/** Removes the credentials from a URL. The servers of a trial accept every login. */
export const withoutUser = (value: string): string => value.replace(/\/\/[^/@\s]+@/g, '//')
export const withoutUserAndQuery = (url: string): string => withoutUser(url).replace(/\?.*/, '')

/** Returns the values in a start command: its variables, and arguments such as `--name=value` and `--name value`. */
export const valuesOfCommand = (words: readonly string[], variables: Readonly<Record<string, string>> = {}) =>
  [...Object.entries(variables), ...words.map((_, at) => argumentAt(words, at))].map(([name, value]): SettingValue => ({
    name,
    value,
    isPrivate: false,
  }))

function argumentAt(words: readonly string[], at: number): readonly [name: string, value: string] {
  const word = words[at]!
  const [, name, value] = /^([\w.-]+)=(.*)$/s.exec(word) ?? []
  if (name !== undefined) return [name, value!]
  return [/^-[\w.-]+$/.test(words[at - 1] ?? '') && !word.startsWith('-') ? words[at - 1]! : 'argument', word]
}

/**
 * Recognises secrets by comparing text with the values in the project's files. Their shape would not be enough, because
 * the values that `init` makes up look like credentials on purpose.
 */
export class WrittenValues {
  // Private fields keep the secrets out of a draft that is printed or compared.
  readonly #given: readonly SettingValue[]
  readonly #credentials: readonly string[]
  readonly #open: ReadonlyMap<string, string>

  /**
   * Also registers the secrets among `given`, so that all later output masks them.
   * @param open the values, by name, that may be written unchanged
   */
  constructor(given: readonly SettingValue[], open: ReadonlyMap<string, string> = new Map()) {
    for (const setting of given)
      for (const value of secretsIn(setting)) addSecret({ name: setting.name, value, source: 'definition:' })
    this.#given = given
    this.#open = open
    this.#credentials = given
      .flatMap(({ name, value }) => distinctiveCredentialsIn(name, value))
      .flatMap(credential => [
        credential,
        ...formsOf(credential)
          .map(({ text }) => text)
          .filter(isRandom),
      ])
      .sort((a, b) => b.length - a.length)
  }

  /**
   * Returns an instance that knows the values of both instances.
   * @param open the values that may be written unchanged
   */
  and(other: WrittenValues, open: ReadonlyMap<string, string>): WrittenValues {
    return new WrittenValues([...this.#given, ...other.#given], open)
  }

  /** @returns the value, or a placeholder of its shape if it may be a secret */
  setting(name: string, value: string): string {
    if (this.#open.get(name) === value) return value
    const sources = this.#given.filter(
      one => one.name === name && [one.value, withoutUser(one.value), withoutUserAndQuery(one.value)].includes(value),
    )
    // A name that `init` has found by itself, such as `root` or `config/local.yaml`, may also stand in `.env`.
    const isPlainName = /^[a-z][a-z./_-]*$/.test(value) && !isSecretName(name)
    const isSecret = !isPlainName && sources.length > 0 && sources.every(one => isConfidential({ ...one, value }))
    return isSecret || this.text(value) !== value ? placeholderOf(name, value) : value
  }

  /** Returns the names of the variables that are written with a placeholder. */
  replacedIn(env: Readonly<Record<string, string>>): readonly string[] {
    return Object.keys(env).filter(name => {
      const written = this.setting(name, env[name]!)
      return (
        written !== env[name] ||
        this.#given.some(
          one => one.name === name && one.value !== written && placeholderOf(name, one.value) === written,
        )
      )
    })
  }

  words(words: readonly string[]): readonly string[] {
    return words.map((word, at) => {
      const [name, value] = argumentAt(words, at)
      return word.slice(0, word.length - value.length) + this.#argument(name, value)
    })
  }

  /** An argument may be a whole command for a shell, which must still run, so only its credentials are replaced. */
  #argument(name: string, value: string): string {
    const whole = this.setting(name, value)
    const parts = confidentialParts(name, value)
    if (whole === value || parts.includes(value) || /^[\w+.-]+:\/\//.test(value)) return whole
    const patterns = parts.map(part => new RegExp(`(?<![\\w.-])${literalPattern(part)}(?![\\w.-])`, 'g'))
    // A password that is escaped in a URL cannot be found in the text, so the whole argument is replaced.
    if (parts.length === 0 || patterns.some(pattern => value.search(pattern) < 0)) return whole
    const shown = patterns.reduce((rest, one) => rest.replace(one, part => placeholderOf('secret', part)), value)
    return this.text(shown) === shown ? shown : whole
  }

  /**
   * Replaces each credential in code or SQL by `*`, which is a wildcard, so that a key of `responses` still matches.
   */
  text(text: string): string {
    return this.#credentials.reduce((rest, credential) => rest.replaceAll(credential, '*'), text)
  }
}
