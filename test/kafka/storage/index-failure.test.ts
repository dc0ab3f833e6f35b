/** A write to an index fails without an I/O error: what the log is like afterwards, and after a restart. */
import { describe, expect, it } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import { DiskError } from '../../../src/simulator/api/disk.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import { buildEndTxnMarker } from '../../../src/kafka/protocol/records/control-records.ts'
import { batchPositions, baseOffsetOf } from '../../../src/kafka/protocol/records/record-batch.ts'
import { GuardedDisk } from '../../../src/kafka/storage/directories/guarded-disk.ts'
import { LogDirectoryEnv } from '../../../src/kafka/storage/directories/log-directory-env.ts'
import type { Log } from '../../../src/kafka/storage/log.ts'
import { FakeDisk, FakeEnv } from './fake-env.ts'
import { batch, contents, type LogSettings, openLog, transactional } from './log-fixture.ts'

const EVERY_BATCH: LogSettings = { config: { indexIntervalBytes: 0 } }

function failOnce(disk: FakeDisk, suffix: string): void {
  disk.failsWrite = path => {
    if (path.endsWith(suffix)) disk.failsWrite = () => false
    return path.endsWith(suffix)
  }
}

const write = (log: Log, values: string, timestamp: number): number =>
  log.appendAsLeader(batch(values.split(''), { timestamp }), 0, 'client').firstOffset

const storedOffsets = (log: Log): number[][] =>
  log.segments.map(({ log: file }) => batchPositions(file.view()).map(at => baseOffsetOf(file.view(), at)))

/** A log with `a`, to which the append of `lost` has failed at this index. */
function afterFailure(suffix: string, lost = 'b', settings = EVERY_BATCH) {
  const disk = new FakeDisk()
  const env = new FakeEnv(disk)
  const log = openLog(env, settings)
  write(log, 'a', 1)
  failOnce(disk, suffix)
  expect(() => write(log, lost, 2)).toThrow('UNKNOWN_SERVER_ERROR')
  return { disk, env, log }
}

describe('an index that fills up during the append of a follower', () => {
  /** The time index is full with two entries, and the first batch of a segment gets none. */
  const SMALL_INDEX: LogSettings = { config: { indexIntervalBytes: 0, segmentIndexBytes: 36 } }

  function fetched(): Uint8Array {
    const leader = openLog(new FakeEnv(new FakeDisk()), EVERY_BATCH)
    for (const [i, value] of [...'abcde'].entries()) write(leader, value, i + 1)
    return leader.segments[0]!.log.view()
  }

  it('leaves all batches beyond the log end, and the next segment repeats their offsets', () => {
    const env = new FakeEnv(new FakeDisk())
    const log = openLog(env, SMALL_INDEX)
    write(log, 'a', 0)
    const rest = fetched().subarray(batchPositions(fetched())[1])
    expect(() => log.appendAsFollower(rest, 0)).toThrow('UNKNOWN_SERVER_ERROR')
    expect(env.observed('index-write-failed')).toMatchObject([{ index: 'time', offset: 3 }])
    expect(write(log, 'x', 9)).toBe(1)
    expect(storedOffsets(log)).toEqual([[0, 1, 2, 3, 4], [1]])
  })

  it('lacks the further entries with the fix', () => {
    const log = openLog(new FakeEnv(new FakeDisk(), { fixes: new Set(['failed-index-repeats-offsets']) }), SMALL_INDEX)
    log.appendAsFollower(fetched(), 0)
    expect(log.logEndOffset).toBe(5)
    expect(log.segments[0]!.timeIndex.entries).toBe(2)
  })
})

describe('a failed write to the offset or time index', () => {
  it('hides the batch from readers until the log end is set again', () => {
    const { log } = afterFailure('.index')
    const offsetsRead = () => {
      const bytes = log.read(0, 10_000, log.logEndOffset, true)
      return batchPositions(bytes).map(at => baseOffsetOf(bytes, at))
    }
    expect(offsetsRead()).toEqual([0])
    write(log, 'c', 3)
    expect(offsetsRead()).toEqual([0, 1, 1])
  })

  it('shows the batch to readers at once in a plan of revision 6', () => {
    const { log } = afterFailure('.index', 'b', { ...EVERY_BATCH, server: { revision: 6 } })
    const bytes = log.read(0, 10_000, log.logEndOffset, true)
    expect(batchPositions(bytes).map(at => baseOffsetOf(bytes, at))).toEqual([0, 1])
  })

  it('leaves the batch beyond the log end, so that readers get it in place of the next one', () => {
    const { env, log } = afterFailure('.index')
    expect(env.observed('index-write-failed')).toMatchObject([{ index: 'offset', offset: 1 }])
    expect(log.logEndOffset).toBe(1)
    expect(write(log, 'cd', 3)).toBe(1)
    expect(storedOffsets(log)).toEqual([[0, 1, 1]])
    expect(contents(log, 1, 2)).toEqual(['1:b'])
  })

  it('fails the next append too if the offset index has the offset already', () => {
    const { env, log } = afterFailure('.timeindex')
    expect(() => write(log, 'c', 3)).toThrow('offset index entries must increase')
    expect(write(log, 'de', 4)).toBe(1)
    expect(storedOffsets(log)).toEqual([[0, 1, 1, 1]])
    expect(env.observed('index-write-failed')).toMatchObject([{ index: 'time', offset: 1 }])
  })

  it('lets the next segment begin at the log end', () => {
    const { log } = afterFailure('.index', 'bc', { config: { indexIntervalBytes: 0, segmentBytes: 200 } })
    write(log, 'd', 3)
    expect(storedOffsets(log)).toEqual([[0, 1], [1]])
  })

  it('is harmless if the broker restarts before the next append', () => {
    const { disk } = afterFailure('.index')
    expect(contents(openLog(new FakeEnv(disk), EVERY_BATCH))).toEqual(['0:a', '1:b'])
  })

  it.each([
    ['keeps both batches', 'cd', [[0, 1, 1]]],
    ['empties the segment if the index rejects the second batch', 'c', [[]]],
  ])('outlasts a restart: recovery %s', (_, next, offsets) => {
    const { disk, log } = afterFailure('.index')
    write(log, next, 3)
    expect(storedOffsets(openLog(new FakeEnv(disk), EVERY_BATCH))).toEqual(offsets)
  })
})

const ABORT = buildEndTxnMarker({ commit: false, timestamp: 0, producerId: 7, producerEpoch: 0, coordinatorEpoch: 0 })

describe('a failed write to the transaction index', () => {
  function afterFailedAbort() {
    const disk = new FakeDisk()
    const env = new FakeEnv(disk)
    const log = openLog(env)
    transactional(log, 7, 0)
    failOnce(disk, '.txnindex')
    expect(() => log.appendAsLeader(ABORT, 0, 'coordinator')).toThrow('UNKNOWN_SERVER_ERROR')
    return { disk, env, log }
  }

  it('repeats no offset, and holds the last stable offset (KAFKA-7866)', () => {
    const { env, log } = afterFailedAbort()
    expect(write(log, 'a', 1)).toBe(2)
    log.updateHighWatermark(3)
    expect(log.lastStableOffset).toBe(0)
    expect(env.observed('log-append').map(({ batch: { baseOffset } }) => baseOffset)).toEqual([0, 1, 2])
  })

  it.each([
    ['is repaired by recovery', false, [{ producerId: 7, firstOffset: 0 }]],
    ['makes the aborted records stable and not aborted after a clean shutdown', true, []],
  ])('%s', (_, clean, aborted) => {
    const { disk, env, log } = afterFailedAbort()
    if (clean) env.spawn('close', log.close())
    env.settle()
    const restarted = openLog(new FakeEnv(disk), { clean, highWatermark: 2 })
    expect(restarted.lastStableOffset).toBe(2)
    expect(restarted.abortedTransactions(0, 2)).toMatchObject(aborted)
  })

  /** A follower with an empty log copies a transaction and its abort marker in one fetch. */
  function afterFailedCopy() {
    const leader = openLog(new FakeEnv(new FakeDisk()))
    transactional(leader, 7, 0)
    leader.appendAsLeader(ABORT, 0, 'coordinator')
    const disk = new FakeDisk()
    const env = new FakeEnv(disk)
    const log = openLog(env)
    failOnce(disk, '.txnindex')
    expect(() => log.appendAsFollower(leader.segments[0]!.log.view(), 0)).toThrow('UNKNOWN_SERVER_ERROR')
    return { disk, env, log }
  }

  it.each([
    ['keeps the producers of the first fetch after a crash', false, [7]],
    ['loses the producers of the first fetch after a clean shutdown, which writes no snapshot', true, []],
  ])('%s', (_, clean, producerIds) => {
    const { disk, env, log } = afterFailedCopy()
    if (clean) env.spawn('close', log.close())
    env.settle()
    const restarted = new FakeEnv(disk)
    expect(openLog(restarted, { clean }).logEndOffset).toBe(2)
    const { producers } = restarted.observed('producer-state').at(-1)!
    expect(producers.map(({ producerId }) => producerId)).toEqual(producerIds)
  })
})

describe.each([
  ['failed-index-repeats-offsets', '.index'],
  ['failed-index-loses-abort', '.txnindex'],
] satisfies [KnownIssueId, string][])('the fix %s', (issue, suffix) => {
  function abortOn(disk: FakeDisk, env: Env): void {
    const log = openLog(env, EVERY_BATCH)
    transactional(log, 7, 0)
    failOnce(disk, suffix)
    log.appendAsLeader(ABORT, 0, 'coordinator')
  }

  it('makes the failure an I/O error', () => {
    const disk = new FakeDisk()
    expect(() => abortOn(disk, new FakeEnv(disk, { fixes: new Set([issue]) }))).toThrow(DiskError)
  })

  it('takes one of several log directories offline', () => {
    const disk = new FakeDisk()
    const guarded = new GuardedDisk(disk, () => undefined)
    const env = new LogDirectoryEnv(new FakeEnv(disk, { fixes: new Set([issue]) }), guarded)
    expect(() => abortOn(disk, env)).toThrow('KAFKA_STORAGE_ERROR')
    expect(guarded.isOffline).toBe(true)
  })
})
