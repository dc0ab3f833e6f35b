/**
 * Known issue empty-marker-forgets-epoch: the cleaner keeps the last marker batch of a producer, but removes its
 * record. Tests the producer state that replicas and recoveries build from such a log (ProducerAppendInfo#append).
 */
import { describe, expect, it } from 'vitest'
import { FakeEnv } from '../fake-env.ts'
import { openLog } from '../log-fixture.ts'
import { CompactedLog, contentsOf, keyed, RETENTION_MS } from './compacted-log.ts'

/** A producer ended its transaction with a newer epoch long ago; then a follower copies the leader's log. */
function copied(fixed: boolean) {
  const leader = new CompactedLog()
    .send('a=1', 7, 0)
    .end(7, true, 1)
    .write('a=2')
    .clean()
    .write('a=3')
    .clean()
    .later(RETENTION_MS)
    .write('a=4')
    .clean()
  const env = new FakeEnv(undefined, fixed ? { fixes: new Set(['empty-marker-forgets-epoch']) } : {})
  const log = openLog(env)
  for (let offset = 0; offset < leader.log.logEndOffset; offset = log.logEndOffset)
    log.appendAsFollower(leader.log.read(offset, 10_000, leader.log.logEndOffset, true), 1)
  expect(contentsOf(log)).toEqual(['1:!', '4:a=4'])
  return { leader, log, env }
}

const zombie = keyed('a=5', { producerId: 7, producerEpoch: 0, baseSequence: 1 })

describe('a marker without its record', () => {
  it('leaves its producer without an epoch in a copy, which reports this and fences no producer', () => {
    const { leader, log, env } = copied(false)
    expect(() => leader.log.appendAsLeader(zombie, 1, 'client')).toThrow('INVALID_PRODUCER_EPOCH')
    expect(log.producers.describe()).toMatchObject([{ producerId: 7, producerEpoch: -1 }])
    expect(env.observed('producer-epoch-skipped')).toMatchObject([{ producerId: 7, producerEpoch: 1 }])
    expect(log.appendAsLeader(zombie, 1, 'client').firstOffset).toBe(5)
  })

  it('tells its epoch when fixed', () => {
    const { log, env } = copied(true)
    expect(log.producers.describe()).toMatchObject([{ producerId: 7, producerEpoch: 1, lastSequence: -1 }])
    expect(env.observed('producer-epoch-skipped')).toEqual([])
    expect(() => log.appendAsLeader(zombie, 1, 'client')).toThrow('INVALID_PRODUCER_EPOCH')
  })
})
