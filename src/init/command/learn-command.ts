/** Learns the definition of a service that runs as a real process: a first draft from its files, then tries. */
import { parseSink, sinkName } from '../../base/sink-name.ts'
import type { PortProtocol } from '../../service/definition/definition.ts'
import type { CommandSurvey, NetworkAbilities } from '../../service/injection/live/command-survey.ts'
import { OTHER_PROTOCOLS } from '../../service/runtime/routes.ts'
import type { Draft } from '../draft.ts'
import { guessedValue } from '../learners/variable-values.ts'
import { withSinks } from '../propose-sinks.ts'
import { isForFailures } from '../records/outcome.ts'
import type { FoundCommand } from './found-command.ts'
import { type RecordGuess, RecordShapes } from './record-shapes.ts'
import { codeOf } from './source-text.ts'
import { subscribedTopics } from './subscribed-topics.ts'
import { type FixedAddress, isLoopback, type Surroundings, surroundingsOf } from './surroundings.ts'
import { type TableSource, tableSourcesOf } from './table-sources.ts'

/** Each starts the service anew. */
const MAX_TRIES = 10
const MAX_FEEDS = 4
const MISSING_TABLE =
  /(?:relation|table|type|column) .{1,80} (?:does not|doesn't) exist|UndefinedTable|missing table|^(?:the )?migration\b/im

const CONSUMING = String.raw`((?:(?:run|start)[-_])?(?:consumer?|worker|listen(?:er)?|subscriber?))`
/** Of argparse. */
const DECLARED_SUBCOMMAND = new RegExp(String.raw`add_parser\(\s*["']${CONSUMING}["']`)
/** In a list of choices, or at the start of an indented line. */
const LISTED_SUBCOMMAND = new RegExp(String.raw`(?:[{,|<[']|^[ \t]+)${CONSUMING}(?=[,|}>\]']| {2}|\t|$)`, 'm')

/** A definition that was refused has a survey with the reason. */
export type TryCommand = (draft: Draft, because: string) => Promise<CommandSurvey>

/** What is left to choose. */
interface Choices {
  readonly topics: readonly string[]
  /** Those that it reads, and that get no records. */
  readonly unfed: readonly string[]
  readonly writes: readonly string[]
  readonly record: number
  /** By topic, a record that takes the place of the guesses. */
  readonly corrected?: ReadonlyMap<string, RecordGuess> | undefined
  readonly tables: number
  readonly addresses: readonly FixedAddress[]
  /** Ports of `localhost` at which a try was refused, and what the trial offers there. */
  readonly ports?: Draft['ports']
  readonly env: Readonly<Record<string, string>>
  readonly fields: Draft['fields']
  readonly subcommand: string | undefined
}

export interface LearnedCommand {
  readonly found: FoundCommand
  readonly draft: Draft
  /** Undefined: it was not tried. */
  readonly survey: CommandSurvey | undefined
  readonly records: ReadonlyMap<string, RecordGuess>
  readonly tables: TableSource | undefined
  readonly unfed: readonly string[]
  readonly foreignAddress: FixedAddress | undefined
  /** A command that seems to create its tables, and that must not be tried without isolation. */
  readonly untriedMigration: readonly string[] | undefined
}

export const regularPlaces = ({ places }: CommandSurvey): readonly string[] =>
  places.filter(place => !isForFailures(place))

/** `places` also has the topics that the service reads back, and those are no results. */
function resultsOf(survey: CommandSurvey): readonly string[] {
  if (regularPlaces(survey).length === 0) return []
  const others = survey.places.filter(place => parseSink(place).kind !== 'topic')
  return [...others, ...survey.writes.map(topic => sinkName('topic', topic))]
}

export const wordsOf = ({ reason = '', output }: CommandSurvey): string => [reason, ...output].join('\n')

export class CommandLearner {
  private readonly found: FoundCommand
  private readonly surroundings: Surroundings
  private readonly network: NetworkAbilities
  private readonly untriedMigration: readonly string[] | undefined
  private readonly shapes: RecordShapes
  private readonly tables: readonly TableSource[]
  private readonly guesses = new Map<string, readonly RecordGuess[]>()

  constructor(found: FoundCommand, network: NetworkAbilities) {
    this.found = found
    this.network = network
    this.surroundings = surroundingsOf(found)
    const { properties, databases } = this.surroundings
    const sql = databases.find(one => one === 'postgres' || one === 'mysql')
    this.shapes = new RecordShapes(found, properties)
    const tables = sql === undefined ? [] : tableSourcesOf(found, properties, sql)
    // A migration tool has settings of its own, which may name the user's database.
    this.tables = tables.filter(({ before }) => network.canIsolate || before === undefined)
    this.untriedMigration = tables.find(one => !this.tables.includes(one))?.before
  }

  /** An address in its code for which a trial cannot stand in. */
  get foreignAddress(): FixedAddress | undefined {
    if (this.network.canIsolate) return undefined
    const { fixed } = this.surroundings
    return fixed.find(
      ({ host, system }) => !isLoopback(host) && !fixed.some(one => one.system === system && isLoopback(one.host)),
    )
  }

  /** What the files alone tell. */
  surmise(): LearnedCommand {
    return this.learned(this.first(), undefined)
  }

  async learn(run: TryCommand): Promise<LearnedCommand> {
    let next: readonly [Choices, string] | undefined = [this.first(), 'starting it']
    let best: { readonly choices: Choices; readonly survey: CommandSurvey } | undefined
    for (let count = 0; next !== undefined && count < MAX_TRIES; count++) {
      const [choices, because]: readonly [Choices, string] = next
      const survey = await run(this.draftOf(choices), because)
      // Of records that get equally far, the first is the likeliest.
      const gain = best === undefined ? 1 : progressOf(survey) - progressOf(best.survey)
      if (gain > 0 || (gain === 0 && choices.record === 0)) best = { choices, survey }
      next = this.after(choices, survey)
    }
    const { choices, survey } = best!
    const fields = { ...choices.fields, ...(survey.instances === 1 && survey.places.length > 0 && { instances: '1' }) }
    return this.learned({ ...choices, fields, writes: [...new Set([...choices.writes, ...survey.writes])] }, survey)
  }

  private first(): Choices {
    const { fixed, properties, env } = this.surroundings
    const named = subscribedTopics(this.found, properties, env)
    const { project, main, language } = this.found
    const subcommand = language === 'python' ? DECLARED_SUBCOMMAND.exec(codeOf(project, main))?.[1] : undefined
    return { ...split(named), writes: [], record: 0, tables: 0, addresses: fixed, env: {}, fields: {}, subcommand }
  }

  /** @returns the next choices, and why; undefined if the service works, or nothing is left to try */
  private after(choices: Choices, survey: CommandSurvey): readonly [Choices, string] | undefined {
    const { topics, unfed, record, tables, addresses, env, fields } = choices
    const { reads, verdict } = survey
    const words = wordsOf(survey)
    const isKnown = (topic: string): boolean => topics.includes(topic) || unfed.includes(topic)
    if (reads.length > 0 && (!reads.every(isKnown) || !topics.every(topic => reads.includes(topic))))
      return [{ ...choices, ...split(reads), record: 0 }, `with topic ${reads.join(', ')}`]
    if (MISSING_TABLE.test(words) && tables + 1 < this.tables.length)
      return [{ ...choices, tables: tables + 1 }, `with tables from ${this.tables[tables + 1]!.from}`]
    if (survey.isRejected === true) return undefined
    const opened = this.portsFor(choices, survey)
    if (Object.keys(opened).length > 0)
      return [{ ...choices, ports: { ...choices.ports, ...opened } }, `with port ${Object.keys(opened).join(', ')}`]
    if (regularPlaces(survey).length > 0) {
      if (verdict === 'valid') return undefined
      if (survey.anomaly === 'handled-twice' && !('allowed' in fields))
        return [{ ...choices, fields: { ...fields, allowed: "['handled-twice']" } }, 'with duplicates allowed']
      const idle = topics.filter(topic => survey.idle.includes(topic))
      if (idle.length > 0 && idle.length < topics.length)
        return [
          { ...choices, topics: topics.filter(topic => !idle.includes(topic)), unfed: [...unfed, ...idle] },
          `without records in ${idle.join(', ')}`,
        ]
    }
    if (reads.length === 0) {
      const subcommand = /\b(?:usage|commands):/i.test(words) ? LISTED_SUBCOMMAND.exec(words)?.[1] : undefined
      if (subcommand !== undefined && choices.subcommand === undefined)
        return [{ ...choices, subcommand }, `with the subcommand ${subcommand}`]
      const unset = this.surroundings.unset.filter(name => !(name in env))
      const named = unset.filter(name => words.toUpperCase().includes(name))
      const guessed = Object.fromEntries((named.length > 0 ? named : unset).map(name => [name, guessedValue(name)]))
      const fallbacks = this.surroundings.fallbacks.filter(
        ({ host, port }) =>
          isLoopback(host) && words.includes(String(port)) && !addresses.some(one => one.port === port),
      )
      if (fallbacks.length > 0)
        return [{ ...choices, addresses: [...addresses, ...fallbacks] }, `with port ${fallbacks[0]!.port}`]
      if (unset.length > 0 && !/No module named|Cannot find module/.test(words))
        return [{ ...choices, env: { ...env, ...guessed } }, `with ${Object.keys(guessed).join(', ')}`]
      return undefined
    }
    const [idle, ...further] = [...this.recordsOf(choices)].filter(([topic]) => survey.idle.includes(topic))
    // With several, the output does not say which one it means.
    const better = idle && further.length === 0 ? this.shapes.correct(idle[1], words) : undefined
    if (better !== undefined)
      return [{ ...choices, corrected: new Map([[idle![0], better]]) }, `with other records, from ${better.from}`]
    const other = topics.map(topic => this.guessesFor(topic)[record + 1]).find(Boolean)
    return other && [{ ...choices, record: record + 1, corrected: undefined }, `with other records, from ${other.from}`]
  }

  /** Nothing shows what a process expects at a closed port of `localhost`. Most often it is another service. */
  private portsFor(choices: Choices, { refused = [] }: CommandSurvey): Draft['ports'] {
    const offered: readonly string[] = ['http', 'kafka', ...this.surroundings.databases]
    const entries = refused.flatMap(({ host, port, protocol }) => {
      if (host !== 'localhost' || port === undefined || choices.ports?.[port] !== undefined) return []
      const expected = protocol ?? OTHER_PROTOCOLS.get(port) ?? 'http'
      return offered.includes(expected) ? [[port, expected as PortProtocol] as const] : []
    })
    return Object.fromEntries(entries)
  }

  private guessesFor(topic: string): readonly RecordGuess[] {
    if (!this.guesses.has(topic)) this.guesses.set(topic, this.shapes.guessesFor(topic))
    return this.guesses.get(topic)!
  }

  private recordsOf({ topics, record, corrected }: Choices): ReadonlyMap<string, RecordGuess> {
    return new Map(
      topics.map(topic => [
        topic,
        corrected?.get(topic) ?? this.guessesFor(topic)[record] ?? this.guessesFor(topic)[0]!,
      ]),
    )
  }

  private learned(choices: Choices, survey: CommandSurvey | undefined): LearnedCommand {
    const { found, tables } = this
    const { unfed } = choices
    const draft = withSinks(this.draftOf(choices), {
      project: found.project,
      files: found.files,
      results: survey === undefined ? [] : resultsOf(survey),
      reads: unfed,
      known: survey?.places ?? [],
    })
    return {
      found,
      draft,
      survey,
      records: this.recordsOf(choices),
      tables: tables[choices.tables],
      unfed,
      foreignAddress: this.foreignAddress,
      untriedMigration: this.untriedMigration,
    }
  }

  private draftOf(choices: Choices): Draft {
    const { name, folder, command } = this.found
    const { env, flags, databases } = this.surroundings
    const { migrations = [], env: ofTables, before } = this.tables[choices.tables] ?? {}
    const stores = databases.filter(one => one !== 'postgres')
    // After `;` the service starts also if another instance has migrated at the same time.
    const first = before === undefined ? [] : ['sh', '-c', `${before.join(' ')}; exec "$@"`, 'sh']
    const ports = {
      ...Object.fromEntries(choices.addresses.map(({ port, system }) => [port, system])),
      ...choices.ports,
    }
    const isAlone = Object.keys(ports).length > 0 && !this.network.canSharePorts
    return {
      name,
      entry: '',
      command: [...first, ...command, ...(choices.subcommand === undefined ? [] : [choices.subcommand]), ...flags],
      args: [],
      preload: [],
      cwd: folder,
      env: { ...env, ...ofTables, ...choices.env },
      ports,
      feeds: [...this.recordsOf(choices)].map(([topic, { fields }]) => ({ topic, fields })),
      writes: [...new Set([...choices.writes, ...choices.unfed])],
      ...(databases.includes('postgres') && { postgres: { migrations, extensions: [] } }),
      stores: Object.fromEntries(
        stores.map(store => [store, { migrations: store === 'mysql' ? migrations : [], fields: {} }]),
      ),
      fields: { ...choices.fields, ...(isAlone && { instances: '1' }) },
      prelude: [],
      written: this.surroundings.written,
    }
  }
}

/** Topics for retries and dead letters get their records from the service. */
function split(reads: readonly string[]): Pick<Choices, 'topics' | 'unfed'> {
  const regular = reads.filter(topic => !isForFailures(topic))
  const topics = (regular.length > 0 ? regular : reads).slice(0, MAX_FEEDS)
  return { topics, unfed: reads.filter(topic => !topics.includes(topic)) }
}

export function progressOf(survey: CommandSurvey): number {
  if (regularPlaces(survey).length > 0) return survey.verdict === 'valid' ? 4 : 3
  return survey.reads.length === 0 ? 0 : MISSING_TABLE.test(wordsOf(survey)) ? 1 : 2
}
