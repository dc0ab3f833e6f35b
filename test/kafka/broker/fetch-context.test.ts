/**
 * Tests the fetch sessions of a broker: which partitions a request covers, which partitions the response includes, and
 * which sessions the cache evicts.
 */
import { describe, expect, it } from 'vitest'
import { newFetchContext } from '../../../src/kafka/broker/fetch-context.ts'
import { FetchSessionCache } from '../../../src/kafka/broker/fetch-session-cache.ts'
import type { FetchResult } from '../../../src/kafka/broker/fetch-read.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { FetchRequest } from '../../../src/kafka/protocol/generated/types.ts'

const VERSION = 17
const TOPIC = 'b3JkZXJzLW9yZGVycy1vcg'
const OTHER = 'cGF5bWVudHMtcGF5bWVudA'
const EVICTION_MS = 1_000

const request = (
  sessionId: number,
  sessionEpoch: number,
  partitions: readonly (readonly [number, number])[],
  forget: readonly number[] = [],
  topicId = TOPIC,
): FetchRequest =>
  projectMessage<FetchRequest>('FetchRequest', VERSION, {
    sessionId,
    sessionEpoch,
    topics:
      partitions.length === 0
        ? []
        : [{ topicId, partitions: partitions.map(([partition, fetchOffset]) => ({ partition, fetchOffset })) }],
    forgottenTopicsData: forget.length === 0 ? [] : [{ topicId, partitions: forget }],
  } as never)

const result = (highWatermark: number, o: Partial<FetchResult> = {}): FetchResult => ({
  errorCode: ErrorCode.NONE,
  records: new Uint8Array(0),
  aborted: undefined,
  highWatermark,
  lastStableOffset: highWatermark,
  logStartOffset: 0,
  divergingEpoch: undefined,
  preferredReadReplica: undefined,
  ...o,
})

function cacheOf(maxSessions = 10): {
  cache: FetchSessionCache
  at: (ms: number) => void
  ask: (body: FetchRequest, isFollower?: boolean) => ReturnType<typeof newFetchContext>
} {
  let ids = 0
  let now = 0
  const cache = new FetchSessionCache({ maxSessions, evictionMs: EVICTION_MS, drawId: () => ++ids })
  return {
    cache,
    at: ms => {
      now = ms
    },
    ask: (body, isFollower = false) => newFetchContext(cache, body, VERSION, isFollower, () => now),
  }
}

describe('a session', () => {
  it('remembers what was asked, takes changes, and tells only news', () => {
    const { ask } = cacheOf()
    const full = ask(
      request(0, 0, [
        [0, 5],
        [1, 7],
      ]),
    )
    expect(full.updateAndSelect([result(9), result(9)])).toEqual({ errorCode: 0, sessionId: 1, included: [0, 1] })
    const second = ask(request(1, 1, [[1, 8]]))
    expect(second.requested.map(({ fetch }) => [fetch.partition, fetch.fetchOffset])).toEqual([
      [0, 5],
      [1, 8],
    ])
    expect(second.updateAndSelect([result(9), result(9)])).toEqual({ errorCode: 0, sessionId: 1, included: [] })
    expect(ask(request(1, 2, [])).updateAndSelect([result(10), result(9)]).included).toEqual([0])
    expect(ask(request(1, 3, [])).updateAndSelect([result(10), result(9, { logStartOffset: 3 })]).included).toEqual([1])
    expect(
      ask(request(1, 4, [])).updateAndSelect([
        result(10, { divergingEpoch: { epoch: 1, endOffset: 2 } }),
        result(9, { logStartOffset: 3, preferredReadReplica: 3 }),
      ]).included,
    ).toEqual([0, 1])
  })

  it('tells an error each time, and the partition again once it is gone', () => {
    const { ask } = cacheOf()
    ask(request(0, 0, [[0, 5]])).updateAndSelect([result(9)])
    const failed = result(-1, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, logStartOffset: -1 })
    for (const epoch of [1, 2]) expect(ask(request(1, epoch, [])).updateAndSelect([failed]).included).toEqual([0])
    expect(ask(request(1, 3, [])).updateAndSelect([result(9)]).included).toEqual([0])
    expect(ask(request(1, 4, [])).updateAndSelect([result(9)]).included).toEqual([])
  })

  it('puts partitions with records last', () => {
    const { ask } = cacheOf()
    ask(
      request(0, 0, [
        [0, 5],
        [1, 5],
      ]),
    ).updateAndSelect([result(9), result(9)])
    ask(request(1, 1, [])).updateAndSelect([result(9, { records: new Uint8Array(1) }), result(9)])
    expect(ask(request(1, 2, [])).requested.map(({ fetch }) => fetch.partition)).toEqual([1, 0])
  })

  it('forgets partitions, and closes with the last of them', () => {
    const { cache, ask } = cacheOf()
    ask(
      request(0, 0, [
        [0, 5],
        [1, 5],
      ]),
    ).updateAndSelect([result(9), result(9)])
    expect(ask(request(1, 1, [], [0])).requested.map(({ fetch }) => fetch.partition)).toEqual([1])
    // The same partition number under another topic id is a different partition.
    expect(ask(request(1, 2, [], [1], OTHER)).requested).toHaveLength(1)
    expect(ask(request(1, 3, [], [1])).updateAndSelect([])).toEqual({ errorCode: 0, sessionId: 0, included: [] })
    expect(cache.size).toBe(0)
  })

  it('rejects a wrong epoch, an unknown session id, and a version that identifies topics differently', () => {
    const { cache, ask } = cacheOf()
    ask(request(0, 0, [[0, 5]])).updateAndSelect([result(9)])
    expect(ask(request(1, 2, [])).errorCode).toBe(ErrorCode.INVALID_FETCH_SESSION_EPOCH)
    expect(ask(request(7, 1, [])).errorCode).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
    expect(newFetchContext(cache, request(1, 1, []), 12, false, () => 0).errorCode).toBe(
      ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
    )
  })

  it('returns an error for a parked request if a later request has advanced the epoch', () => {
    const { ask } = cacheOf()
    ask(request(0, 0, [[0, 5]])).updateAndSelect([result(9)])
    const waiting = ask(request(1, 1, []))
    ask(request(1, 2, [])).updateAndSelect([result(10)])
    expect(waiting.updateAndSelect([result(11)])).toEqual({
      errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH,
      sessionId: 1,
      included: [],
    })
  })

  it('ends with a full fetch that names it; epoch -1 opens no other', () => {
    const { cache, ask } = cacheOf()
    ask(request(0, 0, [[0, 5]])).updateAndSelect([result(9)])
    expect(ask(request(1, 0, [[0, 5]])).updateAndSelect([result(9)]).sessionId).toBe(2)
    expect(cache.get(1)).toBeUndefined()
    expect(ask(request(2, -1, [[0, 5]])).updateAndSelect([result(9)]).sessionId).toBe(0)
    expect(cache.size).toBe(0)
  })
})

describe('a full cache', () => {
  const open = (ask: ReturnType<typeof cacheOf>['ask'], partitions: number, isFollower = false): number =>
    ask(
      request(
        0,
        0,
        Array.from({ length: partitions }, (_, index) => [index, 0] as const),
      ),
      isFollower,
    ).updateAndSelect(Array.from({ length: partitions }, () => result(0))).sessionId

  it('keeps young sessions from consumers, not from followers', () => {
    const { cache, ask, at } = cacheOf(2)
    expect([open(ask, 1), open(ask, 3)]).toEqual([1, 2])
    at(500)
    expect(open(ask, 9)).toBe(0)
    expect(open(ask, 1, true)).toBe(3)
    expect(cache.get(1)).toBeUndefined()
    expect(open(ask, 1, true)).toBe(4)
    // Only sessions of followers are left, and they are too recent to evict.
    expect(open(ask, 9, true)).toBe(0)
  })

  it('throws out what was not used for longest, then what is worth less', () => {
    const { cache, ask, at } = cacheOf(2)
    open(ask, 5)
    open(ask, 3)
    at(900)
    ask(request(1, 1, [])).updateAndSelect(Array.from({ length: 5 }, () => result(0)))
    at(1_500)
    expect(open(ask, 1)).toBe(3)
    expect(cache.get(2)).toBeUndefined()
    at(1_800)
    // Session 1 is old enough to evict and has 5 partitions; session 3 is too recent.
    expect(open(ask, 4)).toBe(0)
    expect(open(ask, 6)).toBe(4)
    expect(cache.get(1)).toBeUndefined()
  })
})
