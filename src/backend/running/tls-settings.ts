/** Reads the certificates, keys and revocation lists that the settings of the Java client or of librdkafka name. */
import { X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { readWithin } from '../../base/files/read-file.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { TrialError } from '../../base/trial-error.ts'
import { errorAt, type PlacedValue } from '../../formats/places.ts'
import { filesAt, isPlainFile } from '../../formats/read-text.ts'
import { pkcs12ToPem } from './pkcs12.ts'

/** Returns the first of these settings that the file has. */
export type FirstSetting = (...names: readonly string[]) => PlacedValue | undefined

type StoreUse = 'truststore' | 'keystore'

export const TRUST_SETTINGS = [
  'ssl.truststore.certificates',
  'ssl.truststore.location',
  'ssl.ca.pem',
  'ssl.ca.location',
]

const PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----([^]*?)-----END \1-----/g
const JAVA_STORES: Readonly<Record<string, string>> = { feedfeed: 'JKS', cececece: 'JCEKS' }
const ASN1_SEQUENCE = 0x30

/** @throws TrialError */
export const tlsContextOf = (get: FirstSetting): SecureContextOptions => ({
  ...trustOf(get),
  ...revocationOf(get),
  ...keyOf(get),
})

/** Without a truststore, and with librdkafka's value `probe`, Node's certificate authorities are trusted. */
function trustOf(get: FirstSetting): SecureContextOptions {
  const given = get(...TRUST_SETTINGS)
  if (given === undefined || (given.label === 'ssl.ca.location' && given.text() === 'probe')) return {}
  const ca = readPem(given, get, 'truststore')
  if (!ca.includes('BEGIN CERTIFICATE'))
    throw errorAt(given.place, `${given.label} has no certificate`, 'it takes PEM, or a PKCS12 file')
  // Java trusts every certificate of a truststore, even a broker certificate or an intermediate certificate.
  return { ca, allowPartialTrustChain: true }
}

function revocationOf(get: FirstSetting): SecureContextOptions {
  const given = get('ssl.crl.location')
  if (given === undefined || given.text() === '') return {}
  // Node reads only the first list of a string.
  const crl = readStore(given)
    .toString('latin1')
    .match(/-----BEGIN X509 CRL-----[^-]*(?:-----END X509 CRL-----)?/g)
  const hint = 'it takes PEM; convert a DER file with `openssl crl -inform DER -in FILE -out crl.pem`'
  const refusal = errorAt(given.place, 'ssl.crl.location cannot be read as a certificate revocation list', hint)
  if (crl === null) throw refusal
  try {
    createSecureContext({ crl })
  } catch {
    throw refusal
  }
  // OpenSSL ends a partial chain at the first trusted certificate, and then cannot verify the list of its issuer.
  return { crl, allowPartialTrustChain: false }
}

function keyOf(get: FirstSetting): SecureContextOptions {
  const given = get('ssl.keystore.key', 'ssl.keystore.location', 'ssl.key.pem', 'ssl.key.location')
  if (given === undefined) return {}
  const key = readPem(given, get, 'keystore')
  const chain = get('ssl.keystore.certificate.chain', 'ssl.certificate.pem', 'ssl.certificate.location')
  const cert = chain === undefined || given.label === 'ssl.keystore.location' ? key : readPem(chain, get, 'keystore')
  const context = { key, cert, passphrase: get('ssl.key.password')?.text() ?? '' }
  const hint = 'it needs a private key and its certificate; check ssl.key.password'
  const refusal = errorAt(given.place, `the key of ${given.label} cannot be opened`, hint)
  if (key === '' || cert === '') throw refusal
  try {
    createSecureContext(context)
    return context
  } catch {
    throw refusal
  }
}

/** Detects the format from the content. Java also reads a PKCS12 file whose type is given as JKS. */
function readPem(setting: PlacedValue, get: FirstSetting, use: StoreUse): string {
  const { place, label, text } = setting
  // The type needs no warning, because the store is either opened or refused.
  get(`ssl.${use}.type`)
  if (!label.endsWith('.location')) return pemBlocks(text())
  const store = readStore(setting)
  const pem = pemBlocks(store.toString('latin1'))
  const javaType = JAVA_STORES[store.toString('hex', 0, 4)]
  if (javaType !== undefined)
    throw errorAt(place, `${label} is a ${javaType} file, which is not supported`, conversionOf(setting, use))
  if (pem !== '' || store[0] !== ASN1_SEQUENCE) return pem
  try {
    return derCertificate(store) ?? pkcs12ToPem(store, get(`ssl.${use}.password`)?.text() ?? '', use)
  } catch {
    const hint = `check ssl.${use}.password; if it is right, ${conversionOf(setting, use)}`
    throw errorAt(place, `${label} cannot be opened as a PKCS12 file`, hint)
  }
}

function derCertificate(bytes: Buffer): string | undefined {
  try {
    return new X509Certificate(bytes).toString()
  } catch {
    return undefined
  }
}

/** Suggests a keytool command. It prompts for the password, which must not be printed. */
function conversionOf({ label, text }: PlacedValue, use: StoreUse): string {
  const quoted = (ending = ''): string => shellWord(text() + ending)
  const command =
    use === 'truststore'
      ? `keytool -list -rfc -keystore ${quoted()} > ${quoted('.pem')}`
      : `keytool -importkeystore -srckeystore ${quoted()} -deststoretype PKCS12 -destkeystore ${quoted('.p12')}`
  return `convert it with \`${command}\`, and name the new file in ${label}`
}

/** Extracts the PEM blocks and restores their line breaks, which a properties file removes from a value. */
const pemBlocks = (text: string): string =>
  [...text.matchAll(PEM_BLOCK)]
    .map(([block, label, body]) =>
      // The headers of a key in OpenSSL's traditional encryption contain spaces.
      body!.includes('DEK-Info:')
        ? `${block}\n`
        : `-----BEGIN ${label}-----\n${body!.trim().replace(/\s+/g, '\n')}\n-----END ${label}-----\n`,
    )
    .join('')

function readStore({ place, label, text }: PlacedValue): Buffer {
  const path = text()
  const files = label === 'ssl.ca.location' ? filesAt(path).filter(one => one === path || isPlainFile(one)) : [path]
  try {
    return Buffer.concat(files.map(file => readWithin('file-size', file)))
  } catch (error) {
    if (error instanceof TrialError) throw error
    const cause = `the file of ${label} cannot be read (${(error as NodeJS.ErrnoException).code})`
    throw errorAt(place, cause, 'a relative path begins in the current folder')
  }
}
