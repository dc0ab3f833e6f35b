/**
 * Tests offset commits in a whole cluster with raw requests: in transactions, with too few replicas, and by topic name.
 */
import { describe, expect, test, vi } from 'vitest'
import type { Task } from '../../../src/base/task.ts'
import { msToUs } from '../../../src/base/time.ts'
import { brokersOf } from '../../../src/config/cluster.ts'
import { OffsetStore } from '../../../src/kafka/coordinator/group/offsets/offset-store.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { OffsetCommitResponse, TxnOffsetCommitResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { TransactionClient } from '../scenarios/transaction-client.ts'
import type { Producer } from '../scenarios/transaction-client.ts'
import { ask, commit, coordinatorHost, fetch, form, SERVER, setUp } from './group-requests.ts'
import { type TestClient, World } from './simulated-cluster.ts'

describe.each([1, 2] as const)('a transaction (version %d)', version => {
  /** Commits offset 8 within the transaction, as a member of this generation. */
  function* send(
    client: TestClient,
    transaction: TransactionClient,
    producer: Producer,
    memberId: string,
    generationId: number,
  ): Task<string> {
    if (version === 1) yield* transaction.addOffsets(producer, 'g')
    const body = {
      transactionalId: 't',
      groupId: 'g',
      ...producer,
      generationId,
      memberId,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 8, committedMetadata: '' }] }],
    }
    const codeOf = ({ topics }: TxnOffsetCommitResponse) => topics[0]?.partitions[0]?.errorCode
    return errorName(
      codeOf(yield* ask<TxnOffsetCommitResponse>(client, ApiKey.TxnOffsetCommit, body, codeOf, version === 1 ? 3 : 5))!,
    )
  }

  test('brings its offsets with its marker, over a coordinator failover; a former member cannot send them', () => {
    const world = new World({ server: { ...SERVER, transactionVersion: version, transactionStateLogNumPartitions: 2 } })
    world.client(setUp)
    const {
      members: [memberId],
      generation,
    } = form(world)
    const started = world.client(function* (client) {
      const transaction = new TransactionClient(client.env, 't', version)
      const producer = yield* transaction.init()
      const codes = [
        yield* send(client, transaction, producer, memberId, generation - 1),
        yield* send(client, transaction, producer, memberId, generation),
        yield* fetch(client),
        yield* fetch(client, true),
      ]
      return { producer, codes }
    })
    expect(started.codes).toEqual(['ILLEGAL_GENERATION', 'NONE', -1, 'UNSTABLE_OFFSET_COMMIT'])
    world.simulation.machine(coordinatorHost(world)).crashProcess()
    const ended = world.client(function* (client) {
      const before = yield* fetch(client, true)
      const transaction = new TransactionClient(client.env, 't', version)
      const next = yield* transaction.end(started.producer, true)
      let offset = yield* fetch(client, true)
      while (offset === 'UNSTABLE_OFFSET_COMMIT') offset = yield* fetch(client, true)
      if (typeof next === 'string') throw new Error(next)
      yield* transaction.untilState('CompleteCommit')
      return [
        before,
        offset,
        yield* send(client, transaction, { producerId: 999, producerEpoch: 0 }, memberId, generation),
      ]
    })
    expect(ended).toEqual(['UNSTABLE_OFFSET_COMMIT', 8, 'INVALID_PRODUCER_ID_MAPPING'])
  })
})

test('a commit that too few replicas have is not acknowledged, and counts once they are back', () => {
  const world = new World({ server: { ...SERVER, minInsyncReplicas: 2, offsetCommitTimeoutMs: 800 } })
  world.client(setUp)
  expect(world.client(client => commit(client, 1))).toBe('NONE')
  const host = coordinatorHost(world)
  const others = brokersOf(world.cluster)
    .map(broker => broker.host)
    .filter(one => one !== host)
  for (const one of others) world.simulation.machine(one).crashProcess()
  const code = world.client(function* (client) {
    // Wait until the ISR has shrunk to the coordinator alone.
    yield* client.env.sleep(msToUs(4_000)).wait()
    const body = {
      groupId: 'g',
      generationIdOrMemberEpoch: -1,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 2, committedMetadata: '' }] }],
    }
    return errorName(
      (yield* client.ask<OffsetCommitResponse>(host, ApiKey.OffsetCommit, body, 9))!.topics[0]!.partitions[0]!
        .errorCode,
    )
  })
  expect(code).toBe('COORDINATOR_NOT_AVAILABLE')
  expect(world.marks('produce-refused-below-min-isr')).toBe(0)
  for (const one of others) world.start(one)
  const offset = world.client(function* (client) {
    for (;;) {
      const found = yield* fetch(client)
      if (found === 2) return found
      yield* client.env.sleep(msToUs(100)).wait()
    }
  })
  expect(offset).toBe(2)
})

test('an offset that is committed by name is stored with the id of its topic', () => {
  const put = vi.spyOn(OffsetStore.prototype, 'put')
  const world = new World({ server: SERVER })
  const { topicId } = world.client(function* (client) {
    yield* setUp(client)
    const body = { groupId: 'g', topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 4 }] }] }
    const codeOf = ({ topics }: OffsetCommitResponse) => topics[0]?.partitions[0]?.errorCode
    yield* ask<OffsetCommitResponse>(client, ApiKey.OffsetCommit, body, codeOf, 9)
    return yield* client.leaderOf('orders')
  })
  expect(put.mock.lastCall?.[3]).toMatchObject({ offset: 4, topicId })
  put.mockRestore()
})
