/** The argument of `defineWorkload`. Its types document the fields, and a test keeps both in step. */
import * as z from 'zod/mini'
import { wholeWithin } from '../base/schema.ts'
import {
  byName,
  callback,
  checkedByUse,
  COMMON_FIELDS,
  fields,
  generated,
  OPERATION_FIELDS,
  TOPIC_NAME,
  TOPIC_SETTINGS,
} from './common-fields.ts'

/** More machines than any trial needs; they would take minutes to start. */
const MAX_PRODUCERS = 1_000
const MAX_CLIENTS = 50
const MAX_RECOVERY_MS = 3_600_000
const BROKER_CONFIG = "names and values of Kafka's server.properties, as texts: { 'offsets.retention.minutes': '0.05' }"

const workloadTopic = fields(TOPIC_NAME, TOPIC_SETTINGS, "an object, such as { name: 'orders', partitions: 2 }")

/** The further fields of a workload with generated operations. */
export const generatorSchema = z.object({
  client: callback('give a function such as context => async operation => { ... }'),
  generator: OPERATION_FIELDS.generator,
  finalOperations: z.optional(OPERATION_FIELDS.finalOperations),
  concurrency: z.optional(wholeWithin(1, MAX_CLIENTS)),
  operations: z.optional(OPERATION_FIELDS.operations),
  recoveryMs: z.optional(
    z.union(
      [z.literal(false), wholeWithin(1, MAX_RECOVERY_MS)],
      `false, or a whole number from 1 to ${MAX_RECOVERY_MS}`,
    ),
  ),
})

export const workloadSchema = fields(
  {},
  {
    name: z.string(),
    ...COMMON_FIELDS,
    topics: z.array(workloadTopic, "give a list such as [{ name: 'orders', partitions: 2 }]"),
    writes: z.array(workloadTopic, "give a list of topics such as [{ name: 'bills', partitions: 2 }]"),
    brokerConfig: byName(z.string(BROKER_CONFIG), BROKER_CONFIG),
    producers: wholeWithin(0, MAX_PRODUCERS),
    producerConfig: byName(checkedByUse, "settings of Kafka's producer, camel-cased: { lingerMs: 5 }"),
    value: generated('`value` is an arbitrary, or a function of the number of a send and its key'),
    key: checkedByUse,
    headers: checkedByUse,
    clients: byName(
      callback('each of `clients` is an async function, which is given the context'),
      'give async functions by name: { async worker(context) { ... } }',
    ),
    nemesis: callback("`nemesis` is an async function, such as async nemesis => { nemesis.crash('broker-1') }"),
    schema: z.string('a text with SQL of SQLite'),
    ...generatorSchema.shape,
  },
)
