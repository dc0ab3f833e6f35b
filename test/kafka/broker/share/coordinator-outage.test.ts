/** Tests share groups while a share coordinator is away. Its state partitions have one replica, so none takes over. */
// @module-tag long
import { expect, it } from 'vitest'
import { partitionForId } from '../../../../src/base/java-hash.ts'
import { msToUs } from '../../../../src/base/time.ts'
import type { AcknowledgeOutcome } from '../../../../src/kafka/client/share/share-record.ts'
import { SHARE_GROUP_TOPIC } from '../../../../src/kafka/coordinator/internal-topics.ts'
import { sharePartitionKey } from '../../../../src/kafka/coordinator/share/share-partition-key.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import type { ShareFetchResponse } from '../../../../src/kafka/protocol/generated/types.ts'
import { pollFor, ShareCluster, TOPIC } from '../../client/share/share-cluster.ts'
import { Asker, GROUP, join, MEMBER } from './asker.ts'

const PARTITIONS = 9
const STATE_PARTITIONS = 3

/** Two partitions with one leader: `cutOff` has its share coordinator on the broker `away`, `served` elsewhere. */
function build() {
  const cluster = new ShareCluster({
    rootKey: 3,
    partitions: PARTITIONS,
    share: {
      groupShareRecordLockDurationMs: 30_000,
      shareCoordinatorStateTopicNumPartitions: STATE_PARTITIONS,
      shareCoordinatorStateTopicReplicationFactor: 1,
      shareCoordinatorStateTopicMinIsr: 1,
    },
  })
  const topicId = cluster.run(function* (env) {
    const asker = new Asker(env)
    yield* join(env, asker, yield* asker.coordinator(0, GROUP))
    return yield* asker.topicId()
  })
  const all = Array.from({ length: PARTITIONS }, (_, partition) => {
    const key = sharePartitionKey({ groupId: GROUP, topicId, partition })
    const coordinator = cluster.leader(SHARE_GROUP_TOPIC, partitionForId(key, STATE_PARTITIONS))
    return { partition, leader: cluster.leader(TOPIC, partition), coordinator }
  })
  const [found] = all.flatMap(({ partition: cutOff, leader, coordinator: away }) =>
    all
      .filter(other => away !== leader && other.leader === leader && other.coordinator !== away)
      .map(({ partition: served }) => ({ cutOff, served, leader, away })),
  )
  return { cluster, topicId, ...found! }
}

it('serves the other partitions of a fetch while one cannot load its state', () => {
  const { cluster, topicId, cutOff, served, leader, away } = build()
  cluster.produce(1, {}, served)
  cluster.simulation.machine(away).crashProcess()
  cluster.run(function* (env) {
    const began = env.now()
    const { responses } = yield* new Asker(env).ask<ShareFetchResponse>(leader, ApiKey.ShareFetch, {
      groupId: GROUP,
      memberId: MEMBER,
      maxWaitMs: 500,
      minBytes: 1,
      maxRecords: 1,
      topics: [{ topicId, partitions: [{ partitionIndex: cutOff }, { partitionIndex: served }] }],
    })
    expect(responses[0]!.partitions).toMatchObject([{ partitionIndex: served, acquiredRecords: [{ firstOffset: 0 }] }])
    expect(env.now() - began).toBeLessThan(msToUs(500))
  })
})

it.each([
  ['the leader', 1_700, 0],
  ['the consumer', 6_000, 1],
])('keeps a commit, because %s repeats it for %i ms', (_, awayMs, repeated) => {
  const { cluster, cutOff, away } = build()
  cluster.produce(1, {}, cutOff)
  const outcomes: AcknowledgeOutcome[] = []
  let hasRecord = false
  const member = cluster.begin(function* (env) {
    const consumer = cluster.consumer(env, { requestTimeoutMs: 10_000 }, outcome => void outcomes.push(outcome))
    yield* pollFor(env, consumer, 1)
    hasRecord = true
    yield* env.sleep(msToUs(10)).wait()
    yield* consumer.commitSync(20_000)
  })
  cluster.simulation.run(cluster.simulation.now + msToUs(10_000), () => hasRecord)
  cluster.simulation.machine(away).crashProcess()
  cluster.sleep(awayMs)
  cluster.start(away)
  cluster.join(member)
  expect(outcomes).toMatchObject([{ partition: cutOff, error: undefined }])
  expect(cluster.marks('share-acknowledgement-repeated')).toBe(repeated)
})
