/**
 * Simulates retention after a long downtime of a service, by deleting the input records that would have expired. No
 * service could handle a record that is gone, so only records with committed offsets are deleted. The others stay, as
 * they do in a segment that also has newer records.
 */
import { requestChange } from '../../../../workloads/clients/requested-changes.ts'
import type { ExpiryContext } from '../../../../workloads/contract.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import { DEFAULT_ADMIN_CONFIG, DEFAULT_CONSUMER_CONFIG } from '../../../config/client.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { resolveTopicConfig } from '../../../config/topic.ts'
import { Admin } from '../../../kafka/client/admin/admin.ts'
import type { ConsumerRecord } from '../../../kafka/client/completed-fetch.ts'
import { Consumer } from '../../../kafka/client/consumer.ts'
import type { ServiceState } from '../service-state.ts'

const POLL_MS = 50

interface Deletion {
  readonly topic: string
  readonly partition: number
  readonly before: number
  /** The groups that have committed exactly `before`. */
  readonly slowest: readonly string[]
}

export function* expireInput(context: ExpiryContext<ServiceState>, downMs: Millis, server: ServerConfig): Task<void> {
  const { env, runState, bootstrapServers } = context
  const { traffic } = runState
  if (traffic?.groups === undefined) return
  const keepsOffsets = downMs < server.offsetsRetentionMs
  if (!keepsOffsets) traffic.groups.expire()
  const admin = new Admin(env, { ...DEFAULT_ADMIN_CONFIG, bootstrapServers })
  const deletions: Deletion[] = []
  for (const { name: topic, partitions, configs } of context.topics) {
    const { retentionMs, cleanupPolicy } = resolveTopicConfig(server, new Map(Object.entries(configs)))
    const expires = cleanupPolicy.includes('delete') && retentionMs >= 0 && retentionMs < downMs
    const groups = traffic.groups.readersOf(topic)
    if (expires && groups.length > 0) deletions.push(...(yield* committedBy(groups, admin, topic, partitions)))
  }
  for (const deletion of deletions) {
    const { topic, partition, before, slowest } = deletion
    const name = partitionName(topic, partition)
    runState.expiredInput.set(name, yield* read(context, deletion))
    requestChange(runState, { id: -1, at: 0, client: env.node, f: 'delete-records', topic, partition, before })
    traffic.groups.truncated.add(name)
    const [deleted] = yield* admin.deleteRecords([{ topic, partition, beforeOffset: before }])
    if (deleted?.ok !== true) continue
    // In production later records have expired too, so the committed offset is out of range.
    for (const group of keepsOffsets ? slowest : [])
      yield* admin.groups.alterOffsets(group, [{ topic, partition, offset: before - 1 }])
  }
}

/** Returns, for each partition, the deletion of the records that all of these groups have committed. */
function* committedBy(groups: readonly string[], admin: Admin, topic: string, partitions: number): Task<Deletion[]> {
  const committed: ReadonlyMap<string, { readonly offset: number }>[] = []
  for (const group of groups) {
    const listed = yield* admin.groups.listOffsets(group)
    if (!listed.ok) return []
    committed.push(listed.value)
  }
  return Array.from({ length: partitions }, (_, partition) => {
    const offsets = committed.map(ofGroup => ofGroup.get(partitionName(topic, partition))?.offset ?? 0)
    const before = Math.min(...offsets)
    return { topic, partition, before, slowest: groups.filter((_group, at) => offsets[at] === before) }
  }).filter(({ before }) => before > 0)
}

/** Reads the records before they are deleted, because the checks still need them. */
function* read(
  { env, bootstrapServers }: ExpiryContext<ServiceState>,
  deletion: Deletion,
): Task<readonly ConsumerRecord[]> {
  const { topic, partition, before } = deletion
  const consumer = new Consumer(env, { ...DEFAULT_CONSUMER_CONFIG, bootstrapServers, isolationLevel: 'read_committed' })
  consumer.assign([{ topic, partition }])
  consumer.seekToBeginning(topic, partition)
  const records: ConsumerRecord[] = []
  while ((consumer.currentPosition(topic, partition) ?? 0) < before)
    records.push(...(yield* consumer.poll(POLL_MS)).records)
  consumer.close()
  return records.filter(({ offset }) => offset < before)
}
