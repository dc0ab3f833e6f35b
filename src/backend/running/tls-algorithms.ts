/** Reads the settings that restrict the TLS versions, cipher suites, curves and signature algorithms. */
import { createSecureContext, DEFAULT_MIN_VERSION, type SecureContextOptions } from 'node:tls'
import { errorAt, invalidValue, type PlacedValue, textOf } from '../../formats/places.ts'
import type { FirstSetting } from './tls-settings.ts'

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const
type Version = (typeof VERSIONS)[number]

/** Many files still list these versions. They are never offered, as in current releases of Java. */
const OBSOLETE_VERSION = /^(?:TLSv1(?:\.1)?|SSLv(?:2|2Hello|3))$/i
const JAVA_SUITE = /^(?:TLS|SSL)_/
/** OpenSSL's groups, such as `ALL`, may contain suites without authentication or encryption. */
const NO_NULL_SUITES = '!aNULL:!eNULL'

/** @throws TrialError */
export function tlsAlgorithmsOf(get: FirstSetting): SecureContextOptions {
  const options: SecureContextOptions = {}
  const ifSet = (name: string, apply: (setting: PlacedValue) => void): void => {
    if (textOf(get(name)) !== undefined) apply(get(name)!)
  }
  // Node's flag --tls-min-v1.3 still applies.
  let versions: readonly Version[] = VERSIONS.filter(version => version >= DEFAULT_MIN_VERSION)
  const restrict = ({ place, label }: PlacedValue, allowed: readonly Version[]): void => {
    versions = versions.filter(version => allowed.includes(version))
    const hint = 'ssl.enabled.protocols, ssl.protocol and ssl.cipher.suites must all allow TLSv1.2, or all TLSv1.3'
    if (versions.length === 0) throw errorAt(place, `${label} leaves no supported TLS version`, hint)
    options.minVersion = versions[0]
    options.maxVersion = versions.at(-1)
  }
  ifSet('ssl.enabled.protocols', setting => restrict(setting, enabledVersions(setting)))
  ifSet('ssl.protocol', setting => restrict(setting, contextVersions(setting)))
  ifSet('ssl.cipher.suites', setting => {
    const { ciphers, allowed } = cipherSuitesOf(setting)
    options.ciphers = checked(setting, 'ciphers', ciphers)
    restrict(setting, allowed)
  })
  ifSet('ssl.curves.list', setting => (options.ecdhCurve = checked(setting, 'ecdhCurve')))
  ifSet('ssl.sigalgs.list', setting => (options.sigalgs = checked(setting, 'sigalgs')))
  return options
}

const namesIn = ({ text }: PlacedValue): string[] => text().match(/[^\s,:]+/g) ?? []

function enabledVersions(setting: PlacedValue): readonly Version[] {
  const names = namesIn(setting).filter(name => !OBSOLETE_VERSION.test(name))
  const versions = VERSIONS.filter(version => names.includes(version))
  if (versions.length < new Set(names).size) throw invalidValue(setting, 'TLSv1.2, TLSv1.3 or both')
  return versions
}

/** `ssl.protocol` names Java's SSLContext, which is an upper limit: a client with TLSv1.3 also accepts TLSv1.2. */
function contextVersions(setting: PlacedValue): readonly Version[] {
  const name = setting.text()
  if (/^(?:TLS|SSL|TLSv1\.3)$/i.test(name)) return VERSIONS
  if (/^TLSv1\.2$/i.test(name) || OBSOLETE_VERSION.test(name)) return ['TLSv1.2']
  throw invalidValue(setting, 'TLS, TLSv1.2 or TLSv1.3')
}

/**
 * Java's list is complete, so it disables a version for which it has no suite. librdkafka passes its list to
 * `SSL_CTX_set_cipher_list`, which does not affect TLS 1.3.
 */
function cipherSuitesOf(setting: PlacedValue): { ciphers: string; allowed: readonly Version[] } {
  const names = namesIn(setting)
  if (!names.every(name => JAVA_SUITE.test(name)))
    return { ciphers: [...names.map(openSslName), NO_NULL_SUITES].join(':'), allowed: VERSIONS }
  const suites = names.map(openSslName).filter(name => !name.includes('NULL') && opensContext({ ciphers: name }))
  return { ciphers: suites.join(':'), allowed: suites.map(name => (JAVA_SUITE.test(name) ? 'TLSv1.3' : 'TLSv1.2')) }
}

/** For example, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA is ECDHE-RSA-AES128-SHA. The suites of TLS 1.3 have one name. */
function openSslName(name: string): string {
  if (/^TLS_(?:AES|CHACHA20)_/.test(name) || !JAVA_SUITE.test(name)) return name
  return name
    .replace(JAVA_SUITE, '')
    .replace(/^RSA_WITH_|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, '')
    .replaceAll('_', '-')
}

function checked(setting: PlacedValue, option: 'ciphers' | 'ecdhCurve' | 'sigalgs', value = setting.text()): string {
  // Node would replace an empty list with its default.
  if (value !== '' && opensContext({ [option]: value })) return value
  throw invalidValue(setting, "a list of names that Node's OpenSSL supports")
}

function opensContext(options: SecureContextOptions): boolean {
  try {
    createSecureContext(options)
    return true
  } catch {
    return false
  }
}
