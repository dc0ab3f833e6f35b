/**
 * Finds credentials by the name and shape of a setting. Unlike `.env` files, compose files, configuration files and
 * source code mostly hold open values, so only these parts of them count as secrets.
 */
import { unescape } from 'node:querystring'
import { isIntactName } from '../names/token-form.ts'
import { isHarmless, isSecretName } from './env-file.ts'
import { generatedPartsOf } from './generated-parts.ts'
import { AUTHORIZATION, isRandom, URLS } from './secret-forms.ts'

/** As in a query, a connection string, a JAAS configuration or JSON. */
const ASSIGNMENTS = /(?<![\w.-])([\w.-]+)(?:\s*=|"\s*:)\s*["']?([^\s;,"'&]+)/g
/** As in a command for a shell. */
const OPTIONS = /(?<!\S)(--?[\w.-]+)\s+(?:"(?!\$)([^"]+)"|'([^']+)'|([^\s"'$&|<>;-][^\s;]*))/g
/** Go's driver for MySQL takes `user:password@tcp(host)/database`, which is no URL. */
const LOGINS = /(?<![^\s="'])[\w.-]+:(?!\/\/|\$)(\S+)@(?:\w*\(|\/)/g
/** `${PASSWORD}` and `{postgres.password}` only refer to a value. */
const REFERENCE = /\$\{|^\{[\w.]+\}$/

/** Unlike the words of an API, such as `oauth2`, `v1beta1` or `order-confirmations`. */
export const looksGenerated = (text: string): boolean =>
  text.split(/[^a-z\d]/i).some(run => run.length >= 20 || (run.length >= 8 && /\d/.test(run)))

const isNoWord = (text: string): boolean => isRandom(text) || (text.length >= 6 && !/^[A-Z]?[a-z\d_ .-]+$/.test(text))

function credentialsInUrl(url: string): readonly string[] {
  const [, user = '', password = '', rest = ''] = /\/\/(?:([^/:]*)(?::(.*))?@)?[^/?]*(.*)/.exec(url)!
  // The path of a webhook is its credential, but the path of a database URL is only its name.
  const tokens = /^(?:http|ws)/i.test(url) ? [user, ...rest.split(/[/?&=#]/)].filter(looksGenerated) : []
  return [unescape(password), ...tokens]
}

/** Passwords, keys and tokens in the value of a setting, however weak they are. */
export function credentialsIn(name: string, value: string): readonly string[] {
  const urls = value.match(URLS) ?? []
  const isWhole = AUTHORIZATION.test(value) || (isSecretName(name) && urls[0] !== value)
  return [
    ...(isWhole ? [value] : []),
    ...urls.flatMap(credentialsInUrl),
    ...[...value.matchAll(ASSIGNMENTS)].flatMap(([, key, text]) => (isSecretName(key!) ? text! : [])),
    ...[...value.matchAll(OPTIONS)].flatMap(([, key, ...texts]) =>
      isSecretName(key!) && !isHarmless(key!, texts.join('')) ? texts.join('') : [],
    ),
    ...[...value.matchAll(LOGINS)].map(([, password]) => password!),
  ].filter(text => text !== '' && !REFERENCE.test(text))
}

/** Those that can be searched for in other texts. A password such as `example` also stands there as a word. */
export const distinctiveCredentialsIn = (name: string, value: string): readonly string[] => [
  ...new Set([...declaredCredentialsIn(name, value), ...generatedPartsOf(name, value)]),
]

/** Most keys may also name a field, a class or an object, as in `key: orderId`. */
export const mayIdentify = (name: string): boolean => /(?<!(?:api|access|private|secret)[_.-]?)keys?$/i.test(name)

/** The distinctive ones that a name or a position shows to be credentials. In traffic, ids look generated too. */
export function declaredCredentialsIn(name: string, value: string): readonly string[] {
  const isDistinctive = mayIdentify(name) ? looksGenerated : isNoWord
  return credentialsIn(name, value).filter(text => isDistinctive(text) && !isHarmless(name, text))
}

export interface SettingValue {
  readonly name: string
  readonly value: string
  /** It is from a `.env` file that is no example. */
  readonly isPrivate: boolean
}

/** The texts of a setting that are masked wherever they appear. */
export const secretsIn = ({ name, value, isPrivate }: SettingValue): readonly string[] =>
  (isPrivate ? (isHarmless(name, value) ? [] : [value]) : distinctiveCredentialsIn(name, value)).filter(
    text => !isIntactName(text),
  )
