/**
 * Describes the cluster during faults, as monitoring tools do. Any broker may respond with outdated state, so the
 * history has only the outcome of a call. The rules of the monitors still check each request and response.
 */
import type { Task } from '../../src/base/task.ts'
import type { Inspection } from '../../src/config/workload.ts'
import type { AdminResult } from '../../src/kafka/client/admin/admin-call.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { ClusterDescription } from '../../src/kafka/client/admin/topic-calls.ts'
import type { ClientContext } from '../contract.ts'
import { finish } from './finish-operation.ts'

export function* inspect({ recorder }: ClientContext, admin: Admin, what: Inspection): Task<void> {
  const invoked = recorder.invoke('inspect', what)
  const cluster = yield* admin.describeCluster()
  const results = cluster.ok ? yield* describe(admin, what, cluster.value) : []
  finish(invoked, results.find(({ ok }) => !ok) ?? cluster)
}

function* describe(
  admin: Admin,
  what: Inspection,
  { brokers, topics }: ClusterDescription,
): Task<AdminResult<unknown>[]> {
  const brokerIds = brokers.map(({ id }) => id)
  switch (what) {
    case 'quorum':
      return [yield* admin.describeQuorum()]
    case 'log-dirs':
      return yield* admin.describeLogDirs(brokerIds)
    case 'partitions':
      return yield* admin.describeTopicPartitions(topics.map(({ name }) => name))
    case 'reassignments':
      return [yield* admin.listPartitionReassignments()]
    case 'config-resources':
      return [yield* admin.listConfigResources()]
    case 'quotas':
      return [yield* admin.describeClientQuotas({ parts: {}, strict: false })]
    case 'groups': {
      const lists = yield* admin.groups.list(brokerIds)
      return [...lists, ...(yield* admin.groups.describe(idsIn(lists, group => group.groupId)))]
    }
    case 'transactions': {
      const lists = yield* admin.transactions.list(brokerIds)
      return [...lists, ...(yield* admin.transactions.describe(idsIn(lists, listed => listed.transactionalId)))]
    }
    case 'producers':
      return yield* admin.transactions.describeProducers(
        topics.flatMap(({ name, partitions }) => partitions.map((_, partition) => ({ topic: name, partition }))),
      )
  }
}

/** While a coordinator moves, two brokers may list the same id. */
function idsIn<T>(lists: readonly AdminResult<readonly T[]>[], idOf: (item: T) => string): string[] {
  return [...new Set(lists.flatMap(list => (list.ok ? list.value.map(idOf) : [])))]
}
