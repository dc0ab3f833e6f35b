/** The fields that the definitions of workloads and of services have in common. A schema's error text is its hint. */
import * as z from 'zod/mini'
import { GUARANTEES } from '../../checkers/guarantees.ts'
import { type Schema, wholeNumber, wholeWithin } from '../base/schema.ts'
import { isArbitrary } from '../base/shrinkable.ts'
import { METADATA_MODES } from '../config/cluster.ts'
import { MAX_BROKERS } from '../config/given-settings.ts'
import { MAX_OPERATIONS } from '../config/workload.ts'
import { DISTURBANCES, messageShape, whyNoEntry } from '../config/expected-failure.ts'

/** More partitions than any trial needs; they would take minutes to start. */
const MAX_PARTITIONS = 10_000

type Shape = Readonly<Record<string, Schema>>

/** An object with no other fields than these, of which those in `optional` may be absent. */
export const fields = <Required extends Shape, Optional extends Shape>(
  required: Required,
  optional: Optional,
  hint = 'it must be an object',
) =>
  z.strictObject(
    { ...required, ...z.partial(z.object(optional)).shape },
    // An unknown field gets the nearest name as its hint.
    { error: ({ code }) => (code === 'unrecognized_keys' ? undefined : hint) },
  )

/** Unlike `z.record`, it also takes an instance of a class. */
export const byName = <S extends Schema>(value: S, hint: string) => z.catchall(z.object({}, hint), value)
export const texts = (hint: string) => z.array(z.string(hint), hint)
export const filled = (hint: string) => z.string(hint).check(z.minLength(1))

const isFunction = (value: unknown): boolean => typeof value === 'function'
export const callback = (hint: string) => z.custom<(...args: never[]) => unknown>(isFunction, hint)
export const generated = (hint: string) => z.custom(value => isFunction(value) || isArbitrary(value), hint)

/** For a value that only the code which uses it can check, for example by calling it. */
export const checkedByUse = z.unknown()

const countRange = (least: number, hint: string) =>
  z.custom<readonly [number, number]>(
    value =>
      Array.isArray(value) &&
      [value[0], value[1]].every(Number.isSafeInteger) &&
      least <= value[0] &&
      value[0] <= value[1] &&
      value[1] <= MAX_OPERATIONS,
    `${hint}; the limit is ${MAX_OPERATIONS}`,
  )

export const TOPIC_NAME = { name: z.string('a text of 1 to 249 letters, digits, dots, dashes and underscores') }

/** The plan limits the replicas to the brokers of its cluster. */
export const TOPIC_SETTINGS = {
  partitions: wholeWithin(1, MAX_PARTITIONS),
  replicationFactor: wholeWithin(1, MAX_BROKERS),
  configs: byName(
    z.string("a text, as in Kafka's topic configuration: { 'retention.ms': '60000' }"),
    "names and values of Kafka's topic configuration, as texts: { 'retention.ms': '60000' }",
  ),
}

const FILES = "a list of paths, such as ['compose.yaml']"
const files = texts(FILES).check(z.minLength(1))
const RACKS = "racks by server: { 'kafka-1': 'north' }"
const SETTINGS = "texts by Kafka's names: { 'min.insync.replicas': '2' }"

export const metadata = z.enum(METADATA_MODES)

const describedCluster = fields(
  { files },
  {
    brokers: wholeNumber,
    controllers: wholeNumber,
    zones: wholeNumber,
    racks: byName(z.string(RACKS), RACKS),
    disks: z.enum(['persistent', 'ephemeral']),
    release: z.string("a text, such as '3.9'"),
    metadata,
    set: byName(z.string(SETTINGS), SETTINGS),
  },
)

const guarantees = GUARANTEES.map(({ id }) => id)

const printed = filled('a text, as the failure has printed it')

const acceptable = printed.check(
  z.refine(anomaly => whyNoEntry(anomaly) === undefined, { error: ({ input }) => whyNoEntry(String(input)) }),
)
const worded = printed.check(
  z.refine(message => messageShape(message) !== '', 'give some words of the message: numbers and ids do not count'),
)

const expectedFailure = fields(
  { anomaly: acceptable, reason: filled('say why the failure is accepted, for example with a link to its ticket') },
  {
    input: printed,
    sink: printed,
    column: printed,
    differsIn: printed,
    checker: printed,
    operation: printed,
    message: worded,
    cause: printed,
    call: printed,
    after: z.enum(DISTURBANCES),
    needsFault: z.boolean(),
    expires: z.iso.date("a day as a text, such as '2027-03-31'"),
  },
  'paste the entry that the failure has printed',
)

export const COMMON_FIELDS = {
  describes: z.string(),
  cluster: z.union([files, describedCluster], `${FILES}, or an object with these \`files\``),
  records: countRange(0, 'give the least and the most number of records, such as [20, 120]'),
  check: callback('`check` is a function of the finished trial'),
  narrowCheck: z.boolean(),
  requires: z.array(z.enum(guarantees), `a list of: ${guarantees.join(', ')}`),
  allowed: texts("a list of anomalies, such as ['handled-twice']"),
  expectedFailures: z.array(expectedFailure, 'a list of the entries that failures have printed'),
  harmless: texts("a list of variables, settings and files, such as ['REGION', 'accounts.json']"),
  checkers: z.array(
    checkedByUse,
    "a list such as ['list-append', { name: 'linearizable', model: 'register' }, { name: 'mine', check }]",
  ),
}

export const OPERATION_FIELDS = {
  generator: generated("give an arbitrary such as fc.constant({ f: 'read', value: null })"),
  finalOperations: z.array(checkedByUse, "give a list such as [{ f: 'read', value: null }]"),
  operations: countRange(1, 'give the least and the most number of operations, such as [30, 90]'),
}
