/** The records of a fetch response are read from the segment file when they are sent. */
import { expect, it } from 'vitest'
import { failedFetch } from '../../../src/kafka/broker/fetch-read.ts'
import { readAtSend } from '../../../src/kafka/broker/fetch-send.ts'
import { leaderEpochOf } from '../../../src/kafka/protocol/records/record-batch.ts'
import { sliceForFetch } from '../../../src/kafka/storage/fetch-extent.ts'
import { batch } from '../storage/log-fixture.ts'
import { Fixture } from './replication/partition-fixture.ts'

/** The leader epoch of the batch that is sent for offset 1, if `change` happens between the read and the send. */
function sentEpoch(change: (log: Fixture['log']) => void): number | 'closed' {
  const { env, log } = new Fixture({})
  for (const value of ['a', 'b']) log.appendAsLeader(batch([value]), 5, 'client')
  const read = { ...failedFetch(0), records: log.read(1, 1_000, 2, true), slice: sliceForFetch(log, 1) }
  change(log)
  const sent = env.run(readAtSend(env, [read]))
  return sent === undefined ? 'closed' : leaderEpochOf(sent[0]!.records, 0)
}

it('sends what was read, if the log has only grown', () => {
  expect(sentEpoch(log => log.appendAsLeader(batch(['c']), 6, 'client'))).toBe(5)
})

it('closes the connection, if the log has become shorter', () => {
  expect(sentEpoch(log => log.truncateTo(1, 'high-watermark'))).toBe('closed')
})

it('sends the records that have replaced those that were read', () => {
  const replace = (log: Fixture['log']): void => {
    log.truncateTo(1, 'high-watermark')
    log.appendAsLeader(batch(['c']), 6, 'client')
  }
  expect(sentEpoch(replace)).toBe(6)
})
