/** Chooses the fields of the user's samples that get the id. */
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
 * @returns the samples with varied amounts, if they have any, and then with their own
 */
export function samplePlans(all: readonly Sample[], file: string, count = all.length): readonly RecordPlan[] {
  const samples = representatives(all)
  const fields = samples.flatMap(fieldsIn)
  checkLimit('sample-fields', fields.length, file)
  const ids = idFields(samples)
  const kinds = samples.map(sample => ({ shape: shapeOfSample(sample, ids), rows: [], sample: sample.number }))
  const amounts = fields.filter(({ path, value }) => !ids.has(path) && isAmount(path) && Number(value) >= 2)
  const plain = { from: file, kinds, amounts: [], samples: { file, count, ids: [...ids] } }
  // The first try varies the amounts, which saves a start of the service. They may have to fit each other, though.
  return amounts.length === 0 ? [plain] : [{ ...plain, amounts: pathsOf(amounts) }, plain]
}

const pathsOf = (fields: readonly SampleField[]): readonly Path[] => [...new Set(fields.map(({ path }) => path))]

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

/** All fields that name something, or else the first field. A key or header that repeats one of them follows it. */
export function idFields(samples: readonly SampleParts[]): ReadonlySet<Path> {
  const fields = samples.flatMap(fieldsIn)
  const ofValue = fields.filter(({ path }) => path.startsWith('value'))
  const names = ({ path, value }: SampleField): boolean => isIdentity(path) || UUID.test(String(value))
  // The items of a list must stay different from each other.
  const identities = pathsOf(ofValue.filter(field => names(field) && !field.isInList))
  const others = pathsOf([...ofValue.filter(({ path }) => !isAmount(path)), ...ofValue])
  const chosen = identities.length > 0 ? identities : others.slice(0, 1)
  const isCopy = (field: SampleField, paths: readonly Path[]): boolean =>
    ofValue.some(({ path, value }) => String(value) === String(field.value) && paths.includes(path))
  // A service may dispatch on a key or header that is a plain word, such as `order`.
  const isOwnId = (field: SampleField): boolean => names(field) && /\d/.test(String(field.value))
  const envelope = fields.filter(field => !ofValue.includes(field))
  const ofEnvelope = envelope.filter(field => isCopy(field, chosen) || (!isCopy(field, others) && isOwnId(field)))
  return new Set([...chosen, ...pathsOf(ofEnvelope), ...pathsOf(fields.filter(({ value }) => looksLikeId(value)))])
}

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
