/**
 * The Kafka clients that a project has installed: which codecs they read, and their known faults. A finding that only
 * such a fault can explain is reported as known, with the client's version and a link, because no change of the service
 * mends it. Findings of users' own checks may have any cause: they stay failures, and name the fault.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { CheckResult, Finding } from '../../checkers/contract.ts'
import type { CompressionType } from '../../src/base/compression-type.ts'
import { decodeLeniently } from '../../src/base/file-text.ts'

/** What was seen of a client. */
export type Sight =
  | 'silent connection'
  | 'two aborted transactions'
  | 'abort marker'
  | 'retry to another partition'
  | 'join timed out'

interface KnownFault {
  readonly sight: Sight
  /** What the client does. */
  readonly text: string
  readonly link: string
  /** The anomaly of the default check that nothing else explains once the fault was seen. */
  readonly explains?: string
  /** Anomalies that the fault can cause, but that the service can prevent: they stay failures. */
  readonly mayCause?: readonly string[]
}

interface Library {
  /** The codecs that the client reads in the project with this entry. */
  readonly codecs: (entry: string) => readonly CompressionType[]
  readonly faults: readonly KnownFault[]
}

const PLATFORMATIC = 'https://github.com/platformatic/kafka'
const OF_DEFAULT_CHECK = ['handled-twice', 'handled-uncommitted', 'never-handled', 'no-progress']

const LIBRARIES: Readonly<Record<string, Library>> = {
  kafkajs: {
    codecs: entry =>
      ['kafkajs-snappy', 'snappyjs'].every(name => versionOf(name, entry) !== undefined)
        ? ['none', 'gzip', 'snappy']
        : ['none', 'gzip'],
    faults: [
      {
        sight: 'silent connection',
        text: 'goes on sending on a connection that has gone silent, although its requests time out',
        link: 'https://github.com/tulios/kafkajs/pull/1783',
        explains: 'no-progress',
      },
      {
        sight: 'retry to another partition',
        text:
          'chooses a partition anew when it repeats a send, so a record without a key can be stored twice, and the ' +
          'next one taken for its repetition; a key or a partition prevents that',
        link: 'https://github.com/tulios/kafkajs/blob/v2.2.4/src/producer/sendMessages.js',
        mayCause: ['handled-twice', 'never-handled'],
      },
    ],
  },
  '@platformatic/kafka': {
    codecs: codecsOfPlatformatic,
    faults: [
      {
        sight: 'silent connection',
        text: 'goes on sending on a connection that has gone silent, although its requests time out',
        link: `${PLATFORMATIC}/pull/389`,
        explains: 'no-progress',
      },
      {
        sight: 'two aborted transactions',
        text: 'returns records of an aborted transaction when one fetch holds two of them by the same producer',
        link: `${PLATFORMATIC}/blob/v1.35.0/src/clients/consumer/consumer.ts`,
        explains: 'handled-twice',
      },
      {
        sight: 'abort marker',
        text: 'fails at the marker of an aborted transaction that began before the fetch',
        link: `${PLATFORMATIC}/issues/391`,
        explains: 'no-progress',
      },
      {
        sight: 'join timed out',
        text:
          'gives up a JoinGroup after `requestTimeout`, by default 30 s, while the group may wait longer for a ' +
          'member that has crashed; a `requestTimeout` above `rebalanceTimeout` prevents that',
        link: `${PLATFORMATIC}/blob/v1.35.0/src/network/connection.ts`,
        mayCause: ['no-progress'],
      },
    ],
  },
}

/** The error of @platformatic/kafka at a marker that it does not expect. */
const AT_ABORT_MARKER = /Cannot set properties of undefined \(setting '1'\)/
export const showsAbortMarker = (line: string): boolean => AT_ABORT_MARKER.test(line)

/** The error of @platformatic/kafka when it gives up a request. */
export const showsTimeout = (line: string): boolean => line.includes('Request timed out')

interface Installed {
  readonly name: string
  readonly version: string
}

/** The clients that a program can load, as Node looks for them. */
function installedFor(entry: string): readonly Installed[] {
  return Object.keys(LIBRARIES).flatMap(name => {
    const version = versionOf(name, entry)
    return version === undefined ? [] : [{ name, version }]
  })
}

function versionOf(name: string, entry: string): string | undefined {
  const text = readInstalled(join(name, 'package.json'), entry)
  return text === undefined ? undefined : ((JSON.parse(text) as { readonly version?: string }).version ?? '')
}

/** @param path below `node_modules` */
function readInstalled(path: string, entry: string): string | undefined {
  for (let folder = dirname(entry); ; folder = dirname(folder)) {
    const file = join(folder, 'node_modules', path)
    if (existsSync(file)) return decodeLeniently(readFileSync(file))
    if (folder === dirname(folder)) return undefined
  }
}

/** Java's producers and brokers write snappy in the frames of xerial, on which older versions fail (issue 282). */
function codecsOfPlatformatic(entry: string): readonly CompressionType[] {
  if (versionOf('@platformatic/wasm-utils', entry) === undefined) return ['none', 'gzip']
  const source = readInstalled('@platformatic/kafka/dist/protocol/compression.js', entry) ?? ''
  return /xerial/i.test(source) ? ['none', 'gzip', 'snappy', 'lz4'] : ['none', 'gzip', 'lz4']
}

/** Codecs that all clients of these programs can read. */
export function readableCodecs(entries: readonly string[]): readonly CompressionType[] {
  const readable = entries.flatMap(entry => installedFor(entry).map(({ name }) => LIBRARIES[name]!.codecs(entry)))
  const [first, ...others] = readable
  return first === undefined ? ['none', 'gzip'] : first.filter(codec => others.every(one => one.includes(codec)))
}

/** Marks findings as known that a fault of a client explains. @param seen what was seen, by the program's entry */
export function excuseClients(result: CheckResult, seen: ReadonlyMap<string, ReadonlySet<Sight>>): CheckResult {
  const faults = [...seen].flatMap(([entry, sights]) =>
    installedFor(entry).flatMap(({ name, version }) =>
      LIBRARIES[name]!.faults.flatMap(fault =>
        sights.has(fault.sight) ? [{ ...fault, client: `${name} ${version}` }] : [],
      ),
    ),
  )
  if (faults.length === 0) return result
  const causeOf = (anomaly: string): (typeof faults)[number] | undefined =>
    faults.find(({ explains }) => explains === anomaly)
  const findings = result.findings.map((finding): Finding => {
    const cause = causeOf(finding.anomaly)
    const isOfDefaultCheck = OF_DEFAULT_CHECK.includes(finding.anomaly)
    const named =
      cause ?? faults.find(({ mayCause }) => !isOfDefaultCheck || mayCause?.includes(finding.anomaly) === true)
    if (named === undefined || finding.status !== 'bad') return finding
    const { client, text, link } = named
    const contradiction = `${finding.contradiction} A known fault of ${client} struck in this trial: it ${text} (${link}).`
    return cause === undefined
      ? { ...finding, contradiction }
      : { ...finding, status: 'known', contradiction, known: { mend: client, link } }
  })
  const bad = Object.fromEntries(
    Object.entries(result.bad ?? {}).map(([anomaly, count]) => [anomaly, causeOf(anomaly) === undefined ? count : 0]),
  )
  const isBad = Object.values(bad).some(count => count > 0)
  return { ...result, findings, bad, verdict: result.verdict === 'invalid' && !isBad ? 'valid' : result.verdict }
}
