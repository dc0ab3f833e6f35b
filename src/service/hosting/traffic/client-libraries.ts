/**
 * Describes the Kafka client libraries that a project has installed: which compression codecs they read, and their
 * known bugs. A finding about exactly the partitions or records that such a bug affected gets the status `known`, with
 * the client's version and a link, because no change of the service fixes it. Findings of users' own checks may have
 * any cause, so they stay failures and only mention the bug.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Finding } from '../../../../checkers/contract.ts'
import type { CompressionType } from '../../../base/compression-type.ts'
import { type Blockage, blockagesBehind, type StuckServices } from './client-stalls.ts'
import { decodeLeniently } from '../../../base/files/file-text.ts'
import type { KnownCause } from '../../../../checkers/known-source.ts'

/** A symptom, seen in a client's traffic or log, that shows that a known bug may have been triggered. */
export type Sight =
  | 'silent connection'
  | 'two aborted transactions'
  | 'overlapping aborts'
  | 'abort marker'
  | 'no abort marker'
  | 'retry to another partition'
  | 'join timed out'

interface KnownFault {
  readonly sight: Sight
  /** What the client does. */
  readonly text: string
  readonly link: string
  /** The anomalies of the default check that this bug can cause. Their reports mention the bug. */
  readonly mayCause: readonly string[]
}

interface Library {
  /** Returns the codecs that the client can read, given the entry file of the program that loads it. */
  readonly codecs: (entry: string) => readonly CompressionType[]
  readonly faults: readonly KnownFault[]
}

const PLATFORMATIC = 'https://github.com/platformatic/kafka'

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
        mayCause: ['no-progress'],
      },
      {
        sight: 'overlapping aborts',
        text: 'returns records of an aborted transaction that overlaps with another aborted one',
        link: 'https://github.com/tulios/kafkajs/blob/v2.2.4/src/consumer/filterAbortedMessages.js',
        mayCause: ['handled-uncommitted'],
      },
      {
        sight: 'retry to another partition',
        text:
          'chooses a partition anew when it repeats a send, so a record without a key can be stored twice, and the ' +
          'next one taken for its repetition',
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
        mayCause: ['no-progress'],
      },
      {
        sight: 'two aborted transactions',
        text: 'returns records of an aborted transaction when one fetch holds two of them by the same producer',
        link: `${PLATFORMATIC}/blob/v1.35.0/src/clients/consumer/consumer.ts`,
        mayCause: ['handled-twice', 'handled-uncommitted'],
      },
      {
        sight: 'no abort marker',
        text: 'returns records of an aborted transaction when the fetch ends before its marker',
        link: `${PLATFORMATIC}/blob/v1.35.0/src/clients/consumer/consumer.ts`,
        mayCause: ['handled-uncommitted'],
      },
      {
        sight: 'abort marker',
        text: 'fails at the marker of an aborted transaction that began before the fetch',
        link: `${PLATFORMATIC}/issues/391`,
        mayCause: ['no-progress'],
      },
      {
        sight: 'join timed out',
        text:
          'gives up a JoinGroup after `requestTimeout`, by default 30 s, while the group may wait longer for a ' +
          'member that has crashed',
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

/** @param path a path relative to `node_modules` */
function readInstalled(path: string, entry: string): string | undefined {
  for (let folder = dirname(entry); ; folder = dirname(folder)) {
    const file = join(folder, 'node_modules', path)
    if (existsSync(file)) return decodeLeniently(readFileSync(file))
    if (folder === dirname(folder)) return undefined
  }
}

/**
 * Java's producers and brokers write snappy with xerial framing, which older versions cannot read (their issue 282).
 */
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

/** The symptoms of client bugs that one trial has seen. The keys of the maps are programs. */
export interface SeenOfClients {
  /** The files that the programs start with. */
  readonly entries: ReadonlyMap<string, string>
  readonly sights: ReadonlyMap<string, ReadonlySet<Sight>>
  readonly blockages: readonly Blockage[]
  /** Ids in aborted records of the fetches that held two aborted transactions of one producer. */
  readonly abortedIds: ReadonlyMap<string, ReadonlySet<number>>
}

interface SeenFault extends KnownFault {
  readonly program: string
  /** The name and version of the library. */
  readonly client: string
}

/** Attributes findings to the known bugs of clients that were seen in a trial. */
export class ClientBugs {
  private readonly seen: SeenOfClients
  private readonly faults: readonly SeenFault[]

  constructor(seen: SeenOfClients) {
    this.seen = seen
    this.faults = [...seen.sights].flatMap(([program, sights]) =>
      installedFor(seen.entries.get(program) ?? '').flatMap(({ name, version }) =>
        LIBRARIES[name]!.faults.flatMap(fault =>
          sights.has(fault.sight) ? [{ ...fault, program, client: `${name} ${version}` }] : [],
        ),
      ),
    )
  }

  /**
   * Attributes a lack of progress to client bugs. A silent connection is only `suspected`: the finding stays a failure
   * until another run without that cause confirms the suspicion.
   */
  ofStall(finding: Finding, stall: StuckServices): Finding {
    const behind = blockagesBehind(
      stall,
      this.seen.blockages.flatMap(blockage => {
        const fault = this.faults.find(({ program, sight }) => program === blockage.program && sight === blockage.sight)
        return fault === undefined ? [] : [{ ...blockage, fault }]
      }),
    )
    if (behind === undefined) return this.mention(finding)
    const silent = behind.filter(one => one.sight === 'silent connection')
    if (silent.length === 0) return asKnown(finding, behind[0]!.fault)
    const { fault } = silent[0]!
    const suspected = { known: knownOf(fault), connections: silent.map(({ connection }) => connection) }
    return { ...naming(finding, fault), suspected }
  }

  /** Attributes the finding that the record with this id was handled twice. */
  ofRepetition(finding: Finding, id: number): Finding {
    const fault = this.faults.find(
      ({ program, sight }) => sight === 'two aborted transactions' && this.seen.abortedIds.get(program)?.has(id),
    )
    return fault === undefined ? this.mention(finding) : asKnown(finding, fault)
  }

  /** Adds to any other finding of the default check the client bug that may have caused it. */
  mention(finding: Finding): Finding {
    return naming(
      finding,
      this.faults.find(({ mayCause }) => mayCause.includes(finding.anomaly)),
    )
  }

  /** A finding of a user's own check may have any cause, whatever its name. */
  ofOwnCheck(finding: Finding): Finding {
    return naming(finding, this.faults[0])
  }
}

function naming(finding: Finding, fault: SeenFault | undefined): Finding {
  if (fault === undefined) return finding
  const { client, text, link } = fault
  const contradiction = `${finding.contradiction} A known fault of ${client} fired in this trial: it ${text} (${link}).`
  return { ...finding, contradiction, clientBug: client }
}

const knownOf = ({ client, link }: SeenFault): KnownCause => ({ source: 'client', fix: client, link })

const asKnown = (finding: Finding, fault: SeenFault): Finding => ({
  ...naming(finding, fault),
  status: 'known',
  known: knownOf(fault),
})
