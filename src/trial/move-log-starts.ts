/** Lets the logs of the input begin above offset 0, as after retention: it writes fillers, and deletes them. */
import { partitionName } from '../base/names/partition-name.ts'
import { all, type Task } from '../base/task.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import type { TopicSpec } from '../config/workload.ts'
import type { Admin } from '../kafka/client/admin/admin.ts'
import { Producer } from '../kafka/client/producer/producer.ts'
import { fillerLike } from '../kafka/protocol/records/filler.ts'
import type { Env } from '../simulator/api/env.ts'

/** Logs begin at 7, 8 or 9, so that even a few records take their offsets to two digits, where texts sort wrongly. */
const startOf = (partition: number): number => 9 - (partition % 3)

/** Kafka refuses DeleteRecords for a topic that is only compacted. */
const canDelete = ({ configs, createdAt }: TopicSpec): boolean =>
  createdAt === undefined && (configs['cleanup.policy']?.includes('delete') ?? true)

/** @returns the log start offsets, by `topic-partition` */
export function* moveLogStarts(
  env: Env,
  admin: Admin,
  bootstrapServers: readonly string[],
  topics: readonly TopicSpec[],
): Task<ReadonlyMap<string, number>> {
  const partitions = topics
    .filter(canDelete)
    .flatMap(({ name: topic, partitions: length }) => Array.from({ length }, (_, partition) => ({ topic, partition })))
  const timeouts = { requestTimeoutMs: 5_000, deliveryTimeoutMs: 20_000 }
  const producer = new Producer(env, { ...DEFAULT_PRODUCER_CONFIG, ...timeouts, clientId: 'setup', bootstrapServers })
  const fillers = partitions.flatMap(place =>
    Array.from({ length: startOf(place.partition) }, () => fillerLike({ ...place, key: new Uint8Array(1) })),
  )
  yield* all(fillers.map(filler => producer.send(filler)))
  yield* producer.close(0)
  for (;;) {
    const results = yield* admin.deleteRecords(partitions.map(place => ({ ...place, beforeOffset: -1 })))
    const starts = results.flatMap(result => (result.ok ? result.value : []))
    if (starts.length === partitions.length)
      return new Map(partitions.map(({ topic, partition }, at) => [partitionName(topic, partition), starts[at]!]))
    yield* env.sleep(50_000).wait()
  }
}
