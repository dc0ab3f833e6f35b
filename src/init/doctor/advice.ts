/**
 * Produces the advice of `trial doctor`. When a service fails at some stage of a run without faults (set-up, start,
 * reading, writing), this file suggests the config lines and flags that are likely to get it further.
 */
import { posix, relative, resolve, sep } from 'node:path'
import { isSqlFile } from '../../base/files/file-names.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { shortened } from '../../base/text/shortened.ts'
import { listed } from '../../base/text/words.ts'
import { missesTable } from '../command/failed-statements.ts'
import type { Checkout } from '../command/found-command.ts'
import { missingDatabases } from '../command/missing-databases.ts'
import { keyText, quoted } from '../config-text.ts'
import type { Observed } from '../draft.ts'
import { isServed, protocolOf } from '../learners/connections-learner.ts'
import { missingName, missingNameIn } from '../learners/database-errors.ts'
import { seededTablesOf } from '../learners/seeds-learner.ts'
import { absentSystems } from '../obstacles.ts'
import { hasSideEffects, isDeadLettered, unusedTopics, workingTopics } from '../progress.ts'
import { readJson } from '../project/project.ts'
import { FeedCode, seedCode } from '../records/feed-code.ts'
import { NO_HINTS } from '../records/hints.ts'
import { seededRows, StatementReader, withPlaceholders } from '../records/rows.ts'
import { changed } from '../records/shape.ts'
import { inputsOf, type Stage } from '../stages.ts'
import { isExampleFile } from '../../base/secrets/env-file.ts'
import { isOwnTopic } from '../../service/definition/sinks.ts'
import { SOURCE } from '../../service/hosting/project-files.ts'
import { idsIn } from '../../service/side-effects.ts'
import { errorsOfEveryRecord } from './remarks.ts'
import { envFilesOf, type ServiceVariable, startFolder } from './variables.ts'
import { isMissingIndex } from '../learners/error-codes.ts'
import { loadedSamplesOf } from '../../service/definition/feeds/samples/sampled-input.ts'
import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { remedyFor } from '../../service/refused-connections.ts'
import type { RefusedAddress } from '../../service/record/service-record.ts'
import { shortList } from '../../base/text/short-list.ts'

export interface Advice {
  /** The field of the service definition that the advice is about. */
  readonly field: string
  readonly text: string
  /** The line to add to the definition. Words in capitals are placeholders for the user to fill in. */
  readonly line?: string | undefined
  /** The definition has this field already, and `line` is an entry for it. */
  readonly into?: string
  /** The flag of `trial init` that has the same effect as `line`. */
  readonly flag?: string | undefined
}

export interface Symptoms {
  readonly observed: Observed & { readonly service: NonNullable<Observed['service']> }
  readonly checkout: Checkout
  /** The stage at which the service failed. Undefined if it passed all stages, but the verdict is not valid. */
  readonly stage: Stage | undefined
  /** What the service or its setup has written about its failure. */
  readonly error: string
  readonly variables: readonly ServiceVariable[]
  readonly readWhileEmpty: readonly string[]
}

const MAX_VARIABLES = 3
const MAX_STATEMENT = 200
const WRITABLE_PATH: Advice = {
  field: 'isolate',
  text: 'Let it write to {disk} or into the project. If it may change your real files, name their folder:',
  line: "isolate: { writable: ['PATH'] },",
}

/**
 * Returns advice in the order of its evidence: what a server has refused, and what an error has named, or else what is
 * usually missing at the failed stage.
 */
export function adviceFor(symptoms: Symptoms): readonly Advice[] {
  if (symptoms.observed.runState.experiments.unknownReason?.reasonCode === 'read-only-path') return [WRITABLE_PATH]
  const others = adviceOfStage(symptoms)
  const refused = refusedAddresses(symptoms.observed)
  if (refused.length === 0) return others
  const ofAddresses = refused
    .map(remedyFor)
    // A warning says how a real process reaches any other server.
    .filter(({ field }) => symptoms.observed.process === undefined || field === 'ports')
    .filter(({ field }) => field === 'env' || !others.some(one => one.field === field))
    .map(({ field, text, line }) => ({ field, text: text + (line ? ':' : '.'), line: line && `${line},` }))
  // Nothing is known of the input until the service gets its connection.
  return [...ofAddresses, ...others.filter(({ field }) => !['samples', 'ids', 'requests'].includes(field))]
}

function adviceOfStage(symptoms: Symptoms): readonly Advice[] {
  const { stage } = symptoms
  const ofServers = [...requestVersions(symptoms), ...servers(symptoms), ...tables(symptoms)]
  const ofTopics = refusedTopics(symptoms)
  const named = namedVariables(symptoms)
  if (ofServers.length + named.length > 0 || stage === undefined || stage === 'committed')
    return [...ofServers, ...ofTopics, ...named]
  if (stage === 'wrote') {
    // A missing topic explains why a table such as an inbox has stayed empty.
    const seeds = rows(ofTopics.length > 0 ? { ...symptoms, readWhileEmpty: [] } : symptoms)
    return [
      ...ofTopics,
      ...seeds,
      ...unsetVariables(symptoms),
      ...responses(symptoms),
      ...(seeds.length > 0 ? [] : input(symptoms)),
    ]
  }
  if (stage === 'set up') return unsetVariables(symptoms)
  // A feature flag that is off does not make a program crash, so flags are suggested only if there was no crash.
  const hasCrashed = symptoms.observed.ends.some(end => end !== CLEAN_EXIT)
  const likely = [
    ...ofTopics,
    ...otherFeeds(symptoms, symptoms.observed.topics.reads, 'reads'),
    ...(hasCrashed ? [] : switches(symptoms)),
  ]
  return likely.length > 0 ? likely : [...environment(symptoms), ...(hasCrashed ? [] : start(symptoms))]
}

/** The addresses that have refused every connection. The programs of real processes are not known. */
export function refusedAddresses({ process, runState }: Observed): readonly RefusedAddress[] {
  if (process === undefined) return runState.activity.connections.refused
  // A database that the definition lacks has advice of its own.
  const others = (process.refused ?? []).filter(({ protocol }) => protocol === undefined)
  return others.flatMap(({ host, port }) => (port === undefined ? [] : { program: '', host, port }))
}

/** Converts a path in the project to the form that the definition uses, which is relative to the config file. */
const pathIn = ({ observed, checkout }: Symptoms, file: string): string =>
  relative(observed.service.folder, resolve(checkout.root, file))
    .replaceAll(sep, '/')
    .replace(/^(?!\.\.\/)/, './')

/** A broker only closes the connection, so the client's own error does not show that its request was too old. */
function requestVersions({ observed }: Symptoms): readonly Advice[] {
  const { unsupported } = observed.runState.activity
  return unsupported === undefined ? [] : [{ field: 'metadata', text: `${unsupported}.` }]
}

function servers({ observed }: Symptoms): readonly Advice[] {
  const { definition } = observed.service
  const { process, connections } = observed
  const unusual = process === undefined ? connections.filter(one => isServed(protocolOf(one) ?? '')) : []
  const databases = [...missingDatabases({ stores: {} }, observed), ...unusual.flatMap(one => protocolOf(one)!)]
  const missing = [...new Set(databases)].filter(name => !['kafka', 'http'].includes(name) && !(name in definition))
  const absent = process === undefined ? absentSystems(observed) : []
  return [
    ...missing.map(name => ({
      field: name,
      text: `It connects to ${name}, which the definition lacks.`,
      line: `${name}: true,`,
    })),
    ...absent.map(name => ({
      field: 'standIns',
      text: `It connects to ${name}, which a trial does not have. Switch that off, or replace its client:`,
      line: "standIns: { 'PACKAGE': './STUB.js' },",
    })),
  ]
}

function tables(symptoms: Symptoms): readonly Advice[] {
  const { observed, error, stage } = symptoms
  const failed = missesTable(observed) ? observed.runState.rowWrites.failed : []
  const ofSetup = stage === 'set up' ? missingNameIn(error) : undefined
  const names = [...new Set([...failed.map(({ code, message }) => missingName(code, message)), ofSetup])].filter(
    name => name !== undefined,
  )
  if (observed.runState.rowWrites.failed.some(({ code }) => isMissingIndex(code)))
    return [setupAdvice('The database lacks the unique index that ON CONFLICT needs.', 'creates', [], symptoms)]
  return names.length === 0 ? [] : [setupAdvice(`The database lacks ${shortList(names)}.`, 'creates', names, symptoms)]
}

/** Suggests a `setup` command. It lists the files that mention the tables, to help the user find the right command. */
export function setupAdvice(what: string, does: string, names: readonly string[], symptoms: Symptoms): Advice {
  const { project } = symptoms.checkout
  const { service } = symptoms.observed
  const cwd = startFolder(service, symptoms.checkout)
  const pattern = new RegExp(`\\b(?:${names.map(name => name.replace(/\W/g, '\\$&')).join('|')})\\b`, 'i')
  const files = (names.length === 0 ? [] : project.files).filter(
    file =>
      (SOURCE.test(file) || isSqlFile(file)) && !/trial\.config/.test(file) && pattern.test(project.text(file) ?? ''),
  )
  const scripts = Object.entries(readJson(project, posix.join(cwd, 'package.json'))?.['scripts'] ?? {})
  const [script] = scripts.flatMap(([name, text]) => {
    const named = String(text)
      .split(' ')
      .map(word => posix.join(cwd, word))
    const isOther = (file: string) => named.includes(file) && pathIn(symptoms, file) !== service.definition.entry
    return files.some(isOther) && name !== 'start' ? `npm run ${name}` : []
  })
  const where = files.length === 0 ? '' : ` See ${shortList(files)}.`
  return {
    field: 'setup',
    text: `${what}${where} Name the command that ${does} the tables, or their SQL in \`migrations\`:`,
    line: `setup: [${quoted(script ?? 'COMMAND')}],`,
    flag: `--setup ${shellWord(script ?? 'COMMAND')}`,
  }
}

function envAdvice(text: string, values: readonly (readonly [name: string, value: string])[]): readonly Advice[] {
  const line = `env: { ${values.map(([name, value]) => `${keyText(name)}: ${quoted(value)}`).join(', ')} },`
  const flag = `--env ${values.map(pair => shellWord(pair.join('='))).join(' ')}`
  return values.length === 0 ? [] : [{ field: 'env', text, line, flag }]
}

const namesOf = (variables: readonly ServiceVariable[]): string => listed(variables.map(({ name }) => name))
const withExamples = (variables: readonly ServiceVariable[]) =>
  variables.map(({ name, example }) => [name, example || 'VALUE'] as const)

/** A variable that has a default in the source may be unset on purpose, unless an example `.env` file lists it. */
export const isUnset = ({ value, fallback, documentedIn }: ServiceVariable): boolean =>
  value === undefined && (fallback === undefined || documentedIn !== undefined)

function namedVariables({ variables, error, stage }: Symptoms): readonly Advice[] {
  // A masked secret appears as its variable's name in brackets, which does not mean that the error names the variable.
  const text = variables.reduce((rest, { name, value }) => (value ? rest.replaceAll(`[${name}]`, '') : rest), error)
  const words = new Set(text.match(/[\w.-]+/g)?.map(word => word.replace(/\.$/, '').replace(/\W/g, '_').toUpperCase()))
  // A one-word name such as HOST occurs in many unrelated errors, so its case must match exactly.
  const named = variables.filter(({ name }) => (name.includes('_') ? words.has(name) : text.includes(name)))
  // A service that has started has accepted the values that it got.
  const chosen = named.some(isUnset) || stage !== 'started' ? named.filter(isUnset) : named.slice(0, MAX_VARIABLES)
  return envAdvice(`Its error names ${namesOf(chosen)}.`, withExamples(chosen))
}

function unsetVariables({ variables }: Symptoms): readonly Advice[] {
  const unset = variables.filter(one => isUnset(one) && one.fallback === undefined)
  return unset.length > MAX_VARIABLES ? [] : envAdvice(`It may need ${namesOf(unset)}.`, withExamples(unset))
}

/** Suggests turning on feature flags, since one may enable the consumer. Flags named after Kafka are preferred. */
function switches({ variables }: Symptoms): readonly Advice[] {
  const off = variables.filter(({ value, fallback, example }) => /^false$/i.test(value || fallback || example || ''))
  const likely = off.filter(({ name }) => /KAFKA|CONSUMER|WORKER/.test(name) && !/SSL|TLS|SASL|AUTO/.test(name))
  const chosen = (likely.length > 0 ? likely : off).slice(0, MAX_VARIABLES)
  return envAdvice(
    `${namesOf(chosen)} ${chosen.length === 1 ? 'is' : 'are'} off.`,
    chosen.map(({ name }) => [name, 'true']),
  )
}

function environment(symptoms: Symptoms): readonly Advice[] {
  const { observed, checkout, variables } = symptoms
  const files = envFilesOf(checkout, startFolder(observed.service, checkout))
  // Another file, such as .env.production, may lead to real servers.
  const file = files.find(isExampleFile) ?? files.find(one => /(?:^|\/)\.env(?:\.local)?$/.test(one))
  if (file === undefined || observed.service.definition.envFile !== undefined || !variables.some(isUnset))
    return envAdvice('If it lacks a variable, set it:', [['NAME', 'VALUE']])
  return [
    {
      field: 'envFile',
      text: `It may need the variables of ${file}.`,
      line: `envFile: ${quoted(pathIn(symptoms, file))},`,
      flag: `--env-file ${shellWord(relative('.', resolve(checkout.root, file)))}`,
    },
  ]
}

function start({ observed, stage }: Symptoms): readonly Advice[] {
  const { command, entry } = observed.service.definition
  const [field, line] = command === undefined ? ['entry', "entry: './FILE',"] : ['command', "command: ['PROGRAM'],"]
  const text = `If \`${command?.join(' ') ?? entry}\` is not its consumer, name the one that is:`
  const ofProgram = { field, text, line, flag: command === undefined ? '--service FILE' : '-- COMMAND' }
  if (stage !== 'started' || observed.ends.length > 0) return [ofProgram]
  return envAdvice('It must take its port from PORT, or from a variable of yours:', [['NAME', '{port}']])
}

function undeclared({ observed }: Symptoms, topics: Iterable<string>): readonly string[] {
  const { feeds, writes = [] } = observed.service.definition
  return [...topics].filter(
    topic => !isOwnTopic(topic, observed.topics.groups) && ![...feeds, ...writes].some(({ name }) => name === topic),
  )
}

/** Suggests the topics that the service has asked the brokers for, and has then neither read nor written. */
function refusedTopics(symptoms: Symptoms): readonly Advice[] {
  const { reads, lookedUp } = symptoms.observed.topics
  const missing = undeclared(symptoms, unusedTopics(symptoms.observed))
  if (missing.length === 0) return []
  const hasFoundInput =
    symptoms.stage === 'wrote' || reads.size > 0 || inputsOf(symptoms.observed).topics.some(one => lookedUp.has(one))
  return hasFoundInput ? missingTopics(missing) : otherFeeds(symptoms, missing, 'asks for')
}

function otherFeeds(symptoms: Symptoms, topics: Iterable<string>, verb: string): readonly Advice[] {
  const { observed } = symptoms
  const unread = inputsOf(observed).topics.filter(topic => !observed.topics.reads.has(topic))
  const others = undeclared(symptoms, topics)
  const [topic] = others
  if (topic === undefined) return []
  const instead = unread.length === 0 ? '' : `, and not ${listed(unread)}`
  return [
    {
      field: 'feeds',
      text: `It ${verb} ${shortList(others)}${instead}.`,
      line: `feeds: [{ name: ${quoted(topic)}, samples: './SAMPLE.json' }],`,
      flag: `--record ${topic}=FILE`,
    },
  ]
}

const missingTopics = (names: readonly string[]): readonly Advice[] => [
  {
    field: 'writes',
    text: `It asks for ${shortList(names)}, which the definition lacks.`,
    line: `writes: [${names.map(name => `{ name: ${quoted(name)} }`).join(', ')}],`,
  },
]

/**
 * Suggests seeding a row that the service looked up and did not find. The last such lookup is used, because an earlier
 * one may only have checked that the record is no duplicate.
 */
function rows(symptoms: Symptoms): readonly Advice[] {
  const { observed, readWhileEmpty } = symptoms
  const { id } = observed.records.find(record => !hasSideEffects(record) && !record.isFiltered) ?? {}
  const database = seededTablesOf(observed)
  if (id === undefined || database === undefined) return []
  const ofSetup =
    readWhileEmpty.length === 0
      ? []
      : [setupAdvice(`It read ${shortList(readWhileEmpty)} while empty.`, 'fills', readWhileEmpty, symptoms)]
  for (const statement of observed.emptyStatements.filter(({ sql }) => idsIn(sql).has(id)).toReversed()) {
    const reader = new StatementReader(new Map(), id, database, NO_HINTS)
    reader.read([statement], [])
    const shape = changed(new Map(), [...reader.needed, ...reader.missed.flat()])
    const seeded = seededRows(shape, database)
    if (seeded.length === 0) continue
    const code = seedCode(
      [...new Set(seeded.map(({ table }) => table))],
      new FeedCode(withPlaceholders(shape, database, statement.sql)).rowCodes(seeded),
    )
    const sql = shortened(statement.sql.replace(/\s+/g, ' '), MAX_STATEMENT)
    const text = `This statement missed a row: ${sql}. Complete the row, and add it to the feed:`
    return [{ field: 'seed', text, line: `seed: id => (${code.replace(/\n\s*/g, ' ')}),` }]
  }
  return ofSetup
}

/** If some input of a topic or route gets through, the way in which the trial makes or answers it is not at fault. */
const hasNoResult = ({ records }: Observed, source: string): boolean =>
  !records.some(one => one.topic === source && hasSideEffects(one))

/** Whether some work has failed that may have needed the response to a call. */
function mayLackResponse(observed: Observed): boolean {
  const { records, ends, isStuck, failedStatements } = observed
  const { topics, routes } = inputsOf(observed)
  const working = workingTopics(observed)
  return (
    topics.some(topic => hasNoResult(observed, topic)) ||
    routes.some(route => !working.includes(route)) ||
    isStuck ||
    ends.length + failedStatements.length + errorsOfEveryRecord(observed).length > 0 ||
    records.some(one => isDeadLettered(one) && hasSideEffects(one))
  )
}

/** Suggests `responses`: stubs of external hosts respond with `{}`, but a handler may need a field of the response. */
function responses({ observed }: Symptoms): readonly Advice[] {
  if (!mayLackResponse(observed)) return []
  const given = Object.keys(observed.service.definition.responses ?? {}).join()
  const hosts = [...new Set(observed.calls.map(({ url }) => new URL(url).host))].filter(host => !given.includes(host))
  const line = `responses: { ${hosts.map(host => `${quoted(host)}: { FIELD: 'VALUE' }`).join(', ')} },`
  return hosts.length === 0 ? [] : [{ field: 'responses', text: `It called ${listed(hosts)}, and got \`{}\`.`, line }]
}

function input({ observed }: Symptoms): readonly Advice[] {
  const { feeds } = observed.service.definition
  const working = workingTopics(observed)
  const topic = inputsOf(observed).topics.find(one => !working.includes(one) && hasNoResult(observed, one))
  const { route, response } =
    [...observed.runState.sentRequests.values()].find(one => !working.includes(one.route)) ?? {}
  if (topic === undefined && route === undefined) return []
  const ofInput: Advice =
    topic === undefined
      ? {
          field: 'requests',
          text:
            `${route} got ${response?.status ?? 'no response'}. ` +
            `Correct its \`path\`, \`headers\` or body in \`requests\`.`,
        }
      : loadedSamplesOf(feeds.find(({ name }) => name === topic)!) === undefined
        ? {
            field: 'samples',
            text:
              `If the service's output shows no error of its own, give the feed ${topic} a record that it accepts, ` +
              `in place of \`value\`. ` +
              `\`kcat -C -J -e -c 20\` saves some:`,
            line: "samples: './SAMPLE.json',",
            flag: `--record ${topic}=FILE`,
          }
        : {
            field: 'ids',
            text:
              `The fields in \`ids\` of the samples of ${topic} get a new value in each record. ` +
              'Remove those that must stay as they are, and list one that the service keeps or passes on.',
          }
  return [ofInput]
}
