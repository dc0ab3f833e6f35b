/**
 * Known issue epoch-start-behind-gap: UnifiedLog#append starts a leader epoch at the base offset of its first
 * batch. A replica that copies a log after compaction has removed this batch therefore records a later start.
 */
import { describe, expect, it } from 'vitest'
import { batchPositions, stampOffsets } from '../../../../src/kafka/protocol/records/record-batch.ts'
import { FakeEnv } from '../fake-env.ts'
import { openLog } from '../log-fixture.ts'
import { CompactedLog, keyed } from './compacted-log.ts'

/**
 * Epoch 1 starts at offset 2 of the leader, but compaction has left only its offset 4. A follower then copies the log.
 */
function copied(fixed: boolean, observe = true) {
  const leader = new CompactedLog({ config: { segmentBytes: 100 } })
  for (const [index, text] of ['a=1', 'b=1', 'c=1', 'c=2', 'c=3'].entries()) {
    leader.log.appendAsLeader(keyed(text), index < 2 ? 0 : 1, 'client')
    leader.roll()
  }
  leader.log.updateHighWatermark(5)
  leader.clean()
  expect(leader.contents()).toEqual(['0:a=1', '1:b=1', '4:c=3'])
  const env = new FakeEnv(undefined, fixed ? { fixes: new Set(['epoch-start-behind-gap']) } : {})
  const log = openLog(env, { observe })
  for (let offset = 0; offset < 5;) {
    const bytes = leader.log.read(offset, 10_000, 5, true)
    log.appendAsFollower(bytes, 1)
    offset = log.logEndOffset
  }
  return { leader: leader.log, log, env }
}

describe('a copy of a compacted log', () => {
  it('believes that an epoch ends later than it does, and says so', () => {
    const { leader, log, env } = copied(false)
    expect(leader.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 2 })
    // So a replica with offsets 2 and 3 of epoch 0 does not learn that its log diverges.
    expect(log.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 4 })
    expect(env.observed('epoch-behind-gap')).toMatchObject([{ leaderEpoch: 1, offset: 4, earliest: 2 }])
  })

  it('says so, too, when it is to take the place of a log in another log directory', () => {
    expect(copied(false, false).env.observed('epoch-behind-gap')).toMatchObject([
      { topic: 'orders', leaderEpoch: 1, offset: 4, earliest: 2 },
    ])
  })

  it('has it begin where the gap does, when fixed', () => {
    const { log, env } = copied(true)
    expect(log.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 2 })
    expect([log.epochAt(4), log.latestEpoch, env.observed('epoch-behind-gap').length]).toEqual([1, 1, 1])
  })

  it('has nothing to guess where the gap lies within an epoch', () => {
    const env = new FakeEnv()
    const log = openLog(env)
    for (const [offset, epoch] of [
      [0, 3],
      [5, 3],
      [6, 4],
    ] as const) {
      const bytes = keyed('a=1')
      stampOffsets(bytes, batchPositions(bytes)[0]!, offset, epoch)
      log.appendAsFollower(bytes, 4)
    }
    expect([env.observed('epoch-behind-gap'), log.endOffsetForEpoch(3)?.endOffset]).toEqual([[], 6])
  })
})
