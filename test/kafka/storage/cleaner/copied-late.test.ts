/**
 * Known issue cleaned-before-copied: the leader's cleaner removes a tombstone or a marker while a replica is down.
 */
import { describe, expect, it } from 'vitest'
import type { Log } from '../../../../src/kafka/storage/log.ts'
import { FakeEnv } from '../fake-env.ts'
import { openLog } from '../log-fixture.ts'
import { CompactedLog, contentsOf, RETENTION_MS } from './compacted-log.ts'

function copy(from: Log, to: Log): void {
  for (let offset = to.logEndOffset; offset < from.logEndOffset; offset = to.logEndOffset)
    to.appendAsFollower(from.read(offset, 10_000, from.logEndOffset, true), 1)
}

/** The replica copies the first batches, and the rest only after the cleaner has removed some of it. */
function copiedLate(fixed: boolean, write: (leader: CompactedLog) => void, rest: (leader: CompactedLog) => void) {
  const leader = new CompactedLog(fixed ? { fixes: new Set(['cleaned-before-copied']) } : {})
  const env = new FakeEnv()
  const log = openLog(env)
  write(leader)
  copy(leader.log, log)
  rest(leader)
  leader.clean().later(RETENTION_MS).write('z=2').clean().later(RETENTION_MS).write('z=3').clean()
  copy(leader.log, log)
  return {
    log,
    contents: contentsOf(log).map(text => text.replace(/\[.*/, '')),
    gaps: env.observed('copied-past-gap').map(({ from, to }) => [from, to]),
  }
}

describe('a replica that comes back when the cleaner has removed', () => {
  it.each([
    [false, ['0:a=1', '1:b=1', '5:z=3'], [[2, 5]]],
    [true, ['0:a=1', '1:b=1', '2:a', '5:z=3'], [[3, 5]]],
  ])('a tombstone keeps the value, unless that is fixed (%s)', (fixed, contents, gaps) => {
    expect(
      copiedLate(
        fixed,
        leader => leader.write('a=1', 'b=1'),
        leader => leader.write('a', 'z=1'),
      ),
    ).toMatchObject({ contents, gaps })
  })

  it.each([
    [false, []],
    [true, [[0, 1]]],
  ])(
    'an abort marker takes the next commit of the producer for the end, unless that is fixed (%s)',
    (fixed, aborted) => {
      const { log } = copiedLate(
        fixed,
        leader => leader.send('a=1', 7, 0),
        leader => leader.end(7, false).send('b=1', 7, 1).end(7, true),
      )
      expect(log.abortedTransactions(0, 10).map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset])).toEqual(
        aborted,
      )
      log.updateHighWatermark(log.logEndOffset)
      expect(log.lastStableOffset).toBe(log.logEndOffset)
    },
  )
})

describe('a replica misses a tombstone in a batch that remains', () => {
  it.each([
    ['at its start', 'a c=1', [2, 3]],
    ['in its middle', 'c=1 a d=1', [3, 4]],
    ['at its end', 'c=1 a', [3, 4]],
    ['empty, as the last batch of its producer', 'a', [2, 3]],
  ])('%s', (_, batch, gap) => {
    const { contents, gaps } = copiedLate(
      false,
      leader => leader.write('a=1', 'b=1'),
      leader => leader.send(batch, 7, 0, { isTransactional: false }).write('y=1', 'z=1'),
    )
    expect(contents.filter(text => text.includes(':a'))).toEqual(['0:a=1'])
    // The second gap holds the older values of z.
    expect(gaps).toEqual([gap, expect.anything()])
  })
})

it('a replica misses a marker whose batch remains empty to keep the producer epoch', () => {
  const { contents, gaps } = copiedLate(
    false,
    leader => leader.send('a=1', 7, 0),
    leader => leader.end(7, false, 1).write('y=1', 'z=1'),
  )
  expect(contents).toContain('1:!')
  expect(gaps).toContainEqual([1, 2])
})

it('a log that begins with a gap has missed nothing', () => {
  const leader = new CompactedLog().write('a=1', 'a=2', 'b=1').clean()
  const env = new FakeEnv()
  copy(leader.log, openLog(env))
  expect(env.observed('copied-past-gap')).toEqual([])
})
