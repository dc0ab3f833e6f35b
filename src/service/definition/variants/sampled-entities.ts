/**
 * Learns from the user's sample records how the steps of one entity, such as the events of an order, follow each other,
 * and which of their fields grow, such as a version. Input variants continue these sequences.
 */
import { exactNumber } from '../../../base/files/exact-json.ts'
import { groupBy } from '../../../base/group-by.ts'
import { fieldsOfSample, type FieldValue } from '../feeds/samples/sample-fields.ts'
import { inFormatOf } from './field-values.ts'
import { type Fields, isOfKey, type Template } from './template.ts'
import { refersTo, type TableRow } from './seed-rows.ts'
import { FIRST_ID } from '../../side-effects.ts'

const INTEGER = /^\d+$/
export const TIME = /^(\d{4}-\d\d-\d\d)(?:([T ])(\d\d:\d\d:\d\d))?/
const DECIMAL = /^\d+\.\d+$/
const SECOND_MS = 1_000
const DAY_MS = 86_400_000

/**
 * Finds the largest group of samples that have the same value in this field.
 * @returns the id of one record for each sample, in the order of the file; none if no two samples share the field
 */
export function sampledSteps(template: Template, path: string): readonly number[] {
  const kinds = template.loaded === undefined ? [] : template.kinds.filter(id => template.identitiesOf(id).has(path))
  const inFile = kinds.toSorted((a, b) => template.sampleOf(a)!.number - template.sampleOf(b)!.number)
  const valueOf = (id: number): string => String(fieldsOfSample(template.sampleOf(id)!).get(path))
  const singles = inFile.filter(id => template.loaded!.singles.includes(template.sampleOf(id)!))
  const declared = (template.loaded?.beginnings ?? []).map(numbers => {
    const steps = numbers.map(number => template.loaded!.modelOf(number, FIRST_ID))
    const end = steps.findIndex(id => !template.identitiesOf(id).has(path) || valueOf(id) !== valueOf(steps[0]!))
    return end < 0 ? steps : steps.slice(0, end)
  })
  const [largest = []] = [...declared, ...groupBy(singles, valueOf).values()].sort((a, b) => b.length - a.length)
  return largest.length > 1 ? largest : []
}

/** Returns the values of each field that grows from step to step, such as a version or a time. */
export function growingFields(
  template: Template,
  steps: readonly number[],
): ReadonlyMap<string, readonly FieldValue[]> {
  const all = steps.map(id => fieldsOfSample(template.sampleOf(id)!))
  const paths = [...(all[0]?.keys() ?? [])].filter(
    path => !template.identitiesOf(steps[0]!).has(path) && !template.loaded!.shared.has(path),
  )
  const grows = (path: string): boolean =>
    all.slice(1).every((fields, at) => positionOf(fields.get(path)) > positionOf(all[at]!.get(path)))
  return new Map(paths.filter(grows).map(path => [path, all.map(fields => fields.get(path)!)]))
}

/** The first steps have the values of the samples. Each later step adds one, or one second to a time. */
export const grownFields = (growing: ReadonlyMap<string, readonly FieldValue[]>, step: number): Fields =>
  new Map([...growing].map(([path, all]) => [path, all[step] ?? increased(all.at(-1)!, step - all.length + 1)]))

/**
 * Returns the fields of an update for which no samples exist. Any number or time may be the version, so all of them
 * grow, except for those that differ from record to record anyway, and those that select a row.
 * @param first the record that is the model of the entity's first step
 * @param seeded the rows of the service's `seed`
 */
export function updatedFields(
  template: Template,
  { first, model, step }: Readonly<Record<'first' | 'model' | 'step', number>>,
  seeded: readonly TableRow[],
): Fields {
  const initial = template.fieldsOf(first)
  const identities = template.identitiesOf(model)
  const isKept = (path: string): boolean =>
    isOfKey(path) || identities.has(path) || template.amounts.includes(path) || !!template.loaded?.shared.has(path)
  const updated = new Map<string, FieldValue>()
  for (const [path, own] of template.fieldsOf(model)) {
    const field = initial.get(path) ?? own
    if (isKept(path) || seeded.some(row => refersTo(path, field, row))) continue
    if (!Number.isNaN(positionOf(field))) updated.set(path, increased(field, step))
    else if (DECIMAL.test(String(field))) updated.set(path, inFormatOf(field, Number(field) + step))
  }
  return updated
}

/** A field that is neither an integer nor a time gives NaN, so no comparison with it holds. */
function positionOf(field: FieldValue | undefined): number | bigint {
  const text = String(field)
  if (INTEGER.test(text)) return BigInt(text)
  // A time without a zone would otherwise depend on the zone of the machine.
  return TIME.test(text)
    ? Date.parse(/:\d\d(?:\.\d+)?$/.test(text) && !/[+-]\d\d:\d\d$/.test(text) ? `${text}Z` : text)
    : NaN
}

function increased(field: FieldValue, by: number): FieldValue {
  const text = String(field)
  const [start, day, separator, clock] = TIME.exec(text) ?? []
  if (start === undefined) {
    const sum = String(BigInt(text) + BigInt(by)).padStart(text.length, '0')
    return typeof field === 'string' ? sum : exactNumber(sum)
  }
  const later = new Date(Date.parse(`${day}T${clock ?? '00:00:00'}Z`) + by * (clock ? SECOND_MS : DAY_MS))
  return (
    later
      .toISOString()
      .replace('T', separator ?? 'T')
      .slice(0, start.length) + text.slice(start.length)
  )
}
