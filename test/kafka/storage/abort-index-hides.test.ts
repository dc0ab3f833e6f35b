/**
 * Known issue abort-index-hides-next: a follower may fetch the end of a transaction together with later batches
 * (UnifiedLog#append). Tests the entry that it writes into its abort index, and the aborted transactions that
 * read_committed consumers get once it leads.
 */
import { describe, expect, it } from 'vitest'
import { buildEndTxnMarker } from '../../../src/kafka/protocol/records/control-records.ts'
import { abortedForFetch } from '../../../src/kafka/storage/fetch-extent.ts'
import { FakeDisk, FakeEnv } from './fake-env.ts'
import { batch, openLog } from './log-fixture.ts'

const data = (producerId: number, baseSequence: number, producerEpoch = 0): Uint8Array =>
  batch(['x'], { producerId, producerEpoch, baseSequence, isTransactional: true })
const abort = (producerId: number, producerEpoch = 0): Uint8Array =>
  buildEndTxnMarker({ commit: false, timestamp: 0, producerId, producerEpoch, coordinatorEpoch: 0 })

/** Producer 7 aborts at offset 1 and begins again at offset 2; producer 8 begins at offset 3. */
function leader() {
  const log = openLog(new FakeEnv(new FakeDisk()), { server: { transactionPartitionVerificationEnable: false } })
  log.appendAsLeader(data(7, 0), 1, 'client')
  log.appendAsLeader(abort(7), 1, 'coordinator')
  log.appendAsLeader(data(7, 1), 1, 'client')
  log.appendAsLeader(data(8, 0), 1, 'client')
  return log
}

/**
 * A follower copies this log in one fetch or batch by batch. It then becomes leader, and the second transaction of
 * producer 7 is aborted.
 */
function follower(pieces: 'one' | 'each', fixed = false) {
  const env = new FakeEnv(new FakeDisk(), fixed ? { fixes: new Set(['abort-index-hides-next']) } : {})
  const log = openLog(env, {
    server: { transactionPartitionVerificationEnable: false },
    config: { indexIntervalBytes: 0 },
  })
  const from = leader()
  while (log.logEndOffset < 4)
    log.appendAsFollower(from.read(log.logEndOffset, pieces === 'one' ? 10_000 : 1, 4, true), 1)
  log.appendAsLeader(abort(7), 2, 'coordinator')
  log.updateHighWatermark(log.logEndOffset)
  expect(log.lastStableOffset).toBe(3)
  // Transactions reported as aborted to a reader at offset 2, up to the last stable offset.
  const aborted = log.abortedTransactions(2, 3).map(({ producerId, firstOffset }) => [producerId, firstOffset])
  return { log, aborted, told: env.observed('abort-entry-hides') }
}

describe('the abort index of a follower', () => {
  it('hides the next transaction of a producer behind those of others, and says so', () => {
    expect(follower('one')).toMatchObject({ aborted: [], told: [{ producerId: 7, firstOffset: 2 }] })
  })

  it('hides it from small fetches also after all transactions have ended, and not from large ones', () => {
    const { log } = follower('one')
    log.appendAsLeader(abort(8), 2, 'coordinator')
    log.updateHighWatermark(6)
    const firstOffsets = (maxBytes: number): number[] =>
      abortedForFetch(log, { from: 2, to: log.lastStableOffset, maxBytes }).map(({ firstOffset }) => firstOffset)
    expect(firstOffsets(data(7, 1).length)).toEqual([])
    expect(firstOffsets(10_000)).toEqual([2, 3])
  })

  it('does not when each batch comes by itself, or fixed', () => {
    expect(follower('each')).toMatchObject({ aborted: [[7, 2]], told: [] })
    expect(follower('one', true).aborted).toEqual([[7, 2]])
  })
})
