/**
 * Corrects the draft config of `trial init` for a system of several programs, after each run of the draft. It adds
 * missing databases, tables, topics and variables, and finds the program that accepts the HTTP requests.
 */
import { isOwnTopic } from '../../service/definition/sinks.ts'
import { CommandStart, type Machine } from '../command/command-start.ts'
import type { FoundCommand } from '../command/found-command.ts'
import { missingDatabases } from '../command/missing-databases.ts'
import { resolved } from '../command/settings.ts'
import { subscribedTopics } from '../command/subscribed-topics.ts'
import { sqlWordsOf } from '../command/table-sources.ts'
import type { Draft, DraftProgram, Observed, Proposal } from '../draft.ts'
import type { GivenInput } from '../given/given-input.ts'
import { missingNames } from '../learners/tables-learner.ts'
import { guessedValue } from '../learners/variable-values.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { hasCrashed, hasNoServer, named, wordsOf, workingTopics } from '../progress.ts'
import { isForFailures } from '../records/outcome.ts'
import type { SystemProgram } from './find-system.ts'
import { standsFor } from './members.ts'
import { usedDatabase } from './own-databases.ts'
import { systemDraft } from './system-draft.ts'
import { withDeadLetterRoles } from '../propose-sinks.ts'

const NO_SUCH_ROUTE = [404, 405]

const topicsOf = ({ found, surroundings, env }: SystemProgram): readonly string[] =>
  subscribedTopics(found, surroundings.properties, env)

const topicsInSettings = ({ surroundings: { properties } }: SystemProgram): readonly string[] =>
  properties
    .flatMap(({ key, value }) => (key.toLowerCase().includes('topic') ? resolved(value, properties) : []))
    .filter(value => /^[a-z][\w.-]*$/i.test(value) && value !== 'true' && value !== 'false')

/** Sorts the programs by how likely each is to receive the input. The first becomes the main program. */
export function byInput(programs: readonly SystemProgram[], { routes, records }: GivenInput): readonly SystemProgram[] {
  const segments = routes.flatMap(({ path }) => path.split(/[/?]/).filter(part => part !== '' && part !== '{id}'))
  const likelihood = (program: SystemProgram): number => {
    const { found, container } = program
    const readsSample = records.some(({ topic = '' }) => topicsOf(program).includes(topic))
    if (routes.length === 0) return 2 * Number(readsSample) + Number(found.isConsumer)
    const { strings } = new ProgramCode(found.project, found.files)
    const hasPath = segments.length > 0 && segments.every(part => strings.some(text => text.includes(`/${part}`)))
    return 4 * Number(hasPath) + 2 * Number((container?.ports.length ?? 0) > 0) + Number(!found.isConsumer)
  }
  const ranks = new Map(programs.map(program => [program, likelihood(program)]))
  return programs.toSorted((a, b) => ranks.get(b)! - ranks.get(a)!)
}

/**
 * Leaves out programs that the input cannot reach, such as a load generator. A program that reads no topic takes part
 * if it gets the requests, is called by another program, or shares a database, as the relay of an outbox does.
 * @param programs the first of them gets the input
 */
export function takingPart(programs: readonly SystemProgram[], { routes }: GivenInput): readonly SystemProgram[] {
  const reached = new Set(programs.filter(({ found }, at) => found.isConsumer || (at === 0 && routes.length > 0)))
  for (const { references, database } of reached)
    for (const other of programs) {
      const isCalled = references.some(({ target }) => standsFor(other, target))
      if (isCalled || (database !== undefined && other.database?.identity === database.identity)) reached.add(other)
    }
  return programs.filter(one => reached.has(one))
}

export class SystemStart extends CommandStart {
  private programs: readonly SystemProgram[]
  private readonly host: Machine
  private readonly given: GivenInput
  /** The number of programs that have been tried as the main program and did not know the route of the requests. */
  private turns = 0
  private hasChosenFeeds = false

  /** @param programs the first of them is the main program */
  constructor(programs: readonly SystemProgram[], machine: Machine, given: GivenInput) {
    super(programs[0]!.found, machine)
    this.programs = programs
    this.host = machine
    this.given = given
  }

  override mainOf({ name }: Draft): FoundCommand {
    return this.programs.find(one => one.name === name)!.found
  }

  override get files(): readonly string[] {
    return [...new Set(this.programs.flatMap(({ found }) => found.files))]
  }

  /** A system has no single source of tables, because each program has its own. */
  override get tables(): undefined {
    return undefined
  }

  /** Creates all subscribed topics, because a consumer may exit, or wait for minutes, while its topic is missing. */
  override first(): Draft {
    const { programs, turns } = this
    const draft = systemDraft([...programs.slice(turns), ...programs.slice(0, turns)], this.host)
    return { ...draft, writes: [...new Set(programs.flatMap(topicsOf))] }
  }

  override prepare(draft: Draft): Draft {
    return withDeadLetterRoles(draft)
  }

  override propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (observed.refusal !== undefined) return undefined
    const ofTables = this.withMissingDatabases(draft, observed) ?? this.withOtherTables(draft, observed)
    if (ofTables !== undefined) return ofTables
    // A missing topic may crash a program, but does not explain why a running program has no HTTP server.
    const ofTopics =
      hasNoServer(draft, observed) && !hasCrashed(observed) ? undefined : this.withTopics(draft, observed)
    return ofTopics ?? this.withNextMain(draft, observed) ?? this.withVariables(draft, observed)
  }

  /** Builds the draft again after a change to the programs, and keeps what was learned about the input. */
  private rebuilt({ feeds, writes, fields, requestPort }: Draft): Draft {
    return { ...this.first(), feeds, writes, fields, ...(requestPort !== undefined && { requestPort }) }
  }

  /** A refused connection does not name its program, so all programs without a known database share the new one. */
  private withMissingDatabases(draft: Draft, observed: Observed): Proposal | undefined {
    const missing = missingDatabases(draft, observed)
    if (missing.length === 0) return undefined
    this.programs = this.programs.map((program, _, all) => {
      const used = program.database
        ? undefined
        : usedDatabase({ ...program, member: program, databases: missing }, all, [])
      const database = program.database ?? (used && { ...used, identity: used.store })
      return { ...program, databases: [...program.databases, ...missing], database }
    })
    return { draft: this.rebuilt(draft), because: `with ${missing.join(', ')}` }
  }

  /** An error does not name its program, so this looks for a program with other SQL that defines the missing table. */
  private withOtherTables(draft: Draft, observed: Observed): Proposal | undefined {
    const missing = observed.process?.verdict === 'valid' ? [] : missingNames(observed).map(one => one.toLowerCase())
    for (const program of missing.length === 0 ? [] : this.programs) {
      const { database, found, name } = program
      const tables = database?.otherTables().find(one => sqlWordsOf(one, found).some(word => missing.includes(word)))
      if (database === undefined || tables === undefined) continue
      const otherTables = () => database.otherTables().filter(one => one !== tables)
      const changed = { ...program, database: { ...database, tables, otherTables } }
      this.programs = this.programs.map(one => (one === program ? changed : one))
      return {
        draft: this.rebuilt(draft),
        because: `with tables of ${name} from ${tables.from}`,
      }
    }
    return undefined
  }

  /**
   * Adds missing topics, and feeds the system's input topics. Failure topics, and topics that a program writes, get no
   * feed unless the user's samples name them.
   */
  private withTopics(draft: Draft, observed: Observed): Proposal | undefined {
    const { reads, writes, lookedUp } = observed.topics
    const { records, routes } = this.given
    const isNamed = (topic: string): boolean => records.some(one => one.topic === topic)
    const choosesFeeds =
      !this.hasChosenFeeds &&
      reads.size > 0 &&
      (records.some(({ topic }) => !topic) || records.length + routes.length === 0)
    this.hasChosenFeeds ||= choosesFeeds
    const added = choosesFeeds
      ? [...reads].filter(
          topic => !isForFailures(topic) && !isOwnTopic(topic, observed.topics.groups) && !isNamed(topic),
        )
      : []
    const feeds = [...draft.feeds, ...added.map(topic => ({ topic, fields: {} }))].filter(
      ({ topic }) => isNamed(topic) || !writes.has(topic),
    )
    const isKnown = (topic: string): boolean =>
      draft.writes.includes(topic) || draft.feeds.some(one => one.topic === topic)
    const isAtWork = workingTopics(observed).length > 0 && observed.process?.verdict === 'valid'
    // One program may work while the next lacks its output topic, and some producers never ask for a topic by name.
    const wanted = isAtWork ? [] : [...lookedUp, ...(reads.size > 0 ? this.programs.flatMap(topicsInSettings) : [])]
    const missing = [...reads, ...wanted].filter(topic => !isKnown(topic) && !isOwnTopic(topic, observed.topics.groups))
    const changed = [...added, ...missing, ...draft.feeds.filter(one => !feeds.includes(one)).map(({ topic }) => topic)]
    if (changed.length === 0) return undefined
    const others = [...new Set([...draft.writes, ...changed])].filter(topic => !feeds.some(one => one.topic === topic))
    return { draft: { ...draft, feeds, writes: others }, because: `with topic ${named([...new Set(changed)])}` }
  }

  private withNextMain(draft: Draft, { runState }: Observed): Proposal | undefined {
    const sent = [...runState.sentRequests.values()]
    const isUnknown = sent.length > 0 && sent.every(({ response }) => NO_SUCH_ROUTE.includes(response?.status ?? 0))
    if (!isUnknown || this.turns + 1 >= this.programs.length) return undefined
    this.turns++
    const { feeds, writes, seededKinds, fields } = draft
    const next = this.first()
    return {
      draft: { ...next, feeds, writes, seededKinds, fields: { ...fields, ...next.fields } },
      because: `with requests to ${next.name}`,
    }
  }

  /** Gives a value to each variable that a program reads, that no file sets, and that the output names. */
  private withVariables(draft: Draft, observed: Observed): Proposal | undefined {
    if (observed.process?.verdict === 'valid') return undefined
    const words = wordsOf(observed)
    const names: string[] = []
    const completed = <Program extends DraftProgram>(program: Program): Program => {
      const { unset } = this.programs.find(({ name }) => name === program.name)!.surroundings
      const asked = unset.filter(name => !(name in program.env) && words.includes(name))
      names.push(...asked)
      return {
        ...program,
        env: { ...program.env, ...Object.fromEntries(asked.map(name => [name, guessedValue(name)])) },
      }
    }
    const next = { ...completed(draft), programs: draft.programs!.map(completed) }
    return names.length === 0 ? undefined : { draft: next, because: `with ${named([...new Set(names)])}` }
  }
}
