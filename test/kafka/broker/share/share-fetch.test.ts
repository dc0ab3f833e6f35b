/** Tests when a share fetch is answered, how it divides its bytes, and renewals of locks (KIP-1222). */
import { expect, it } from 'vitest'
import type { Task } from '../../../../src/base/task.ts'
import { msToUs, US_PER_MS } from '../../../../src/base/time.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../../src/kafka/protocol/errors.ts'
import type { ShareFetchResponse } from '../../../../src/kafka/protocol/generated/types.ts'
import { ShareCluster } from '../../client/share/share-cluster.ts'
import { Asker, GROUP, join, MEMBER } from './asker.ts'

const WAIT_MS = 300
const RENEW = 4
const NO_LIMITS = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 }

/** A member of the group, with a session at the leader of partition 0. */
function* member(env: Env, cluster: ShareCluster) {
  const asker = new Asker(env)
  const topicId = yield* asker.topicId()
  const coordinator = yield* asker.coordinator(0, GROUP)
  yield* join(env, asker, coordinator)
  let epoch = 0
  function* fetch(partitions: readonly object[], fields: object = {}): Task<{ said: string[]; waited: boolean }> {
    const began = env.now()
    const { errorCode, responses } = yield* asker.ask<ShareFetchResponse>(cluster.leader(), ApiKey.ShareFetch, {
      groupId: GROUP,
      memberId: MEMBER,
      shareSessionEpoch: epoch,
      maxWaitMs: WAIT_MS,
      minBytes: 1,
      maxRecords: 10,
      batchSize: 10,
      topics: [{ topicId, partitions }],
      ...fields,
    })
    if (errorCode === ErrorCode.NONE) epoch++
    const said = (responses[0]?.partitions ?? []).map(one => {
      const ranges = one.acquiredRecords.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`)
      return `${one.partitionIndex}: ${ranges.join() || errorName(one.errorCode || one.acknowledgeErrorCode)}`
    })
    return {
      said: errorCode === ErrorCode.NONE ? said.sort() : [errorName(errorCode)],
      waited: env.now() - began >= WAIT_MS * US_PER_MS,
    }
  }
  return { asker, coordinator, fetch }
}

it('waits for minBytes, also beside a partition with an error, and before it refuses a session', () => {
  const cluster = new ShareCluster({ share: { groupShareMaxShareSessions: 1 } })
  cluster.produce(1)
  cluster.run(function* (env) {
    const { fetch } = yield* member(env, cluster)
    expect(yield* fetch([{ partitionIndex: 0 }], { minBytes: 10_000 })).toEqual({ said: ['0: 0-0'], waited: true })
    expect(yield* fetch([{ partitionIndex: 9 }])).toEqual({ said: ['9: UNKNOWN_TOPIC_OR_PARTITION'], waited: true })
    expect(yield* fetch([{ partitionIndex: 0 }], { memberId: 'other', shareSessionEpoch: 0 })).toEqual({
      said: ['SHARE_SESSION_LIMIT_REACHED'],
      waited: true,
    })
  })
})

it('divides maxBytes among the partitions', () => {
  const cluster = new ShareCluster({ partitions: 6 })
  const other = [1, 2, 3, 4, 5].find(partition => cluster.leader(undefined, partition) === cluster.leader())!
  for (const partition of [0, 0, other, other]) cluster.produce(1, {}, partition)
  cluster.run(function* (env) {
    const { fetch } = yield* member(env, cluster)
    // A batch has 69 bytes. `minBytes` lets the fetch wait until both states are loaded.
    const { said } = yield* fetch([{ partitionIndex: 0 }, { partitionIndex: other }], { maxBytes: 150, minBytes: 150 })
    expect(said).toEqual(['0: 0-0', `${other}: 0-0`])
  })
})

it('renews a lock only in a request that says so, fetches nothing, and is allowed by the group', () => {
  const cluster = new ShareCluster()
  cluster.produce(1)
  cluster.run(function* (env) {
    const { asker, fetch } = yield* member(env, cluster)
    yield* fetch([{ partitionIndex: 0 }])
    const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [RENEW] }]
    function* renew(fields: object): Task<string[]> {
      return (yield* fetch([{ partitionIndex: 0, acknowledgementBatches }], fields)).said
    }
    expect(yield* renew({ isRenewAck: true })).toEqual(['INVALID_REQUEST'])
    expect(yield* renew(NO_LIMITS)).toEqual(['0: INVALID_REQUEST'])
    for (let n = 0; n < 2; n++) {
      yield* env.sleep(msToUs(1_000)).wait()
      expect(yield* renew({ ...NO_LIMITS, isRenewAck: true })).toEqual(['0: NONE'])
    }
    const configs = [{ name: 'share.renew.acknowledge.enable', configOperation: 0, value: 'false' }]
    // 32: a group
    yield* asker.ask('broker-1', ApiKey.IncrementalAlterConfigs, {
      resources: [{ resourceType: 32, resourceName: GROUP, configs }],
    })
    yield* env.sleep(msToUs(300)).wait()
    expect(yield* renew({ ...NO_LIMITS, isRenewAck: true })).toEqual(['0: INVALID_RECORD_STATE'])
  })
  expect(cluster.marks('share-lock-expired')).toBe(0)
})
