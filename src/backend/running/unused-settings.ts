/** Warns about the security settings that nothing has read, and refuses those without which a connection is weaker. */
import { meantName } from '../../formats/cluster/setting-names.ts'
import { errorAt, type PlacedValue, type PlacedValues, placeText } from '../../formats/places.ts'
import { TRUST_SETTINGS } from './tls-settings.ts'

const PROTOCOL = 'security.protocol'
const SECURITY_SETTING = /^(?:ssl|tls|sasl|security)[._-]/i
/** As in `admin.ssl.protocol`. It may be meant for another client, such as that of a schema registry. */
const PREFIXED_SETTING = /[._-](?:ssl|tls|sasl)[._-]/i
/** As in `producer.security.protocol` or `KAFKA_SECURITY_PROTOCOL`. */
const PREFIXED_PROTOCOL = /security[._-]?protocol$/i
/** A name ends at its first space, so the value of `export security.protocol=SSL` has the rest of that line. */
const SECURE_PROTOCOL = /(?:^|protocol\s*[=:]\s*)["']?(?:SSL|SASL_SSL|SASL_PLAINTEXT)\W*$/i

/** The supported settings that restrict which brokers and algorithms a client accepts. */
const RESTRICTIONS = [
  ...TRUST_SETTINGS,
  'ssl.crl.location',
  'ssl.enabled.protocols',
  'ssl.cipher.suites',
  'ssl.curves.list',
  'ssl.sigalgs.list',
]

/**
 * The settings of Kafka's SslConfigs and SecurityConfig, and of librdkafka, that replace the cryptography (as for FIPS)
 * or the source of trust. Each is listed with its values that add no restriction.
 */
const UNSUPPORTED: ReadonlyMap<string, readonly string[]> = new Map([
  ['security.providers', []],
  ['ssl.provider', ['sunjsse']],
  ['ssl.providers', ['default', 'legacy', 'base']],
  ['ssl.engine.location', []],
  ['ssl.trustmanager.algorithm', ['pkix', 'sunpkix', 'sunx509', 'x509', 'x.509']],
  ['ssl.truststore.type', ['jks', 'jceks', 'pkcs12', 'pem']],
  ['ssl.ca.certificate.stores', ['root']],
])

/**
 * @param read the names of the settings that were used for the connection
 * @returns the warnings
 * @throws TrialError
 */
export function checkUnusedSettings(settings: PlacedValues, read: ReadonlySet<string>, protocol: string): string[] {
  const unused = [...settings.values()].filter(({ label, text }) => !read.has(label) && text() !== '')
  const usesTls = protocol.endsWith('SSL')
  for (const setting of unused) refuseMisspelling(setting, settings, usesTls)
  // However its name is spelled, such a value shows that the user does not expect the default, PLAINTEXT.
  const secure = settings.has(PROTOCOL) ? undefined : unused.find(({ text }) => SECURE_PROTOCOL.test(text()))
  if (secure !== undefined) throw lacksProtocol(secure, 'names a security protocol')
  const ignored = unused.filter(({ label }) =>
    [SECURITY_SETTING, PREFIXED_SETTING, PREFIXED_PROTOCOL].some(name => name.test(label)),
  )
  return ignored.map(setting => {
    const { place, label } = setting
    if (usesTls) refuseUnsupported(setting)
    if (!settings.has(PROTOCOL) && RESTRICTIONS.includes(label)) throw lacksProtocol(setting, 'needs TLS')
    const isDisabled = label.startsWith('ssl.') ? !usesTls : label.startsWith('sasl.') && !protocol.startsWith('SASL')
    const reason = isDisabled ? `, because ${PROTOCOL} is ${protocol}` : ''
    return `${placeText(place)}: ${printableName(label)} is ignored${reason}`
  })
}

function lacksProtocol({ place, label }: PlacedValue, why: string): Error {
  const hint = `set ${PROTOCOL} to that of the listener, such as SASL_SSL, or to PLAINTEXT for no encryption`
  return errorAt(place, `${printableName(label)} ${why}, but ${PROTOCOL} is not set`, hint)
}

function refuseMisspelling({ place, label, text }: PlacedValue, settings: PlacedValues, usesTls: boolean): void {
  const meant =
    !settings.has(PROTOCOL) && PREFIXED_PROTOCOL.test(label) && text().toUpperCase() !== 'PLAINTEXT'
      ? PROTOCOL
      : meantName(label, usesTls && SECURITY_SETTING.test(label) ? [PROTOCOL, ...RESTRICTIONS] : [PROTOCOL])
  // Nothing is lost if the correctly spelled setting has the same value.
  if (meant === undefined || settings.get(meant)?.text() === text()) return
  throw errorAt(place, `${printableName(label)} would be ignored, but it resembles ${meant}`, `rename it to ${meant}`)
}

function refuseUnsupported({ place, label, text }: PlacedValue): void {
  const harmless = UNSUPPORTED.get(label)
  const values = text().toLowerCase().split(',')
  if (harmless === undefined || values.every(value => harmless.includes(value.trim()))) return
  const hint = "remove it to connect with Node's OpenSSL, or give `trial guarantees` the output of Kafka's own tools"
  throw errorAt(place, `${label} is not supported, and ignoring it could weaken the connection`, hint)
}

/** If a line lacks its `=`, the beginning of a secret is parsed as a part of the name. */
const printableName = (label: string): string =>
  /^[a-z._-]{1,80}$/i.test(label) && !/(?:password|secret)./i.test(label) ? label : 'this setting'
