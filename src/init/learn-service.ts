/**
 * Learns the config of a Node.js service that runs in the simulation. It makes a first draft from the source code, and
 * passes the draft with the learners for this runtime to the main loop of `trial init` (learn.ts).
 */
import { isSqlFile } from '../base/files/file-names.ts'
import { sinkName } from '../base/names/sink-name.ts'
import { withoutIds } from '../service/side-effects.ts'
import type { Draft, Learner, ObservedRecord } from './draft.ts'
import { sqliteFileOf, usesPostgres, usesSqlite } from './project/find-database.ts'
import { findMigrations } from './project/find-migrations.ts'
import { storesIn } from './project/find-stores.ts'
import { type GivenInput, NO_INPUT } from './given/given-input.ts'
import { learn, type Learned, type Learning, surmise } from './learn.ts'
import { connectionsLearner } from './learners/connections-learner.ts'
import { guessesLearner } from './learners/guesses-learner.ts'
import { resultKeysLearner, storesLearner, storesNamedIn, withStores } from './learners/stores-learner.ts'
import { lacksTables, migrated, TablesLearner } from './learners/tables-learner.ts'
import { subscribedTopics, TopicsLearner } from './learners/topics-learner.ts'
import { VariablesLearner } from './learners/variables-learner.ts'
import { absentSystems, librdkafkaObstacleOf, type Obstacle, obstacleOf } from './obstacles.ts'
import { isReading } from './progress.ts'
import { resultsIn, sinksOf, withSinks } from './propose-sinks.ts'
import { isForFailures } from './records/outcome.ts'
import { RecordsLearner } from './records/records-learner.ts'
import { subjectsLearner } from './records/schemas.ts'
import { learnRequests } from './requests/learn-requests.ts'
import { type FoundService, ownFiles } from './project/survey.ts'
import { Variables } from './project/variables.ts'
import { valuesOfCommand, WrittenValues } from './written-values.ts'
import { checked } from './try-draft.ts'

export interface LearnedService extends Learned {
  readonly service: FoundService
  readonly obstacle: Obstacle | undefined
  /** True if SQL statements still fail on a missing table, so that a verdict would be about a half-working service. */
  readonly lacksTables: boolean
  /** Goes on to learn the HTTP requests that the service takes. It is absent if the service was not run. */
  readonly withRequests?: () => Promise<LearnedService>
}

function firstDraft(service: FoundService, isTried: boolean) {
  const { name, entry, folder, home, sources } = service
  const given = new Variables(sources.project, home)
  const candidates = findMigrations(service)
  const ofMigrations = candidates
    .flatMap(({ migrations }) => migrations)
    .flatMap(one => (typeof one === 'string' ? [] : valuesOfCommand(one.args ?? [])))
  const written = new WrittenValues([...given.all, ...valuesOfCommand(entry.args, entry.variables), ...ofMigrations])
  const tables = new TablesLearner(service, candidates)
  const variables = new VariablesLearner(
    service,
    given,
    candidates.flatMap(({ files }) => files).filter(file => !isSqlFile(file)),
  )
  // A shared library may have a database that this service never opens.
  const hasPostgres = usesPostgres(service, isTried ? ownFiles(service) : service.files)
  const migrations = hasPostgres ? [] : (tables.likeliest?.migrations ?? [])
  const draft: Draft = {
    name,
    entry: entry.file,
    args: entry.args,
    preload: entry.preload ?? [],
    cwd: folder,
    env: variables.first(
      tables.likeliest?.files.filter(file => !isSqlFile(file) && !file.endsWith('package.json')) ?? [],
      isTried,
    ),
    ports: {},
    feeds: isTried ? [] : subscribedTopics(service).map(topic => ({ topic, fields: {} })),
    writes: [],
    ...(hasPostgres && { postgres: tables.first() }),
    ...(usesSqlite(service) && { sqlite: { file: sqliteFileOf(service, given), migrations } }),
    fields: {},
    prelude: [],
    written,
  }
  const stores = [...storesIn(service, isTried ? ownFiles(service) : service.files), ...storesNamedIn(draft)]
  const stored = withStores(service, draft, stores)
  return { draft: hasPostgres ? stored : migrated(stored, migrations), tables, variables }
}

const FEED = "  feeds: [{ name: 'YOUR_TOPIC', value: id => ({ id }) }],"

/** Makes a draft from the source code alone, without running the service. */
export function surmiseService(service: FoundService, given: GivenInput = NO_INPUT): LearnedService {
  const { draft: first, variables } = firstDraft(service, false)
  const { draft, assumes } = surmise(first, given)
  const lacks = [
    ...(draft.entry === '' ? ['No program is known. Write:', "  entry: './YOUR_PROGRAM.js',"] : []),
    ...(draft.feeds.length === 0 && !('requests' in draft.fields)
      ? ['No topic is known, and a trial fills the topics that a service reads. Write:', FEED]
      : []),
  ]
  return {
    service,
    draft,
    observed: undefined,
    obstacle: undefined,
    hasSideEffects: false,
    failedSamples: [],
    lacksTables: false,
    assumes: [...variables.tell(draft).assumes, ...assumes],
    lacks,
  }
}

/** @param others further learners, which are asked first */
export async function learnService(
  service: FoundService,
  learning: Learning,
  others: readonly Learner[] = [],
): Promise<LearnedService> {
  const { draft: first, tables, variables } = firstDraft(service, true)
  const records = new RecordsLearner({ project: service.sources.project, files: service.files }, learning.given.records)
  const whileReading: Learner = {
    propose: (draft, observed, run) => (isReading(observed) ? records.propose(draft, observed, run) : undefined),
  }
  const topics = new TopicsLearner(service)
  const subjects = subjectsLearner(service.sources.project)
  const starting = [...others, connectionsLearner, storesLearner(service), variables, tables, subjects, topics]
  const later = [whileReading, resultKeysLearner, guessesLearner(service)]
  const ofRecords = { isIdle: records.isIdle.bind(records), withoutIds: records.withoutIds.bind(records) }
  const common = await learn(first, { starting, later, ...ofRecords }, learning)
  const { draft, observed, hasSideEffects } = common
  const isLacking = lacksTables(draft, observed)
  // Without its tables no record can work, so the tables are all that the user must write.
  const knowsRecords = isReading(observed) && (hasSideEffects || !isLacking)
  const aboutRecords = { tell: () => records.tell(draft, observed, common.bufferedTopics) }
  const told = [...others, variables, topics, ...(knowsRecords ? [aboutRecords] : []), resultKeysLearner]
    .map((one: Pick<Learner, 'tell'>) => one.tell?.(draft, observed) ?? {})
    .concat(common)
  const absent = absentSystems(observed).map(
    name =>
      `absent    ${name}: a trial has none, and the service went on without it. What it would do there is not checked`,
  )
  const learned: LearnedService = {
    ...common,
    service,
    obstacle: librdkafkaObstacleOf(observed) ?? (hasSideEffects ? undefined : obstacleOf(service, observed)),
    lacksTables: isLacking,
    assumes: [...told.flatMap(one => one.assumes ?? []), ...absent],
    lacks: told.flatMap(one => one.lacks ?? []),
  }
  const { run, tries, given } = learning
  const ofRequests = { learners: [connectionsLearner, variables, tables], run, tries, given: given.routes }
  // Guessed requests must not take the place of samples that fail.
  const isSearched = hasSideEffects || given.routes.length + given.records.length === 0
  return { ...learned, withRequests: async () => (isSearched ? learnRequests(learned, ofRequests) : learned) }
}

/** A service that rejects its input reports every record. A sink that only some records reach may hold its results. */
const failureSinks = (records: readonly ObservedRecord[]): readonly string[] =>
  records.flatMap(record => {
    const ofTopic = records.filter(({ topic }) => topic === record.topic)
    return sinksOf(record).filter(
      sink => isForFailures(sink) || ofTopic.every(one => sinksOf(one).map(withoutIds).includes(withoutIds(sink))),
    )
  })

/** Returns the draft that goes into the config file, with its `sinks`. */
export function finalDraft({ service, draft, observed, hasSideEffects, refusalSinks }: LearnedService): Draft {
  const { records = [], written = [], tables = [], topics } = observed ?? {}
  const reads = [...(topics?.reads ?? [])]
  // A config without a checked feed does not load. So the feeds are checked even if their records only led to failures.
  const onlyFails = !hasSideEffects && draft.feeds.every(({ fields }) => 'checked' in fields)
  return withSinks(onlyFails ? { ...draft, feeds: draft.feeds.map(checked) } : draft, {
    project: service.sources.project,
    files: ownFiles(service),
    results: hasSideEffects ? resultsIn(observed!) : [],
    failures: onlyFails ? failureSinks(records) : [],
    refusalSinks,
    reads,
    observed,
    known: [...written, ...tables, ...[...(topics?.lookedUp ?? [])].map(topic => sinkName('topic', topic))],
  })
}
