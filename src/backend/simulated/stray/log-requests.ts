/** Bad requests (bad-request.ts) that write, read or describe partitions. */
import { BROKER_PORT } from '../../../config/cluster.ts'
import { type BatchInput, buildBatch } from '../../../kafka/protocol/records/record-batch.ts'
import { ZERO_UUID } from '../../../kafka/protocol/uuid.ts'
import { AS_IT_IS, type BadRequests, copied, FAR, ifExact, made, NO_SUCH_ID, STRANGER, twice } from './bad-request.ts'

const RECORDS = [{ timestamp: -1, key: new Uint8Array(1), value: new Uint8Array(1) }]
const batch = (given: Partial<BatchInput> = {}): Uint8Array => buildBatch({ records: RECORDS, ...given })
const inTransaction = (producerId: number): Uint8Array =>
  batch({ isTransactional: true, producerId, producerEpoch: 0, baseSequence: 0 })

/** This version identifies topics by name. Newer ones use topic ids. */
const NAMED = { version: 12 }

export const LOG_REQUESTS: readonly BadRequests[] = [
  made(
    'Produce',
    ({ topic, topicId }) => ({
      transactionalId: null,
      acks: 1,
      timeoutMs: 100,
      topicData: [{ name: topic, topicId, partitionData: [{ index: 0, records: batch() }] }],
    }),
    { acks: 2 },
    { index: FAR },
    { topicId: NO_SUCH_ID },
    { ...NAMED, name: STRANGER },
    { ...NAMED, name: '__consumer_offsets' },
    { records: null },
    { records: (one: Uint8Array) => Uint8Array.from(twice([...one])) },
    { records: (one: Uint8Array) => one.map((byte, at) => (at === one.length - 2 ? byte ^ 1 : byte)) },
    { records: () => batch({ isControl: true }) },
    { records: () => batch({ baseOffset: 7 }) },
    { records: () => batch({ producerId: FAR, producerEpoch: 0, baseSequence: -1 }) },
    { version: 6, records: () => batch({ compression: 'zstd' }) },
    { records: () => inTransaction(FAR) },
    { records: () => inTransaction(FAR), transactionalId: STRANGER },
    { version: 10, records: () => inTransaction(FAR), transactionalId: STRANGER },
    { version: 11, records: () => inTransaction(FAR), transactionalId: '' },
    {
      transactionalId: STRANGER,
      partitionData: () => [FAR, FAR + 1].map((id, index) => ({ index, records: inTransaction(id) })),
    },
  ),
  made(
    'Fetch',
    ({ topic, topicId }) => ({
      maxBytes: 100,
      topics: [{ topic, topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100 }] }],
    }),
    { partition: FAR },
    { topicId: NO_SUCH_ID },
    { ...NAMED, topic: STRANGER },
    { ...NAMED, partition: FAR },
    { currentLeaderEpoch: FAR },
    { replicaState: { replicaId: FAR, replicaEpoch: 0 } },
    { replicaState: { replicaId: FAR, replicaEpoch: 0 }, currentLeaderEpoch: 0 },
  ),
  { ...copied('Fetch', { sessionEpoch: FAR }), port: BROKER_PORT },
  made(
    'ListOffsets',
    ({ topic }) => ({ replicaId: -1, topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }),
    { partitions: twice },
    { partitionIndex: FAR },
    { currentLeaderEpoch: FAR },
    { version: 6, timestamp: -3 },
  ),
  made(
    'OffsetForLeaderEpoch',
    ({ topic }) => ({ topics: [{ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] }] }),
    { partition: FAR },
    { currentLeaderEpoch: FAR },
  ),
  made(
    'DeleteRecords',
    ({ topic }) => ({ timeoutMs: 100, topics: [{ name: topic, partitions: [{ partitionIndex: 0, offset: 0 }] }] }),
    { offset: -5 },
    { offset: 1_000 * FAR },
    { partitionIndex: FAR },
    { name: '__consumer_offsets' },
  ),
  made('Metadata', () => ({ allowAutoTopicCreation: false, topics: [{ name: null, topicId: NO_SUCH_ID }] }), AS_IT_IS, {
    version: 11,
  }),
  made(
    'DescribeProducers',
    ({ topic }) => ({ topics: [{ name: topic, partitionIndexes: [0] }] }),
    { name: '?' },
    { partitionIndexes: [FAR] },
  ),
  made(
    'DescribeTopicPartitions',
    ({ topic }) => ({ topics: [{ name: topic }], cursor: null }),
    { name: STRANGER },
    { name: '?' },
    { name: '' },
    { cursor: { topicName: STRANGER, partitionIndex: 0 } },
  ),
  made(
    'AlterReplicaLogDirs',
    ({ topic }) => ({ dirs: [{ path: `/${STRANGER}`, topics: [{ name: topic, partitions: [0] }] }] }),
    AS_IT_IS,
    { name: 'x'.repeat(240) },
  ),
  copied('AlterReplicaLogDirs', { partitions: [FAR] }),
  ifExact(made('ApiVersions', () => ({ clientSoftwareName: '?', clientSoftwareVersion: '1' }), AS_IT_IS)),
  made('Metadata', () => ({ allowAutoTopicCreation: false, topics: [{ name: '?' }] }), AS_IT_IS),
  made(
    'PushTelemetry',
    () => ({ clientInstanceId: NO_SUCH_ID, subscriptionId: 1, metrics: new Uint8Array(0) }),
    { clientInstanceId: ZERO_UUID },
    AS_IT_IS,
    { terminating: true },
    { subscriptionId: 2 },
  ),
]
