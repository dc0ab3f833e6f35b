/**
 * Reads the output of kafka-configs, kafka-broker-api-versions, kafka-metadata-quorum and kafka-features. One file may
 * hold that of several tools.
 */
import { errorAt, type FilePlace } from '../../../formats/places.ts'
import { releaseIn } from './releases.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'
import { type ServersSnapshot, STORED, type StoredSettings } from './snapshot-file.ts'

const HEADING = /^(All|Dynamic|Default) configs for (\S+) (.+) are:/
const SETTING = /^([\w.-]+)=(.*) sensitive=(?:true|false) synonyms=\{(.*)\}$/
const BROKER = /^\S+ \(id: (\d+) rack: (.*?)(?: isFenced: \w+)?\) -> /
const VOTERS = /^CurrentVoters:\s*(.*)/
const REPLICA = /^(\d+)\s.*\s(Leader|Follower|Observer)$/
const FEATURE = /^Feature: (\S+)\s.*SupportedMaxVersion: (\S+)\s+FinalizedVersionLevel: (\S+)/
const ALL_CONFIGS = 'pass the whole output of `kafka-configs --describe --all`, without broken lines'

const isOfTools = (line: string): boolean =>
  [HEADING, SETTING, BROKER, VOTERS, FEATURE].some(sign => sign.test(line.trim()))

export const isToolsOutput = (text: string): boolean =>
  /^NodeId\s.*\sStatus\s*$/m.test(text) || text.split('\n').some(isOfTools)

interface Section {
  readonly place: FilePlace
  readonly of: 'broker' | 'topic'
  readonly name: string
  readonly settings: Record<string, string>
  /** The names of the settings that have Kafka's default. */
  readonly defaults: string[]
}

export class ToolsOutput {
  readonly files: string[] = []
  private readonly sections = new Map<string, Section>()
  private readonly racks = new Map<number, string | null>()
  private readonly voters = new Set<number>()
  private readonly features: Record<string, number> = {}
  private release: string | null = null

  /** @returns the text with empty lines in place of all but those of kafka-topics */
  read(file: string, text: string): string {
    this.files.push(file)
    let section: Section | undefined
    let isOfTopics = false
    const others = text.split('\n').map((whole, index) => {
      const [line, place] = [whole.trim(), { file, line: index + 1 }]
      // The reader of kafka-topics must also see what follows its lines, because that may be the rest of one.
      isOfTopics = line.startsWith('Topic:') || (isOfTopics && !isOfTools(line))
      if (HEADING.test(line)) section = this.begin(line, place)
      else if (!isOfTopics && /^[\w.-]+=/.test(line)) addSetting(section, line, place)
      else this.readFact(line, place)
      return isOfTopics ? whole : ''
    })
    return others.join('\n')
  }

  servers(): ServersSnapshot {
    const sections = [...this.sections.values()].filter(({ of }) => of === 'broker')
    const ids = new Set([...this.racks.keys(), ...sections.map(({ name }) => Number(name))])
    const brokers = [...ids].map(id => {
      const settings = this.sections.get(`broker ${id}`)?.settings ?? null
      return { id, rack: this.racks.get(id) ?? settings?.['broker.rack'] ?? null, settings }
    })
    const { release, features, voters } = this
    return { release, features, voters: voters.size === 0 ? null : [...voters], brokers }
  }

  /** With the settings that differ from Kafka's defaults, as kafka-topics shows them. */
  topics(): { readonly name: string; readonly place: FilePlace; readonly settings: StoredSettings }[] {
    return [...this.sections.values()].flatMap(({ of, name, place, settings, defaults }) => {
      if (of !== 'topic') return []
      if (!(MIN_ISR in settings && UNCLEAN in settings)) throw errorAt(place, 'this list is cut off', ALL_CONFIGS)
      const changed = Object.entries(settings).filter(([setting]) => !defaults.includes(setting))
      return { name, place, settings: Object.fromEntries(changed) }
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
    if (replica !== undefined && status !== 'Observer') this.voters.add(Number(replica))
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
