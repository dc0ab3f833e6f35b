/** Tests a KIP-848 group whose subscriptions, patterns, targets or static members change while members reconcile. */
import { describe, expect, test } from 'vitest'
import type { KnownIssueId } from '../../../../src/catalogue/known-issues/known-issues.ts'
import { joined, Member, setUp } from './consumer-fixture.ts'

const byPattern = (subscribedTopicRegex: string) => ({ subscribedTopicNames: null, subscribedTopicRegex })

describe('a member that unsubscribes before the next target is due (KAFKA-19431)', () => {
  const slow = () => setUp({ server: { groupConsumerAssignmentIntervalMs: 5_000 } })

  test('must revoke the topic at once, in its epoch', () => {
    const coordinator = slow()
    const payments = coordinator.topic('payments', 1)
    const a = joined(coordinator, 'a', { subscribedTopicNames: ['orders', 'payments'] })
    a.send({ subscribedTopicNames: ['payments'] })
    expect([a.epoch, a.owned]).toEqual([2, [{ topicId: payments, partitions: [0] }]])
    expect(coordinator.state.consumerGroup('g')!.members.get('a')!.state).toBe('unrevoked-partitions')
    // The old target does not bring the topic back.
    a.beat()
    expect([a.epoch, a.partitions]).toEqual([2, [0]])
  })

  test('adds the topic to what it is revoking already', () => {
    const coordinator = slow()
    coordinator.topic('payments', 1)
    const a = joined(coordinator, 'a', { subscribedTopicNames: ['orders', 'payments'] })
    a.send({ subscribedTopicNames: ['payments'] })
    a.send({ subscribedTopicNames: ['none'] })
    expect(a.partitions).toEqual([])
    expect(coordinator.state.consumerGroup('g')!.members.get('a')!.pendingRevocation.size).toBe(2)
  })
})

describe('a member that has revoked partitions while the target changed', () => {
  test('keeps its epoch if it must revoke more (KAFKA-19974)', () => {
    const coordinator = setUp()
    const a = joined(coordinator, 'a')
    const firstEpoch = a.epoch
    joined(coordinator, 'b')
    a.beat()
    joined(coordinator, 'c')
    a.beat()
    expect([a.epoch, a.partitions]).toEqual([firstEpoch, [0]])
    a.beat()
    expect(a.epoch).toBe(firstEpoch + 2)
  })

  test('gets them back with the same heartbeat (KAFKA-19449)', () => {
    const coordinator = setUp()
    const a = joined(coordinator, 'a')
    const b = joined(coordinator, 'b')
    a.beat()
    b.send({ memberEpoch: -1 })
    a.beat()
    expect([a.epoch, a.partitions]).toEqual([4, [0, 1, 2]])
  })
})

test('a transaction that names only the group may commit offsets, unfenced (KAFKA-18060)', () => {
  const coordinator = setUp()
  joined(coordinator, 'a')
  const senders = [{}, { memberId: 'ghost' }, { groupInstanceId: 'one' }, { generationId: 1 }]
  expect(senders.map(by => coordinator.txnCommit(1, 7, by))).toEqual([
    'NONE',
    'UNKNOWN_MEMBER_ID',
    'UNKNOWN_MEMBER_ID',
    'UNKNOWN_MEMBER_ID',
  ])
})

describe('patterns', () => {
  test('a second one waits, without a new epoch, until all are resolved together after 10 seconds', () => {
    const coordinator = setUp()
    coordinator.topic('payments', 1)
    const a = joined(coordinator, 'a', byPattern('or.*'))
    coordinator.env.run(9_000)
    const b = joined(coordinator, 'b', byPattern('pay.*'))
    expect([b.epoch, b.partitions]).toEqual([2, []])
    coordinator.env.run(1_000)
    a.beat()
    b.beat()
    expect([b.epoch, b.partitions]).toEqual([3, [0]])
    const times = [...coordinator.state.consumerGroup('g')!.regexes.values()].map(({ timestampMs }) => timestampMs)
    expect(times).toEqual([times[1], times[1]])
  })

  test('a new coordinator resolves them again: it does not know which topics are new', () => {
    const coordinator = setUp()
    const a = joined(coordinator, 'a', byPattern('or.*'))
    coordinator.topic('orphans', 2)
    coordinator.failOver()
    coordinator.env.run(10_000)
    a.beat()
    expect(a.partitions).toHaveLength(5)
  })

  test('one that matches nothing still gives its member an epoch', () => {
    expect(joined(setUp(), 'a', byPattern('none.*')).epoch).toBe(1)
  })
})

describe('a static member that restarts', () => {
  test.each<[KnownIssueId[], string]>([
    [[], 'UNRELEASED_INSTANCE_ID'],
    [['static-member-locked-out'], 'NONE'],
  ])('under its old id without having left, with fixes %j: %s', (fixes, answer) => {
    expect(joined(setUp({ fixes }), 'a', { instanceId: 'one' }).join()).toBe(answer)
  })

  test('owns its partitions since epoch 0', () => {
    const coordinator = setUp()
    joined(coordinator, 'a', { instanceId: 'one' }).send({ memberEpoch: -2 })
    joined(coordinator, 'a2', { instanceId: 'one' })
    expect(coordinator.commit(1, { memberId: 'a2', generationIdOrMemberEpoch: 0 })).toBe('NONE')
  })

  test.each<[KnownIssueId[], string]>([
    [[], 'GROUP_MAX_SIZE_REACHED'],
    [['KAFKA-20601'], 'NONE'],
  ])('in a full group, with fixes %j: %s', (fixes, answer) => {
    const coordinator = setUp({ fixes, server: { groupConsumerMaxSize: 1 } })
    joined(coordinator, 'a', { instanceId: 'one' }).send({ memberEpoch: -2 })
    expect(new Member(coordinator, 'b', { instanceId: 'two' }).join()).toBe('GROUP_MAX_SIZE_REACHED')
    expect(new Member(coordinator, 'a2', { instanceId: 'one' }).join()).toBe(answer)
  })

  test.each<[KnownIssueId[], string, number]>([
    [[], 'range', 2],
    [['KAFKA-20434'], 'range', 3],
    [['KAFKA-20434'], 'uniform', 2],
  ])('with fixes %j and the assignor %s gets epoch %i', (fixes, serverAssignor, epoch) => {
    const coordinator = setUp({ fixes })
    joined(coordinator, 'a', { instanceId: 'one' }).send({ memberEpoch: -2 })
    expect(joined(coordinator, 'a2', { instanceId: 'one', serverAssignor }).epoch).toBe(epoch)
  })
})
