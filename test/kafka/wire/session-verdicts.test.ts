/** What checkers say about sessions of clients that use nothing but Kafka's protocol. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { kafkaLogChecker } from '../../../checkers/kafka-log/kafka-log-checker.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { sizeOf } from '../../../src/trial/plan-size.ts'
import { served } from '../../../workloads/served.ts'
import { createTopic, fetch, produce, sendBatch, TransactionalProducer } from './clients.ts'
import { runSession, type Session } from './served-session.ts'
import { GUARD, LONG } from '../../long.ts'

/** The same from the history alone, as `trial check` checks it. */
function checkedAgain({ history }: TrialResult): string {
  const guarantees = guaranteesFor({
    acks: -1,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
    idempotence: true,
    retries: true,
    maxInFlight: 5,
    isolation: 'read_committed',
    followerReads: false,
    lossyCrashes: 0,
    cleanup: 'delete',
  })
  return kafkaLogChecker.check(history, { guarantees, drained: true, logStart: {}, isRecorded: true }).verdict
}

const found = ({ findings }: TrialResult): (readonly [Finding['status'], string, string])[] =>
  findings.map(({ status, anomaly, title }) => [status, anomaly, title])

describe('a session without faults', () => {
  it('is valid', async () => {
    const result = await runSession({}, session => {
      createTopic(session, 'orders')
      const app = session.toLeader('orders')
      expect(produce(app, 'orders', ['tea', 'milk']).baseOffset).toBe(0)
      produce(app, 'orders', ['bread'], { acks: 1 })
      expect(fetch(app, 'orders', 0)?.highWatermark).toBe(3)
    })
    expect(found(result)).toEqual([])
    expect(result.verdict).toBe('valid')
    expect(
      result.history.filter(({ f, type }) => f === 'poll' && type === 'ok').map(({ value }) => value),
    ).toContainEqual([
      [
        'poll',
        {
          'orders-0': [
            [0, 'tea'],
            [1, 'milk'],
            [2, 'bread'],
          ],
        },
      ],
    ])
  })

  it('is valid when records are equal, empty or tombstones', LONG, async () => {
    const result = await runSession({}, session => {
      createTopic(session, 'orders')
      const app = session.toLeader('orders')
      produce(
        app,
        'orders',
        Array.from({ length: 100 }, () => 'hello'),
      )
      produce(app, 'orders', ['', '', null, null, 'hello'])
      fetch(app, 'orders', 50)
    })
    expect(found(result)).toEqual([])
    expect(result.verdict).toBe('valid')
  })

  it('is unknown without any client', GUARD, async () => {
    const result = await runSession({}, session => session.pass(1_000_000))
    expect(found(result)).toEqual([])
    expect(result.verdict).toBe('unknown')
  })
})

/** Stops a leader that has just acknowledged a record before its followers have it. */
function loseLeader(session: Session, acks: number): void {
  createTopic(session, 'orders', { configs: { 'min.insync.replicas': 1 } })
  const app = session.toLeader('orders')
  produce(app, 'orders', ['tea'])
  const [leader, ...followers] = session.trial.view.replicasOf('orders', 0)
  for (const follower of followers)
    session.inject({ kind: 'clog', from: { host: leader! }, to: { host: follower }, durationUs: 2_000_000 })
  expect(produce(app, 'orders', ['milk'], { acks }).errorCode).toBe(0)
  session.inject({ kind: 'crash', machine: true, target: { host: leader! }, durationUs: 20_000_000 })
  session.until(() => session.trial.view.leaderOf('orders', 0) !== leader)
}

describe('an acknowledged record that is lost', () => {
  it('is allowed with acks=1, and named', LONG, async () => {
    const result = await runSession({}, session => loseLeader(session, 1))
    expect(result.findings).toContainEqual(
      expect.objectContaining({
        status: 'allowed',
        anomaly: 'unseen',
        key: 'orders-0',
        evidence: expect.objectContaining({ value: 'milk' }),
      }),
    )
    expect(result.verdict).toBe('valid')
    expect(checkedAgain(result)).toBe('valid')
    const size = sizeOf(result.plan, result.virtualUs)
    const { model } = await traceRun(
      {
        plan: result.plan,
        token: undefined,
        expected: result.digests,
        before: size,
        after: size,
        executions: 0,
        cutShort: false,
        remaining: [],
      },
      served,
    )
    expect(model.verdict).toMatchObject({
      badge: 'VALID',
      excuse: 'allowed',
      whatBroke: 'Acknowledged record milk on orders-0 was lost; acks=1 does not guarantee that a record is kept.',
    })
  })

  it('is bad with acks=all when a defect loses it', GUARD, async () => {
    const result = await runSession({ defects: ['KIP-101'] }, session => {
      createTopic(session, 'orders')
      const [leader, next, last] = session.trial.view.replicasOf('orders', 0)
      const app = session.toLeader('orders')
      produce(app, 'orders', ['tea'])
      session.pass(1_000_000)
      expect(produce(app, 'orders', ['milk']).errorCode).toBe(0)
      session.inject({ kind: 'clog', from: { host: last! }, to: { host: next! }, durationUs: 60_000_000 })
      session.inject({ kind: 'crash', machine: false, target: { host: leader! }, durationUs: 60_000_000 })
      session.until(() => session.trial.view.leaderOf('orders', 0) === next)
      session.pass(100_000)
      session.inject({ kind: 'crash', machine: false, target: { host: next! }, durationUs: 60_000_000 })
      session.until(() => session.trial.view.leaderOf('orders', 0) === last)
    })
    expect(found(result)).toContainEqual(['bad', 'unseen', 'Acknowledged record milk on orders-0 was never seen.'])
    expect(checkedAgain(result)).toBe('invalid')
  })
})

describe('a record that lies twice in the log', () => {
  it('is allowed for a producer without idempotence, which has sent it again', LONG, async () => {
    const result = await runSession({}, session => {
      createTopic(session, 'orders')
      const first = session.toLeader('orders')
      sendBatch(first, 'orders', ['hello', 'hello'])
      session.pass(250)
      first.close()
      produce(session.toLeader('orders'), 'orders', ['hello', 'hello'])
    })
    const why = 'a producer without idempotence may write a record again when it repeats a request'
    expect(found(result)).toEqual([
      ['allowed', 'duplicate', `Record hello #1 lies at offsets 0 and 2 of orders-0; ${why}.`],
      ['allowed', 'duplicate', `Record hello #2 lies at offsets 1 and 3 of orders-0; ${why}.`],
    ])
    expect(result.verdict).toBe('valid')
  })
})

describe('transactions', () => {
  it('count as one, and aborted ones may be read only by read_uncommitted readers', LONG, async () => {
    const result = await runSession({}, session => {
      createTopic(session, 'orders')
      const leader = session.toLeader('orders')
      const app = new TransactionalProducer(session, 'app')
      app.send(session, leader, 'orders', ['tea', 'milk'])
      app.send(session, leader, 'orders', ['tea'])
      fetch(leader, 'orders', 0)
      app.end(session, false)
      app.send(session, leader, 'orders', ['tea'])
      app.end(session, true)
      fetch(leader, 'orders', 0, { isolationLevel: 1 })
      app.send(session, leader, 'orders', ['open'])
    })
    expect(found(result)).toEqual([])
    expect(result.verdict).toBe('valid')
    const transactions = result.history.filter(({ f }) => f === 'txn').map(({ type, value }) => [type, value])
    const aborted = [
      ['tea #1', 0],
      ['milk', 1],
      ['tea #2', 2],
    ] as const
    expect(transactions).toEqual([
      ['invoke', aborted.map(([name]) => ['send', 'orders-0', name])],
      ['fail', aborted.map(([name, offset]) => ['send', 'orders-0', [offset, name]])],
      ['invoke', [['send', 'orders-0', 'tea #3']]],
      ['ok', [['send', 'orders-0', [4, 'tea #3']]]],
      ['invoke', [['send', 'orders-0', 'open']]],
      ['fail', [['send', 'orders-0', [6, 'open']]]],
    ])
  })

  it('are valid over topics with different guarantees', LONG, async () => {
    const result = await runSession({}, session => {
      createTopic(session, 'orders')
      createTopic(session, 'mails', { configs: { 'min.insync.replicas': 1 } })
      const app = new TransactionalProducer(session, 'app')
      for (const commits of [true, false, true]) {
        for (const topic of ['orders', 'mails']) app.send(session, session.toLeader(topic), topic, ['tea', 'milk'])
        app.end(session, commits)
      }
    })
    expect(result.history.filter(({ f, type }) => f === 'txn' && type === 'ok')).toHaveLength(2)
    expect(found(result)).toEqual([])
    expect(result.verdict).toBe('valid')
  })
})
