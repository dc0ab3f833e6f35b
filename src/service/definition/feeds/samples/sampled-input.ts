/** Turns `samples` of feeds and requests into the functions that a definition would otherwise have. */
import { resolve } from 'node:path'
import { exactJson, withWrittenJson, WrittenNumber } from '../../../../base/files/exact-json.ts'
import { LimitError } from '../../../../base/files/input-limits.ts'
import { isObject } from '../../../../../workloads/user/input/record-parts.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import type { ServiceOptions } from '../../definition.ts'
import type { RequestDefinition } from '../../../hosting/requests/definition.ts'
import { FIRST_ID, idsIn } from '../../../side-effects.ts'
import type { FedTopicDefinition, RecordData, SamplesDefinition } from '../definition.ts'
import { type Sample, samplesOfTopic, scanSamples, wholeEnvelope } from '../../../../formats/samples/read-samples.ts'
import { fieldsOfSample, mapFields, type SampleParts, SHARED_NUMBERS, variedAmount, withId } from './sample-fields.ts'
import { maskSamples } from './sample-secrets.ts'
import { readSampleText } from '../../../../formats/samples/sample-text.ts'
import { indexOfModel, isModelId, modelId, ordinaryId } from './model-ids.ts'
import type { EntityDefinition, SampleStep } from '../../input/definition.ts'
import { type Refuse, refuserFor } from '../../../../definition/refusal.ts'
import { SAMPLES_EXAMPLE } from '../../../../definition/input-schemas.ts'

/** More than the records of any trial. */
const MAX_IDS = 20_000
const LOADED = Symbol.for('kafka-trial.samples')

export interface LoadedSamples {
  /** The absolute path of their file. */
  readonly path: string
  readonly samples: readonly Sample[]
  /** The samples that need no earlier step. They are sent by themselves, and take turns by id. */
  readonly singles: readonly Sample[]
  /** The samples that are steps of `entities`. */
  readonly steps: readonly Sample[]
  /** For each entity, the positions of the samples that this feed can send without a step of another topic. */
  readonly beginnings: readonly (readonly number[])[]
  readonly ids: ReadonlySet<string>
  readonly amounts: ReadonlySet<string>
  readonly shared: ReadonlySet<string>
  sampleOf(id: number): Sample
  /** Returns the model id (see model-ids.ts) for one of `steps`, by its position in the file. */
  modelOf(sample: number, id: number): number
}

/** Empty for an entity whose steps are no samples. The definition may not have been validated yet. */
export function sampleStepsOf(entity: EntityDefinition | undefined): readonly SampleStep[] {
  const steps: unknown = entity?.steps
  return Array.isArray(steps) ? steps.filter(step => isObject(step) && 'sample' in step) : []
}

/** What the functions of a feed or request were made from. */
export const loadedSamplesOf = (input: object): LoadedSamples | undefined => Reflect.get(input, LOADED)

const hasId = (text: string): boolean => [...idsIn(text)].some(id => id <= FIRST_ID + MAX_IDS)

/** A number in a sample that a trial would mistake for the id of another record. */
export const looksLikeId = (field: unknown): boolean =>
  hasId(String(field instanceof WrittenNumber ? Number(field) : field))

/** The data with ordinary numbers, which is still sent with the digits of the sample. */
export function dataOf(exact: unknown, schema?: unknown): RecordData {
  let needsText = exact instanceof WrittenNumber
  const plain = (one: unknown): unknown => {
    needsText ||= typeof one === 'bigint'
    if (one instanceof WrittenNumber) return Number(one)
    if (Array.isArray(one)) return one.map(plain)
    return isObject(one) ? Object.fromEntries(Object.entries(one).map(([name, inner]) => [name, plain(inner)])) : one
  }
  const data = plain(exact) as RecordData
  // A schema encodes data, and takes a `bigint` as it is.
  if (needsText && schema === undefined) return exactJson(exact)
  return typeof data === 'object' && data !== null ? withWrittenJson(data, exactJson(exact)) : data
}

/** @param folder of the config file. @throws TrialError('config') */
export function withSamples(options: ServiceOptions, folder: string): ServiceOptions {
  const refuse = refuserFor('service', options.name)
  const each = <T extends { readonly samples?: unknown }>(all: readonly T[], change: (one: T) => T): readonly T[] =>
    all.map(one => (one.samples === undefined ? one : change(one)))
  const { feeds, requests } = options
  const entities = (options.entities ?? []).map(sampleStepsOf)
  return {
    ...options,
    ...(feeds && { feeds: each(feeds, feed => sampledFeed(feed, { folder, entities }, refuse)) }),
    ...(requests && { requests: each(requests, request => sampledRequest(request, folder, refuse)) }),
  }
}

function sampledFeed(
  { samples: given, ...feed }: FedTopicDefinition,
  where: Omit<SamplesPlace, 'place'>,
  refuse: Refuse,
) {
  const place = ` for topic '${feed.name}'`
  if (feed.value !== undefined) refuse(`has both \`samples\` and \`value\`${place}`, 'keep one of them')
  const { samples, partsOf, hidden } = loadSamples(given!, { ...where, place, topic: feed.name }, refuse)
  const key = (id: number, usual: string | null): RecordData => {
    const own = partsOf(id).key
    return own === undefined ? usual : dataOf(own, feed.keySchema)
  }
  return {
    ...(samples.some(sample => sample.key !== undefined) && { key }),
    ...(samples.some(hasHeaders) && { headers: (id: number) => partsOf(id).headers }),
    ...feed,
    ...hidden,
    value: (id: number) => dataOf(partsOf(id).value, feed.schema),
  }
}

function sampledRequest({ samples: given, ...request }: RequestDefinition, folder: string, refuse: Refuse) {
  const place = ' in `requests`'
  if (request.body !== undefined) refuse(`has both \`samples\` and \`body\`${place}`, 'keep one of them')
  const { samples, partsOf, hidden } = loadSamples(given!, { folder, place }, refuse)
  return {
    ...(samples.some(hasHeaders) && { headers: (id: number) => partsOf(id).headers }),
    ...request,
    ...hidden,
    body: (id: number) => dataOf(partsOf(id).value),
  }
}

const hasHeaders = ({ headers }: Sample): boolean => Object.keys(headers).length > 0

interface SamplesPlace {
  readonly folder: string
  /** For messages. */
  readonly place: string
  readonly topic?: string
  readonly entities?: readonly (readonly SampleStep[])[]
}

function bySteps(samples: readonly Sample[], { topic, entities = [] }: SamplesPlace) {
  const isIn = (all: readonly SampleStep[], { number }: Sample): boolean =>
    all.some(step => step.topic === topic && step.sample === number)
  const steps = samples.filter(sample => isIn(entities.flat(), sample))
  const firsts = entities.flatMap(all => all.slice(0, 1))
  const singles = samples.filter(sample => !steps.includes(sample) || isIn(firsts, sample))
  const inTurn = singles.length > 0 ? singles : samples
  const beginning = (all: readonly SampleStep[]) =>
    all.filter((_, at) => all.slice(0, at + 1).every(one => one.topic === topic))
  return {
    singles,
    steps,
    beginnings: entities.map(all => beginning(all).map(({ sample }) => sample)),
    sampleOf: (id: number): Sample => (isModelId(id) && steps[indexOfModel(id)]) || inTurn[id % inTurn.length]!,
    modelOf: (sample: number, id: number) =>
      modelId(
        steps.findIndex(({ number }) => number === sample),
        id,
      ),
  }
}

function loadSamples(given: SamplesDefinition, where: SamplesPlace, refuse: Refuse) {
  const { place } = where
  const samples = chosenSamples(given, where, refuse)
  const known = new Set(samples.flatMap(sample => [...fieldsOfSample(sample).keys()]))
  const namesIn = (list: 'ids' | 'amounts' | 'shared'): ReadonlySet<string> => {
    const names = given[list] ?? []
    const missing = names.find(name => !known.has(name))
    if (missing !== undefined)
      refuse(
        `has '${missing}' in \`${list}\`${place}, and no sample in ${given.file} has such a text or number`,
        `they have: ${[...known].slice(0, 20).join(', ')}`,
      )
    return new Set(names)
  }
  const ids = namesIn('ids')
  const amounts = namesIn('amounts')
  const shared = namesIn('shared')
  for (const sample of samples) {
    const fields = [...fieldsOfSample(sample)]
    const [name] = fields.find(([one, field]) => looksLikeId(field) && !ids.has(one) && !shared.has(one)) ?? []
    if (name !== undefined)
      refuse(
        `has a number in ${name} of sample ${sample.number} in ${given.file} that may be the id of another record`,
        'change it in the file, or add that field to `ids`',
      )
  }
  const loaded: LoadedSamples = {
    path: resolve(where.folder, given.file),
    samples,
    ids,
    amounts,
    shared,
    ...bySteps(samples, where),
  }
  const partsOf = (id: number): SampleParts => {
    const uuids: string[] = []
    const round = isModelId(id) ? ordinaryId(id) : Math.floor(id / Math.max(1, loaded.singles.length))
    const entity = SHARED_NUMBERS[round % SHARED_NUMBERS.length]!
    return mapFields(loaded.sampleOf(id), (field, names) => {
      const name = names.join('.')
      if (shared.has(name)) return withId(field, entity, uuids)
      if (ids.has(name)) return withId(field, id, uuids)
      const sent = amounts.has(name) ? variedAmount(field, ordinaryId(id)) : field
      // The decimals of 0.1000000 would be mistaken for the id of another record.
      return sent instanceof WrittenNumber && hasId(String(sent)) ? Number(sent) : sent
    })
  }
  return { samples, partsOf, hidden: { ...maskSamples(samples, [...ids, ...shared], loaded.path), [LOADED]: loaded } }
}

/** Reads no further than the definition needs. @throws TrialError('input') */
function neededSamples({ file, only, ids }: SamplesDefinition, { folder, topic }: SamplesPlace): readonly Sample[] {
  const last = (Array.isArray(only) && Math.max(0, ...only)) || Infinity
  const source = readSampleText(resolve(folder, file), file)
  if (source.isCut && last === Infinity) throw new LimitError('file-size', file)
  // A value may look like an envelope, as a dead letter does. The names in `ids` show which one is meant.
  const namedIn = (sample: Sample): number => [ids].flat().filter(name => fieldsOfSample(sample).has(name)).length
  const isValue = (whole: Sample): boolean => namedIn(whole) > 0
  const { samples, tombstones } = scanSamples(source, file, { last, isValue, areRequests: topic === undefined })
  const leadOfWhole = (one: Sample): number => (one.envelope ? namedIn(wholeEnvelope(one)) - namedIn(one) : 0)
  // Where they do not, the sample is read like the others of its file.
  const usualLead = samples.reduce((sum, one) => sum + leadOfWhole(one), 0)
  const values = samples.map(one => (one.envelope && (leadOfWhole(one) || usualLead) > 0 ? wholeEnvelope(one) : one))
  const all = [...values, ...tombstones].sort((a, b) => a.number - b.number)
  if (source.isCut && all.at(-1)!.number < last) throw new LimitError('file-size', file)
  return all
}

function chosenSamples(given: SamplesDefinition, where: SamplesPlace, refuse: Refuse) {
  const { file, only } = given
  const { place, topic, entities = [] } = where
  let all: readonly Sample[]
  try {
    all = neededSamples(given, where)
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    return refuse(`has samples${place} that cannot be used: ${error.message}`, error.hint ?? SAMPLES_EXAMPLE)
  }
  // A tombstone by itself would delete nothing, so no check could tell it from a lost record.
  const laterSteps = entities.flatMap(steps => steps.slice(1)).filter(step => step.topic === topic)
  const isSent = ({ value, number }: Sample): boolean => value !== null || laterSteps.some(one => one.sample === number)
  const samples = topic === undefined ? all.filter(isSent) : samplesOfTopic(all.filter(isSent), topic)
  if (samples.length === 0) refuse(`has no sample${place} in ${file}`, 'the samples there name other topics')
  if (only === undefined) return samples
  const wanted = Array.isArray(only) ? only.filter(at => !all.some(one => one.number === at && !isSent(one))) : []
  const chosen = wanted.map(at => samples.find(({ number }) => number === at))
  if (chosen.length === 0 || chosen.includes(undefined))
    refuse(`has an \`only\`${place} that is no list of samples in ${file}`, 'give their positions, from 1: [1, 3]')
  return chosen as readonly Sample[]
}
