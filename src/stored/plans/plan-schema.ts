/**
 * The fields of a plan, each with the values that are possible. plan-problems.ts checks whether the names and ids in a
 * plan refer to parts that exist.
 */
import * as z from 'zod/mini'
import { count, eitherObject, fits, nullOr, numberWithin, type Schema, text, wholeWithin } from '../../base/schema.ts'
import { BUGGIFY_SITES } from '../../config/buggify.ts'
import { clientConfigSchema } from '../../config/client-problems.ts'
import { isDefectId } from '../../catalogue/defects.ts'
import { BROKEN_KINDS } from '../../config/feeding.ts'
import { isKnownIssueId } from '../../catalogue/known-issues/known-issues.ts'
import { NEWEST_REVISION } from '../../config/revision.ts'
import { serverConfigSchema } from '../../config/server-schema.ts'
import { INSPECTIONS, type PlanOperation } from '../../config/workload.ts'
import { CLUSTER_FAMILIES, faultSchema } from '../../nemesis/fault.ts'
import { conditionsSchema } from '../../plan/conditions/named-conditions.ts'
import { loadData } from '../../../workloads/user/input/stored-data.ts'

/** The longest time in a plan. Virtual time ends after twelve days, and a trial has several phases of up to one day. */
const ONE_DAY_US = 86_400_000_000
/** Virtual time ends after 12.7 days; the rest is for the recovery at the end. */
export const LONGEST_SESSION_US = 10 * ONE_DAY_US
/** Every server has connections to all others, so their cost grows with the square. */
const MAX_SERVERS = 50
const MAX_CLIENTS = 2_000
/** Limit for one topic, and for all topics together. */
export const MAX_PARTITIONS = 10_000
/** The largest record that fits into memory with all its copies: in the request, the logs and the history. */
const MAX_RECORD_BYTES = 100_000_000

type Shape = Readonly<Record<string, Schema>>

const time = wholeWithin(0, ONE_DAY_US)
const period = wholeWithin(1, ONE_DAY_US)
const probability = numberWithin(0, 1)
const trueOrAbsent = z.optional(z.literal(true))

const listWithin = (element: Schema, least: number, most: number): Schema =>
  z.array(element, `a list with ${least} to ${most} elements`).check(z.minLength(least), z.maxLength(most))

/** @param fields by the value of the field `key`, the fields that an object has beside the common ones */
function unionBy(key: string, common: Shape, fields: Readonly<Record<string, Shape>>): Schema {
  const [first, ...others] = Object.entries(fields).map(([name, own]) =>
    z.object({ [key]: z.literal(name), ...common, ...own }),
  )
  return z.discriminatedUnion(key, [first!, ...others])
}

const serverSchema = z.object({
  nodeId: wholeWithin(0, 2_147_483_647),
  host: text,
  roles: listWithin(z.enum(['broker', 'controller', 'zookeeper']), 1, 2),
  rack: nullOr(text),
})

const topicSchema = z.object({
  name: text,
  partitions: wholeWithin(1, MAX_PARTITIONS),
  replicationFactor: wholeWithin(1),
  configs: z.object({}),
  replicas: z.optional(z.array(z.array(count))),
  createdAt: z.optional(time),
})

const CLIENTS: Readonly<Record<string, Shape>> = {
  producer: {},
  consumer: {},
  admin: {},
  app: {
    producer: clientConfigSchema,
    consumer: clientConfigSchema,
    withoutGroupMetadata: z.optional(z.boolean()),
    groupSessionTimeoutMs: z.optional(count),
  },
  share: { config: z.object({ groupId: text }), deliveryLimit: count, lockMs: count, isReadCommitted: z.boolean() },
}
const clientSchema = unionBy('kind', { host: text, config: clientConfigSchema }, CLIENTS)

function isStoredData(value: unknown): boolean {
  try {
    return typeof value === 'string' && value.startsWith('{') && loadData(value) !== undefined
  } catch {
    return false
  }
}
const storedInputSchema = z.optional(
  z.object({
    data: z.custom(isStoredData, 'an object in JSON'),
    seed: count,
    path: z.optional(z.array(count)),
    entity: z.optional(z.object({ name: text, firstId: count, key: text })),
  }),
)

const OPERATIONS: Readonly<Record<PlanOperation['f'], Shape>> = {
  send: {
    topic: text,
    partition: nullOr(count),
    key: nullOr(z.string()),
    size: wholeWithin(0, MAX_RECORD_BYTES),
    tombstone: trueOrAbsent,
    broken: z.optional(z.literal(BROKEN_KINDS)),
    input: storedInputSchema,
  },
  consume: { topic: text, partitions: z.array(count), from: z.enum(['earliest', 'latest']) },
  rewind: { topic: text },
  pause: { topic: text, forUs: time },
  'close-producer': { forUs: time },
  probe: { topic: text, everyUs: period, bursts: z.array(z.object({ at: time, forUs: time })) },
  request: { route: text, isOfModule: trueOrAbsent, input: storedInputSchema },
  run: {
    script: z.string(),
    forUs: z.optional(time),
    workUs: z.optional(time),
    commitsEach: trueOrAbsent,
    failsEach: z.optional(wholeWithin(1)),
    alsoSubscribes: z.optional(text),
    deployment: z.optional(z.enum(['running', 'first'])),
    waitsLong: trueOrAbsent,
    recovers: trueOrAbsent,
    isSpare: trueOrAbsent,
    version: z.optional(text),
    busy: z.optional(z.object({ at: time, forUs: time })),
    paused: z.optional(z.object({ at: time, forUs: time })),
    unsubscribed: z.optional(z.object({ at: time, forUs: time })),
    usesPattern: trueOrAbsent,
    commitsAsync: trueOrAbsent,
    elsewhere: z.optional(z.object({ at: time, forUs: time })),
  },
  transact: {
    sends: z.array(z.object({ topic: text, partition: count, key: nullOr(z.string()) })),
    end: z.enum(['commit', 'abort']),
    openUs: time,
    late: z.optional(count),
    isTooLarge: trueOrAbsent,
    closes: trueOrAbsent,
  },
  transfer: { from: text, to: text, amount: count },
  read: { topic: text },
  write: { topic: text, value: count },
  cas: { topic: text, expected: nullOr(count), value: count },
  'commit-offset': {
    group: text,
    topic: text,
    partition: count,
    offset: count,
    end: z.optional(z.enum(['commit', 'abort'])),
    openUs: z.optional(time),
  },
  'fetch-offset': { group: text, topic: text, partition: count },
  'watch-producers': { topic: text, partition: count, everyUs: period },
  'watch-offsets': { group: text, protocol: z.enum(['classic', 'consumer']), everyUs: period },
  'list-offsets': {
    topic: text,
    partition: count,
    which: z.union([z.enum(['earliest', 'latest']), count], 'latest, earliest or a timestamp'),
    everyUs: z.optional(period),
    isolation: z.optional(z.enum(['read_uncommitted', 'read_committed'])),
  },
  'create-topic': { spec: topicSchema },
  'delete-topic': { topic: text },
  'recreate-topic': { topic: text },
  'create-partitions': { topic: text, count: wholeWithin(0, MAX_PARTITIONS) },
  'delete-records': { topic: text, partition: count, before: wholeWithin(-1) },
  reassign: { topic: text, partition: count, replicas: nullOr(z.array(count)) },
  'elect-leader': { topic: text, partition: count, election: z.enum(['preferred', 'unclean']) },
  'alter-config': { topic: text, name: text, value: z.string(), replacesAll: trueOrAbsent },
  'delete-offset': { group: text, topic: text, partition: count },
  'delete-group': { group: text, topic: text },
  'fence-producer': { transactionalId: text },
  inspect: { what: z.literal(INSPECTIONS) },
}
export const operationSchema = unionBy('f', { id: count, at: time, client: text }, OPERATIONS)

const latencySchema = z.object({
  kind: z.enum(['constant', 'drawn', 'per-path']),
  minUs: time,
  maxUs: time,
})
const CHOICES = {
  drawn: {
    delay: probability,
    delayMaxUs: time,
    break: probability,
    tornWrite: probability,
    losesUnsynced: trueOrAbsent,
  },
  explicit: { fired: z.array(z.object({ key: text, value: numberWithin(0, Number.MAX_SAFE_INTEGER) })) },
}

/** Its inputs are checked one by one (plan-problems.ts): there may be too many for a list. */
const sessionSchema = z.object({
  format: z.optional(wholeWithin(1)),
  epochMs: count,
  migratedAtMs: z.optional(count),
  inputs: z.custom(
    value => typeof value === 'object' && value !== null && Symbol.iterator in value,
    'a list of inputs, or the name of a file with them',
  ),
})

const nameIn = (what: string, isKnown: (name: string) => boolean): Schema<string> =>
  z.custom(
    value => typeof value === 'string' && isKnown(value),
    `the id of a ${what}, as \`trial list ${what}s\` shows them`,
  )

const topicsSchema = (least: number): Schema => listWithin(topicSchema, least, MAX_PARTITIONS)

const revisionSchema = z.custom(
  value => fits(wholeWithin(1, NEWEST_REVISION), value),
  `a whole number from 1 to ${NEWEST_REVISION}, or else it needs a newer version of kafka-trial`,
)

const PLAN = {
  workload: text,
  rootKey: wholeWithin(0, 2 ** 32 - 1),
  redraw: z.optional(count),
  cluster: z.object({
    clusterId: z.optional(text),
    revision: revisionSchema,
    metadata: z.optional(z.enum(['kraft', 'zookeeper'])),
    servers: listWithin(serverSchema, 1, MAX_SERVERS),
    server: serverConfigSchema,
  }),
  topics: topicsSchema(1),
  clients: listWithin(clientSchema, 0, MAX_CLIENTS),
  operations: z.array(operationSchema),
  faults: z.array(faultSchema),
  nemesis: z.optional(
    z.object({
      families: z.array(z.literal(CLUSTER_FAMILIES)),
      millisecondUs: wholeWithin(1, 1_000_000),
      only: z.optional(z.array(count)),
    }),
  ),
  conditions: z.optional(conditionsSchema),
  isApplied: z.optional(z.never('absent')),
  variant: z.optional(text),
  checksRecovery: trueOrAbsent,
  hasFurtherRounds: trueOrAbsent,
  triesPlannedOrder: trueOrAbsent,
  refusesOldCredentials: trueOrAbsent,
  longestPauseMs: z.optional(count),
  hasShortReferences: trueOrAbsent,
  latency: latencySchema,
  fsync: latencySchema,
  interleaving: z.object({
    kind: z.enum(['off', 'random', 'pct']),
    probability,
    depth: wholeWithin(0, 4_000),
  }),
  choices: unionBy('mode', {}, CHOICES),
  timing: z.object({
    chaosUs: time,
    settleUs: time,
    endsWhenIdle: z.optional(z.boolean()),
    idleUs: z.optional(time),
    warmsUp: z.optional(z.boolean()),
  }),
  defects: z.array(nameIn('defect', isDefectId)),
  fixes: z.array(nameIn('fix', isKnownIssueId)),
  lateFixes: z.optional(z.array(z.object({ id: nameIn('fix', isKnownIssueId), since: time }))),
  buggify: z.optional(z.array(z.literal(BUGGIFY_SITES.map(({ id }) => id)))),
  unusual: z.optional(z.array(z.object({ of: text, part: z.optional(text), name: text, former: z.optional(count) }))),
  needs: z.optional(
    z.object({
      anomaly: text,
      mayBeSmaller: trueOrAbsent,
      settings: z.array(text),
      hasShortTimeouts: trueOrAbsent,
      isFragile: trueOrAbsent,
    }),
  ),
  skewedHosts: z.optional(z.array(text)),
  needsWrongClock: z.optional(z.object({ anomaly: text, digest: text })),
  wire: z.enum(['objects', 'bytes']),
  served: z.optional(sessionSchema),
  swarm: z.array(z.string()),
}

/** Only a session that `trial serve` recorded may begin without topics: its clients create them. */
export const planSchema = eitherObject(
  ({ served }) => served === undefined,
  z.object(PLAN),
  z.object({ ...PLAN, topics: topicsSchema(0) }),
)
