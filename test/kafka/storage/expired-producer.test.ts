/**
 * Known issue expired-producer-repeats: a broker forgets producers that were silent for producer.id.expiration.ms,
 * and then appends a late copy of an old batch again (ProducerStateManager#removeExpiredProducers,
 * ProducerAppendInfo#checkSequence).
 */
import { expect, it } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import { buildEndTxnMarker } from '../../../src/kafka/protocol/records/control-records.ts'
import { FakeEnv } from './fake-env.ts'
import { openLog, sequenced, transactional } from './log-fixture.ts'

const PRODUCER = 7
const DAY_MS = 86_400_000

/** Length of the log after a copy of its only batch has arrived two days later. */
function lengthAfterCopy(
  fixes: readonly KnownIssueId[],
  forget: (log: ReturnType<typeof openLog>, env: FakeEnv) => ReturnType<typeof openLog>,
): { readonly length: number; readonly told: number } {
  const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
  const log = openLog(env)
  log.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
  env.clock += 2 * DAY_MS
  const later = forget(log, env)
  later.appendAsLeader(sequenced(PRODUCER, 0), 0, 'client')
  return {
    length: later.logEndOffset,
    told: env.observations.filter(
      event => event.kind === 'producer-expired' && event.producerId === PRODUCER && event.topic === 'orders',
    ).length,
  }
}

it('appends a repeat of a producer that has expired, and says whom it has forgotten', () => {
  const expire = (log: ReturnType<typeof openLog>): ReturnType<typeof openLog> => {
    log.producers.removeExpired()
    return log
  }
  expect(lengthAfterCopy([], log => log)).toEqual({ length: 1, told: 0 })
  expect(lengthAfterCopy([], expire)).toEqual({ length: 2, told: 1 })
  expect(lengthAfterCopy(['expired-producer-repeats'], expire)).toEqual({ length: 1, told: 0 })
})

it.each([
  [[], { aborted: 0, told: 1 }],
  [['empty-state-skips-replay'], { aborted: 1, told: 0 }],
] satisfies [KnownIssueId[], object][])(
  'truncates the marker of an expired producer, with the fixes %j',
  (fixes, expected) => {
    const env = new FakeEnv(undefined, { fixes: new Set(fixes) })
    const log = openLog(env)
    const abort = buildEndTxnMarker({
      commit: false,
      timestamp: 0,
      producerId: PRODUCER,
      producerEpoch: 0,
      coordinatorEpoch: 0,
    })
    transactional(log, PRODUCER, 0)
    log.appendAsLeader(abort, 0, 'coordinator')
    env.clock += 2 * DAY_MS
    const restarted = openLog(env)
    restarted.truncateTo(1, 'diverging-epoch')
    restarted.appendAsLeader(abort, 1, 'coordinator')
    const aborted = restarted.abortedTransactions(0, 2).length
    expect({ aborted, told: env.observed('transactions-not-replayed').length }).toEqual(expected)
  },
)
