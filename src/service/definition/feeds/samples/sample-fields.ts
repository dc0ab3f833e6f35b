/** Changes the fields of a sample for one record, and keeps the format of each. */
import { exactJson, exactNumber, WrittenNumber } from '../../../../base/files/exact-json.ts'
import { uuidOf } from '../uuid-of.ts'
import { decoded, type Sample } from '../../../../formats/samples/read-samples.ts'

/** What a shared field has in place of the id. They are as long as ids, so that it keeps its format, but are none. */
export const SHARED_NUMBERS = [9_000_000, 9_000_001, 9_000_002] as const
export const AMOUNT_VALUES = 7
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i
/** An ObjectId, a ULID, a hash and the like, whose length a service may check. */
const FIXED_TOKEN = /(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{12,}/i

export type FieldValue = string | number | bigint | WrittenNumber

export type SampleParts = Pick<Sample, 'key' | 'headers' | 'value'>

/**
 * Calls `change` for each text and number, with the names that lead to it from `key`, `headers` or `value`. A string
 * that holds JSON has the fields of that JSON, and stays a string.
 */
export function mapFields(
  { key, headers, value }: SampleParts,
  change: (field: FieldValue, names: readonly string[]) => unknown,
): SampleParts {
  const visit = (data: unknown, names: readonly string[]): unknown => {
    const nested = decoded(data)
    if (typeof data === 'string' && nested !== data) {
      const changed = exactJson(visit(nested, names))
      // A signature may cover the exact text.
      return changed === exactJson(nested) ? data : changed
    }
    if (typeof data === 'string' || typeof data === 'number' || typeof data === 'bigint') return change(data, names)
    if (data instanceof WrittenNumber) return change(data, names)
    if (Array.isArray(data)) return data.map((item, at) => visit(item, [...names, String(at)]))
    if (typeof data !== 'object' || data === null) return data
    return Object.fromEntries(Object.entries(data).map(([name, inner]) => [name, visit(inner, [...names, name])]))
  }
  return visit({ value, key, headers }, []) as SampleParts
}

/** By name, such as `value.lines.0.sku`. */
export function fieldsOfSample(sample: SampleParts): ReadonlyMap<string, FieldValue> {
  const fields = new Map<string, FieldValue>()
  mapFields(sample, (field, names) => (fields.set(names.join('.'), field), field))
  return fields
}

/**
 * A value in the format of `field` that carries the id, with no digit beside it.
 * @param uuids those of the sample so far: equal ones stay equal, and different ones stay different
 */
export function withId(field: FieldValue, id: number, uuids: string[]): string | number {
  if (typeof field !== 'string') return id
  const [uuid] = UUID.exec(field) ?? []
  if (uuid !== undefined) {
    if (!uuids.includes(uuid.toLowerCase())) uuids.push(uuid.toLowerCase())
    const own = uuidOf(id, uuids.indexOf(uuid.toLowerCase()))
    return field.replace(uuid, /[A-F]/.test(uuid) ? own.toUpperCase() : own)
  }
  const at = field.indexOf('@')
  if (at > 0) return `${field.slice(0, at).replace(/\d+$/, '')}${id}${field.slice(at)}`
  const [token] = FIXED_TOKEN.exec(field) ?? []
  if (token !== undefined) {
    const end = (/[a-z]/.test(token) ? 'a' : 'A') + id
    return field.replace(token, token.slice(0, -end.length) + end)
  }
  return /\d/.test(field) ? field.replace(/\d+(?=\D*$)/, String(id)) : `${field}${field === '' ? '' : '-'}${id}`
}

/** How many values an amount takes. They lie between 1 and the given one, which the service is known to accept. */
export const amountValues = (amount: number): number => Math.max(1, Math.min(AMOUNT_VALUES, Math.floor(amount)))

/** With the decimal places of `field`, also if it is a text such as `19.90`. */
export function variedAmount(field: FieldValue, id: number): FieldValue {
  const [, whole, fraction = ''] = /^(\d{1,15})(\.\d+)?$/.exec(String(field)) ?? []
  if (whole === undefined) return field
  const varied = `${Number(whole) - (id % amountValues(Number(whole)))}${fraction}`
  return typeof field === 'string' ? varied : exactNumber(varied)
}
