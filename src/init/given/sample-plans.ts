/** Proposes which fields of the user's samples get the id. Tries decide among the proposals. */
import { WrittenNumber } from '../../base/exact-json.ts'
import { checkLimit } from '../../base/input-limits.ts'
import type { Sample } from '../../service/feeds/samples/read-samples.ts'
import {
  fieldsOfSample,
  type FieldValue,
  mapFields,
  type SampleParts,
  withId,
} from '../../service/feeds/samples/sample-fields.ts'
import { looksLikeId } from '../../service/feeds/samples/sampled-input.ts'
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

/** A try must show each of them. */
const MAX_SAMPLES = 12
const MAX_CHOICES = 13
/** So many further fields are each tried together with the identities. */
const MAX_FURTHER = 4
/** A field with more values names no kind of event. */
const MAX_KINDS = 8
/** An id that no sample is likely to hold. */
const MARKER = 1_987_654
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i

interface SampleField {
  readonly path: Path
  readonly value: FieldValue
  readonly isInList: boolean
}

function fieldsIn(sample: SampleParts): readonly SampleField[] {
  const fields: SampleField[] = []
  // A list around the whole value that has one item is only an envelope.
  const start = Array.isArray(sample.value) && sample.value.length === 1 ? 2 : 0
  mapFields(sample, (value, names) =>
    fields.push({ path: pathOf(...names), value, isInList: names.slice(start).some(name => /^\d+$/.test(name)) }),
  )
  return fields
}

/**
 * @param file relative to the project
 * @param count of all samples that the definition would take from the file
 * @returns the likeliest first
 */
export function samplePlans(all: readonly Sample[], file: string, count = all.length): readonly RecordPlan[] {
  const samples = representatives(all)
  const fields = samples.flatMap(fieldsIn)
  checkLimit('sample-fields', fields.length, file)
  const choices = idChoices(samples)
  const plans = choices.map((ids): RecordPlan => {
    const kinds = samples.map(sample => ({ shape: shapeOfSample(sample, ids), rows: [], sample: sample.number }))
    const amounts = fields.filter(({ path, value }) => !ids.has(path) && isAmount(path) && Number(value) >= 2)
    return {
      from: file,
      kinds,
      amounts: [...new Set(amounts.map(({ path }) => path))],
      samples: { file, count, ids: [...ids] },
    }
  })
  // The first try varies the amounts, which saves a start of the service. They may have to fit each other, though.
  const plain = plans.map(plan => ({ ...plan, amounts: [] }))
  const inValue = (ids: ReadonlySet<Path>): string => [...ids].filter(path => path.startsWith('value')).join()
  const likeliest = plans.filter((_, at) => inValue(choices[at]!) === inValue(choices[0]!))
  return plans[0]!.amounts!.length > 0 ? [...likeliest, ...plain] : plain
}

/** Of many samples, those that have a field or a kind of event which no earlier one has. */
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
 * All fields that name something; then these with each further field and with all further strings, as those may have
 * to be unique; then each of them alone, as the others may refer to rows; then other fields alone. Each choice is also
 * made with the key, and then the headers too, unchanged: a service may dispatch on them.
 */
export function idChoices(samples: readonly SampleParts[]): readonly ReadonlySet<Path>[] {
  const fields = samples.flatMap(fieldsIn)
  const pathsOf = (some: readonly SampleField[]): readonly Path[] => [...new Set(some.map(({ path }) => path))]
  const ofValue = fields.filter(({ path }) => path.startsWith('value'))
  const names = ({ path, value }: SampleField): boolean => isIdentity(path) || UUID.test(String(value))
  // The items of a list must stay different from each other.
  const identities = pathsOf(ofValue.filter(field => names(field) && !field.isInList))
  const isOther = ({ path }: SampleField): boolean => !identities.includes(path) && !isAmount(path)
  const others = pathsOf(ofValue.filter(isOther))
  // A key or header that repeats a field of the value follows that field.
  const isCopy = (field: SampleField, paths: readonly Path[]): boolean =>
    ofValue.some(({ path, value }) => String(value) === String(field.value) && paths.includes(path))
  const envelope = fields.filter(({ path }) => !path.startsWith('value'))
  const ownIds = envelope.filter(field => !isCopy(field, pathsOf(ofValue)) && names(field))
  const likeIds = pathsOf(fields.filter(({ value }) => looksLikeId(value)))
  const completed = (paths: readonly Path[], own = ownIds): ReadonlySet<Path> =>
    new Set([...paths, ...pathsOf(envelope.filter(field => isCopy(field, paths))), ...pathsOf(own), ...likeIds])
  const further = ofValue.filter(field => isOther(field) && !field.isInList)
  const strings = pathsOf(further.filter(({ value }) => typeof value === 'string'))
  const additions = [
    ...pathsOf(further)
      .slice(0, MAX_FURTHER)
      .map(path => [path]),
    strings,
  ]
  // A further field alone would leave the identities constant, so that all records overwrite one row.
  const extended = identities.length === 0 ? [] : additions.map(paths => [...identities, ...paths])
  const single = [...identities, ...others, ...pathsOf(ofValue)].map(path => [path])
  const choices = [identities, ...extended, ...single].filter(paths => paths.length > 0)
  const distinct = new Map<string, readonly Path[]>()
  for (const paths of choices) if (distinct.size < MAX_CHOICES) distinct.set(keyOf(completed(paths)), paths)
  const ofHeaders = ownIds.filter(({ path }) => path.startsWith('headers'))
  const all = [...distinct.values()].flatMap(paths => [ownIds, ofHeaders, []].map(own => completed(paths, own)))
  return all.length === 0 ? [completed([])] : [...new Map(all.map(ids => [keyOf(ids), ids])).values()]
}

const keyOf = (ids: ReadonlySet<Path>): string => [...ids].sort().join('\n')

/** What the records from a sample look like. */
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

/** The fields of JSON inside a string may refer to rows, too. */
function objectIn(data: unknown): object | undefined {
  try {
    return typeof data === 'string' && data.trimStart().startsWith('{') ? (JSON.parse(data) as object) : undefined
  } catch {
    return undefined
  }
}
