import { describe, expect, it } from 'vitest'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import type { ConsumerConfig } from '../../../../src/config/client.ts'
import { GroupBench } from './group-bench.ts'

const start = (config: Partial<ConsumerConfig> = {}): GroupBench =>
  new GroupBench({ groupProtocol: 'consumer', enableAutoCommit: false, ...config })

/** A member that owns both partitions in epoch 1; `seen` and `told` are empty. */
function joined(config: Partial<ConsumerConfig> = {}): GroupBench {
  const bench = start(config)
  bench.target = [0, 1]
  return bench.join()
}

const beats = (bench: GroupBench): string[] =>
  bench.seen.filter(each => each.startsWith('Consumer')).map(each => each.slice('ConsumerGroupHeartbeat '.length))

it('joins with epoch 0 and everything it wants, takes over what is assigned, and acknowledges it', () => {
  const bench = start()
  bench.target = [0, 1]
  bench.consumer.subscribe(['orders'], bench.listener)
  const records = bench.polls(20)
  expect(beats(bench)).toEqual(['0 wants orders owns', '1 owns 0,1', '1'])
  expect(bench.told).toEqual(['assigned orders-0 orders-1'])
  expect(records).toHaveLength(20)
  const [{ body }] = bench.of(ApiKey.ConsumerGroupHeartbeat) as unknown as [{ body: any }]
  expect(body).toMatchObject({
    groupId: 'g',
    rebalanceTimeoutMs: 300_000,
    memberId: expect.stringMatching(/^[\w-]{22}$/),
  })
  expect(bench.consumer.groupMetadata()).toEqual({
    groupId: 'g',
    generationId: 1,
    memberId: body.memberId,
    groupInstanceId: null,
  })
})

it('lets the broker resolve a pattern', () => {
  const bench = start()
  bench.target = [1]
  bench.consumer.subscribe(/ord.*/, bench.listener)
  bench.polls(4)
  expect(beats(bench)[0]).toBe('0 wants  matching ^(?:ord.*)$ owns')
  expect(bench.told).toEqual(['assigned orders-1'])
})

it('revokes first: what goes away is committed and not returned any more before it is acknowledged', () => {
  const bench = joined({ enableAutoCommit: true })
  bench.target = [1]
  bench.held.add(ApiKey.OffsetCommit)
  bench.env.run(1_000)
  bench.logEnd = 20
  const meanwhile = bench.polls(3)
  expect(meanwhile.filter(each => each.startsWith('0:'))).toEqual([])
  expect(meanwhile.length).toBeGreaterThan(0)
  expect(bench.told).toEqual([])
  expect(beats(bench)).toEqual(['1'])
  bench.release()
  bench.polls(2)
  expect(bench.told).toEqual(['revoked orders-0', 'assigned'])
  expect(beats(bench)).toEqual(['1', '2 owns 1'])
  expect(bench.committed.get('orders-0')).toBe(10)
})

it('reconciles what is assigned meanwhile after what it has begun', () => {
  const bench = joined({ enableAutoCommit: true })
  bench.target = [1]
  bench.held.add(ApiKey.OffsetCommit)
  bench.env.run(1_000)
  bench.polls(3)
  bench.target = []
  bench.polls(12)
  bench.release()
  bench.polls(4)
  expect(bench.told.filter(each => each.startsWith('revoked'))).toEqual(['revoked orders-0', 'revoked orders-1'])
  expect(beats(bench).at(-1)).toBe('3 owns')
})

it.each([ErrorCode.FENCED_MEMBER_EPOCH, ErrorCode.UNKNOWN_MEMBER_ID])(
  'that is fenced (%i) loses everything and joins again with epoch 0',
  error => {
    const bench = joined()
    bench.fail(ApiKey.ConsumerGroupHeartbeat, error)
    bench.env.run(1_050)
    bench.target = [0]
    bench.polls(4)
    expect(bench.told).toEqual(['lost orders-0 orders-1', 'assigned orders-0'])
    expect(beats(bench)).toEqual(['1', '0 wants orders owns', '2 owns 0'])
  },
)

it('leaves when it does not poll for max.poll.interval.ms, and joins again in the next poll', () => {
  const bench = joined({ maxPollIntervalMs: 5_000 })
  bench.env.run(5_500)
  expect(beats(bench).at(-1)).toBe('-1')
  const before = beats(bench).length
  bench.env.run(10_000)
  expect(beats(bench)).toHaveLength(before)
  bench.target = [1]
  bench.polls(4)
  expect(bench.told).toEqual(['lost orders-0 orders-1', 'assigned orders-1'])
  expect(beats(bench)[before]).toBe('0 wants orders owns')
})

describe('without a rebalance listener', () => {
  function joinedWithoutListener(): GroupBench {
    const bench = start({ maxPollIntervalMs: 5_000 })
    bench.target = [0, 1]
    bench.listener = {}
    return bench.join()
  }

  it('drops its partitions as max.poll.interval.ms ends, so that a commit leaves the offsets of its successor', () => {
    const bench = joinedWithoutListener()
    bench.env.run(5_500)
    bench.committed.set('orders-0', 15)
    expect(bench.env.await(bench.consumer.commitSync())).toEqual({ ok: true })
    expect(bench.committed.get('orders-0')).toBe(15)
    expect(bench.consumer.assignment).toEqual([])
    expect(beats(bench).at(-1)).toBe('-1')
    bench.target = [0]
    bench.logEnd = 16
    expect(bench.polls(4)).toEqual(['0:15'])
  })

  it('drops its partitions when it is fenced, and joins again without a poll', () => {
    const bench = joinedWithoutListener()
    bench.fail(ApiKey.ConsumerGroupHeartbeat, ErrorCode.FENCED_MEMBER_EPOCH)
    bench.env.run(1_050)
    expect(bench.consumer.assignment).toEqual([])
    expect(beats(bench)).toEqual(['1', '0 wants orders owns'])
  })
})

it('keeps lost partitions until a poll has called its listener, and commits their positions', () => {
  const bench = joined({ maxPollIntervalMs: 5_000 })
  bench.env.run(5_500)
  bench.committed.set('orders-0', 15)
  bench.env.await(bench.consumer.commitSync())
  expect(bench.committed.get('orders-0')).toBe(10)
})

it('tells everything again after a heartbeat without a response, at the coordinator that it finds', () => {
  const bench = joined()
  bench.fail(ApiKey.ConsumerGroupHeartbeat, null, ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  bench.polls(30)
  expect(beats(bench).slice(0, 4)).toEqual([
    '1',
    '1 wants orders owns 0,1',
    '1 wants orders owns 0,1',
    '1 wants orders owns 0,1',
  ])
  expect(bench.told).toEqual([])
})

it.each([
  ['a dynamic member', null, '-1'],
  ['a static member for a while', 'i-1', '-2'],
])('%s leaves at close', (_, groupInstanceId, epoch) => {
  const bench = joined({ groupInstanceId, enableAutoCommit: true })
  bench.env.await(bench.consumer.shutDown(1_000))
  expect(bench.seen).toEqual([
    expect.stringMatching(/^OffsetCommit \S+ 1 0:10 1:10$/),
    `ConsumerGroupHeartbeat ${epoch}`,
  ])
  expect(bench.told).toEqual(['revoked orders-0 orders-1'])
})

it('commits under its member epoch, and not at all under one that the group has left behind', () => {
  const bench = joined()
  expect(bench.env.await(bench.consumer.commitSync())).toEqual({ ok: true })
  expect(bench.of(ApiKey.OffsetCommit)[0]!.body.generationIdOrMemberEpoch).toBe(1)
  bench.fail(ApiKey.OffsetCommit, ErrorCode.STALE_MEMBER_EPOCH)
  expect(bench.env.await(bench.consumer.commitSync())).toEqual({
    ok: false,
    error: 'COMMIT_FAILED',
    isRetriable: false,
    definite: true,
  })
})

it('reports what makes membership impossible, and stops', () => {
  const bench = start({ groupRemoteAssignor: 'none' })
  bench.fail(ApiKey.ConsumerGroupHeartbeat, ErrorCode.UNSUPPORTED_ASSIGNOR)
  bench.consumer.subscribe(['orders'])
  expect(Array.from({ length: 5 }, () => bench.poll().error).filter(error => error !== undefined)).toEqual([
    'UNSUPPORTED_ASSIGNOR',
  ])
  const before = bench.seen.length
  bench.env.run(10_000)
  expect(bench.seen).toHaveLength(before)
})

it.each([true, false])(
  'acknowledges an assignment that returns while it is busy (auto-commit %s)',
  enableAutoCommit => {
    const bench = joined({ enableAutoCommit })
    bench.target = [1]
    bench.env.run(1_000)
    bench.target = [0, 1]
    bench.env.run(1_000)
    expect(beats(bench)).toEqual(['1', '2', '3 owns 0,1'])
    bench.polls(2)
    expect(bench.told).toEqual([])
  },
)

it('finishes a revocation that is withdrawn meanwhile, and then takes the partition back', () => {
  const bench = joined({ enableAutoCommit: true })
  bench.target = [1]
  bench.held.add(ApiKey.OffsetCommit)
  bench.polls(10)
  bench.target = [0, 1]
  bench.polls(10)
  bench.release()
  bench.logEnd = 11
  expect(bench.polls(6)).toContain('0:10')
  expect(bench.told).toEqual(['revoked orders-0', 'assigned', 'assigned orders-0'])
  expect(beats(bench).slice(-2)).toEqual(['3 owns 1', '3 owns 0,1'])
})

it('tells its listener of a first assignment that is empty', () => {
  const bench = start()
  bench.target = []
  bench.consumer.subscribe(['orders'], bench.listener)
  bench.polls(3)
  expect(bench.told).toEqual(['assigned'])
})

it('takes over the topics whose names it knows, and acknowledges them once', () => {
  const bench = start()
  bench.target = [0]
  bench.unnamed = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAZw', partitions: [7] }]
  bench.consumer.subscribe(['orders', 'payments'], bench.listener)
  expect(bench.polls(6)).toHaveLength(10)
  expect(beats(bench)).toEqual(['0 wants orders,payments owns', '1 owns 0'])
})

it('returns no records of a topic that it no longer subscribes to, though it is still assigned', () => {
  const bench = joined()
  bench.consumer.subscribe(['payments'], bench.listener)
  bench.logEnd = 11
  expect(bench.polls(3)).toEqual([])
  expect(bench.consumer.assignment).toHaveLength(2)
  bench.consumer.subscribe(['orders'], bench.listener)
  expect(bench.polls(3)).toEqual(['0:10', '1:10'])
})

it('gives up when its group.instance.id is not released, and loses its partitions', () => {
  const bench = joined({ groupInstanceId: 'i-1' })
  bench.fail(ApiKey.ConsumerGroupHeartbeat, ErrorCode.UNRELEASED_INSTANCE_ID)
  bench.env.run(1_000)
  bench.logEnd = 11
  expect(bench.poll().error).toBe('UNRELEASED_INSTANCE_ID')
  expect(bench.polls(20)).toEqual([])
  expect(bench.told).toEqual(['lost orders-0 orders-1'])
  expect(beats(bench)).toEqual(['1'])
})

it('returns no records of partitions that it lost during a callback', () => {
  const bench = joined({ maxPollRecords: 1 })
  bench.listener.onPartitionsRevoked = function* () {
    bench.fail(ApiKey.ConsumerGroupHeartbeat, ErrorCode.FENCED_MEMBER_EPOCH)
    yield* bench.env.sleep(1_500_000).wait()
  }
  bench.target = [1]
  bench.env.run(1_100)
  expect(bench.polls(2)).toEqual([])
  expect(bench.told).toEqual(['lost orders-0 orders-1'])
})

it('keeps its last epoch for transactions after it has left', () => {
  const bench = joined({ maxPollIntervalMs: 2_000 })
  bench.env.run(2_500)
  expect(beats(bench).at(-1)).toBe('-1')
  expect(bench.consumer.groupMetadata().generationId).toBe(1)
})

it('commits without an epoch after it has left', () => {
  const bench = joined({ maxPollIntervalMs: 2_000 })
  bench.env.run(2_500)
  const { memberId } = bench.consumer.groupMetadata()
  expect(bench.env.await(bench.consumer.commitSync())).toEqual({ ok: true })
  expect(bench.seen.at(-1)).toBe(`OffsetCommit ${memberId} -1 0:10 1:10`)
})

it.each([
  ['STALE_MEMBER_EPOCH', 2],
  ['UNKNOWN_TOPIC_ID', 2],
  ['UNKNOWN_TOPIC_OR_PARTITION', 1],
  ['UNKNOWN_MEMBER_ID', 1],
] as const)('after %s, has sent the commit before a revocation %i times', (error, times) => {
  const bench = joined({ enableAutoCommit: true })
  let commits = 0
  bench.listener.onPartitionsRevoked = () => void (commits = bench.of(ApiKey.OffsetCommit).length)
  bench.target = [1]
  bench.fail(ApiKey.OffsetCommit, ErrorCode[error])
  bench.polls(14)
  expect(commits).toBe(times)
})

it('asks for committed offsets again after STALE_MEMBER_EPOCH', () => {
  const bench = start()
  bench.target = [0]
  bench.committed.set('orders-0', 9)
  bench.fail(ApiKey.OffsetFetch, ErrorCode.STALE_MEMBER_EPOCH, ErrorCode.NONE, ErrorCode.STALE_MEMBER_EPOCH)
  bench.consumer.subscribe(['orders'])
  const polls = Array.from({ length: 5 }, () => bench.poll())
  expect(polls.flatMap<string | number>(({ error, records }) => error ?? records.map(({ offset }) => offset))).toEqual([
    9,
  ])
  const committed = bench.env.await(bench.consumer.committed([{ topic: 'orders', partition: 0 }]))
  expect(committed.get('orders-0')?.offset).toBe(9)
})

it('asks for the offsets of an unknown topic until its deadline, and then takes it to have none', () => {
  const bench = start({ defaultApiTimeoutMs: 1_000 })
  bench.target = [0]
  bench.fail(ApiKey.OffsetFetch, ...Array.from({ length: 50 }, () => ErrorCode.UNKNOWN_TOPIC_ID))
  bench.consumer.subscribe(['orders'])
  expect(bench.polls(4)).toEqual([])
  expect(bench.polls(10)).toHaveLength(10)
  const committed = bench.env.await(bench.consumer.committed([{ topic: 'orders', partition: 0 }]))
  expect([...committed]).toEqual([['orders-0', null]])
})

it('looks for no position of a partition that is being revoked', () => {
  const bench = start({ enableAutoCommit: true, autoOffsetReset: 'none' })
  bench.target = [0, 1]
  bench.committed.set('orders-1', 10)
  bench.join()
  expect(bench.poll().error).toBe('NO_OFFSET_FOR_PARTITION')
  bench.target = [1]
  bench.held.add(ApiKey.OffsetCommit)
  bench.env.run(1_100)
  expect(bench.poll().error).toBeUndefined()
  expect(bench.consumer.assignment).toHaveLength(2)
})
