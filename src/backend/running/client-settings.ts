/**
 * Reads `--bootstrap-server` and `--command-config` as Kafka's tools do, and also accepts librdkafka's setting names.
 * Error messages never quote a secret.
 */
import type { SecureContextOptions } from 'node:tls'
import { TrialError } from '../../base/trial-error.ts'
import { expandProperties, jaasOptions } from '../../formats/jaas.ts'
import { propertyEntries } from '../../formats/java-properties.ts'
import { errorAt, invalidValue, placed, type PlacedValue } from '../../formats/places.ts'
import { filesAt, readConfigText } from '../../formats/read-text.ts'
import { shellWords } from '../../formats/shell-words.ts'
import { tlsAlgorithmsOf } from './tls-algorithms.ts'
import { type FirstSetting, tlsContextOf } from './tls-settings.ts'
import { checkUnusedSettings } from './unused-settings.ts'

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
  /** The config file, its keystores and truststores, and the JAAS file. No output may overwrite them. */
  readonly files?: readonly string[]
  /** One sentence for each security setting that is ignored. These may be printed. */
  readonly warnings?: readonly string[]
}

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']
const JAVA_CLASS = /^(?:sasl|ssl)\..*\.class$/
/** Only librdkafka has these settings, and its tools do not read a backslash as an escape. */
const UNESCAPED_LINE = /^[ \t]*(?:sasl\.(?:username|password)|ssl\.(?:ca|crl|key|certificate)\.location)[ \t]*=.*/gm
const JAAS_FLAG = /^-Djava\.security\.auth\.login\.config==?(?:file:)?(.+)/

export const addressText = ({ host, port }: BrokerAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

/** @throws TrialError */
export function clusterAccess(
  bootstrapServer: string,
  file: string | undefined,
  kafkaOpts = process.env['KAFKA_OPTS'] ?? '',
): ClusterAccess {
  const bootstrap = bootstrapServer.split(',').map(addressOf)
  if (file === undefined) return { bootstrap }
  const text = readConfigText(file).replace(UNESCAPED_LINE, line => line.replaceAll('\\', '\\\\'))
  const entries = new Map<string, PlacedValue>()
  for (const { key, value, startingLineNumber: line } of propertyEntries(file, text))
    entries.set(key, placed({ file, line }, key, value.trim()))
  const valueOf = (name: string): string => entries.get(name)!.text()
  const read = new Set<string>()
  const get: FirstSetting = (...names) => {
    const name = names.find(one => entries.has(one))
    if (name === undefined) return undefined
    read.add(name)
    const { place } = entries.get(name)!
    if (entries.has('config.providers') && /\$\{\w+:/.test(valueOf(name)))
      throw errorAt(place, `${name} uses a config provider, which is not supported`, 'write the value into the file')
    return entries.get(name)
  }
  const given = get('security.protocol')
  const protocol = given?.text().toUpperCase() ?? 'PLAINTEXT'
  if (!PROTOCOLS.includes(protocol)) throw invalidValue(given!, PROTOCOLS.join(', '))
  const javaFlags = shellWords(kafkaOpts)
  const jaasFiles = javaFlags.flatMap(word => JAAS_FLAG.exec(word)?.[1] ?? [])
  const sasl = protocol.startsWith('SASL') ? loginOf(get, given!, jaasFiles.at(-1), javaFlags) : undefined
  const java = [...entries.keys()].find(name => JAVA_CLASS.test(name) && get(name)!.text() !== '')
  if (java !== undefined) throw errorAt(get(java)!.place, `${java} names a Java class, which cannot be used`, OTHER_WAY)
  const tls = protocol.endsWith('SSL') ? tlsOf(get) : undefined
  const warnings = checkUnusedSettings(entries, read, protocol)
  const stores = [...entries.keys()].filter(name => name.endsWith('.location')).flatMap(name => filesAt(valueOf(name)))
  return { bootstrap, tls, sasl, files: [file, ...stores, ...jaasFiles], warnings }
}

const tlsOf = (get: FirstSetting): ClusterAccess['tls'] => ({
  context: { ...tlsContextOf(get), ...tlsAlgorithmsOf(get) },
  verifiesHost: !['', 'none'].includes(get('ssl.endpoint.identification.algorithm')?.text() ?? 'https'),
})

const OTHER_WAY =
  `use a listener with client certificates or ${MECHANISMS.join(', ')}; ` +
  "`trial guarantees` also reads the output of Kafka's own tools"

function addressOf(text: string): BrokerAddress {
  const [, inBrackets, name, port] = /^(?:\w+:\/\/)?(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d+)$/i.exec(text.trim()) ?? []
  if (!(Number(port) >= 1 && Number(port) <= 65_535))
    throw new TrialError('usage', '--bootstrap-server takes HOST:PORT', 'for example localhost:9092,localhost:9093')
  return { host: inBrackets ?? name!, port: Number(port) }
}

function loginOf(
  get: FirstSetting,
  protocol: PlacedValue,
  jaasFile: string | undefined,
  javaFlags: readonly string[],
): SaslLogin {
  const given = get('sasl.mechanism', 'sasl.mechanisms')
  const name = given?.text() ?? 'GSSAPI'
  const mechanism = MECHANISMS.find(one => one === name)
  if (mechanism === undefined) {
    const what = given === undefined ? 'sasl.mechanism is not set, and its default GSSAPI' : `${given.label} ${name}`
    if (!/^[\w-]{1,20}$/.test(name)) throw invalidValue(given!, MECHANISMS.join(', '))
    throw errorAt((given ?? protocol).place, `${what} is not supported`, OTHER_WAY)
  }
  const { place = given!.place, options, lack, hint } = credentialsOf(get, jaasFile, javaFlags)
  if (options.get('tokenauth') === 'true') throw errorAt(place, 'delegation tokens are not supported', OTHER_WAY)
  const username = options.get('username')
  const password = options.get('password')
  if (!username || !password) throw errorAt(place, lack, hint)
  return { mechanism, username, password }
}

/** As in Kafka's client, a login among the settings takes precedence over the JAAS file. */
function credentialsOf(get: FirstSetting, jaasFile: string | undefined, javaFlags: readonly string[]) {
  const hint = 'end it with: required username="NAME" password="PASSWORD";'
  const inline = get('sasl.jaas.config')
  if (inline !== undefined)
    return { place: inline.place, options: jaasOptions(inline.text()), lack: 'sasl.jaas.config has no login', hint }
  const direct = get('sasl.username', 'sasl.password')
  if (direct === undefined && jaasFile !== undefined) {
    const written = jaasOptions(readConfigText(jaasFile, { file: 'KAFKA_OPTS' }), 'KafkaClient')
    const options = expandProperties(written, javaFlags, jaasFile)
    return { place: { file: jaasFile }, options, lack: 'the section KafkaClient is missing or has no login', hint }
  }
  return {
    place: direct?.place,
    options: new Map(['username', 'password'].map(name => [name, get(`sasl.${name}`)?.text()])),
    lack: 'SASL needs a username and a password',
    hint: 'set sasl.jaas.config, or sasl.username and sasl.password, or name a JAAS file in KAFKA_OPTS',
  }
}
