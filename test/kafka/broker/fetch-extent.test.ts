/** Tests the two parts of a fetch that depend on the segments: its aborted transactions, and how long it waits. */
import { expect, it } from 'vitest'
import type { BrokerContext } from '../../../src/kafka/broker/broker-context.ts'
import { DelayedFetch, readTargets } from '../../../src/kafka/broker/fetch-read.ts'
import { buildEndTxnMarker } from '../../../src/kafka/protocol/records/control-records.ts'
import type { Log } from '../../../src/kafka/storage/log.ts'
import { FakeEnv } from '../storage/fake-env.ts'
import { batch, openLog, TOPIC_ID, transactional } from '../storage/log-fixture.ts'

/** The arguments for a read_committed fetch from a leader with this log, in which everything is committed. */
function fetchFrom(log: Log, fetchOffset: number, partitionMaxBytes: number, minBytes = 1) {
  log.updateHighWatermark(log.logEndOffset)
  const context = {
    env: log.env,
    cluster: { server: {} },
    replicas: { require: () => ({ log, isLeader: true }) },
  } as unknown as BrokerContext
  const params = {
    replicaId: -1,
    replicaEpoch: -1,
    maxWaitMs: 500,
    minBytes,
    maxBytes: 100_000,
    isolation: 'committed',
    requireLeader: true,
    clientRack: undefined,
  } as const
  const unset = { currentLeaderEpoch: -1, lastFetchedEpoch: -1, logStartOffset: -1, highWatermark: -1 }
  const fetch = { ...unset, partition: 0, fetchOffset, partitionMaxBytes, replicaDirectoryId: '' }
  return [context, params, [{ topicId: TOPIC_ID, topic: 'orders', fetch }]] as const
}

it.each([
  ['the next index entry', { indexIntervalBytes: 0 }, [0]],
  ['the end of the segment', { segmentBytes: 300 }, [0, 2]],
  ['the end of the log', {}, [0, 2, 4]],
])('a fetch of one batch names the aborted transactions up to %s', (_, config, firstOffsets) => {
  const log = openLog(new FakeEnv(), { config })
  for (const producerId of [7, 8, 9]) {
    transactional(log, producerId, 0)
    const marker = buildEndTxnMarker({ commit: false, timestamp: 0, producerId, producerEpoch: 0, coordinatorEpoch: 0 })
    log.appendAsLeader(marker, 0, 'coordinator')
  }
  const [result] = readTargets(...fetchFrom(log, 0, 1))
  expect(result!.aborted?.map(({ firstOffset }) => firstOffset)).toEqual(firstOffsets)
})

function isSatisfied(fetchOffset: number, partitionMaxBytes: number, minBytes: number): boolean {
  // Segments begin at offsets 0 and 3; a batch has 69 bytes.
  const log = openLog(new FakeEnv(), { config: { segmentBytes: 250 } })
  for (const value of 'abcde') log.appendAsLeader(batch([value]), 0, 'client')
  return new DelayedFetch(...fetchFrom(log, fetchOffset, partitionMaxBytes, minBytes), () => undefined).isSatisfied()
}

it('a fetch waits for fetch.min.bytes only in the last segment', () => {
  expect([isSatisfied(2, 1_000, 1_000), isSatisfied(3, 1_000, 1_000)]).toEqual([true, false])
})

it('a waiting fetch counts bytes up to the limit of the partition, also within a batch', () => {
  expect([isSatisfied(3, 100, 100), isSatisfied(3, 100, 101)]).toEqual([true, false])
})
