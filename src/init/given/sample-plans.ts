/**
 * Turns the sample records that the user gives to `trial init` into templates. Its main task is to choose the fields
 * that get the id, the unique number by which a trial follows each record into the service's output.
 */
import { exactJson, WrittenNumber } from '../../base/files/exact-json.ts'
import { groupBy } from '../../base/group-by.ts'
import { checkLimit } from '../../base/files/input-limits.ts'
import type { Sample } from '../../formats/samples/read-samples.ts'
import {
  fieldsOfSample,
  type FieldValue,
  mapFields,
  type SampleParts,
  withId,
} from '../../service/definition/feeds/samples/sample-fields.ts'
import { looksLikeId } from '../../service/definition/feeds/samples/sampled-input.ts'
import { isAmount, isIdentity } from '../records/demands.ts'
import type { RecordPlan } from '../records/record-plan.ts'
import {
  type Constant,
  constant,
  type Field,
  ID,
  namesOf,
  OBJECT,
  type Path,
  pathOf,
  type Shape,
  text,
} from '../records/shape.ts'
import type { SampledEntity } from '../records/draft-entities.ts'

/** At most this many samples are used, because one short run must send them all. */
export const MAX_SAMPLES = 12
/** A field with more distinct values than this is not treated as an event type. */
export const MAX_KINDS = 8
/** This number marks the place of the id in a template. No sample is likely to contain it. */
const MARKER = 1_987_654
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

interface SampleField {
  readonly path: Path
  readonly value: FieldValue
  readonly isInList: boolean
}

export const isIdentifier = ({ path, value }: SampleField): boolean => isIdentity(path) || UUID.test(String(value))

export function fieldsIn(sample: SampleParts): readonly SampleField[] {
  const fields: SampleField[] = []
  // If the whole value is a list of one item, that list is only an envelope, and does not count for `isInList`.
  const start = Array.isArray(sample.value) && sample.value.length === 1 ? 2 : 0
  mapFields(sample, (value, names) =>
    fields.push({ path: pathOf(...names), value, isInList: names.slice(start).some(name => /^\d+$/.test(name)) }),
  )
  return fields
}

/**
 * @param file the sample file, relative to the project
 * @param count the number of samples that the definition would take from the file
 * @param related the entities with steps among the samples, which have then been chosen already
 * @param typeFields the names of the fields that seem to hold the type of the event
 * @returns the ways to make input from the samples, the likeliest first
 */
export function samplePlans(
  all: readonly Sample[],
  file: string,
  count = all.length,
  related: readonly SampledEntity[] = [],
  typeFields: readonly string[] = [],
): readonly RecordPlan[] {
  const samples = related.length > 0 ? all : representatives(all)
  const fields = samples.flatMap(fieldsIn)
  checkLimit('sample-fields', fields.length, file)
  const entities = entitiesIn(samples)
  const plansWith = (ids: ReadonlySet<Path>): readonly RecordPlan[] => {
    const kinds = samples.map(sample => ({ shape: shapeOfSample(sample, ids), rows: [], sample: sample.number }))
    const amounts = fields.filter(
      ({ path, value }) => !ids.has(path) && isAmount(path) && Number(value) >= 2 && !countsSteps(path, entities),
    )
    const plain = { from: file, kinds, amounts: [], samples: { file, count, ids: [...ids], entities: related } }
    // Varied amounts are tried first, which saves a run. The originals follow, as amounts may have to match each other.
    return amounts.length === 0 ? [plain] : [{ ...plain, amounts: pathsOf(amounts) }, plain]
  }
  const plansFor = (ids: ReadonlySet<Path>): readonly RecordPlan[] => {
    // A service may branch on a plain word, even if its field has a name such as `code`.
    const words = [...ids].filter(id => fields.every(({ path, value }) => path !== id || !/[\d@]/.test(String(value))))
    const types = words.filter(path => typeFields.includes(namesOf(path).join('.')))
    const without = (paths: readonly Path[]) => plansWith(new Set([...ids].filter(id => !paths.includes(id))))
    if (words.length === 0 || words.length === ids.size) return without(types.length < ids.size ? types : [])
    const withOtherIds = without(types.length < words.length ? words : []).at(-1)
    return without(types).map(plan => ({ ...plan, samples: { ...plan.samples!, withOtherIds } }))
  }
  const references = related
    .flatMap(({ steps }) => steps)
    .flatMap(step =>
      step.file === file && samples.some(({ number }) => number === step.sample) ? step.references : [],
    )
  const usual = idFields(samples)
  const ofEntities = idFields(samples, [...entityFields(entities), ...references])
  if (String([...usual].sort()) === String([...ofEntities].sort())) return plansFor(usual)
  // A key that is a plain word may name the type of an event instead of an entity.
  const isWord = references.length === 0 && entities.every(([first]) => !/[\d@]/.test(exactJson(first!.key)))
  return (isWord ? [usual, ofEntities] : [ofEntities, usual]).flatMap(plansFor)
}

/** Groups the samples that have the same key. Each group holds the steps of one entity, in the order of the file. */
function entitiesIn<T extends SampleParts>(samples: readonly T[]): readonly (readonly T[])[] {
  const keyed = samples.filter(({ key }) => key !== undefined && key !== null)
  return [...groupBy(keyed, ({ key }) => exactJson(key)).values()].filter(({ length }) => length > 1)
}

/**
 * Returns the key and its copies, whatever their names are. With the id in these fields, a trial can make many entities
 * from the samples of a single one.
 */
function entityFields(entities: readonly (readonly SampleParts[])[]): readonly Path[] {
  const steps = entities.flat().map(fieldsIn)
  const isCopy = (path: Path) => (fields: readonly SampleField[]) => {
    const own = fields.find(field => field.path === path)
    return own === undefined || fields.some(one => namesOf(one.path)[0] === 'key' && `${one.value}` === `${own.value}`)
  }
  return pathsOf(steps.flat().filter(({ isInList }) => !isInList)).filter(path => steps.every(isCopy(path)))
}

/** Tells whether a field grows by one with each step of an entity. It is then a version, which must not be varied. */
function countsSteps(path: Path, entities: readonly (readonly SampleParts[])[]): boolean {
  const numberIn = (step: SampleParts): number => Number(fieldsIn(step).find(field => field.path === path)?.value)
  const counts = (steps: readonly SampleParts[]) => steps.every((one, at) => numberIn(one) === numberIn(steps[0]!) + at)
  return entities.length > 0 && entities.every(counts)
}

const pathsOf = (fields: readonly SampleField[]): readonly Path[] => [...new Set(fields.map(({ path }) => path))]

/** If there are too many samples, keeps those that have a field or an event type that no earlier sample has. */
function representatives(samples: readonly Sample[]): readonly Sample[] {
  if (samples.length <= MAX_SAMPLES) return samples
  const all = samples.map(sample => [...fieldsOfSample(sample)])
  const values = new Map<string, Set<unknown>>()
  for (const [name, value] of all.flat()) values.set(name, (values.get(name) ?? new Set()).add(value))
  const seen = new Set<string>()
  const isNew = (_: Sample, at: number): boolean => {
    const before = seen.size
    for (const [name, value] of all[at]!) {
      const isKind = typeof value === 'string' && values.get(name)!.size <= MAX_KINDS
      seen.add(`${name.replace(/\.\d+\b/g, '')} ${isKind ? value : ''}`)
    }
    return at === 0 || seen.size > before
  }
  return samples.filter(isNew).slice(0, MAX_SAMPLES)
}

/**
 * Chooses the fields that get the id: all identifiers, or else the first field. A key or header with the same value as
 * a chosen field gets the id too.
 * @param ofEntity fields that are known to be identifiers
 */
export function idFields(samples: readonly SampleParts[], ofEntity: readonly Path[] = []): ReadonlySet<Path> {
  const fields = samples.flatMap(fieldsIn)
  const ofValue = fields.filter(({ path }) => path.startsWith('value'))
  const names = (field: SampleField): boolean => ofEntity.includes(field.path) || isIdentifier(field)
  // The items of a list must stay different from each other.
  const identities = pathsOf(ofValue.filter(field => names(field) && !field.isInList))
  const others = pathsOf([...ofValue.filter(({ path }) => !isAmount(path)), ...ofValue])
  const chosen = identities.length > 0 ? identities : others.slice(0, 1)
  const isCopy = (field: SampleField, paths: readonly Path[]): boolean =>
    ofValue.some(({ path, value }) => String(value) === String(field.value) && paths.includes(path))
  // A service may dispatch on a key or header that is a plain word, such as `order`.
  const isSeparateId = (field: SampleField): boolean =>
    ofEntity.includes(field.path) || (names(field) && /\d/.test(String(field.value)))
  const envelope = fields.filter(field => !ofValue.includes(field))
  const ofEnvelope = envelope.filter(field => isCopy(field, chosen) || (!isCopy(field, others) && isSeparateId(field)))
  return new Set([...chosen, ...pathsOf(ofEnvelope), ...pathsOf(fields.filter(({ value }) => looksLikeId(value)))])
}

/** Describes the records that are made from a sample, with the id in the fields `ids` and constants elsewhere. */
export function shapeOfSample(sample: SampleParts, ids: ReadonlySet<Path>): Shape {
  const uuids: string[] = []
  const parts = mapFields(sample, (field, names) => (ids.has(pathOf(...names)) ? withId(field, MARKER, uuids) : field))
  const shape = new Map<Path, Field>()
  const withIds = new Set([...ids].flatMap(id => namesOf(id).map((_, at, names) => pathOf(...names.slice(0, at + 1)))))
  const add = (path: Path, data: unknown): void => {
    if (data === undefined) return
    if (data instanceof WrittenNumber) return add(path, Number(data))
    const nested = ids.has(path) ? undefined : objectIn(data)
    if (nested !== undefined || (typeof data === 'object' && data !== null)) {
      shape.set(path, nested ? { is: 'json' } : Array.isArray(data) ? { is: 'list' } : OBJECT)
      for (const [name, inner] of Object.entries(nested ?? (data as object))) add(pathOf(path, name), inner)
    } else if (!withIds.has(path) || data === null || typeof data === 'boolean')
      shape.set(path, constant(typeof data === 'bigint' ? Number(data) : (data as Constant)))
    else shape.set(path, typeof data === 'string' ? text(data.replaceAll(String(MARKER), ID)) : { is: 'id' })
  }
  for (const [root, data] of Object.entries(parts)) add(root, data)
  return shape
}

/** Parses a JSON object inside a string, because its fields may refer to database rows too. */
function objectIn(data: unknown): object | undefined {
  try {
    return typeof data === 'string' && data.trimStart().startsWith('{') ? (JSON.parse(data) as object) : undefined
  } catch {
    return undefined
  }
}
