/**
 * Causes the rare errors that servers return to each other. Most of them need a fault within the millisecond in which a
 * request is handled, so `during` holds the thread at that step until the fault has fired. A plan gets one cause at
 * most. src/trial/coverage/server-errors.ts counts the errors.
 */
import type { Random } from 'fast-check'
import { partitionForId } from '../../../base/java-hash.ts'
import { type Micros, msToUs, usToMs } from '../../../base/time.ts'
import { brokersOf, type ServerConfig } from '../../../config/cluster.ts'
import type { ClientSpec, OperationDraft } from '../../../config/workload.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { definitionOf, type FaultAction, type StallPoint, type Target } from '../../../nemesis/fault.ts'
import type { Trigger, TriggerEvent } from '../../../nemesis/trigger.ts'
import { nextHosts, withDrafts } from '../extension.ts'
import { FaultChain, replica, SUBJECT } from '../fault-chain.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { survivesLoss } from './stalls.ts'

/** Adds its faults to the chain. `server` has the changes of the earlier scenarios. */
type Cause = (chain: FaultChain, server: ServerConfig) => ScenarioParts

/** Long enough for a fault to fire, and too short for any timeout. */
const HOLD_US = 1_000
/** With three log directories, most partitions are not in the first, whose failure would stop the broker. */
const LOG_DIRS = 3

/** `mayAddTransactions`: the workload accepts a further transactional producer. */
export function drawServerErrors(bounds: ScenarioBounds, random: Random, mayAddTransactions: boolean): ScenarioParts {
  const { cluster, earlier, families, basis } = bounds
  const server: ServerConfig = Object.assign({}, bounds.server, ...[...earlier.values()].map(parts => parts.server))
  // A voter keeps its disk. Unlike Kafka's, the log cleaner would take a damaged length for the end of a segment.
  const mayDamage =
    survivesLoss(bounds) &&
    laterSends(bounds).length > 0 &&
    brokersOf(cluster).every(({ roles }) => !roles.includes('controller')) &&
    basis.workload !== 'compacted-table'
  const hasApp = mayAddTransactions && transactionalApp(bounds) !== undefined
  const causes: readonly (readonly [percent: number, fits: boolean, words: string, cause: Cause])[] = [
    [30, hasApp && server.transactionVersion === 2, 'a coordinator without a new partition', unknownPartition],
    [25, hasApp, 'a disk that fails at a marker', failedMarker],
    [10, mayDamage, 'a damaged batch length', damagedLength],
    // The site would disturb a prelude.
    [6, startOf(bounds) === 0, 'a controller that throws', () => ({ buggify: ['controller-exception'] })],
    [5, true, 'a busy controller', busyController],
    [3, true, 'a fault during a request between servers', faultDuringRequest],
  ]
  const chain = new FaultChain(bounds, random)
  const drawn = causes.find(([percent, fits]) => chain.isDrawn(percent) && fits)
  if (drawn === undefined) return {}
  const [, , words, cause] = drawn
  const parts = cause(chain, server)
  if (!chain.faults.every(({ action }) => families.includes(definitionOf(action.kind).family))) return {}
  return {
    ...parts,
    faults: chain.faults,
    words: [...(parts.words ?? []), words],
  }
}

/** The end of the preludes (prelude.ts). */
const startOf = ({ earlier }: ScenarioBounds): Micros =>
  [...earlier.values()].reduce((sum, { prelude }) => sum + (prelude?.us ?? 0), 0)

/** A time in the first quarter of the faults, when the cluster often is still healthy. */
const early = (chain: FaultChain): Micros =>
  startOf(chain.bounds) + chain.duration(0, Math.floor(usToMs(chain.bounds.chaosUs) / 4))

interface Step {
  readonly target: Target
  readonly point: StallPoint
  /** By default, the first thread that reaches the point. */
  readonly moment?: TriggerEvent
}

/** From `when` on, holds each thread at the step for a moment, so that the fault fires before the thread goes on. */
function during(chain: FaultChain, when: Trigger, { target, point, moment }: Step, action: FaultAction): void {
  const stall = chain.add(when, { kind: 'stall', target, point, eachUs: HOLD_US, durationUs: chain.bounds.chaosUs })
  chain.add({ ...chain.next(moment ?? { kind: 'thread-stalled', point }), onStruck: true }, action)
  chain.end(stall, { kind: 'fault' }, { within: 1 })
}

const outage = (chain: FaultChain): Micros => chain.duration(50, usToMs(chain.bounds.maxOutageUs))

/**
 * Every event of the controller is slow for a while, so that heartbeats time out in its queue. A broker waits twice as
 * long, and so still gets some of these errors. It may be about to shut down, or to be unfenced.
 */
function busyController(chain: FaultChain, { brokerHeartbeatIntervalMs: intervalMs }: ServerConfig): ScenarioParts {
  const heartbeat = { kind: 'request-sent', apiKey: ApiKey.BrokerHeartbeat } as const
  const at = early(chain)
  const isRestarting = chain.isDrawn(50)
  if (isRestarting) chain.bounce({ at }, { role: 'any-broker', pick: chain.oneOf([0, 1, 2]) })
  chain.add(isRestarting ? { ...chain.next(heartbeat), nth: chain.oneOf([1, 2, 4, 8]), onStruck: true } : { at }, {
    kind: 'stall',
    target: { role: 'active-controller', pick: 0 },
    point: 'controller-event',
    eachUs: chain.duration(0.55 * intervalMs, Math.ceil(0.9 * intervalMs)),
    durationUs: chain.duration(3 * intervalMs, 10 * intervalMs),
  })
  return {}
}

/** Steps at which a leader or coordinator sends a request to another server, handles one, or handles the response. */
const STEPS: Readonly<Record<'always' | 'transactions' | 'shares', readonly StallPoint[]>> = {
  always: ['fetch-read', 'isr-submit'],
  transactions: ['add-partitions-send', 'add-partitions', 'verified', 'send-markers', 'markers-written'],
  shares: ['share-persister'],
}

/** At any of these steps, a disk of the broker fails, or its metadata begins to lag. */
function faultDuringRequest(chain: FaultChain): ScenarioParts {
  const { coordinators, clients, logDirs } = chain.bounds
  const point = chain.oneOf([
    ...STEPS.always,
    ...(coordinators.transactions.length > 0 ? STEPS.transactions : []),
    ...(clients.some(({ kind }) => kind === 'share') ? STEPS.shares : []),
  ])
  const lasting = { target: SUBJECT, durationUs: outage(chain) }
  const pick = chain.oneOf([0, 1])
  const action = chain.oneOf<FaultAction>([
    { kind: 'stall', point: 'metadata-publish', ...lasting },
    logDirs > 1 ? { kind: 'log-dir-error', pick, ...lasting } : { kind: 'disk-full', ...lasting },
  ])
  during(
    chain,
    { at: early(chain) },
    { target: replica('leader', chain.oneOf(chain.bounds.partitions)), point },
    action,
  )
  return {}
}

const laterSends = (bounds: ScenarioBounds) =>
  bounds.operations.flatMap(operation => (operation.f === 'send' && operation.at >= startOf(bounds) ? [operation] : []))

/**
 * The length of a batch is damaged before a follower has fetched it. The disk is replaced before the followers leave
 * the ISR, so the batch is never committed.
 */
function damagedLength(chain: FaultChain, { replicaLagTimeMaxMs }: ServerConfig): ScenarioParts {
  // Later faults often move the leader between the stall and the append, so this takes one of the first records.
  const { at, topic, partition } = chain.oneOf(laterSends(chain.bounds).slice(0, 5))
  const focus = { topic, partition: partition ?? 0 }
  const target = replica('leader', focus)
  const moment = { kind: 'log-append', asLeader: true, ...focus } as const
  const durationUs = chain.duration(20, Math.ceil(replicaLagTimeMaxMs / 2))
  const flip = { kind: 'bit-flip', target, covered: false, inLength: true, pick: 0, durationUs } as const
  during(chain, { at }, { target, point: 'produce-wake-others', moment }, flip)
  return {}
}

const SIDE = { topic: 'side-orders', transactionalId: 'side-app', partitions: 4 } as const

const transactionalApp = ({ clients }: ScenarioBounds) =>
  clients.flatMap(client => (client.kind === 'app' && client.producer.transactionalId !== undefined ? [client] : []))[0]

/**
 * Adds a topic, and a producer that writes two transactions to `SIDE.partitions` of it from `at` on. An earlier one to
 * the first partition obtains its producer id and its connections.
 */
function sideProducer(chain: FaultChain, at: Micros, partitions: number) {
  const { clients, topics, requestTimeoutMs } = chain.bounds
  const { topic, transactionalId } = SIDE
  const [host] = nextHosts(clients)
  const { config, producer } = transactionalApp(chain.bounds)!
  const app: ClientSpec = {
    host,
    kind: 'app',
    config,
    producer: { ...producer, transactionalId, transactionTimeoutMs: 3 * requestTimeoutMs },
    consumer: { isolationLevel: 'read_committed' },
  }
  // If the first send waits for the metadata of a new partition, the batches of all partitions leave together.
  const all = Array.from({ length: SIDE.partitions }, (_, index) => SIDE.partitions - 1 - index)
  const drafts = [[0], all, all].map((written, round): OperationDraft => ({
    at: round === 0 ? startOf(chain.bounds) : at,
    client: host,
    f: 'transact',
    // No key is written twice, so compaction removes no committed record.
    sends: written.map(partition => ({ topic, partition, key: `${topic}-${round}-${partition}` })),
    end: chain.oneOf(['commit', 'commit', 'commit', 'abort']),
    openUs: 1,
  }))
  return { app, drafts, addedTopics: [{ ...topics.at(-1)!, name: topic, partitions }] }
}

/** A time at which the side producer has finished its first transaction, unless the faults end before. */
const afterFirstTransaction = (chain: FaultChain): Micros =>
  Math.min(early(chain) + msToUs(200), startOf(chain.bounds) + chain.bounds.chaosUs)

/** The log directory of a partition with an open transaction fails when its leader is about to write a marker. */
function failedMarker(chain: FaultChain, server: ServerConfig): ScenarioParts {
  const { operations, logDirs } = chain.bounds
  const { app, drafts, addedTopics } = sideProducer(chain, afterFirstTransaction(chain), SIDE.partitions)
  const focus = { topic: SIDE.topic, partition: chain.oneOf([1, 2, 3]) }
  const target = replica('leader', focus)
  const kind = chain.oneOf(['log-dir-error', 'log-dir-full'])
  const opened = { on: { kind: 'transaction-opened', ...focus }, nth: 1, after: 0 } as const
  during(chain, opened, { target, point: 'write-marker' }, { kind, target, pick: 0, durationUs: outage(chain) })
  const several = {
    server: { logDirs: LOG_DIRS, logDirFailureTimeoutMs: 3 * server.brokerSessionTimeoutMs },
    words: [`${LOG_DIRS} log directories`],
  }
  return {
    ...(logDirs === 1 && several),
    addedClients: [app],
    addedTopics,
    operations: withDrafts(operations, drafts),
  }
}

/**
 * A topic gets more partitions while the metadata of a transaction coordinator lags. The side producer writes to old
 * and new partitions at once, so that their leaders ask that coordinator to add them (transaction version 2).
 */
function unknownPartition(chain: FaultChain, server: ServerConfig): ScenarioParts {
  const { basis, clients, operations, requestTimeoutMs } = chain.bounds
  const at = afterFirstTransaction(chain)
  const { app, drafts, addedTopics } = sideProducer(chain, at, 1)
  const [, host] = nextHosts(clients)
  const { deliveryTimeoutMs: _, ...timeouts } = basis.shape.clientTimeouts
  const admin: ClientSpec = { host, kind: 'admin', config: { ...timeouts, defaultApiTimeoutMs: requestTimeoutMs } }
  const growth = { at, client: host, f: 'create-partitions', topic: SIDE.topic, count: SIDE.partitions } as const
  const partition = partitionForId(SIDE.transactionalId, server.transactionStateLogNumPartitions)
  chain.add(
    { on: { kind: 'request-sent', apiKey: ApiKey.CreatePartitions, host }, nth: 1, after: 0 },
    {
      kind: 'stall',
      target: replica('leader', { topic: '__transaction_state', partition }),
      point: 'metadata-publish',
      durationUs: chain.duration(requestTimeoutMs / 2, 2 * requestTimeoutMs),
    },
  )
  return { addedClients: [app, admin], addedTopics, operations: withDrafts(operations, [growth, ...drafts]) }
}
