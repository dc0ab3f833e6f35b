/**
 * Tests that a known issue explains a finding only through its harm. In each pair of runs the mechanism touches the
 * subject of the finding in time, but only in the first does the finding depend on a harm that it did.
 */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { LATE_COMMIT, lateAdd, seeing } from './coordinator-events.ts'
import {
  accepted,
  batch,
  cleaned,
  committed,
  elected,
  forgotten,
  ledIn,
  leftBehind,
  loaded,
  type Observed,
  PRODUCER,
  Recorded,
  WHERE,
} from './recorded-mechanisms.ts'

type Case = readonly [Recorded, Partial<Finding>]

function expectOnlyFirst(issue: string, harmful: Case, ...harmless: readonly Case[]): void {
  expect(harmful[0].harmfulIssues(harmful[1])).toContain(issue)
  for (const [recorded, finding] of harmless) {
    expect(recorded.issues(finding)).toContain(issue)
    expect(recorded.harmfulIssues(finding)).not.toContain(issue)
  }
}

const at = (anomaly: string, ...offsets: number[]): Partial<Finding> => ({
  anomaly,
  offset: offsets[0]!,
  evidence: { offsets },
})
const commits = (offset: number, maximalIsr: number[]): Observation =>
  ({ ...committed(WHERE, offset + 1), previous: offset, maximalIsr }) as Observation
const copy = (recorded: Recorded, offset: number): Recorded =>
  recorded.wrote(offset, {}, false, 'broker-2').wrote(offset, {}, false, 'broker-3')
const replicate = (recorded: Recorded, offset: number): Recorded =>
  copy(recorded.wrote(offset), offset).see(commits(offset, [1, 2, 3]))

/** Three brokers have offset 0, which is committed. */
function cluster(): Recorded {
  const recorded = new Recorded().see(ledIn(0))
  for (const brokerId of [1, 2, 3])
    recorded.see({ kind: 'broker-started', brokerId, cleanShutdown: true }, `broker-${brokerId}`)
  return replicate(recorded, 0)
}

describe('a loss of committed records', () => {
  const loses = (recorded: Recorded, offset: number): Recorded => recorded.see(elected(WHERE, offset), 'broker-3')
  const unsafe = (): Recorded =>
    cluster()
      .see(forgotten)
      .wrote(1)
      .see(commits(1, [1]))
  const LOST = at('lost-write', 1)

  it.each<[string, Case]>([
    ['no record was lost', [unsafe(), LOST]],
    ['another record was lost', [loses(unsafe(), 1), at('lost-write', 0)]],
    ['the loss began before the records at risk', [loses(unsafe(), 0), LOST]],
    ['the leader committed nothing without the replica', [loses(replicate(cluster().see(forgotten), 1), 1), LOST]],
    ['all replicas had got the record', [loses(replicate(replicate(copy(unsafe(), 1), 2), 3), 1), LOST]],
  ])('is not explained by a dropped ISR change if %s', (_, harmless) => {
    expectOnlyFirst('pending-isr-overwritten', [loses(unsafe(), 1), LOST], harmless)
  })

  it('is explained by a dropped ISR change if the leader gives up the next one in the same partition epoch', () => {
    const knows = (partitionEpoch: number): Observation => ({
      kind: 'isr-committed',
      ...WHERE,
      leaderEpoch: 0,
      partitionEpoch,
      isr: [1],
      maximalIsr: [1],
    })
    const lostAfter = (result: Observation): Case => {
      const proposedAgain = cluster().see(knows(0)).see(forgotten).see(forgotten[0]!)
      const recorded = replicate(proposedAgain, 1)
        .see(result)
        .wrote(2)
        .see(commits(2, [1]))
      return [loses(recorded, 2), at('lost-write', 2)]
    }
    expectOnlyFirst('pending-isr-overwritten', lostAfter(knows(0)), lostAfter(knows(1)))
  })

  /** Broker 3 registers in epoch 1, is proposed for the ISR, and stops. */
  const restarted = (recorded: Recorded): Recorded =>
    recorded
      .see({ kind: 'zk-session-state', state: 'connected', sessionId: 3, server: '' }, 'broker-3')
      .see({
        kind: 'zk-proposed',
        zxid: 1,
        sessionId: 3,
        changes: [{ op: 'create', path: '/brokers/ids/3' }],
        history: 0,
      })
      .see({ kind: 'isr-proposed', ...WHERE, leaderEpoch: 0, isr: [1, 2, 3], committed: [1, 2], change: 'expand' })
      .see({ kind: 'process-stopped', how: 'machine-crash', reason: '' }, 'broker-3')

  it.each<[string, Observed]>([
    [
      'isr-ignores-broker-epoch',
      { kind: 'stale-replica-joined-isr', ...WHERE, brokerId: 3, brokerEpoch: 1, registeredEpoch: 2 },
    ],
    [
      'shorter-copy-replaces-log',
      [loaded(1, WHERE, [batch(0)]), { kind: 'shorter-copy-kept', ...WHERE, endOffset: 0, previousEnd: 1 }],
    ],
  ])('is not explained by %s once the replica has caught up', (issue, event) => {
    const trusted = (): Recorded =>
      restarted(cluster())
        .inMode(issue.startsWith('isr') ? 'zookeeper' : 'kraft')
        .see(event)
    const finding = at('lost-write', 0)
    expectOnlyFirst(
      issue,
      [loses(trusted(), 0), finding],
      [loses(replicate(trusted().see(elected(WHERE, 1, 0)), 1), 0), finding],
    )
  })
})

it('a wrong epoch start needs two records at one offset of the gap', () => {
  const gap: Observation = { kind: 'epoch-behind-gap', ...WHERE, leaderEpoch: 2, earliest: 1, offset: 2 }
  const rewritten = (offset: number): Case => [
    cluster()
      .wrote(offset)
      .wrote(offset, { leaderEpoch: 2 })
      .see([cleaned('value', 1), gap]),
    at('inconsistent-offsets', offset),
  ]
  expectOnlyFirst('epoch-start-behind-gap', rewritten(1), rewritten(5))
})

it('a forgotten producer explains only the repetition of a forgotten batch, by that replica', () => {
  const expired: Observation = {
    kind: 'producer-expired',
    ...WHERE,
    producerId: PRODUCER,
    wallClock: 1,
    expirationMs: 1,
    isReload: false,
  }
  expectOnlyFirst(
    'expired-producer-repeats',
    [new Recorded().wrote(4).see(expired).wrote(5), {}],
    [new Recorded().wrote(3).see(expired).wrote(4).wrote(5), {}],
    [new Recorded().wrote(4).see(expired, 'broker-2').wrote(5), {}],
  )
})

it('an unchecked first sequence does harm only if the batch was out of order', () => {
  const refusing = (sequence: number): Case => [new Recorded().see(accepted).wrote(4).refused(sequence).wrote(5), {}]
  expectOnlyFirst('KAFKA-14359', refusing(2), refusing(3))
})

it('a stall explains missing progress only while it lasts', () => {
  const stalled = (): Recorded => cluster().see(leftBehind(1))
  const finding = { anomaly: 'no-progress' }
  expectOnlyFirst('watermark-waits-for-write', [stalled(), finding], [replicate(stalled(), 1), finding])
})

it('a late commit explains no regression that began after it', () => {
  const from = (start: number): Case => [
    seeing(LATE_COMMIT),
    {
      anomaly: 'commit-regression',
      evidence: { group: 'billing' },
      steps: [start, 9].map(time => ({ text: '', time })),
    },
  ]
  expectOnlyFirst('late-commit-wins', from(0), from(4))
})

it('a late commit explains a later duplicate only of a record whose commit it has undone', () => {
  const commit = (offset: number, memberId = 'a'): Observation => ({
    kind: 'offset-committed',
    groupId: 'billing',
    memberId,
    producerId: -1,
    offsets: [{ topic: 'orders', partition: 0, offset }],
  })
  const late = (): Recorded => seeing([commit(10), ...LATE_COMMIT])
  const ofInput = (offset: number): Partial<Finding> => ({
    anomaly: 'duplicate-output',
    evidence: { group: 'billing', input: ['orders-0', offset] },
  })
  expectOnlyFirst(
    'late-commit-wins',
    [late().see(commit(9)), ofInput(9)],
    [late().see(commit(9)), ofInput(8)],
    [late().see(commit(9)), ofInput(10)],
    [late().see(commit(10)), ofInput(9)],
    [late().see(commit(10)).see(commit(20)).see(commit(5)), ofInput(9)],
    [late().see(commit(9, 'b')), ofInput(9)],
    [late().see(commit(9)).see(commit(5)), ofInput(5)],
  )
})

it('a late request has not fenced a producer that committed another transaction', () => {
  const producer = { transactionalId: 'copier', producerId: PRODUCER, producerEpoch: 0 }
  const begun = (): Recorded =>
    seeing(lateAdd('copier')).see({ kind: 'client-transaction', ...producer, phase: 'begin' })
  const finding = { anomaly: 'fenced-living-producer', evidence: producer }
  const survived = begun().see({ kind: 'client-transaction', ...producer, phase: 'commit' })
  expectOnlyFirst('late-add-opens-transaction', [begun(), finding], [survived, finding])
})

it('a late marker explains only the transaction that it ended', () => {
  const producer = { ...WHERE, producerId: PRODUCER, producerEpoch: 0 }
  const marker = { coordinatorEpoch: 0, commit: true, offset: 1, firstOffset: 0, transactionVersion: 1 }
  const recorded = new Recorded()
    .see({ kind: 'transaction-opened', ...producer, firstOffset: 0, guarded: true })
    .see({ kind: 'marker-written', ...producer, ...marker })
    .see({ kind: 'transaction-opened', ...producer, firstOffset: 2, guarded: true })
  expectOnlyFirst('KAFKA-17754', [recorded, at('aborted-read', 0)], [recorded, at('aborted-read', 2)])
})

it('a record that a share group gave up explains no other record', () => {
  const delivery = { memberId: 'm', leaderEpoch: 0, firstOffset: 3, lastOffset: 4, deliveryCount: 1, startOffset: 3 }
  const recorded = new Recorded()
    .see({ kind: 'share-records', ...WHERE, groupId: 'billing', change: 'acquired', ...delivery })
    .see({ kind: 'share-record-given-up', ...WHERE, groupId: 'billing', offset: 3 })
  expectOnlyFirst(
    'lost-deliveries-count',
    [recorded, at('undelivered-record', 3)],
    [recorded, at('undelivered-record', 4)],
  )
})

it('a replay that was skipped hides only a transaction whose commit it would have read, and only after an abort', () => {
  const producer = { ...WHERE, producerId: PRODUCER, producerEpoch: 0 }
  const marker = { kind: 'marker-written', ...producer, coordinatorEpoch: 0, transactionVersion: 2 } as const
  const skippedFrom = (offset: number, next: { commit?: boolean; producerId?: number } = {}): Recorded =>
    new Recorded()
      .wrote(0)
      .wrote(1)
      .see({ kind: 'transaction-opened', ...producer, firstOffset: 1, guarded: true })
      .wrote(2)
      .see({ ...marker, commit: true, offset: 2, firstOffset: 1 })
      .wrote(3)
      .see({ kind: 'producer-expired', ...WHERE, producerId: PRODUCER, wallClock: 0, expirationMs: 1, isReload: true })
      .see({ kind: 'transactions-not-replayed', ...WHERE, offset })
      .see({ ...marker, commit: false, offset: 4, firstOffset: -1, ...next })
  const skipped = at('poll-skip', 1)
  expectOnlyFirst(
    'empty-state-skips-replay',
    [skippedFrom(2), skipped],
    [skippedFrom(3), skipped],
    [skippedFrom(1), skipped],
    [skippedFrom(2), at('poll-skip', 0)],
    [skippedFrom(2, { commit: true }), skipped],
    [skippedFrom(2, { producerId: PRODUCER + 1 }), skipped],
  )
})
