/**
 * Known issue producer-state-behind-log-start: retention removes a producer's batches but keeps its state. The next
 * reload (ProducerStateManager#truncateAndReload) drops the snapshots at or below the log start, and with them this
 * state. A replica that starts at its leader's log start never receives the state
 * (ProducerStateManager#truncateFullyAndStartAt).
 */
import { describe, expect, it } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import type { Log } from '../../../src/kafka/storage/log.ts'
import { FakeEnv } from './fake-env.ts'
import { batch, openLog, sequenced } from './log-fixture.ts'

const PRODUCER = 7

/** Retention removes both batches of a producer. Then a batch of another producer is appended and truncated. */
function truncatedAfterRetention(fixes: readonly KnownIssueId[]): { env: FakeEnv; producers: () => number[] } {
  const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
  const log = openLog(env, { config: { retentionMs: 100 } })
  log.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
  log.appendAsLeader(sequenced(PRODUCER, 1), 0, 'client')
  log.updateHighWatermark(log.logEndOffset)
  env.clock += 10_000
  expect(log.deleteOldSegments()).toBeGreaterThan(0)
  expect(log.logStartOffset).toBe(2)
  expect(log.producers.describe().map(({ producerId }) => producerId)).toEqual([PRODUCER])
  log.appendAsLeader(batch(['z'], { timestamp: env.clock }), 1, 'client')
  expect(log.truncateTo(2, 'diverging-epoch')).toBe(true)
  return { env, producers: () => log.producers.describe().map(({ producerId }) => producerId) }
}

describe('a truncation to the log start', () => {
  it('forgets a producer whose batches have expired, and says so', () => {
    const { env, producers } = truncatedAfterRetention([])
    expect(producers()).toEqual([])
    expect(env.observations.filter(({ kind }) => kind === 'producer-forgotten')).toMatchObject([
      { producerId: PRODUCER, topic: 'orders', partition: 0 },
    ])
  })

  it('keeps it when fixed', () => {
    const { env, producers } = truncatedAfterRetention(['producer-state-behind-log-start'])
    expect(producers()).toEqual([PRODUCER])
    expect(env.observations.some(({ kind }) => kind === 'producer-forgotten')).toBe(false)
  })
})

/** The leader has three batches, the third not replicated yet. A replica starts its log again at offset 2. */
function begunAnew(fixes: readonly KnownIssueId[]): { env: FakeEnv; replica: Log } {
  const leader = openLog(new FakeEnv())
  for (const sequence of [0, 1, 2]) leader.appendAsLeader(sequenced(PRODUCER, sequence), 0, 'client')
  const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
  const replica = openLog(env)
  // The replica's own batch was never committed.
  replica.appendAsLeader(sequenced(PRODUCER + 1, 0), 0, 'client')
  replica.truncateFullyAndStartAt(2, leader.producers.encode())
  env.settle()
  return { env, replica }
}

describe("a replica that begins at its leader's log start", () => {
  const repeat = (log: Log): number => {
    log.appendAsLeader(sequenced(PRODUCER, 1), 1, 'client')
    return log.logEndOffset
  }

  it('takes a repeat of what lies below for new', () => {
    expect(begunAnew([]).replica.producers.describe()).toEqual([])
    const { replica } = begunAnew([])
    replica.appendAsLeader(sequenced(PRODUCER, 0), 1, 'client')
    expect(replica.logEndOffset).toBe(3)
  })

  it('knows, with --fix, the producers below its start but no batches that it has not copied yet, even after a restart', () => {
    const { env, replica } = begunAnew(['producer-state-behind-log-start', 'KAFKA-5494-snapshot'])
    const reopened = openLog(env, { logStartOffset: 2, highWatermark: 2 })
    for (const log of [replica, reopened]) {
      expect(log.producers.describe()).toMatchObject([{ producerId: PRODUCER, lastSequence: 1 }])
      expect(repeat(log)).toBe(2)
    }
    reopened.appendAsLeader(sequenced(PRODUCER, 2), 1, 'client')
    expect(reopened.logEndOffset).toBe(3)
  })
})

describe('a restart of a follower whose log start has moved before its first snapshot', () => {
  /** The follower has one batch of the producer, which its leader has deleted. */
  function restarted(fixes: readonly KnownIssueId[], isSegmentDeleted: boolean): number[] {
    const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
    const log = openLog(env, { config: { retentionMs: 100 } })
    log.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
    log.updateHighWatermark(1)
    log.maybeIncrementLogStartOffset(1, 'leader')
    env.clock += 10_000
    if (isSegmentDeleted) expect(log.deleteOldSegments()).toBe(1)
    env.settle()
    const reopened = openLog(env, { logStartOffset: 1, highWatermark: 1, clean: false })
    return reopened.producers.describe().map(({ producerId }) => producerId)
  }

  it.each([true, false])('keeps the producer only when fixed (segment deleted: %s)', isSegmentDeleted => {
    expect(restarted([], isSegmentDeleted)).toEqual([])
    expect(restarted(['producer-state-behind-log-start'], isSegmentDeleted)).toEqual([PRODUCER])
  })
})
