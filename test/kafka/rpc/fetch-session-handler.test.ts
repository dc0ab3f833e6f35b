import { describe, expect, it } from 'vitest'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { FetchResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { ZERO_UUID } from '../../../src/kafka/protocol/uuid.ts'
import { FetchSessionHandler } from '../../../src/kafka/rpc/fetch-session-handler.ts'
import type { FetchSessionTarget } from '../../../src/kafka/rpc/fetch-session-handler.ts'
import { TOPIC_ID } from '../client/fake-cluster.ts'

describe('fetch sessions (KIP-227)', () => {
  const target = (partition: number, fetchOffset: number): FetchSessionTarget => ({
    key: `orders-${partition}`,
    topic: 'orders',
    topicId: TOPIC_ID,
    partition,
    fetchOffset,
    currentLeaderEpoch: 0,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
  })
  const keys = (...partitions: number[]): string[] => partitions.map(partition => `orders-${partition}`)
  const response = (sessionId: number, errorCode: number = ErrorCode.NONE): FetchResponse => ({
    throttleTimeMs: 0,
    errorCode,
    sessionId,
    responses: [],
    nodeEndpoints: [],
  })
  const partitionsOf = (topics: unknown): unknown[] =>
    (topics as { partitions: unknown[] }[]).flatMap(topic => topic.partitions)

  it('keep the partitions of two topics apart if the ids of both are unknown', () => {
    const session = new FetchSessionHandler()
    const orders = { ...target(0, 0), topicId: ZERO_UUID }
    const payments = { ...orders, key: 'payments-0', topic: 'payments', fetchOffset: 1 }
    expect(session.request([orders, payments], 100).topics).toMatchObject([
      { topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0 }] },
      { topic: 'payments', partitions: [{ partition: 0, fetchOffset: 1 }] },
    ])
    session.accept(response(9), ['orders-0', 'payments-0'])
    expect(session.request([], 100).forgottenTopicsData).toMatchObject([{ topic: 'orders' }, { topic: 'payments' }])
  })

  it('send everything first, then what changed and what is not wanted any more', () => {
    const session = new FetchSessionHandler()
    const first = session.request([target(0, 0), target(1, 0)], 100)
    expect(first).toMatchObject({ sessionId: 0, sessionEpoch: 0 })
    expect(partitionsOf(first.topics)).toHaveLength(2)
    expect(session.accept(response(9), keys(0, 1))).toBe(true)
    const second = session.request([target(0, 5)], 100)
    expect(second).toMatchObject({ sessionId: 9, sessionEpoch: 1 })
    expect(partitionsOf(second.topics)).toMatchObject([{ partition: 0, fetchOffset: 5 }])
    expect(partitionsOf(second.forgottenTopicsData)).toEqual([1])
    expect(session.accept(response(9), keys())).toBe(true)
    const third = session.request([target(0, 5)], 100)
    expect(third.sessionEpoch).toBe(2)
    expect(partitionsOf(third.topics)).toEqual([])
  })

  it('begin anew when the broker has lost or mistrusts the session, or keeps none', () => {
    const session = new FetchSessionHandler()
    session.request([target(0, 0)], 100)
    session.accept(response(9), keys(0))
    session.request([target(0, 1)], 100)
    expect(session.accept(response(0, ErrorCode.INVALID_FETCH_SESSION_EPOCH), keys())).toBe(false)
    expect(session.request([target(0, 1)], 100)).toMatchObject({ sessionId: 9, sessionEpoch: 0 })
    expect(session.accept(response(10), keys(0))).toBe(true)
    session.request([target(0, 2)], 100)
    expect(session.accept(response(0, ErrorCode.FETCH_SESSION_ID_NOT_FOUND), keys())).toBe(false)
    expect(partitionsOf(session.request([target(0, 2)], 100).topics)).toHaveLength(1)
    expect(session.accept(response(0), keys(0))).toBe(true)
    expect(session.request([target(0, 2)], 100)).toMatchObject({ sessionId: 0, sessionEpoch: 0 })
  })

  it('ignore a response about partitions that were not asked', () => {
    const session = new FetchSessionHandler()
    session.request([target(0, 0)], 100)
    expect(session.accept(response(9), keys(0, 1))).toBe(false)
    session.request([target(0, 0), target(1, 0)], 100)
    expect(session.accept(response(9), keys(0))).toBe(false)
  })
})
