/**
 * Turns the output of kafka-topics, kafka-configs, kafka-broker-api-versions, kafka-metadata-quorum and kafka-features
 * into a snapshot. One file may hold the output of several tools.
 */
import { count } from '../../base/text/words.ts'
import { errorAt, type FilePlace } from '../places.ts'
import { isDescribeOutput, readDescribeOutput } from './describe-output.ts'
import type { FoundParts } from './found.ts'
import { releaseIn } from './releases.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'
import {
  type ClusterSnapshot,
  type SnapshotSource,
  type SnapshotTopic,
  STORED,
  type VoterLag,
} from './snapshot-file.ts'
import { lagsOf, type VoterProgress } from './voter-lags.ts'

const HEADING = /^(All|Dynamic|Default) configs for (\S+) (.+) are:/
const SETTING = /^([\w.-]+)=(.*) sensitive=(?:true|false) synonyms=\{(.*)\}$/
const BROKER = /^\S+ \(id: (\d+) rack: (.*?)(?: isFenced: \w+)?\) -> /
const VOTERS = /^CurrentVoters:\s*(.*)/
const MAX_LAG = /^MaxFollowerLagTimeMs:\s*(-?\d+)$/
const REPLICA = /^(\d+)\s.*\s(Leader|Follower|Observer)$/
const LAST_CAUGHT_UP = /\s(\d+)( ms ago)?\s+\w+$/
/** A tool prints its own message, logs the error in any layout, or prints the exception. */
const ERROR = /^(?:[Ee]rror[ :]|(?:[[\d].*\s\[?)?ERROR\b|Exception in thread |(?:\w+\.)+\w*(?:Exception|Error)(?::|$))/
const WARNING = /^\[[^\]]*\] WARN /
const FEATURE = /^Feature: (\S+)\s.*SupportedMaxVersion: (\S+)\s+FinalizedVersionLevel: (\S+)/
const ALL_CONFIGS = 'pass the whole output of `kafka-configs --describe --all`, without broken lines'

const isOfTools = (line: string): boolean =>
  [HEADING, SETTING, BROKER, VOTERS, FEATURE].some(sign => sign.test(line.trim()))

const describesServers = (text: string): boolean =>
  /^NodeId\s.*\sStatus\s*$/m.test(text) || text.split('\n').some(isOfTools)

export const isToolsOutput = (text: string): boolean => isDescribeOutput(text) || describesServers(text)

/** The client retries after a network error that it logs as a warning. If it gives up, the tool prints another line. */
const isError = (line: string, previous = ''): boolean =>
  ERROR.test(line.trim()) && !(WARNING.test(previous) && line.startsWith('java.net.'))

interface Section {
  readonly place: FilePlace
  readonly of: 'broker' | 'topic'
  readonly name: string
  readonly settings: Record<string, string>
  /** The names of the settings that have Kafka's default. */
  readonly defaults: string[]
}

export class ToolsOutput {
  /** It is undefined until a file has been read. */
  source: SnapshotSource | undefined
  private readonly listedTopics: SnapshotTopic[] = []
  private readonly progress: VoterProgress[] = []
  private readonly maxLags: VoterLag[] = []
  private readonly sections = new Map<string, Section>()
  private readonly racks = new Map<number, string | null>()
  private readonly voters = new Set<number>()
  private readonly features: Record<string, number> = {}
  private release: string | null = null

  read(file: string, text: string, found: FoundParts): void {
    const hasServers = describesServers(text)
    const rest = hasServers ? this.readServers(file, text) : text
    const topics = isDescribeOutput(rest) ? readDescribeOutput(file, rest, found) : []
    for (const topic of topics) this.listedTopics.push(topic)
    const line = text.split('\n').findIndex((one, index, all) => isError(one, all[index - 1])) + 1
    const error = this.source?.error ?? (line > 0 ? { file, line } : undefined)
    this.source =
      this.source?.kind === 'tools' ? { ...this.source, error } : { file, kind: hasServers ? 'tools' : 'topics', error }
    const content = hasServers ? "Kafka's tools" : `kafka-topics --describe: ${count(topics.length, 'topic')}`
    found.contents.set(file, `output of ${content}`)
  }

  /** @returns the text with empty lines in place of all but those of kafka-topics */
  private readServers(file: string, text: string): string {
    let section: Section | undefined
    let isOfTopics = false
    const others = text.split('\n').map((whole, index) => {
      const line = whole.trim()
      const place = { file, line: index + 1 }
      // The reader of kafka-topics must also see what follows its lines, because that may be the rest of one.
      isOfTopics = line.startsWith('Topic:') || (isOfTopics && !isOfTools(line))
      if (HEADING.test(line)) section = this.begin(line, place)
      else if (!isOfTopics && /^[\w.-]+=/.test(line)) addSetting(section, line, place)
      else this.readFact(line, place)
      return isOfTopics ? whole : ''
    })
    return others.join('\n')
  }

  /** A topic has one entry for each tool that describes it. */
  snapshot(): ClusterSnapshot {
    const sections = [...this.sections.values()].filter(({ of }) => of === 'broker')
    const ids = new Set([...this.racks.keys(), ...sections.map(({ name }) => Number(name))])
    const brokers = [...ids].map(id => {
      const settings = this.sections.get(`broker ${id}`)?.settings ?? null
      return { id, rack: this.racks.get(id) ?? settings?.['broker.rack'] ?? null, settings }
    })
    const { release, features, voters } = this
    const lags = [...(lagsOf(this.progress) ?? []), ...this.maxLags]
    return {
      release,
      features,
      voters: voters.size === 0 ? null : [...voters],
      voterLags: lags.length === 0 ? null : lags,
      brokers,
      topics: [...this.listedTopics, ...this.configuredTopics()],
    }
  }

  /** With the settings that differ from Kafka's defaults, as kafka-topics shows them. */
  private configuredTopics(): SnapshotTopic[] {
    return [...this.sections.values()].flatMap(({ of, name, place, settings, defaults }) => {
      if (of !== 'topic') return []
      if (!(MIN_ISR in settings && UNCLEAN in settings)) throw errorAt(place, 'this list is cut off', ALL_CONFIGS)
      const changed = Object.entries(settings).filter(([setting]) => !defaults.includes(setting))
      return { name, place, settings: Object.fromEntries(changed), partitions: null }
    })
  }

  private begin(line: string, place: FilePlace): Section {
    const [, kind, of, name] = HEADING.exec(line)!
    // The cluster's defaults follow the brokers' lists, which already include them. So this section is not kept.
    if (kind === 'Default' && [...this.sections.values()].some(one => one.of === 'broker'))
      return { place, of: 'broker', name: '', settings: {}, defaults: [] }
    if (kind !== 'All') throw errorAt(place, 'kafka-configs was called without --all', ALL_CONFIGS)
    if (of !== 'topic' && !(of === 'broker' && /^\d+$/.test(name!)))
      throw errorAt(place, 'these are not the settings of a broker or a topic', 'use --entity-type brokers or topics')
    const key = `${of} ${name}`
    if (this.sections.has(key)) throw errorAt(place, `${key} is described twice`, 'pass one cluster at a time')
    const section: Section = { place, of, name: name!, settings: {}, defaults: [] }
    this.sections.set(key, section)
    return section
  }

  private readFact(line: string, place: FilePlace): void {
    const [, id, rack] = BROKER.exec(line) ?? []
    if (id !== undefined) this.racks.set(Number(id), rack === 'null' ? null : rack!)
    const [, replica, status] = REPLICA.exec(line) ?? []
    if (replica !== undefined && status !== 'Observer') {
      this.voters.add(Number(replica))
      // With --human-readable, the tool prints an age in place of a timestamp.
      const [, time, ago] = LAST_CAUGHT_UP.exec(line) ?? []
      const caughtUpMs = time === undefined ? null : Number(time) * (ago === undefined ? 1 : -1)
      this.progress.push({ id: Number(replica), isLeader: status === 'Leader', caughtUpMs })
    }
    const [, lag] = MAX_LAG.exec(line) ?? []
    if (lag !== undefined) this.maxLags.push({ id: null, ms: lag === '-1' ? null : Number(lag) })
    const [, list] = VOTERS.exec(line) ?? []
    if (list !== undefined && !list.endsWith(']'))
      throw errorAt(place, 'the list of voters is cut off', 'pass the whole output of kafka-metadata-quorum')
    // From Kafka 3.9, each voter is an object with its endpoints.
    for (const voter of list?.match(list.includes('{') ? /(?<="id": ?)\d+/g : /\d+/g) ?? [])
      this.voters.add(Number(voter))
    const [, feature = '', newest, level = ''] = FEATURE.exec(line) ?? []
    if (feature === 'metadata.version') this.release = releaseIn(newest!) ?? null
    if (STORED.features.includes(feature) && /^\d+$/.test(level)) this.features[feature] = Number(level)
  }
}

function addSetting(section: Section | undefined, line: string, place: FilePlace): void {
  if (section === undefined) throw errorAt(place, 'no heading of kafka-configs says whose setting this is', ALL_CONFIGS)
  const name = line.slice(0, line.indexOf('='))
  if (!STORED[section.of].includes(name)) return
  const [, , value, synonyms] = SETTING.exec(line) ?? []
  if (value === undefined) throw errorAt(place, `the line of ${name} is cut off`, ALL_CONFIGS)
  if (value !== 'null' && value !== '') section.settings[name] = value
  if (synonyms === '' || synonyms!.startsWith('DEFAULT_CONFIG:')) section.defaults.push(name)
}
