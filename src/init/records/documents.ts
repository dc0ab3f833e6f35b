/**
 * Works out, for `trial init`, which MongoDB documents must be seeded before a service can handle a record, and what
 * their fields must hold. The evidence is the service's commands and the errors of mongoose.
 */
import type { EndedStatement } from '../../service/hosting/probe.ts'
import type { Foreign } from './complaints.ts'
import { type Demand, isKnownType } from './demands.ts'
import type { Hints } from './hints.ts'
import { LARGE_SUPPLY } from './quantities.ts'
import { type Change, constant, type Field, fieldsOf, ID, leafValue, pathOf, type Shape, text } from './shape.ts'

/** Matches a command that looks for documents, and captures its collection and the text from its filter onwards. */
const LOOKUP_COMMAND = /^(?:find|findAndModify|update|delete|count|aggregate) (\S+) (?:\[\{\$match: )?\{(.*)/s
const VALUE = String.raw`"(?:[^"\\]|\\.)*"|ObjectId\('\w+'\)|-?[\d.]+|true|false`
const CONDITION = new RegExp(String.raw`^([\w.]+): (?:\{\$(eq|in|gte?): \[?)?(${VALUE})`)
/** mongoose can cast this value to a number, a string or an ObjectId. */
const ANY_ID = '000000000000000000000001'

/** Splits a filter, given without its opening brace, into its top-level conditions. */
function partsOf(filter: string): readonly string[] {
  const parts = ['']
  let depth = 0
  for (const [token] of filter.matchAll(/"(?:[^"\\]|\\.)*"|[^]/g)) {
    depth += /^[{[]$/.test(token) ? 1 : /^[}\]]$/.test(token) ? -1 : 0
    if (depth < 0) break
    if (token === ',' && depth === 0) parts.push('')
    else parts[parts.length - 1] += token
  }
  return parts.map(part => part.trim())
}

/**
 * If a command found nothing for this record, returns the fields of a document that would have matched its filter.
 * @param isReference tells whether the record refers to something by this value, although the value lacks the id
 */
export function missedDocument(
  { sql, rows, error }: EndedStatement,
  id: number,
  isReference: (value: string) => boolean = () => false,
): readonly Change[] {
  const [, collection, filter = ''] = rows > 0 || error !== undefined ? [] : (LOOKUP_COMMAND.exec(sql) ?? [])
  const fieldOf = (value: string | number | boolean): Field =>
    value === id
      ? { is: 'id' }
      : String(value).includes(String(id))
        ? text(String(value).replaceAll(String(id), ID))
        : constant(value)
  const fields = partsOf(filter).flatMap((part): readonly (readonly [string[], Field])[] => {
    const [, name, operator = '', literal = ''] = CONDITION.exec(part) ?? []
    if (name === undefined) return []
    const names = name.split('.')
    if (operator.startsWith('gt')) return /^-?\d/.test(literal) ? [[names, constant(LARGE_SUPPLY)]] : []
    const objectId = /^ObjectId\('(\w+)/.exec(literal)?.[1]
    return [objectId ? [[...names, '$oid'], fieldOf(objectId)] : [names, fieldOf(JSON.parse(literal) as string)]]
  })
  const key =
    fields.find(([, { is }]) => is !== 'constant') ??
    fields.find(([, field]) => isReference(String(leafValue(field, id))))
  if (key === undefined) return []
  const value = String(leafValue(key[1], id)).replaceAll(String(id), ID)
  const path = pathOf('rows', `${collection}\n${key[0][0]} ${value}`)
  return fields.map(([names, field]) => [pathOf(path, ...names), field])
}

export interface MongooseComplaint extends Omit<Demand, 'path'> {
  /** The path of the field in the document. */
  readonly names: readonly string[]
  /** The rejected value, or undefined if the field is missing. */
  readonly value: unknown
}

/** Lists the rejected fields of a mongoose ValidationError or CastError. */
export function ofMongoose(error: Foreign): readonly MongooseComplaint[] {
  const isList = error?.name === 'ValidationError' && typeof error.errors === 'object' && !Array.isArray(error.errors)
  const all: [string, Foreign][] = isList ? Object.entries(error.errors ?? {}) : [[error?.path, error]]
  return all.flatMap(([path, one]) => {
    if (one?.name !== 'CastError' && one?.name !== 'ValidatorError') return []
    const { kind, value, properties = {} } = one
    const type = /^\[|array/i.test(kind) ? 'array' : /embedded/i.test(kind) ? 'object' : String(kind)
    return {
      names: String(path)
        .replace(/\.\d+(?=\.|$)/g, '.0')
        .split('.'),
      value: kind === 'required' ? undefined : value,
      type: one.name === 'CastError' && isKnownType(type) ? type : undefined,
      options: properties.enumValues,
      min: [properties.min, properties.minlength].find(limit => typeof limit === 'number'),
      max: [properties.max, properties.maxlength].find(limit => typeof limit === 'number'),
      pattern: properties.regexp,
    }
  })
}

/** Adds required fields to seeded documents, because mongoose validates the whole document when it saves one. */
export function completedDocuments(shape: Shape, errors: readonly unknown[], hints: Hints): readonly Change[] {
  // The name of a collection is that of its model in the plural.
  const isOf = (collection: string, error: unknown): boolean =>
    collection
      .toLowerCase()
      .replace(/[_-]/g, '')
      .includes(/(\w+)\w validation failed/.exec(String((error as Foreign)?.message))?.[1]?.toLowerCase() ?? '')
  const complaintsOf = (collection: string) =>
    errors
      .flatMap(error => (isOf(collection, error) ? ofMongoose(error) : []))
      .filter(({ names }) => !names.includes('0'))
  return fieldsOf(shape, 'rows').flatMap(([row, path]) =>
    complaintsOf(row.split('\n')[0]!).flatMap(({ names, value, options }): readonly Change[] => {
      const at = pathOf(path, ...names)
      const name = names.at(-1)!
      if (options !== undefined) return shape.has(at) ? [[at, constant(String(options[0]))]] : []
      if (shape.has(at) || (value !== undefined && !Number.isNaN(value))) return []
      const isSupply = hints(name).quantity?.([]) === 'supply'
      return [
        [at, constant(isSupply ? LARGE_SUPPLY : /(?:_id|Id|ID|By|^user|^owner|^author)$/.test(name) ? ANY_ID : 1)],
      ]
    }),
  )
}
