/**
 * Rewrites MongoDB commands to be deterministic. It fills in the times and ids that the server would generate, sorts
 * results whose order is undefined, and refuses operators that cannot be made repeatable.
 */
import { bson, type Document, isDocument, mapFields } from './documents.ts'
import { nameOf } from './messages.ts'

export interface Pins {
  readonly now: Date
  newId(): unknown
  newTimestamp(): unknown
  refuse(what: string, hint: string): never
}

const BY_CHANCE = 'generate the number or the sample in the service: Math.random repeats in a trial'
const OF_SERVER = 'it shows the state of the real server; leave it out when the service runs in a trial'
const REFUSED = new Map([
  ...['$rand', '$sample', '$sampleRate', '$createUUID', '$createObjectId'].map(name => [name, BY_CHANCE] as const),
  ...'$collStats $indexStats $currentOp $currentDate $listSessions $listLocalSessions $planCacheStats $$CLUSTER_TIME'
    .split(' ')
    .map(name => [name, OF_SERVER] as const),
])
const SCRIPTS: ReadonlySet<string> = new Set(['$where', '$function', '$accumulator'])
const UNREPEATABLE_SCRIPT = /Math\.random|Date\.now|\b(?:ISODate|Date|ObjectId|UUID)\(\)/
/** These operators return their elements in an undefined order. */
const SETS: ReadonlySet<string> = new Set(['$setUnion', '$setIntersection', '$setDifference'])
const DROPS_ID = /"_id":(?:0|false)\b|"\$(?:unset|replaceRoot|replaceWith|count|facet|documents)"/

/** Rewrites the command in place. */
export function makeRepeatable(command: Document, pins: Pins): void {
  if (command['timeseries'] !== undefined)
    pins.refuse('a time series collection', 'use an ordinary collection when the service runs in a trial')
  for (const field of ['filter', 'query', 'projection', 'fields', 'let'])
    if (command[field] !== undefined) command[field] = expression(command[field], pins)
  if (Array.isArray(command['pipeline'])) command['pipeline'] = pipeline(command['pipeline'], pins)
  if (command['filter']?.$text !== undefined) command['sort'] = { ...command['sort'], _id: command['sort']?._id ?? 1 }
  if (Array.isArray(command['documents']))
    command['documents'] = command['documents'].map(one => ('_id' in one ? one : { _id: pins.newId(), ...one }))
  for (const statement of command['updates'] ?? command['deletes'] ?? []) {
    statement.q = expression(statement.q, pins)
    if (statement.u !== undefined) statement.u = update(statement.u, statement.q, statement.upsert === true, pins)
  }
  if (nameOf(command) !== 'update' && command['update'] !== undefined)
    command['update'] = update(command['update'], command['query'] ?? {}, command['upsert'] === true, pins)
}

function expression(value: unknown, pins: Pins): unknown {
  if (value === '$$NOW') return pins.now
  if (value === '$$CLUSTER_TIME') pins.refuse(value, OF_SERVER)
  if (Array.isArray(value)) return value.map(one => expression(one, pins))
  if (!isDocument(value) || '$literal' in value) return value
  const mapped = mapFields(value, (inner, name) => {
    if (REFUSED.has(name)) pins.refuse(name, REFUSED.get(name)!)
    if (SCRIPTS.has(name) && UNREPEATABLE_SCRIPT.test(bson().EJSON.stringify(inner)))
      pins.refuse(`the clock or randomness in ${name}`, 'compute the value in the service, and pass it')
    return expression(inner, pins)
  })
  return SETS.has(nameOf(mapped)) ? sorted(mapped) : mapped
}

const sorted = (input: unknown): Document => ({ $sortArray: { input, sortBy: 1 } })

function pipeline(stages: readonly Document[], pins: Pins): Document[] {
  const last = nameOf(stages.at(-1) ?? {})
  if ((last === '$merge' || last === '$out') && DROPS_ID.test(bson().EJSON.stringify(stages)))
    pins.refuse(`${last} of documents that may have no _id`, 'keep or set _id in the pipeline')
  return ordered(expression(stages, pins) as Document[])
}

function ordered(stages: readonly Document[]): Document[] {
  return stages.flatMap((stage): Document[] => {
    const name = isDocument(stage) ? nameOf(stage) : ''
    const spec: unknown = stage?.[name]
    if (name === '$sortByCount')
      return [{ $group: { _id: spec, count: { $sum: 1 } } }, { $sort: { count: -1, _id: 1 } }]
    if (!isDocument(spec)) return [stage]
    if (name === '$facet') return [{ $facet: mapFields(spec, one => (Array.isArray(one) ? ordered(one) : one)) }]
    if (Array.isArray(spec['pipeline'])) return [{ [name]: { ...spec, pipeline: ordered(spec['pipeline']) } }]
    if (name === '$graphLookup') return [stage, { $set: { [spec['as']]: sorted(`$${spec['as']}`) } }]
    const outputs: Document = name === '$group' ? spec : /^\$(?:bucket|setWindow)/.test(name) ? spec['output'] : {}
    const sets = Object.keys(outputs ?? {}).filter(field => outputs[field]?.$addToSet !== undefined)
    return [
      stage,
      ...sets.map(field => ({ $set: { [field]: sorted(`$${field}`) } })),
      ...(name === '$group' || spec['$text'] !== undefined ? [{ $sort: { _id: 1 } }] : []),
    ]
  })
}

/** Whether the filter determines the `_id` of the document that an upsert would insert. */
export function fixesId(filter: Document): boolean {
  const { _id: id, $and: parts = [] } = filter
  const isOperator = isDocument(id) && nameOf(id).startsWith('$')
  if (id !== undefined && (!isOperator || '$eq' in id || id['$in']?.length === 1)) return true
  return Object.keys(filter).some(name => name.startsWith('_id.')) || (Array.isArray(parts) && parts.some(fixesId))
}

function update(change: Document | Document[], filter: Document, isUpsert: boolean, pins: Pins): unknown {
  const needsId = isUpsert && !fixesId(filter)
  const idField = () => ({ _id: { $ifNull: ['$_id', pins.newId()] } })
  if (Array.isArray(change))
    return [...(expression(change, pins) as Document[]), ...(needsId ? [{ $set: idField() }] : [])]
  // A replacement gets its id when it runs (replacing-upserts.ts).
  if (!nameOf(change).startsWith('$')) return change
  const { $currentDate: dates, ...rest } = change
  for (const [field, type] of Object.entries<Document>(dates ?? {})) {
    const now = type?.['$type'] === 'timestamp' ? pins.newTimestamp() : pins.now
    rest['$set'] = { ...rest['$set'], [field]: now }
  }
  if (needsId && !Object.values(rest).some(fields => isDocument(fields) && '_id' in fields))
    rest['$setOnInsert'] = { ...rest['$setOnInsert'], _id: pins.newId() }
  return Object.keys(rest).length === 0 ? change : rest
}
