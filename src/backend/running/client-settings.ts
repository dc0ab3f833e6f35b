/** Reads `--bootstrap-server` and `--command-config` as Kafka's tools do. No message quotes a value of a secret. */
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { readWithin } from '../../base/read-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import { propertyEntries } from '../../formats/java-properties.ts'
import { errorAt, invalidValue, placed, type PlacedValue } from '../../formats/places.ts'
import { readConfigText } from '../../formats/read-text.ts'

export interface BrokerAddress {
  readonly host: string
  readonly port: number
}

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const

export interface SaslLogin {
  readonly mechanism: (typeof MECHANISMS)[number]
  readonly username: string
  readonly password: string
}

/** All that is needed to connect. It holds secrets, so it must not be stored or printed. */
export interface ClusterAccess {
  readonly bootstrap: readonly BrokerAddress[]
  readonly tls?: { readonly context: SecureContextOptions; readonly verifiesHost: boolean } | undefined
  readonly sasl?: SaslLogin | undefined
  /** The file of settings and the stores that it names. No output may replace them. */
  readonly files?: readonly string[]
}

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']
const JAVA_CLASS = /^(?:sasl|ssl)\..*\.class$/
const PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----([^]*?)-----END \1-----/g
const JAAS_OPTION = /([\w.-]+)\s*=\s*(?:(["'])((?:\\.|(?!\2)[^\\])*)\2|([^\s;]+))/g
const TO_PEM = '`openssl pkcs12 -in client.p12 -out client.pem -nodes`'
const TO_PKCS12 = '`keytool -importkeystore -srckeystore FILE -destkeystore client.p12 -deststoretype PKCS12`'
const JKS_MAGIC = 'feedfeed'

type Settings = (name: string) => PlacedValue | undefined

export const addressText = ({ host, port }: BrokerAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

/** @throws TrialError */
export function clusterAccess(bootstrapServer: string, file: string | undefined): ClusterAccess {
  const bootstrap = bootstrapServer.split(',').map(addressOf)
  if (file === undefined) return { bootstrap }
  const entries = new Map(propertyEntries(file, readConfigText(file)).map(entry => [entry.key, entry]))
  const get: Settings = name => {
    const entry = entries.get(name)
    if (entry === undefined) return undefined
    const place = { file, line: entry.startingLineNumber }
    if (entries.has('config.providers') && /\$\{\w+:/.test(entry.value))
      throw errorAt(place, `${name} uses a config provider, which is not supported`, 'write the value into the file')
    return placed(place, name, entry.value.trim())
  }
  const given = get('security.protocol')
  const protocol = given?.text().toUpperCase() ?? 'PLAINTEXT'
  if (!PROTOCOLS.includes(protocol)) throw invalidValue(given!, PROTOCOLS.join(', '))
  const sasl = protocol.startsWith('SASL') ? loginOf(get, given!) : undefined
  const java = [...entries.keys()].find(name => JAVA_CLASS.test(name) && get(name)!.text() !== '')
  if (java !== undefined) throw errorAt(get(java)!.place, `${java} names a Java class, which cannot be used`, OTHER_WAY)
  const verifiesHost = get('ssl.endpoint.identification.algorithm')?.text() !== ''
  const tls = protocol.endsWith('SSL') ? { context: { ...trustOf(get), ...keyOf(get) }, verifiesHost } : undefined
  const stores = ['ssl.truststore.location', 'ssl.keystore.location'].flatMap(name => entries.get(name)?.value ?? [])
  return { bootstrap, tls, sasl, files: [file, ...stores.map(path => path.trim())] }
}

const OTHER_WAY =
  `use a listener with client certificates or ${MECHANISMS.join(', ')}; ` +
  "`trial guarantees` also reads the output of Kafka's own tools"

function addressOf(text: string): BrokerAddress {
  const [, inBrackets, name, port] = /^(?:\w+:\/\/)?(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d+)$/i.exec(text.trim()) ?? []
  if (!(Number(port) >= 1 && Number(port) <= 65_535))
    throw new TrialError('usage', '--bootstrap-server takes HOST:PORT', 'for example localhost:9092,localhost:9093')
  return { host: inBrackets ?? name!, port: Number(port) }
}

function loginOf(get: Settings, protocol: PlacedValue): SaslLogin {
  const given = get('sasl.mechanism')
  const name = given?.text() ?? 'GSSAPI'
  const mechanism = MECHANISMS.find(one => one === name)
  if (mechanism === undefined) {
    const what = given === undefined ? 'sasl.mechanism is not set, and its default GSSAPI' : `sasl.mechanism ${name}`
    if (!/^[\w-]{1,20}$/.test(name)) throw invalidValue(given!, MECHANISMS.join(', '))
    throw errorAt((given ?? protocol).place, `${what} is not supported`, OTHER_WAY)
  }
  const jaas = get('sasl.jaas.config')
  const options = new Map(
    [...(jaas?.text() ?? '').matchAll(JAAS_OPTION)].map(([, key, , quoted, word]) => [
      key,
      quoted?.replace(/\\(.)/g, '$1') ?? word,
    ]),
  )
  const { place } = jaas ?? given!
  if (options.get('tokenauth') === 'true') throw errorAt(place, 'delegation tokens are not supported', OTHER_WAY)
  const [username, password] = [options.get('username'), options.get('password')]
  if (!username || !password)
    throw errorAt(place, 'sasl.jaas.config has no login', 'end it with: required username="NAME" password="PASSWORD";')
  return { mechanism, username, password }
}

/** A value of several lines has lost its line breaks in a file of properties. */
const pemOf = (text: string): string =>
  [...text.matchAll(PEM_BLOCK)]
    .map(
      ([, label, body]) => `-----BEGIN ${label}-----\n${body!.trim().replace(/\s+/g, '\n')}\n-----END ${label}-----\n`,
    )
    .join('')

function storeAt({ place, label, text }: PlacedValue): Buffer {
  try {
    return readWithin('file-size', text())
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (error instanceof TrialError) throw error
    throw errorAt(
      place,
      `the file of ${label} cannot be read (${code})`,
      'a relative path begins in the current folder',
    )
  }
}

const isJks = (store: Buffer): boolean => store.toString('hex', 0, 4) === JKS_MAGIC

/** Every PKCS12 file begins as a sequence of ASN.1. */
const kindOf = (store: Buffer): string =>
  isJks(store) ? 'is a JKS file' : store[0] === 0x30 ? 'is a PKCS12 or DER file' : 'has no certificate'

/** Without a truststore, Node's certificate authorities are trusted. */
function trustOf(get: Settings): SecureContextOptions {
  const inline = get('ssl.truststore.certificates')
  const given = inline ?? get('ssl.truststore.location')
  if (given === undefined) return {}
  const store = inline === undefined ? storeAt(given) : Buffer.from(inline.text())
  const ca = pemOf(store.toString('latin1'))
  if (ca.includes('BEGIN CERTIFICATE')) return { ca }
  throw errorAt(
    given.place,
    `${given.label} ${kindOf(store)}, and a truststore must be PEM`,
    'convert it with `keytool -list -rfc -keystore FILE > ca.pem`, and set ssl.truststore.type=PEM',
  )
}

function keyOf(get: Settings): SecureContextOptions {
  const inline = get('ssl.keystore.key')
  const given = inline ?? get('ssl.keystore.location')
  if (given === undefined) return {}
  const chain = get('ssl.keystore.certificate.chain')?.text() ?? ''
  const store = inline === undefined ? storeAt(given) : Buffer.from(inline.text() + chain)
  const pem = pemOf(store.toString('latin1'))
  // Node could read PKCS12, but would then also trust the authorities in it for the certificates of brokers.
  if (pem === '')
    throw errorAt(
      given.place,
      `${given.label} ${kindOf(store)}, and a keystore must be PEM`,
      `convert it with ${isJks(store) ? `${TO_PKCS12}, and then ` : ''}${TO_PEM}`,
    )
  const context = { key: pem, cert: pem, passphrase: get('ssl.key.password')?.text() ?? '' }
  try {
    createSecureContext(context)
    return context
  } catch {
    const hint = 'it needs a private key and its certificate; check ssl.key.password'
    throw errorAt(given.place, `the key of ${given.label} cannot be opened`, hint)
  }
}
