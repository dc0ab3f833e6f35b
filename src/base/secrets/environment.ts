/**
 * Finds the variables of the machine that a definition uses. Like the values of `.env`, they are secrets unless they
 * are harmless, because that is how CI passes secrets, under any name.
 */
import { existsSync } from 'node:fs'
import { delimiter, dirname, isAbsolute, parse } from 'node:path'
import { isPlainObject } from '../kinds.ts'
import { isHarmless, isSecretName } from './env-file.ts'
import { encodingsOf, MIN_LENGTH, type SecretForm } from './secret-forms.ts'
import type { KnownSecret } from './secrets.ts'
import { wordPattern } from './spellings.ts'

type Variables = Readonly<Record<string, string | undefined>>

/** The file or its folder exists. Any other text may begin with a slash too. */
const isPathHere = (path: string): boolean =>
  isAbsolute(path) && (existsSync(path) || (dirname(path) !== parse(path).root && existsSync(dirname(path))))

/** As `HOME` and `PATH` do. */
function listsPaths(value: string): boolean {
  const paths = value.split(delimiter).filter(Boolean)
  return paths.every(path => isAbsolute(path) || path.startsWith('.')) && paths.some(isPathHere)
}

/** The harness prints their values, as the names of a run. */
const OWN_VARIABLES = ['TRIAL_REPLAY', 'TRIAL_SEED']

/** The variables that are not harmless. */
const secretsAmong = (variables: Variables): readonly KnownSecret[] =>
  Object.entries(variables)
    .map(([name, value = '']): KnownSecret => ({ name, value, source: 'environment' }))
    .filter(({ name, value }) => value.length >= MIN_LENGTH && !isHarmless(name, value) && !listsPaths(value))
    .filter(({ name }) => !OWN_VARIABLES.includes(name))
    .sort((a, b) => (a.name < b.name ? -1 : 1))

function textsIn(data: unknown): readonly string[] {
  if (typeof data === 'string') return [data]
  if (data instanceof URL) return [data.href]
  if (data instanceof Uint8Array) return [Buffer.from(data).toString()]
  const isData = Array.isArray(data) || isPlainObject(data) || data === process.env
  return isData ? Object.values(data as object).flatMap(textsIn) : []
}

/** The strings in the code of a definition, one on each line. */
export const stringsIn = (code: readonly string[]): string =>
  code.flatMap(module => module.match(/(['"`])(?:\\.|(?!\1).)*\1/g) ?? []).join('\n')

/** A module without `env` can only pass the name of a variable to a helper. Its `Role.USER` is something else. */
const namesIn = (module: string): readonly string[] =>
  module.match(/\benv\b/.test(module) ? /\w+/g : /(?<=['"`])\w+(?=['"`])/g) ?? []

/**
 * A definition uses a variable if it has the value, or if its code names the variable, since the value may be in a
 * function or an arbitrary. A value that a string of the code has is a literal, unless it is a password.
 * @param code the texts of the definition's file and of the modules that it imports
 */
export function secretsFromEnvironment(definition: object, code: readonly string[]): readonly KnownSecret[] {
  const readsVariables = code.some(module => /\b(?:process|meta)\.env\b|['"](?:node:)?process['"]/.test(module))
  // A path may have any variable by coincidence, such as the name of the user or of the repository.
  const given = textsIn(definition)
    .join('\n')
    .replace(/(?<!\S)\S*[\\/]\S*/g, word => (isPathHere(word) ? '' : word))
  const named = new Set(readsVariables ? code.flatMap(namesIn) : [])
  const strings = stringsIn(code)
  return secretsAmong(process.env).filter(({ name, value }) => {
    const isUsed = named.has(name) || encodingsOf(value.trim()).some(form => has(given, form))
    return isUsed && (isSecretName(name) || !has(strings, { text: value.trim(), isEmbedded: false }))
  })
}

const has = (whole: string, { text, isEmbedded }: SecretForm): boolean =>
  whole.includes(text) && (isEmbedded || new RegExp(wordPattern(text)).test(whole))

/** The secrets in the variables that a real process inherits, as in `JAVA_OPTS=-Dpartner.code=...`. */
export const secretsOfOptions = (variables: Variables): readonly KnownSecret[] =>
  Object.values(variables)
    .flatMap((options = '') => [...options.matchAll(/(?<!\S)-D?-?([\w.-]+)=(?:"([^"]*)"|'([^']*)'|(\S*))/g)])
    .flatMap(([, name, ...value]) => secretsAmong({ [name!]: value.join('') }))
