/**
 * Tests the expiration of committed offsets, transactional ids and producer ids, which normally takes days. In some
 * plans one of them expires after about a request timeout instead, some clients are idle for about that long, and a
 * fault hits the broker that holds the state just before or after it expires. An admin client polls the state for the
 * checker `expiry`.
 *
 * A workload gets these settings only if its checkers know what may expire, and only if no clock is skewed.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, type Millis, msToUs } from '../../../base/time.ts'
import type { ClientSpec, OperationDraft, PlanOperation } from '../../../config/workload.ts'
import type { Focus } from '../../../nemesis/draw-action.ts'
import type { Fault, FaultAction, Target, TriggerEvent } from '../../../nemesis/fault.ts'
import type { ScenarioBounds } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { type Extension, withDrafts } from '../extension.ts'

/** `idle-producer`: retention removes the batches of a producer whose id does not expire. */
type Kind = 'offsets' | 'transactional-ids' | 'producer-ids' | 'idle-producer'

/** For each workload, the percentage of its plans that get each kind of expiration. */
const SHARES: Readonly<Record<string, Partial<Record<Kind, number>>>> = {
  'produce-consume': { 'producer-ids': 4, 'idle-producer': 12 },
  idempotent: { 'producer-ids': 25 },
  transactions: { 'transactional-ids': 15, 'producer-ids': 25 },
  bank: { 'transactional-ids': 15, 'producer-ids': 10 },
  offsets: { offsets: 30 },
  rebalance: { offsets: 30 },
  'copy-idempotent': { offsets: 20 },
  'outbox-commit-after': { offsets: 20 },
}

const WATCHER = 'watcher'
const IDLE_PRODUCER = 'idle-producer'

interface Drawn {
  /** The time from the last use of the state until it expires, and the interval of the brokers' expiration check. */
  readonly lifetimeMs: Millis
  readonly checkMs: Millis
  /** When clients become idle, and for how long. */
  readonly idleAt: Micros
  readonly idleUs: Micros
  /** If true, the expiration triggers the fault. Otherwise the fault comes `lifetimeMs` after a use of the state. */
  readonly isAfter: boolean
  readonly nth: number
  readonly delayUs: Micros
  readonly stop: 'crash' | 'restart' | 'pause' | 'partition'
  readonly machine: boolean
  readonly stopUs: Micros
  readonly pick: number
}

export function drawExpiry(workload: string, bounds: ScenarioBounds, random: Random): Extension {
  const unchanged = { operations: bounds.operations, addedTopics: [], addedClients: [] }
  const shares = Object.hasOwn(SHARES, workload) && bounds.services.length === 0 ? SHARES[workload]! : {}
  const kinds = Object.entries(shares).flatMap(([kind, share]) => Array.from({ length: share }, () => kind as Kind))
  const kind = kinds[drawOne(fc.integer({ min: 0, max: 99 }), random)]
  if (kind === undefined || (bounds.clocksFail && kind !== 'idle-producer')) return unchanged
  return { ...unchanged, ...KINDS[kind](bounds, drawOne(timesAndFault(bounds), random)) }
}

/** An age at which the state must still be there. */
const almost = (lifetimeMs: Millis): Micros => msToUs(Math.floor(lifetimeMs * 0.8))

function timesAndFault({ requestTimeoutMs, chaosUs, maxOutageUs }: ScenarioBounds): Arbitrary<Drawn> {
  return fc.integer({ min: Math.ceil(requestTimeoutMs / 2), max: 2 * requestTimeoutMs }).chain(lifetimeMs =>
    fc.constantFrom(20, 60, 200).chain(checkMs =>
      fc.record({
        lifetimeMs: fc.constant(lifetimeMs),
        checkMs: fc.constant(checkMs),
        idleAt: fc.integer({ min: Math.floor(chaosUs * 0.15), max: Math.floor(chaosUs * 0.5) }),
        idleUs: fc.integer({ min: almost(lifetimeMs), max: msToUs(lifetimeMs + 2 * checkMs) }),
        isAfter: fc.boolean(),
        nth: fc.integer({ min: 1, max: 4 }),
        delayUs: fc.oneof(fc.integer({ min: 0, max: 3_000 }), fc.integer({ min: 0, max: msToUs(checkMs) })),
        stop: fc.constantFrom('crash', 'crash', 'restart', 'pause', 'partition'),
        machine: fc.boolean(),
        stopUs: fc.integer({ min: 20_000, max: Math.max(20_000, maxOutageUs) }),
        pick: fc.integer({ min: 0, max: 1_000_000 }),
      }),
    ),
  )
}

const KINDS: Record<Kind, (bounds: ScenarioBounds, drawn: Drawn) => Partial<Extension>> = {
  offsets: expiringOffsets,
  'transactional-ids': expiringTransactionalIds,
  'producer-ids': expiringProducerIds,
  'idle-producer': idleProducer,
}

function expiringOffsets(bounds: ScenarioBounds, drawn: Drawn): Partial<Extension> {
  const { clients, operations, coordinators } = bounds
  const members = clients.flatMap(client =>
    client.kind === 'app' && typeof client.consumer.groupId === 'string' ? [client] : [],
  )
  // The checker assumes that members reread everything after losing their offsets, and keep their subscriptions.
  if (members.some(({ consumer }) => consumer.autoOffsetReset !== 'earliest') || operations.some(changesSubscription))
    return {}
  const events = [{ kind: 'offset-committed' }, { kind: 'offsets-removed' }] as const
  const faults = faultAtExpiry(bounds, drawn, oneOf(coordinators.groups, drawn), events)
  const expiring = {
    server: { offsetsRetentionMs: drawn.lifetimeMs, offsetsRetentionCheckIntervalMs: drawn.checkMs },
    words: ['offsets expire'],
  }
  const group = members[0]?.consumer.groupId
  if (typeof group !== 'string') {
    const idle = withIdleTime(bounds, drawn)
    const fetches = fetchesBeforeExpiry(idle, bounds.chaosUs, drawn)
    return { ...expiring, faults, operations: withDrafts(idle, fetches), addedClients: [watcher(bounds)] }
  }
  const protocol = members.some(({ consumer }) => consumer.groupProtocol === 'consumer') ? 'consumer' : 'classic'
  const watch = { at: 0, client: WATCHER, f: 'watch-offsets', group, protocol, everyUs: watchUs(bounds) } as const
  return {
    ...expiring,
    faults: [...faults, ...emptyGroup({ ...bounds, firstId: bounds.firstId + faults.length }, drawn, members)],
    operations: withDrafts(operations, [watch]),
    addedClients: [watcher(bounds)],
  }
}

/** Fetches each offset shortly before it may expire. */
function fetchesBeforeExpiry(operations: readonly PlanOperation[], chaosUs: Micros, drawn: Drawn): OperationDraft[] {
  return operations.flatMap((operation): OperationDraft[] => {
    const at = operation.at + almost(drawn.lifetimeMs)
    if (operation.f !== 'commit-offset' || at > chaosUs) return []
    const { group, topic, partition } = operation
    return [{ at, client: WATCHER, f: 'fetch-offset', group, topic, partition }]
  })
}

const changesSubscription = (operation: PlanOperation): boolean =>
  operation.f === 'run' &&
  (operation.script !== 'pipeline' || operation.elsewhere !== undefined || operation.alsoSubscribes !== undefined)

/** In two of three plans all members stop at once, until their sessions and then their offsets may have expired. */
function emptyGroup(bounds: ScenarioBounds, drawn: Drawn, members: readonly ClientSpec[]): Fault[] {
  const { families, firstId, server } = bounds
  if (!families.includes('crash') || drawn.pick % 3 === 0) return []
  const durationUs = msToUs(server.groupConsumerSessionTimeoutMs) + drawn.idleUs
  return members.map(({ host }, index) => ({
    id: firstId + index,
    when: { at: drawn.idleAt },
    action: drawn.machine
      ? { kind: 'crash', machine: false, target: { host }, durationUs }
      : { kind: 'pause', target: { host }, durationUs },
  }))
}

function expiringTransactionalIds(bounds: ScenarioBounds, drawn: Drawn): Partial<Extension> {
  return {
    server: {
      transactionalIdExpirationMs: drawn.lifetimeMs,
      transactionRemoveExpiredTransactionCleanupIntervalMs: drawn.checkMs,
    },
    faults: faultAtExpiry(bounds, drawn, oneOf(bounds.coordinators.transactions, drawn), [
      { kind: 'transaction-state', state: 'CompleteCommit' },
      { kind: 'transaction-state', state: 'Dead' },
    ]),
    operations: withIdleTime(bounds, drawn),
    words: ['transactional ids expire'],
  }
}

const hasProducerId = (client: ClientSpec): boolean =>
  client.kind === 'app' || (client.kind === 'producer' && client.config.enableIdempotence === true)

function expiringProducerIds(bounds: ScenarioBounds, drawn: Drawn): Partial<Extension> {
  const place = watchedPartition(bounds, drawn)
  if (place === undefined || !bounds.clients.some(hasProducerId)) return {}
  return {
    server: { producerIdExpirationMs: drawn.lifetimeMs, producerIdExpirationCheckIntervalMs: drawn.checkMs },
    faults: faultAtExpiry(bounds, drawn, place, [
      { kind: 'log-append', asLeader: true, ...place },
      { kind: 'producer-expired', ...place },
    ]),
    operations: withDrafts(withIdleTime(bounds, drawn), [watchProducers(bounds, place)]),
    addedClients: [watcher(bounds)],
    words: ['producer ids expire'],
  }
}

/**
 * Adds a producer that writes only at the start and at the end. In between, retention deletes its first batch, so that
 * its state survives only in producer snapshots. A fault then makes a broker reload or truncate its log.
 */
function idleProducer(bounds: ScenarioBounds, drawn: Drawn): Partial<Extension> {
  const { clients, operations, chaosUs, topics } = bounds
  const place = watchedPartition(bounds, drawn)
  const model = clients.find(hasProducerId)
  if (place === undefined || model === undefined || topics.some(({ configs }) => 'retention.ms' in configs)) return {}
  const send = { client: IDLE_PRODUCER, f: 'send', ...place, key: null, size: 0 } as const
  const sends = [0, Math.floor(chaosUs * 0.9)].map(at => ({ ...send, at }))
  const retention = { kind: 'log-start', ...place } as const
  const afterRemoval = { ...drawn, isAfter: true, delayUs: drawn.pick % msToUs(drawn.lifetimeMs) }
  return {
    server: { logRetentionMs: drawn.lifetimeMs, logRollMs: Math.ceil(drawn.lifetimeMs / 4) },
    faults: faultAtExpiry(bounds, afterRemoval, place, [retention, retention]),
    operations: withDrafts(operations, [...sends, watchProducers(bounds, place)]),
    addedClients: [{ ...model, host: IDLE_PRODUCER }, watcher(bounds)],
    words: ['a producer outlives its records'],
  }
}

/** Stops the leader of the partition that holds the state, about when the state expires. */
function faultAtExpiry(
  { families, firstId, room, machineCrashes }: ScenarioBounds,
  { isAfter, nth, delayUs, lifetimeMs, stop, machine, stopUs: durationUs }: Drawn,
  place: Focus | undefined,
  [use, expiry]: readonly [TriggerEvent, TriggerEvent],
): Fault[] {
  if (place === undefined || room < 1 || !families.includes(stop === 'partition' ? 'partition' : 'crash')) return []
  const target: Target = { role: 'leader', pick: 0, ...place }
  const action: FaultAction =
    stop === 'crash'
      ? { kind: stop, machine: machine && machineCrashes, target, durationUs }
      : stop === 'partition'
        ? { kind: stop, shape: 'one', direction: 'both', target, durationUs }
        : { kind: stop, target, durationUs }
  const when = isAfter
    ? { on: expiry, nth: Math.ceil(nth / 2), after: delayUs }
    : { on: use, nth, after: msToUs(lifetimeMs) + delayUs }
  return [{ id: firstId, when, action }]
}

/** Makes the clients idle after one of their operations, by postponing the next ones until about the expiration. */
function withIdleTime({ operations, chaosUs }: ScenarioBounds, { idleAt, idleUs }: Drawn): PlanOperation[] {
  const start = operations.findLast(({ at }) => at <= idleAt)?.at ?? idleAt
  const end = Math.min(start + idleUs, chaosUs)
  return operations.map(operation =>
    operation.at > start && operation.at < end ? { ...operation, at: end } : operation,
  )
}

const oneOf = <T>(list: readonly T[], { pick }: Drawn): T | undefined => list[pick % Math.max(1, list.length)]

/** Picks a partition whose topic is neither deleted nor compacted, so each producer's last batch stays intact. */
function watchedPartition({ topics, operations }: ScenarioBounds, drawn: Drawn): Focus | undefined {
  const isDeleted = (name: string): boolean =>
    operations.some(one => (one.f === 'delete-topic' || one.f === 'recreate-topic') && one.topic === name)
  const topic = oneOf(
    topics.filter(({ name, configs }) => !isDeleted(name) && !('cleanup.policy' in configs)),
    drawn,
  )
  return topic === undefined ? undefined : { topic: topic.name, partition: drawn.pick % topic.partitions }
}

const watchUs = ({ requestTimeoutMs }: ScenarioBounds): Micros => msToUs(Math.ceil(requestTimeoutMs / 4))

function watchProducers(bounds: ScenarioBounds, place: Focus): OperationDraft {
  return { at: 0, client: WATCHER, f: 'watch-producers', ...place, everyUs: watchUs(bounds) }
}

function watcher({ servers, requestTimeoutMs }: ScenarioBounds): ClientSpec {
  return {
    host: WATCHER,
    kind: 'admin',
    config: {
      bootstrapServers: servers.filter(({ roles }) => roles.includes('broker')).map(({ host }) => host),
      requestTimeoutMs,
      defaultApiTimeoutMs: 2 * requestTimeoutMs,
      socketConnectionSetupTimeoutMs: requestTimeoutMs,
      retryBackoffMs: 20,
      retryBackoffMaxMs: 200,
      reconnectBackoffMaxMs: 200,
    },
  }
}
