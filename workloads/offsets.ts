/**
 * Committed offsets as registers: clients without membership commit and fetch offsets of a few groups and partitions
 * while coordinators move. Clients do not retry, so that every attempt is an operation of the history. In some plans
 * applications commit the same offsets in transactions.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { Task } from '../src/base/task.ts'
import { partitionName } from '../src/base/names/partition-name.ts'
import { Admin } from '../src/kafka/client/admin/admin.ts'
import { DEFAULT_ADMIN_CONFIG } from '../src/config/client.ts'
import {
  ADMINISTRATOR_HOST,
  type ClientSpec,
  type OperationDraft,
  type PlanOperation,
  type WorkloadDraft,
  type WorkloadShape,
} from '../src/config/workload.ts'
import { runAdmin, waitUntil } from './clients/client-script.ts'
import { commitInTransactions, offsetKey } from './clients/commit-in-transactions.ts'
import type { ClientContext } from './contract.ts'
import { drainTopics } from './clients/drain.ts'
import { plainName } from './clients/records.ts'
import {
  clientHost,
  commonTimeouts,
  inTimeOrder,
  operationCount,
  scaledMs,
  topicSpec,
  transactionalApp,
} from './draft-parts.ts'
import { finish } from './clients/finish-operation.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'orders'
const GROUPS = ['analytics', 'billing']
/** Percentage of plans with transactions. */
const MIXED = 45
const TRANSACTION_TIMEOUT_MS = 1_200
const MAX_OPEN_US = 120_000

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  const timeouts = commonTimeouts(shape)
  return fc
    .record({ partitions: fc.constantFrom(1, 2), clients: fc.integer({ min: 2, max: 4 }) })
    .chain(({ partitions, clients }) => {
      const admins = Array.from({ length: clients }, (_, index): ClientSpec => ({
        host: clientHost(index),
        kind: 'admin',
        config: { ...timeouts, retries: 0, defaultApiTimeoutMs: timeouts.requestTimeoutMs * 2 },
      }))
      const where = {
        at: fc.integer({ min: 0, max: shape.chaosUs }),
        client: fc.constantFrom(...admins.map(({ host }) => host)),
        group: fc.constantFrom(...GROUPS),
        topic: fc.constant(TOPIC),
        partition: fc.integer({ min: 0, max: partitions - 1 }),
      }
      const operation: Arbitrary<OperationDraft> = fc.oneof(
        fc.record({
          ...where,
          f: fc.constant('commit-offset' as const),
          offset: fc.integer({ min: 0, max: 1_000_000 }),
        }),
        fc.record({ ...where, f: fc.constant('fetch-offset' as const) }),
      )
      const count = operationCount(shape, { closeUp: [8, 30], full: [20, 120] })
      return fc.array(operation, count).map((drafts): WorkloadDraft => {
        const plain = {
          topics: [topicSpec(shape, TOPIC, partitions)],
          clients: admins,
          operations: inTimeOrder(drafts),
        }
        return drafts[0]!.at % 100 < MIXED ? withTransactions(shape, plain) : plain
      })
    })
}

/**
 * Moves all operations to one group, and gives half of them to two applications. An application fetches the offset
 * after each transaction, and half of the transactions are overtaken by a plain commit while they are open. All this is
 * derived from the drawn times and offsets, so that it needs no draws of its own.
 */
function withTransactions(shape: WorkloadShape, plain: WorkloadDraft): WorkloadDraft {
  const group = GROUPS[0]!
  const timeoutMs = scaledMs(shape, TRANSACTION_TIMEOUT_MS)
  const apps = [0, 1].map(index => {
    const app = transactionalApp(shape, clientHost(plain.clients.length + index), `${group}-${index + 1}`, timeoutMs)
    return { ...app, consumer: { groupId: group, defaultApiTimeoutMs: shape.clientTimeouts.requestTimeoutMs } }
  })
  const drafts = plain.operations.flatMap((drawn): OperationDraft[] => {
    if (drawn.f !== 'commit-offset' && drawn.f !== 'fetch-offset') return [drawn]
    const operation = { ...drawn, group }
    const { at, topic, partition } = operation
    const client = apps[at % 4]?.host
    if (client === undefined) return [operation]
    if (operation.f === 'fetch-offset') return [{ ...operation, client }]
    const { offset } = operation
    const openUs = offset % MAX_OPEN_US
    const overtaking = { ...operation, at: Math.min(shape.chaosUs, at + Math.floor(openUs / 2)), offset: offset + 1 }
    return [
      { ...operation, client, end: offset % 3 === 0 ? 'abort' : 'commit', openUs },
      { at, client, f: 'fetch-offset', group, topic, partition },
      ...(offset % 2 === 0 ? [overtaking] : []),
    ]
  })
  return {
    ...plain,
    clients: [...plain.clients, ...apps],
    operations: inTimeOrder(drafts).slice(0, shape.operations > 0 ? shape.operations : undefined),
    settleMs: 2 * timeoutMs,
  }
}

type Deletion = Extract<PlanOperation, { f: 'delete-offset' | 'delete-group' }>

/** In the history, a deletion commits null to each register that it empties. */
function* deleteOffsets({ recorder, topics }: ClientContext, admin: Admin, deletion: Deletion): Task<void> {
  const { group, topic } = deletion
  const count = topics.find(({ name }) => name === topic)?.partitions ?? 0
  const partitions = deletion.f === 'delete-offset' ? [deletion.partition] : Array.from({ length: count }, (_, n) => n)
  const values = partitions.map(partition => [offsetKey({ group, topic, partition }), null])
  const commits = values.map(value => ({ value, invoked: recorder.invoke('commit', value) }))
  const [result] = yield* deletion.f === 'delete-offset'
    ? admin.groups.deleteOffsets(group, [deletion])
    : admin.groups.delete([group])
  for (const { value, invoked } of commits) {
    if (result?.ok === true) invoked.ok(value)
    else finish(invoked, result)
  }
}

function* run(context: ClientContext): Task<void> {
  const { env, spec, recorder, operations, stop } = context
  if (spec.kind !== 'admin') return
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: spec.host, ...spec.config })
  const begin = env.now()
  for (const operation of operations) {
    yield* waitUntil(env, begin, operation.at)
    if (stop.isSettled) return
    if (operation.f === 'delete-offset' || operation.f === 'delete-group')
      yield* deleteOffsets(context, admin, operation)
    if (operation.f !== 'commit-offset' && operation.f !== 'fetch-offset') continue
    const { group, topic, partition } = operation
    const key = offsetKey(operation)
    if (operation.f === 'commit-offset') {
      const invoked = recorder.invoke('commit', [key, operation.offset])
      const [result] = yield* admin.groups.alterOffsets(group, [{ topic, partition, offset: operation.offset }])
      if (result?.ok === true) invoked.ok([key, operation.offset])
      // After an error such as NOT_COORDINATOR, or without a response, the offset may be committed all the same.
      else invoked.info(result?.error ?? 'no answer')
    } else {
      const invoked = recorder.invoke('fetch', [key, null])
      const committed = yield* admin.groups.listOffsets(group)
      if (committed.ok) invoked.ok([key, committed.value.get(partitionName(topic, partition))?.offset ?? null])
      else invoked.fail(committed.error)
    }
  }
}

export const offsets: BuiltInWorkload = {
  kind: 'built-in',
  name: 'offsets',
  property: 'committed offsets are linearizable',
  describes:
    'clients that commit and fetch group offsets without joining the group, also in transactions: each offset is a ' +
    'linearizable register',
  draw,
  client: context => {
    if (context.spec.host === ADMINISTRATOR_HOST) return runAdmin(context)
    return context.spec.kind === 'app' ? commitInTransactions(context) : run(context)
  },
  drain: context => drainTopics(context, plainName),
  checkers: ['kafka-log', 'committed-offsets'],
  requires: ['no-loss', 'read-stays'],
}
