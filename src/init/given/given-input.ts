/**
 * Reads and validates what the user gives to `trial init` on the command line: sample records, sample requests,
 * environment variables and setup commands.
 */
import { readEnvFile } from '../../formats/env-file.ts'
import { decodeFile } from '../../base/files/file-text.ts'
import { LimitError } from '../../base/files/input-limits.ts'
import { type SampleFile, scanSamples } from '../../formats/samples/read-samples.ts'
import { credentialWarnings } from '../../service/definition/feeds/samples/sample-secrets.ts'
import { binaryError, hasControlCharacter, readSampleText, type SampleText } from '../../formats/samples/sample-text.ts'
import { count, listed } from '../../base/text/words.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { RecordPlan } from '../records/record-plan.ts'
import { mayBeOpenApi, openApiRoutes } from './openapi.ts'
import { samplePlans } from './sample-plans.ts'
import { envBytesAt } from '../../service/hosting/env-files.ts'
import { credentialsIn, distinctiveCredentialsIn } from '../../base/secrets/credentials.ts'
import { valuesOfCommand } from '../written-values.ts'
import type { SampleSource } from './related-samples.ts'
import { recordsOfSources } from './sample-entities.ts'
import { sampleTimes } from './sample-times.ts'

export interface GivenRecords {
  /** If neither the flag nor the file names a topic, the samples are tried on each topic that the service reads. */
  readonly topic: string | undefined
  /** The ways to make input from the samples, the likeliest first. */
  readonly plans: readonly RecordPlan[]
  /** Tells the user which samples were chosen. */
  readonly assumes?: readonly string[]
}

export interface GivenRoute {
  readonly method: string
  /** The path has `{id}` where it carries the request's id. */
  readonly path: string
  /** The ways to make input from the samples, the likeliest first. */
  readonly plans: readonly RecordPlan[]
}

export interface GivenInput {
  readonly records: readonly GivenRecords[]
  readonly routes: readonly GivenRoute[]
  /** Maps the path of each env file, relative to the project, to the variables that the file sets. */
  readonly envFiles?: ReadonlyMap<string, Readonly<Record<string, string>>>
  readonly env?: Readonly<Record<string, string>>
  /** The setup commands, as shell lines. */
  readonly setup?: readonly string[]
}

export const NO_INPUT: GivenInput = { records: [], routes: [] }

/** Converts a file's path to a path relative to the project. */
type InProject = (file: string) => string

/** Receives a note for the user about a part of a file that is not used, or that holds credentials. */
type Note = (sentence: string) => void

/** At most this many samples are read from a file. The few that are tried are chosen among them. */
const MAX_READ = 5_000
const MAX_NAMED_LINES = 5

/** @throws TrialError('input') */
export function firstSamples(source: SampleText, file: string, note: Note = () => {}, areRequests = false): SampleFile {
  const read = scanSamples(source, file, { last: MAX_READ, areRequests })
  const { samples, skipped, hasMore } = read
  // The bytes of a binary value may happen to be valid UTF-8.
  if (samples.some(({ value }) => typeof value === 'string' && hasControlCharacter(value))) throw binaryError(file)
  const more = skipped.length > MAX_NAMED_LINES ? [`${skipped.length - MAX_NAMED_LINES} more`] : []
  const lines = listed([...skipped.slice(0, MAX_NAMED_LINES).map(String), ...more])
  const remarks = [
    ...(skipped.length > 0 ? [`skipped other text in ${skipped.length > 1 ? 'lines' : 'line'} ${lines}`] : []),
    ...(samples.some(({ envelope }) => envelope) ? ['took the field `value` as the value of a record'] : []),
  ]
  if (hasMore || remarks.length > 0)
    note([`${file}: read ${hasMore ? 'only the first ' : ''}${count(samples.length, 'sample')}`, ...remarks].join('; '))
  for (const warning of credentialWarnings(samples, file)) note(warning)
  return read
}

/**
 * Reads the samples that `--record` names.
 * @param words the flag's values, each `[TOPIC=]FILE`
 * @throws TrialError('input')
 */
export const givenRecords = (words: readonly string[], inProject: InProject, note?: Note): readonly GivenRecords[] =>
  recordsOfSources(words.flatMap(word => sourcesOf(word, inProject, note)))

function sourcesOf(word: string, inProject: InProject, note?: Note): readonly SampleSource[] {
  const [, named, file = word] = /^([\w.-]+)=(.+)$/s.exec(word) ?? []
  const text = readSampleText(file)
  const { samples, tombstones, hasMore } = firstSamples(text, file, note)
  const topics = [...new Set(samples.map(({ topic }) => topic))]
  const last = Math.max(samples.at(-1)!.number, tombstones.at(-1)?.number ?? 0)
  const recordsOf = (topic: string | undefined) =>
    [...samples, ...tombstones].filter(one => one.topic === topic).sort((a, b) => a.number - b.number)
  const common = { file: inProject(file), hasMore, times: sampleTimes(text, file, last) }
  if (topics.length === 1) return [{ topic: named ?? topics[0], samples: recordsOf(topics[0]), ...common }]
  if (topics.includes(undefined) || (named !== undefined && !topics.includes(named)))
    throw new TrialError(
      'input',
      `'${file}' has samples of several topics, and ` +
        (topics.includes(undefined) ? 'some name no topic' : `none names ${named}`),
      'give each topic a file of its own: --record TOPIC=FILE',
    )
  return (named === undefined ? topics : [named]).map(topic => ({
    topic,
    samples: recordsOf(topic),
    ...common,
  }))
}

/**
 * Reads the samples or the OpenAPI file that `--request` names.
 * @param word the flag's value, `[[METHOD ]PATH=]FILE`
 * @throws TrialError('input' | 'usage')
 */
export function givenRoutes(word: string, inProject: InProject, note?: Note): readonly GivenRoute[] {
  const [, method = 'POST', path, file = word] = /^(?:([A-Za-z]+) +)?(\/.*)=([^=]+)$/s.exec(word) ?? []
  const named = path && `${method.toUpperCase()} ${path}`
  const source = readSampleText(file)
  if (source.isCut && mayBeOpenApi(source.text)) throw new LimitError('file-size', file)
  const described = openApiRoutes(source.text, file)
  if (described !== undefined) {
    const plain = (route: string): string => route.replace(/\{[^}]*\}/g, '{id}')
    const routes = described.filter(one => !named || plain(named) === `${one.method} ${one.template}`)
    if (routes.length > 0) return routes
    const what = `'${file}' describes no ${named ?? 'POST, PUT or PATCH'} with a body of JSON`
    throw new TrialError('input', what, "give a sample of the body: --request 'POST /orders=order.json'")
  }
  const { samples, hasMore } = firstSamples(source, file, note, true)
  if (!named && samples.some(({ route }) => route === undefined))
    throw new TrialError('usage', `'${file}' does not say where to send it`, `--request 'POST /orders=${file}'`)
  return [...new Set(samples.map(({ route }) => named ?? route!))].map(route => {
    const own = samples.filter(sample => (named ?? sample.route) === route)
    const space = route.indexOf(' ')
    const plans = samplePlans(own, inProject(file), hasMore ? Infinity : samples.length)
    return { method: route.slice(0, space), path: route.slice(space + 1).replace(/\{[^}]*\}/g, '{id}'), plans }
  })
}

/** @throws TrialError('input') */
export function givenEnvFile(file: string): Readonly<Record<string, string>> {
  const bytes = envBytesAt(file)
  if (bytes === undefined) throw new TrialError('input', `cannot read '${file}'`, 'give --env-file a file like .env')
  return Object.fromEntries(readEnvFile(file, decodeFile(bytes, file)).map(one => [one.name, one.value]))
}

/**
 * Checks a `--setup` command, which goes into a config that people commit.
 * @throws TrialError('usage') if the command contains a credential
 */
export function givenSetup(line: string): string {
  const values = valuesOfCommand(line.replace(/["']/g, '').split(/\s+/))
  const credentials = values.flatMap(({ name, value }) => credentialsIn(name, value))
  if (credentials.every(one => /[${]/.test(one))) return line
  const hint =
    'write {postgres} for the URL of the database, {postgres.password}, or $NAME for a variable of --env-file'
  throw new TrialError(
    'usage',
    'a command of --setup has a password or key, which would be written into the config',
    hint,
  )
}

/** @throws TrialError('usage') for a value that looks like a real credential, which must not get into the config */
export function givenEnv(variables: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const isSecret = ([name, value]: readonly [string, string]) => distinctiveCredentialsIn(name, value).length > 0
  const [name] = Object.entries(variables).find(pair => isSecret(pair) && !pair[1].includes('{')) ?? []
  if (name === undefined) return variables
  const hint = 'put it into a file that you do not commit, and name that with --env-file'
  throw new TrialError('usage', `the value of ${name} may be secret, and --env would write it into the config`, hint)
}
