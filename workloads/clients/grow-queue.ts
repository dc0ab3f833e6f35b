/**
 * The admin of `share-queue`: adds partitions to the topic of a share group that has Kafka's default,
 * share.auto.offset.reset=latest. Plans begin with `earliest`, so that the group owes all records. The admin therefore
 * sets `latest` first, once the group's start in all existing partitions is stored.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Task } from '../../src/base/task.ts'
import { msToUs } from '../../src/base/time.ts'
import { Admin } from '../../src/kafka/client/admin/admin.ts'
import { DEFAULT_ADMIN_CONFIG } from '../../src/config/client.ts'
import { waitUntil } from './client-script.ts'
import { runPartitionOperation } from './partition-operations.ts'
import type { BuiltInContext } from '../built-in-state.ts'

const CHECK_MS = 20

export function* growQueue(context: BuiltInContext, group: string): Task<void> {
  const { env, spec, topics, stop, runState } = context
  const operation = context.operations.find(({ f }) => f === 'create-partitions')
  if (operation === undefined) return
  yield* waitUntil(env, env.now(), operation.at)
  const existing = topics.flatMap(({ name, partitions }) =>
    Array.from({ length: partitions }, (_, partition) => partitionName(name, partition)),
  )
  while (!existing.every(key => runState.begunPartitions.has(key))) {
    if (stop.isSettled) return
    yield* env.sleep(msToUs(CHECK_MS)).wait()
  }
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, clientId: spec.host, ...spec.config })
  const altered = yield* admin.alterGroupConfigs(group, [{ name: 'share.auto.offset.reset', value: 'latest' }])
  if (altered.ok) yield* runPartitionOperation(context, admin, operation)
}
