/**
 * Makes the first draft config of `trial init` for a service that runs as a real process, from the project's files.
 * After each run of the draft it proposes a correction (databases, tables, topics, ports, a subcommand or variables),
 * until the service consumes its topics.
 */
import type { PortProtocol } from '../../service/definition/definition.ts'
import type { CommandSurvey, NetworkAbilities } from '../../trial/process/survey-result.ts'
import { OTHER_PROTOCOLS } from '../../service/hosting/routes.ts'
import { quoted } from '../config-text.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { guessedValue } from '../learners/variable-values.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { stringsAmong } from '../parsers/code/syntax.ts'
import { idsIn } from '../../service/side-effects.ts'
import { hasCrashed, isReading, progressOf, unusedTopics, wordsOf, workingTopics } from '../progress.ts'
import { isForFailures } from '../records/outcome.ts'
import { missesTable } from './failed-statements.ts'
import type { FoundCommand } from './found-command.ts'
import { missingDatabases } from './missing-databases.ts'
import type { Database } from './setting-values.ts'
import { startWords } from './start-words.ts'
import { subscribedTopics } from './subscribed-topics.ts'
import { type FixedAddress, isLoopback, type Surroundings, surroundingsOf } from './surroundings.ts'
import { migrationToolsOf, NO_TABLE_SOURCES, type TableSource, tableSourcesOf } from './table-sources.ts'
import { withDeadLetterRoles } from '../propose-sinks.ts'

const MAX_FEEDS = 4
/** Guesses are limited because each costs a start of a process that may be crashing for another reason. */
const MAX_TABLE_GUESSES = 2
/** Matches subcommands that start a consumer. Others are never tried, because they may delete data. */
const CONSUMING = String.raw`((?:(?:run|start)[-_])?(?:consumer?|worker|listen(?:er)?|subscriber?))`
const SUBCOMMAND = new RegExp(`^${CONSUMING}$`)
/** Matches such a subcommand in a usage text: in a list of choices, or at the start of an indented line. */
const LISTED_SUBCOMMAND = new RegExp(String.raw`(?:[{,|<[']|^[ \t]+)${CONSUMING}(?=[,|}>\]']| {2}|\t|$)`, 'm')

export interface Machine extends NetworkAbilities {
  /** The value for `postgres: { server }` in the config. If it is undefined, PGlite is used. */
  readonly postgres?: string | undefined
}

export class CommandStart implements Learner {
  readonly found: FoundCommand
  readonly surroundings: Surroundings
  private readonly machine: Machine
  /** The SQL database that gets the tables. */
  private sql: Database | undefined
  private sources = NO_TABLE_SOURCES
  private untried: TableSource | undefined
  private source = 0
  private tableGuesses = 0
  /** Error messages of refused drafts that stayed the same with other migrations, and so have another cause. */
  private readonly otherRefusals = new Set<string>()
  private subcommand: string | undefined
  /** The topics that have been proposed. Each is proposed only once, because another learner may remove it. */
  private readonly known = new Set<string>()
  private readonly guessed = new Set<string>()

  constructor(found: FoundCommand, machine: Machine) {
    this.found = found
    this.machine = machine
    this.surroundings = surroundingsOf(found)
    this.findTables(this.surroundings.databases)
    const { project, main, language, typedIn } = found
    const mayLack = language === 'python' && typedIn === undefined
    const ofArgparse = mayLack ? new ProgramCode(project, [main]).callsOf('add_parser') : []
    this.subcommand = stringsAmong(ofArgparse.map(({ items }) => items[0])).find(name => SUBCOMMAND.test(name))
  }

  private findTables(databases: readonly Database[]): void {
    this.sql = databases.find(one => one === 'postgres' || one === 'mysql')
    if (this.sql === undefined) return
    // A migration tool needs network isolation, because its settings may name the user's real database.
    const isUsable = ({ setup }: TableSource): boolean => this.machine.canIsolate || setup === undefined
    this.sources = tableSourcesOf(this.found, this.surroundings.properties, this.sql, isUsable)
    this.untried = migrationToolsOf(this.found).find(one => !isUsable(one))
  }

  /** A command that seems to create the tables, but that must not be run without network isolation. */
  get untriedMigration(): readonly string[] | undefined {
    return this.untried?.setup
  }

  get canIsolate(): boolean {
    return this.machine.canIsolate
  }

  /** Returns the program that gets the HTTP requests of a draft. */
  mainOf(_draft: Draft): FoundCommand {
    return this.found
  }

  /** The source files of all programs. */
  get files(): readonly string[] {
    return this.found.files
  }

  get tables(): TableSource | undefined {
    return this.source === 0 ? this.sources.first : this.sources.others()[this.source - 1]
  }

  /** A hard-coded address of another host, which a trial cannot redirect without network isolation. */
  get foreignAddress(): FixedAddress | undefined {
    if (this.machine.canIsolate) return undefined
    const { fixed } = this.surroundings
    return fixed.find(
      ({ host, system }) => !isLoopback(host) && !fixed.some(one => one.system === system && isLoopback(one.host)),
    )
  }

  /** Returns the draft that follows from the project's files alone. Its feeds have no records yet. */
  first(): Draft {
    const { name, folder, typedIn = folder } = this.found
    const { env, fixed, properties, databases, written } = this.surroundings
    const draft: Draft = {
      name,
      entry: '',
      args: [],
      preload: [],
      cwd: typedIn,
      env,
      ports: Object.fromEntries(fixed.map(({ port, system }) => [port, system])),
      feeds: [],
      writes: [],
      fields: {},
      prelude: [],
      written,
    }
    const topics = subscribedTopics(this.found, properties, env)
    return this.prepare(withTopics(this.withTables(this.withDatabases(draft, databases)), topics))
  }

  private withDatabases(draft: Draft, databases: readonly Database[]): Draft {
    const { postgres: server } = this.machine
    const fields = server === undefined ? {} : { fields: { server: quoted(server) } }
    const stores = databases.filter(one => one !== 'postgres').map(store => [store, { migrations: [], fields: {} }])
    return {
      ...draft,
      ...(databases.includes('postgres') && { postgres: { migrations: [], extensions: [], ...fields } }),
      stores: { ...draft.stores, ...Object.fromEntries(stores) },
    }
  }

  prepare(given: Draft): Draft {
    const draft = withDeadLetterRoles(given)
    const isAlone = Object.keys(draft.ports).length > 0 && !this.machine.canSharePorts
    return isAlone ? { ...draft, fields: { ...draft.fields, instances: '1' } } : draft
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const survey = observed.process!
    const words = wordsOf(observed)
    const missing = missingDatabases(draft, observed)
    if (missing.length > 0) {
      const lacksTables = this.sql === undefined
      if (lacksTables) this.findTables(missing)
      const next = this.withDatabases(draft, missing)
      return { draft: lacksTables ? this.withTables(next) : next, because: `with ${missing.join(', ')}` }
    }
    const ofTopics = this.topics(draft, observed) ?? this.outputTopics(draft, observed)
    if (ofTopics !== undefined) return ofTopics
    // A service that works may log an error about a table that it can do without.
    const mayLackTables = (): boolean => survey.verdict !== 'valid' && this.source < this.sources.others().length
    if (missesTable(observed) && mayLackTables()) return this.withNextTables(draft)
    if (observed.refusal !== undefined)
      return mayLackTables() ? this.afterRefusal(draft, observed.refusal.message) : undefined
    const opened = this.portsFor(draft, survey)
    if (Object.keys(opened).length > 0) return withPorts(draft, opened)
    const hasStarted = observed.topics.reads.size > 0 || workingTopics(observed).length > 0
    if (hasStarted) return undefined
    return this.starting(draft, words) ?? (survey.verdict !== 'valid' ? this.guessedTables(draft, observed) : undefined)
  }

  private withNextTables(draft: Draft, source = this.source + 1): Proposal {
    const earlier = this.tables?.env ?? {}
    const env = Object.fromEntries(Object.entries(draft.env).filter(([name]) => !(name in earlier)))
    this.source = source
    const next = this.withTables({ ...draft, env: { ...this.surroundings.env, ...env } })
    return { draft: next, because: `with tables from ${this.tables!.from}` }
  }

  /** Tries other migrations after the draft was refused. If the error stays the same, the change is undone. */
  private afterRefusal(draft: Draft, message: string): Proposal | undefined {
    if ((this.tables!.migrations.length === 0 && !this.tables!.setup) || this.otherRefusals.has(message))
      return undefined
    const before = this.source
    const isKept = ({ refusal }: Observed): boolean => {
      if (refusal?.message !== message) return true
      this.otherRefusals.add(message)
      this.source = before
      return false
    }
    return { ...this.withNextTables(draft), isKept }
  }

  /** Tries other tables after a crash, since a schema check such as Hibernate's fails without an SQL error. */
  private guessedTables(draft: Draft, observed: Observed): Proposal | undefined {
    const hasConnected = observed.process!.unusedDatabases?.includes(this.sql!) === false
    const before = this.source
    const next = this.source + this.tableGuesses + 1
    if (!hasConnected || !hasCrashed(observed) || this.tableGuesses >= MAX_TABLE_GUESSES) return undefined
    if (next > this.sources.others().length) return undefined
    const isKept = (now: Observed): boolean => {
      const hasHelped = now.refusal === undefined && (!hasCrashed(now) || progressOf(now) > progressOf(observed))
      if (!hasHelped) [this.source, this.tableGuesses] = [before, this.tableGuesses + 1]
      return hasHelped
    }
    return { ...this.withNextTables(draft, next), isKept }
  }

  private topics(draft: Draft, { process, topics }: Observed): Proposal | undefined {
    const { reads } = process!
    const listed = [...draft.feeds.map(({ topic }) => topic), ...draft.writes, ...this.known]
    const feeds = draft.feeds.filter(({ topic }) => topics.reads.has(topic))
    const added = reads.filter(topic => !listed.includes(topic))
    for (const topic of reads) this.known.add(topic)
    if (reads.length === 0 || (added.length === 0 && feeds.length === draft.feeds.length)) return undefined
    return { draft: withTopics({ ...draft, feeds }, added), because: `with topic ${reads.join(', ')}` }
  }

  /** A client that does not create topics cannot send to one that the definition lacks. */
  private outputTopics(draft: Draft, observed: Observed): Proposal | undefined {
    const listed = [...draft.feeds.map(({ topic }) => topic), ...draft.writes, ...this.known]
    // A name that holds the id of a record changes in each trial.
    const added = unusedTopics(observed).filter(topic => !listed.includes(topic) && idsIn(topic).size === 0)
    // Until the service has got input, it may be asking for the topics that it wants to read.
    if (added.length === 0 || !isReading(observed)) return undefined
    for (const topic of added) this.known.add(topic)
    return { draft: { ...draft, writes: [...draft.writes, ...added] }, because: `with topic ${added.join(', ')}` }
  }

  private starting(draft: Draft, words: string): Proposal | undefined {
    const subcommand = /\b(?:usage|commands):/i.test(words) ? LISTED_SUBCOMMAND.exec(words)?.[1] : undefined
    if (subcommand !== undefined && this.subcommand === undefined) {
      this.subcommand = subcommand
      return { draft: { ...draft, command: this.command() }, because: `with the subcommand ${subcommand}` }
    }
    const fallbacks = this.surroundings.fallbacks.filter(
      ({ host, port }) => isLoopback(host) && words.includes(String(port)) && draft.ports[port] === undefined,
    )
    if (fallbacks.length > 0) return withPorts(draft, Object.fromEntries(fallbacks.map(one => [one.port, one.system])))
    const unset = this.surroundings.unset.filter(name => !(name in draft.env) && !this.guessed.has(name))
    if (/No module named|Cannot find module/.test(words)) return undefined
    const names = unset.filter(name => words.toUpperCase().includes(name))
    for (const name of names) this.guessed.add(name)
    const env = { ...draft.env, ...Object.fromEntries(names.map(name => [name, guessedValue(name)])) }
    return names.length === 0 ? undefined : { draft: { ...draft, env }, because: `with ${names.join(', ')}` }
  }

  /** Assigns a protocol to each refused port of `localhost`. An unknown port is treated as an HTTP service. */
  private portsFor(draft: Draft, { refused = [] }: CommandSurvey): Draft['ports'] {
    const offered: readonly string[] = ['http', 'kafka', ...this.surroundings.databases]
    const entries = refused.flatMap(({ host, port, protocol }) => {
      if (host !== 'localhost' || port === undefined || draft.ports[port] !== undefined) return []
      const expected = protocol ?? OTHER_PROTOCOLS.get(port) ?? 'http'
      return offered.includes(expected) ? [[port, expected as PortProtocol] as const] : []
    })
    return Object.fromEntries(entries)
  }

  private command(): readonly string[] {
    const command = [...this.found.command, ...(this.subcommand === undefined ? [] : [this.subcommand])]
    return startWords(command, this.surroundings.flags)
  }

  private withTables(draft: Draft): Draft {
    const { migrations = [], env, setup } = this.tables ?? {}
    const { postgres, stores } = draft
    return {
      ...draft,
      command: this.command(),
      env: { ...draft.env, ...env },
      setup: setup === undefined ? [] : [setup],
      ...(this.sql === 'postgres' && postgres && { postgres: { ...postgres, migrations } }),
      ...(this.sql === 'mysql' && stores?.mysql && { stores: { ...stores, mysql: { ...stores.mysql, migrations } } }),
    }
  }
}

const withPorts = (draft: Draft, ports: Draft['ports']): Proposal => ({
  draft: { ...draft, ports: { ...draft.ports, ...ports } },
  because: `with port ${Object.keys(ports).join(', ')}`,
})

/** Adds feeds for the topics that the service reads, except retry and dead-letter topics, which it fills itself. */
function withTopics(draft: Draft, reads: readonly string[]): Draft {
  const regular = reads.filter(topic => !isForFailures(topic))
  const fed = (regular.length + draft.feeds.length > 0 ? regular : reads).slice(
    0,
    Math.max(0, MAX_FEEDS - draft.feeds.length),
  )
  return {
    ...draft,
    feeds: [...draft.feeds, ...fed.map(topic => ({ topic, fields: {} }))],
    writes: [...new Set([...draft.writes, ...reads.filter(topic => !fed.includes(topic))])],
  }
}
