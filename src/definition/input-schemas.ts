/** The parts of a service's definition that describe its input: topics, requests, entities and the API. */
import { METHODS } from 'node:http'
import * as z from 'zod/mini'
import { WEAK_ANOMALIES } from '../../checkers/consistency/weak-consistency.ts'
import { MODELS } from '../../checkers/linearizability/models.ts'
import { wholeWithin } from '../base/schema.ts'
import {
  byName,
  callback,
  checkedByUse,
  fields,
  generated,
  texts,
  TOPIC_NAME,
  TOPIC_SETTINGS,
} from './common-fields.ts'

export const SAMPLES_EXAMPLE = "samples: { file: './orders.jsonl', ids: ['value.orderId'] }"
export const SCHEMA_HINT =
  "give a file, './trip.avsc', or options: { file: './trips.proto', message: 'Trip', registry: false }"
export const SELECTOR_EXAMPLE = "({ value }) => value.type === 'ping'"

const schemaOptions = fields(
  {},
  {
    file: z.string(SCHEMA_HINT),
    avro: checkedByUse,
    protobuf: checkedByUse,
    json: checkedByUse,
    message: z.string(),
    references: texts("a list of files, such as ['./money.proto']"),
    subject: z.string(),
    registry: z.boolean(),
  },
)
export const topicSchema = z.union([z.string(), schemaOptions], SCHEMA_HINT)

const samplePaths = texts(`a list of fields, as in ${SAMPLES_EXAMPLE}`)
const samples = fields(
  { file: z.string(`a path, as in ${SAMPLES_EXAMPLE}`), ids: samplePaths },
  { amounts: samplePaths, shared: samplePaths, only: checkedByUse },
  `an object, as in ${SAMPLES_EXAMPLE}`,
)

const TIMES = "give counts by sink: { 'table entries': 2 }"
const OF_INPUTS = {
  samples,
  headers: checkedByUse,
  seed: checkedByUse,
  vary: z.boolean(),
  checked: z.boolean(),
  times: byName(z.int(TIMES).check(z.gte(1)), TIMES),
}

const OF_TOPICS = { ...TOPIC_SETTINGS, schema: topicSchema, keySchema: topicSchema }
export const writtenTopic = fields(TOPIC_NAME, OF_TOPICS, "an object, such as { name: 'bills' }")

const selector = (field: string, kind: string) =>
  z.custom(
    value => typeof value === 'function' || Array.isArray(value),
    `name the ${kind} records by their samples, as in ${field}: [2, 5], or as in ${field}: ${SELECTOR_EXAMPLE}`,
  )

export const fedTopic = fields(
  TOPIC_NAME,
  {
    ...OF_TOPICS,
    ...OF_INPUTS,
    value: checkedByUse,
    key: checkedByUse,
    filtered: selector('filtered', 'ignored'),
    deadLettered: selector('deadLettered', 'rejected'),
  },
  "an object, such as { name: 'orders', partitions: 3 }",
)

const method = z
  .string("a method of HTTP, such as 'POST'")
  .check(z.refine(name => METHODS.includes(name.toUpperCase())))
const TARGET = { service: z.string('the name of one of its programs'), port: wholeWithin(1, 65_535) }
const MESSAGE = { path: checkedByUse, headers: checkedByUse, body: checkedByUse }

export const request = fields({}, { method, ...MESSAGE, ...TARGET, ...OF_INPUTS })

const OF_STEPS = { name: checkedByUse, headers: checkedByUse, checked: z.boolean() }
export const recordStep = fields({}, { topic: checkedByUse, value: checkedByUse, ...OF_STEPS })
export const requestStep = fields({}, { method, ...MESSAGE, ...TARGET, ...OF_STEPS })
export const sampleStep = fields({}, { topic: checkedByUse, sample: checkedByUse })

export const entity = fields(
  { name: z.string('a name of letters, digits and dashes') },
  { key: callback('a function such as n => `order-${n}`'), steps: checkedByUse, headers: checkedByUse },
)

export const apiRequest = fields({}, { method: checkedByUse, ...MESSAGE })

const apiOperation = fields(
  { request: callback('give a function') },
  {
    argument: generated('give a function or an arbitrary'),
    result: callback('give a function'),
    outcome: callback('give a function'),
    ...TARGET,
  },
)

function isModel(given: unknown): boolean {
  const model = Object(typeof given === 'string' ? MODELS[given] : given)
  return Array.isArray(model.functions) && typeof model.step === 'function' && 'init' in model
}

const PROMISES = ['linearizable', ...Object.keys(WEAK_ANOMALIES)]
const CONSISTENCY = `say what the API promises, one or a list of: ${PROMISES.join(', ')}`
const promise = z.enum(PROMISES)

export const api = fields(
  {
    model: z.custom(
      isModel,
      `one of ${Object.keys(MODELS).join(', ')}, or a Model with name, functions, init and step`,
    ),
    consistency: z.union([promise, z.array(promise, CONSISTENCY).check(z.minLength(1))], CONSISTENCY),
    operations: byName(apiOperation, 'give the operations of the model, as in { read: { request: ... } }'),
  },
  {
    keys: texts("a list of different texts, such as ['alice', 'bob']").check(
      z.refine(keys => keys.length > 0 && new Set(keys).size === keys.length),
    ),
    sticky: z.boolean(),
    keepsItems: z.boolean(),
    ...TARGET,
    callers: wholeWithin(1, 20),
    timeoutMs: wholeWithin(1, 60_000),
    convergesWithinMs: wholeWithin(1, 400_000),
  },
)
