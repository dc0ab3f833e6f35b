/**
 * Tests that a replica reports which producers it loses by known issues of Kafka, however it rebuilds their state.
 * Recovery builds separate states for segments (LogLoader), and a log that has moved to another log directory is read
 * again.
 */
import { describe, expect, it } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import type { Log } from '../../../src/kafka/storage/log.ts'
import { CompactedLog, RETENTION_MS } from './cleaner/compacted-log.ts'
import { FakeEnv } from './fake-env.ts'
import { batch, openLog, sequenced } from './log-fixture.ts'

const PRODUCER = 7
const EVERY_SEGMENT = { config: { segmentBytes: 100 } }

function copyInto(copy: Log, log: Log): Log {
  for (let offset = log.logStartOffset; offset < log.logEndOffset; offset = copy.logEndOffset)
    copy.appendAsFollower(log.read(offset, 10_000, log.logEndOffset, true), 1)
  return copy
}

/** Replaces `log` by a copy, as a move to another log directory does. */
function moved(log: Log, fixes: readonly KnownIssueId[] = []): { readonly env: FakeEnv; readonly log: Log } {
  const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
  const copy = openLog(env, { ...EVERY_SEGMENT, observe: false })
  if (log.logStartOffset > 0) copy.truncateFullyAndStartAt(log.logStartOffset)
  copyInto(copy, log)
  return {
    env,
    log: openLog(env, {
      ...EVERY_SEGMENT,
      logStartOffset: log.logStartOffset,
      highWatermark: log.highWatermark,
      formerProducers: log.producers.encode(),
    }),
  }
}

describe('the empty marker of a producer', () => {
  /** The producer's last marker batch has lost its record to compaction. */
  const leader = new CompactedLog()
    .send('a=1', PRODUCER, 0)
    .end(PRODUCER, true, 1)
    .write('a=2')
    .clean()
    .write('a=3')
    .clean()
    .later(RETENTION_MS)
    .write('a=4')
    .clean().log
  const SKIPPED = [{ producerId: PRODUCER, producerEpoch: 1 }]

  it('is reported by a recovery', () => {
    const env = new FakeEnv()
    copyInto(openLog(env), leader)
    const restarted = new FakeEnv(env.disk)
    openLog(restarted)
    expect(restarted.observed('producer-epoch-skipped')).toMatchObject(SKIPPED)
  })

  it('is reported by a log that has moved', () => {
    expect(moved(leader).env.observed('producer-epoch-skipped')).toMatchObject(SKIPPED)
    expect(moved(leader, ['empty-marker-forgets-epoch']).env.observed('producer-epoch-skipped')).toEqual([])
  })
})

describe('a producer whose batches lie below the log start', () => {
  /** Retention has removed the producer's batches, and another producer has written since. */
  function expired(fixes: readonly KnownIssueId[] = []): { readonly env: FakeEnv; readonly log: Log } {
    const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
    const log = openLog(env, { config: { segmentBytes: 100, retentionMs: 100 } })
    for (const sequence of [0, 1]) log.appendAsLeader(sequenced(PRODUCER, sequence), 0, 'client')
    log.updateHighWatermark(log.logEndOffset)
    env.clock += 10_000
    log.deleteOldSegments()
    log.appendAsLeader(batch(['z'], { timestamp: env.clock }), 0, 'client')
    log.updateHighWatermark(log.logEndOffset)
    expect([log.logStartOffset, log.logEndOffset, log.producers.describe().length]).toEqual([2, 3, 1])
    return { env, log }
  }
  const FORGOTTEN = [{ producerId: PRODUCER }]
  const known = (log: Log): number[] => log.producers.describe().map(({ producerId }) => producerId)

  it('is forgotten by a recovery, which says so', () => {
    const restarted = new FakeEnv(expired().env.disk)
    expect(known(openLog(restarted, { logStartOffset: 2 }))).toEqual([])
    expect(restarted.observed('producer-forgotten')).toMatchObject(FORGOTTEN)
  })

  it('is lost by a log that has moved, which reports it, and kept with --fix', () => {
    const plain = moved(expired().log)
    expect([known(plain.log), plain.env.observed('producer-forgotten')]).toMatchObject([[], FORGOTTEN])
    const fixed = moved(expired().log, ['producer-state-behind-log-start'])
    expect([known(fixed.log), fixed.env.observed('producer-forgotten')]).toEqual([[PRODUCER], []])
  })

  it('is forgotten where a power cut has taken the files that held the log start', () => {
    const { env } = expired(['producer-state-behind-log-start'])
    const cut = (fixes: readonly KnownIssueId[]): { readonly env: FakeEnv; readonly log: Log } => {
      const restarted = new FakeEnv(env.disk.copy(), { fixes: new Set(fixes) })
      return { env: restarted, log: openLog(restarted, { logStartOffset: 5 }) }
    }
    const plain = cut([])
    expect([plain.log.logStartOffset, known(plain.log), plain.env.observed('producer-forgotten')]).toMatchObject([
      5,
      [],
      FORGOTTEN,
    ])
    expect(known(cut(['producer-state-behind-log-start']).log)).toEqual([PRODUCER])
  })
})

it('an expired producer is reported by a recovery', () => {
  const env = new FakeEnv()
  const log = openLog(env, EVERY_SEGMENT)
  log.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
  for (const text of ['a', 'b', 'c']) log.appendAsLeader(batch([text]), 0, 'client')
  const restarted = new FakeEnv(env.disk, { clock: env.clock + 2 * 86_400_000 })
  expect(openLog(restarted, EVERY_SEGMENT).producers.describe()).toEqual([])
  expect(restarted.observed('producer-expired')).toMatchObject([{ producerId: PRODUCER }])
})

it('a log that has moved recognises repeats of the last five batches, as one that appended them does', () => {
  const log = openLog(new FakeEnv(), EVERY_SEGMENT)
  for (const sequence of [0, 1, 2, 3, 4, 5]) log.appendAsLeader(sequenced(PRODUCER, sequence), 0, 'client')
  const { log: copy } = moved(log)
  for (const sequence of [1, 2, 3, 4, 5])
    expect(copy.appendAsLeader(sequenced(PRODUCER, sequence), 0, 'client').firstOffset).toBe(sequence)
  expect(() => copy.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')).toThrow()
})
