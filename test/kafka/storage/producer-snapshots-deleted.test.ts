/**
 * KAFKA-5829: a broker deletes older producer snapshots whenever it writes a new snapshot. After a truncation below
 * this snapshot it has none left, and forgets a producer if retention has removed its batches. It then appends a
 * repeated batch of this producer again.
 */
import { describe, expect, it } from 'vitest'
import type { DefectId } from '../../../src/catalogue/defects.ts'
import { FakeEnv } from './fake-env.ts'
import { batch, openLog, sequenced } from './log-fixture.ts'

const PRODUCER = 7
const OPTIONS = { config: { segmentBytes: 150, retentionBytes: 350 } }

/** Retention has removed both batches of a producer, after later batches of others. Each roll wrote a snapshot. */
function expired(defects: readonly DefectId[]): { env: FakeEnv; log: ReturnType<typeof openLog> } {
  const env = new FakeEnv(undefined, { defects: new Set(defects) })
  const log = openLog(env, OPTIONS)
  log.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
  log.appendAsLeader(sequenced(PRODUCER, 1), 0, 'client')
  for (let i = 0; i < 7; i++) log.appendAsLeader(batch([`other ${i}`]), 0, 'client')
  log.updateHighWatermark(6)
  expect(log.deleteOldSegments()).toBeGreaterThan(0)
  expect([log.logStartOffset, log.segments.map(({ baseOffset }) => baseOffset)]).toEqual([4, [4, 6, 8]])
  env.settle()
  return { env, log }
}

/** Whether the log appends a repeated batch again or recognises it. */
function repeated(log: ReturnType<typeof openLog>): 'appended again' | 'recognised' {
  return log.appendAsLeader(sequenced(PRODUCER, 1), 1, 'client').duplicate ? 'recognised' : 'appended again'
}

describe.each([
  [
    'a truncation',
    ({ log }: ReturnType<typeof expired>) => {
      log.truncateTo(7, 'diverging-epoch')
      return log
    },
  ],
  [
    'an unclean start',
    ({ env }: ReturnType<typeof expired>) =>
      openLog(new FakeEnv(env.disk, { defects: env.defects, clock: env.clock }), {
        ...OPTIONS,
        recoveryPoint: 6,
        logStartOffset: 4,
      }),
  ],
] as const)('after %s', (_, after) => {
  it('a producer is known from the snapshot before it', () => {
    expect(repeated(after(expired([])))).toBe('recognised')
  })

  it('it is forgotten with KAFKA-5829', () => {
    expect(repeated(after(expired(['KAFKA-5829'])))).toBe('appended again')
  })
})
