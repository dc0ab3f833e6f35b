/**
 * An administrator works beside the clients of a built-in workload. It describes the cluster, and makes each kind of
 * change under which the workload's property must still hold.
 */
import type { Random } from 'fast-check'
import { EPOCH_MS, type Micros, US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import { ADMINISTRATOR_HOST, INSPECTIONS, type OperationDraft, type TopicSpec } from '../../../config/workload.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import { withDrafts } from '../extension.ts'
import { FaultChain, replica } from '../fault-chain.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { ownPartitions } from './stalls.ts'

/** The percentage of eligible plans with an administrator, and of the possible actions that it takes. */
const SHARE = 40
const SHARE_OF_ACTIONS = 45

/** The other workloads need every record for their outputs, balances, tables or sequence numbers. */
const MAY_DELETE_RECORDS = ['produce-consume', 'user-actions', 'transactions', 'share-queue']
/** The other workloads need each key in one partition, or read a fixed set of partitions in the end. */
const MAY_ADD_PARTITIONS = ['produce-consume', 'transactions', 'idempotent', 'offsets']
/** In the other workloads, an application would repeat a refused write for ever, or needs records with keys. */
const MAY_REFUSE_RECORDS = ['produce-consume', 'user-actions', 'transactions', 'idempotent']
const SPARE_TOPIC = 'scratch'
const BATCH_RECORDS = 10

const client = ADMINISTRATOR_HOST

type Action = (chain: FaultChain, focus: Focus, at: Micros) => OperationDraft[]

export function drawAdministration(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const chain = new FaultChain(bounds, random)
  if (!bounds.families.includes('config') || !chain.isDrawn(SHARE)) return {}
  const { chaosUs, operations, basis } = bounds
  const time = (): Micros => chain.duration(0, (0.8 * chaosUs) / US_PER_MS)
  const actions = ACTIONS.flatMap(action =>
    chain.isDrawn(SHARE_OF_ACTIONS) ? action(chain, chain.oneOf(ownPartitions(bounds)), time()) : [],
  )
  const inspections = INSPECTIONS.flatMap((what): OperationDraft[] =>
    chain.isDrawn(35) ? [{ at: time(), client, f: 'inspect', what }] : [],
  )
  const drafts = [...actions, ...inspections].map(draft => ({ ...draft, at: Math.min(chaosUs, draft.at) }))
  const { deliveryTimeoutMs: _, ...timeouts } = basis.shape.clientTimeouts
  const config = { ...timeouts, defaultApiTimeoutMs: timeouts.requestTimeoutMs }
  return {
    operations: withDrafts(operations, drafts),
    addedClients: [{ host: client, kind: 'admin', config }],
    faults: chain.faults,
    words: ['an administrator'],
  }
}

const topicOf = ({ bounds }: FaultChain, { topic }: Focus): TopicSpec =>
  bounds.topics.find(({ name }) => name === topic)!

/** Moves a partition to other brokers, and sometimes cancels that. */
const reassign: Action = (chain, focus, at) => {
  const { cluster, others } = chain.bounds
  // The fault `move-leader` reorders the current replicas, including any that an unfinished reassignment added.
  if (others.some(({ action }) => action.kind === 'move-leader')) return []
  const ids = brokersOf(cluster).map(({ nodeId }) => nodeId)
  const first = ids.indexOf(chain.oneOf(ids))
  const replicas = [...ids, ...ids].slice(first, first + topicOf(chain, focus).replicationFactor)
  const move = { at, client, f: 'reassign', ...focus, replicas } as const
  return chain.isDrawn(30) ? [move, { ...move, at: at + chain.duration(0, 50), replicas: null }] : [move]
}

/** An unclean election loses records by design, so the topic must allow it. */
const electLeader: Action = (chain, focus, at) => {
  const isUnclean = topicOf(chain, focus).configs['unclean.leader.election.enable'] === 'true' && chain.isDrawn(70)
  return [{ at, client, f: 'elect-leader', ...focus, election: isUnclean ? 'unclean' : 'preferred' }]
}

const searchTimestamp: Action = (chain, focus, at) => {
  const which = EPOCH_MS + chain.duration(0, at / US_PER_MS) / US_PER_MS
  return [{ at, client, f: 'list-offsets', ...focus, which }]
}

/** Sends enough records at once to fill a batch, if the workload has a plain producer. */
function burst({ bounds }: FaultChain, focus: Focus, at: Micros): OperationDraft[] {
  const host = bounds.clients.find(({ kind }) => kind === 'producer')?.host
  // The faults of `former-life` need a period without writes.
  if (host === undefined || bounds.earlier.get('former-life')?.faults?.length) return []
  return Array.from({ length: BATCH_RECORDS }, () => ({ at, client: host, f: 'send', ...focus, key: null, size: 0 }))
}

/** Lowers max.message.bytes, so that producers must split their batches. */
const limitBatches: Action = (chain, focus, at) => {
  if (!MAY_REFUSE_RECORDS.includes(chain.bounds.basis.workload)) return []
  const limit = { at, client, f: 'alter-config', topic: focus.topic, name: 'max.message.bytes', value: '220' } as const
  return [limit, ...burst(chain, focus, at + chain.duration(20, 500))]
}

const alterIndex: Action = (_, { topic }, at) => [
  { at, client, f: 'alter-config', topic, name: 'index.interval.bytes', value: '100' },
]

const addPartition: Action = (chain, focus, at) =>
  MAY_ADD_PARTITIONS.includes(chain.bounds.basis.workload)
    ? [{ at, client, f: 'create-partitions', topic: focus.topic, count: topicOf(chain, focus).partitions + 1 }]
    : []

const useSpareTopic: Action = (chain, focus, at) => {
  const topic = SPARE_TOPIC
  const spec = { name: topic, partitions: 1, replicationFactor: topicOf(chain, focus).replicationFactor, configs: {} }
  return [
    { at, client, f: 'create-topic', spec },
    { at, client, f: 'alter-config', topic, name: 'segment.ms', value: '700', replacesAll: true },
    ...(chain.isDrawn(70) ? [{ at: at + chain.duration(0, 500), client, f: 'delete-topic', topic } as const] : []),
  ]
}

const fenceProducer: Action = (chain, _, at) => {
  const ids = chain.bounds.clients.flatMap(spec => (spec.kind === 'app' && spec.producer.transactionalId) || [])
  return ids.length === 0 ? [] : [{ at, client, f: 'fence-producer', transactionalId: chain.oneOf(ids) }]
}

/** Never deletes up to the high watermark (-1), because the checkers would then have to accept any log start offset. */
const deleteRecords: Action = (chain, focus, at) =>
  MAY_DELETE_RECORDS.includes(chain.bounds.basis.workload)
    ? [{ at, client, f: 'delete-records', ...focus, before: chain.oneOf([1, 2, 5, 9, 20]) }]
    : []

/**
 * Deletes a part of a batch while a follower is down, so that the follower must begin again in the middle of that
 * batch. This happens at the start of the trial, because only then are the offsets of the batch roughly known.
 */
const deleteInsideBatch: Action = (chain, focus) => {
  const { basis, families, server } = chain.bounds
  // A controlled shutdown takes a few heartbeats.
  const stepUs = 3 * server.brokerHeartbeatIntervalMs * US_PER_MS
  const sends = burst(chain, focus, stepUs)
  if (!MAY_DELETE_RECORDS.includes(basis.workload) || sends.length === 0 || !families.includes('crash')) return []
  chain.add({ at: 0 }, { kind: 'restart', target: replica('isr-follower', focus), durationUs: 3 * stepUs })
  return [...sends, { at: 2 * stepUs, client, f: 'delete-records', ...focus, before: BATCH_RECORDS - 1 }]
}

const ACTIONS = [
  reassign,
  electLeader,
  searchTimestamp,
  alterIndex,
  limitBatches,
  addPartition,
  useSpareTopic,
  fenceProducer,
  deleteRecords,
  deleteInsideBatch,
]
