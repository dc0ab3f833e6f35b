/**
 * The fields of a plan, each with the values that are possible. plan-problems.ts checks whether the names and ids in a
 * plan refer to parts that exist.
 */
import {
  type ValueCheck,
  check,
  isCount,
  isFlag,
  isListOf,
  isNullOr,
  isNumberWithin,
  isOneOf,
  isOptional,
  isShaped,
  isShapedBy,
  isString,
  isText,
  isWholeWithin,
} from '../../base/value-checks.ts'
import { BUGGIFY_SITES } from '../../config/buggify.ts'
import { isClientConfig } from '../../config/client-problems.ts'
import { isDefectId } from '../../config/defects.ts'
import { BROKEN_KINDS } from '../../config/feeding.ts'
import { isKnownIssueId } from '../../config/known-issues/known-issues.ts'
import { NEWEST_REVISION } from '../../config/revision.ts'
import { isServerConfig } from '../../config/server-checks.ts'
import { INSPECTIONS, type PlanOperation } from '../../config/workload.ts'
import { CLUSTER_FAMILIES, isFault } from '../../nemesis/fault.ts'
import { isConditions } from '../../plan/conditions/named-conditions.ts'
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

const isTime = isWholeWithin(0, ONE_DAY_US)
const isPeriod = isWholeWithin(1, ONE_DAY_US)
const isShare = isNumberWithin(0, 1)
const isTrueOrAbsent = isOneOf(undefined, true)

const isListWithin = <T>(expected: ValueCheck<T>, least: number, most: number): ValueCheck<readonly T[]> => {
  const isList = isListOf(expected)
  const isRightLength = (value: unknown): boolean =>
    Array.isArray(value) && value.length >= least && value.length <= most
  return check(
    `a list with ${least} to ${most} elements`,
    value => isRightLength(value) && isList(value),
    value => (isRightLength(value) ? isList.wrongPart?.(value) : undefined),
  )
}

const isServer = isShaped({
  nodeId: isWholeWithin(0, 2_147_483_647),
  host: isText,
  roles: isListWithin(isOneOf('broker', 'controller', 'zookeeper'), 1, 2),
  rack: isNullOr(isText),
})

const isTopic = isShaped({
  name: isText,
  partitions: isWholeWithin(1, MAX_PARTITIONS),
  replicationFactor: isWholeWithin(1),
  configs: isShaped({}),
  replicas: isOptional(isListOf(isListOf(isCount))),
  createdAt: isOptional(isTime),
})

const isOfGroup = isShaped({ groupId: isText })

const CLIENTS: Readonly<Record<string, Readonly<Record<string, ValueCheck<unknown>>>>> = {
  producer: {},
  consumer: {},
  admin: {},
  app: {
    producer: isClientConfig,
    consumer: isClientConfig,
    withoutGroupMetadata: isOptional(isFlag),
    groupSessionTimeoutMs: isOptional(isCount),
  },
  share: { config: isOfGroup, deliveryLimit: isCount, lockMs: isCount, isReadCommitted: isFlag },
}
const isClientKind = isOneOf(...Object.keys(CLIENTS))
const isClient = isShapedBy(({ kind }) =>
  isShaped({ host: isText, kind: isClientKind, config: isClientConfig, ...(isClientKind(kind) ? CLIENTS[kind] : {}) }),
)

const isStoredData = check('an object in JSON', value => {
  try {
    return typeof value === 'string' && value.startsWith('{') && loadData(value) !== undefined
  } catch {
    return false
  }
})
const isStoredInput = isOptional(
  isShaped({
    data: isStoredData,
    seed: isCount,
    path: isOptional(isListOf(isCount)),
    entity: isOptional(isShaped({ name: isText, firstId: isCount, key: isText })),
  }),
)

const isPartition = isCount
const OPERATIONS: Readonly<Record<PlanOperation['f'], Readonly<Record<string, ValueCheck<unknown>>>>> = {
  send: {
    topic: isText,
    partition: isNullOr(isPartition),
    key: isNullOr(isString),
    size: isWholeWithin(0, MAX_RECORD_BYTES),
    tombstone: isTrueOrAbsent,
    broken: isOneOf(undefined, ...BROKEN_KINDS),
    input: isStoredInput,
  },
  consume: { topic: isText, partitions: isListOf(isPartition), from: isOneOf('earliest', 'latest') },
  rewind: { topic: isText },
  pause: { topic: isText, forUs: isTime },
  'close-producer': { forUs: isTime },
  probe: { topic: isText, everyUs: isPeriod, bursts: isListOf(isShaped({ at: isTime, forUs: isTime })) },
  request: { route: isText, isOfModule: isTrueOrAbsent, input: isStoredInput },
  run: {
    script: isString,
    forUs: isOptional(isTime),
    workUs: isOptional(isTime),
    commitsEach: isTrueOrAbsent,
    failsEach: isOptional(isWholeWithin(1)),
    alsoSubscribes: isOptional(isText),
    deployment: isOneOf(undefined, 'running', 'first'),
    waitsLong: isTrueOrAbsent,
    recovers: isTrueOrAbsent,
    isSpare: isTrueOrAbsent,
    version: isOptional(isText),
    busy: isOptional(isShaped({ at: isTime, forUs: isTime })),
    paused: isOptional(isShaped({ at: isTime, forUs: isTime })),
    unsubscribed: isOptional(isShaped({ at: isTime, forUs: isTime })),
    usesPattern: isTrueOrAbsent,
    commitsAsync: isTrueOrAbsent,
    elsewhere: isOptional(isShaped({ at: isTime, forUs: isTime })),
  },
  transact: {
    sends: isListOf(isShaped({ topic: isText, partition: isPartition, key: isNullOr(isString) })),
    end: isOneOf('commit', 'abort'),
    openUs: isTime,
    late: isOptional(isCount),
    isTooLarge: isTrueOrAbsent,
    closes: isTrueOrAbsent,
  },
  transfer: { from: isText, to: isText, amount: isCount },
  read: { topic: isText },
  write: { topic: isText, value: isCount },
  cas: { topic: isText, expected: isNullOr(isCount), value: isCount },
  'commit-offset': {
    group: isText,
    topic: isText,
    partition: isPartition,
    offset: isCount,
    end: isOneOf(undefined, 'commit', 'abort'),
    openUs: isOptional(isTime),
  },
  'fetch-offset': { group: isText, topic: isText, partition: isPartition },
  'watch-producers': { topic: isText, partition: isPartition, everyUs: isPeriod },
  'watch-offsets': { group: isText, protocol: isOneOf('classic', 'consumer'), everyUs: isPeriod },
  'list-offsets': {
    topic: isText,
    partition: isPartition,
    which: check('latest, earliest or a timestamp', value => isOneOf('earliest', 'latest')(value) || isCount(value)),
    everyUs: isOptional(isPeriod),
    isolation: isOneOf(undefined, 'read_uncommitted', 'read_committed'),
  },
  'create-topic': { spec: isTopic },
  'delete-topic': { topic: isText },
  'recreate-topic': { topic: isText },
  'create-partitions': { topic: isText, count: isWholeWithin(0, MAX_PARTITIONS) },
  'delete-records': { topic: isText, partition: isPartition, before: isWholeWithin(-1) },
  reassign: { topic: isText, partition: isPartition, replicas: isNullOr(isListOf(isCount)) },
  'elect-leader': { topic: isText, partition: isPartition, election: isOneOf('preferred', 'unclean') },
  'alter-config': { topic: isText, name: isText, value: isString, replacesAll: isTrueOrAbsent },
  'delete-offset': { group: isText, topic: isText, partition: isPartition },
  'delete-group': { group: isText, topic: isText },
  'fence-producer': { transactionalId: isText },
  inspect: { what: isOneOf(...INSPECTIONS) },
}
const isOperationName = isOneOf(...(Object.keys(OPERATIONS) as PlanOperation['f'][]))
export const isOperation = isShapedBy(({ f }) =>
  isShaped({
    id: isCount,
    at: isTime,
    client: isText,
    f: isOperationName,
    ...(isOperationName(f) ? OPERATIONS[f] : {}),
  }),
)

const isLatency = isShaped({ kind: isOneOf('constant', 'drawn', 'per-path'), minUs: isTime, maxUs: isTime })
const CHOICES = {
  drawn: { delay: isShare, delayMaxUs: isTime, break: isShare, tornWrite: isShare, losesUnsynced: isTrueOrAbsent },
  explicit: { fired: isListOf(isShaped({ key: isText, value: isNumberWithin(0, Number.MAX_SAFE_INTEGER) })) },
}
const isMode = isOneOf('drawn', 'explicit')
const isChoices = isShapedBy(({ mode }) => isShaped({ mode: isMode, ...(isMode(mode) ? CHOICES[mode] : {}) }))

/** Its inputs are checked one by one (plan-problems.ts): there may be too many for a list. */
const isSession = isShaped({
  format: isOptional(isWholeWithin(1)),
  epochMs: isCount,
  migratedAtMs: isOptional(isCount),
  inputs: check(
    'a list of inputs, or the name of a file with them',
    value => typeof value === 'object' && value !== null && Symbol.iterator in value,
  ),
})

const isNameIn = (what: string, isKnown: (name: string) => boolean): ValueCheck<string> =>
  check(`the id of a ${what}, as \`trial list ${what}s\` shows them`, value => isText(value) && isKnown(value))

const isTopics = (least: number): ValueCheck<unknown> => isListWithin(isTopic, least, MAX_PARTITIONS)

const isRevision = check(
  `a whole number from 1 to ${NEWEST_REVISION}, or else it needs a newer version of kafka-trial`,
  isWholeWithin(1, NEWEST_REVISION),
)

const PLAN = {
  workload: isText,
  rootKey: isWholeWithin(0, 2 ** 32 - 1),
  redraw: isOptional(isCount),
  cluster: isShaped({
    clusterId: isOptional(isText),
    revision: isRevision,
    metadata: isOneOf(undefined, 'kraft', 'zookeeper'),
    servers: isListWithin(isServer, 1, MAX_SERVERS),
    server: isServerConfig,
  }),
  topics: isTopics(1),
  clients: isListWithin(isClient, 0, MAX_CLIENTS),
  operations: isListOf(isOperation),
  faults: isListOf(isFault),
  nemesis: isOptional(
    isShaped({
      families: isListOf(isOneOf(...CLUSTER_FAMILIES)),
      millisecondUs: isWholeWithin(1, 1_000_000),
      only: isOptional(isListOf(isCount)),
    }),
  ),
  conditions: isOptional(isConditions),
  isApplied: check('absent', value => value === undefined),
  variant: isOptional(isText),
  checksRecovery: isTrueOrAbsent,
  hasFurtherRounds: isTrueOrAbsent,
  triesPlannedOrder: isTrueOrAbsent,
  refusesOldCredentials: isTrueOrAbsent,
  longestPauseMs: isOptional(isCount),
  hasShortReferences: isTrueOrAbsent,
  latency: isLatency,
  fsync: isLatency,
  interleaving: isShaped({
    kind: isOneOf('off', 'random', 'pct'),
    probability: isShare,
    depth: isWholeWithin(0, 4_000),
  }),
  choices: isChoices,
  timing: isShaped({
    chaosUs: isTime,
    settleUs: isTime,
    endsWhenIdle: isOptional(isFlag),
    idleUs: isOptional(isTime),
    warmsUp: isOptional(isFlag),
  }),
  defects: isListOf(isNameIn('defect', isDefectId)),
  fixes: isListOf(isNameIn('fix', isKnownIssueId)),
  lateFixes: isOptional(isListOf(isShaped({ id: isNameIn('fix', isKnownIssueId), since: isTime }))),
  buggify: isOptional(isListOf(isOneOf(...BUGGIFY_SITES.map(({ id }) => id)))),
  unusual: isOptional(
    isListOf(isShaped({ of: isText, part: isOptional(isText), name: isText, former: isOptional(isCount) })),
  ),
  needs: isOptional(
    isShaped({
      anomaly: isText,
      mayBeSmaller: isTrueOrAbsent,
      settings: isListOf(isText),
      hasShortTimeouts: isTrueOrAbsent,
      isFragile: isTrueOrAbsent,
    }),
  ),
  skewedHosts: isOptional(isListOf(isText)),
  needsWrongClock: isOptional(isShaped({ anomaly: isText, digest: isText })),
  wire: isOneOf('objects', 'bytes'),
  served: isOptional(isSession),
  swarm: isListOf(isString),
}

/** Only a session that `trial serve` recorded may begin without topics: its clients create them. */
export const isPlanShaped = isShapedBy<object>(({ served }) =>
  isShaped(served === undefined ? PLAN : { ...PLAN, topics: isTopics(0) }),
)
