/** Tests the detection of mechanisms of transactions, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { suspectedIssues } from '../../../checkers/known-issues/known-issues.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { fault, lateAdd, overtaken, request } from './coordinator-events.ts'
import { DUPLICATE, ledIn, PRODUCER, Recorded, WHERE } from './recorded-mechanisms.ts'

const BEGIN: Observation = {
  kind: 'client-transaction',
  transactionalId: 'x',
  phase: 'begin',
  producerId: 3,
  producerEpoch: 0,
}

it('transaction-timeout-by-wall-clock concerns the partitions of the transaction, and progress as a whole', () => {
  const recorded = new Recorded().see(fault('clock-step')).see({
    kind: 'transaction-begins-in-future',
    transactionalId: 'copier',
    aheadMs: 5_000,
    partitions: ['orders-0'],
  })
  expect(recorded.issuesAbout('no-progress', { unread: ['orders-0'] })).toEqual(['transaction-timeout-by-wall-clock'])
  expect([
    recorded.issues({ anomaly: 'no-progress' }),
    recorded.issues({ anomaly: 'no-progress', key: 'orders-1' }),
    recorded.issues(),
  ]).toEqual([['transaction-timeout-by-wall-clock'], [], []])
  expect(recorded.seen.list[0]!.text).toContain('began 5000 ms in the future of its clock on orders-0')
})

describe('markers-before-replication', () => {
  const state = (name: string, coordinatorEpoch: number, offset: number, isReplicated = true): Observation => ({
    kind: 'transaction-state',
    transactionalId: 'copier',
    coordinatorEpoch,
    offset,
    isReplicated,
    state: name,
    producerId: PRODUCER,
    producerEpoch: 0,
    nextProducerId: -1,
    clientVersion: 2,
    partitions: name.startsWith('Complete') ? [] : ['orders-0'],
  })
  const seen = (...events: readonly Observation[]): Recorded => {
    const recorded = new Recorded()
    for (const event of events) recorded.see(event)
    return recorded
  }
  const issues = (...events: readonly Observation[]): readonly string[] =>
    seen(...events).issues({ anomaly: 'torn-transaction' })
  const ongoing = state('Ongoing', 1, 4)
  const readByNext = state('PrepareCommit', 2, 5, false)

  it('is a decision that the next coordinator reads before it is replicated and the one after does not know of', () => {
    expect(issues(ongoing, readByNext, state('Ongoing', 3, 4))).toEqual(['markers-before-replication'])
    expect(issues(ongoing, readByNext, state('PrepareAbort', 3, 5))).toEqual(['markers-before-replication'])
    // Another coordinator, deposed in the meantime, made a different decision and leads again.
    expect(issues(ongoing, readByNext, state('PrepareAbort', 3, 6))).toEqual(['markers-before-replication'])
  })

  it('not one that lasts, or that was acknowledged', () => {
    expect(issues(ongoing, readByNext, state('PrepareCommit', 3, 5), state('CompleteCommit', 3, 6))).toEqual([])
    expect(issues(ongoing, readByNext, state('CompleteCommit', 2, 6), state('Ongoing', 3, 4))).toEqual([])
    expect(issues(ongoing, state('PrepareCommit', 1, 5), state('Ongoing', 2, 4))).toEqual([])
    expect(issues(ongoing, readByNext, state('Ongoing', 1, 4))).toEqual([])
  })

  it('concerns what is found where the transaction went on, when that names the partition of the lost decision as well', () => {
    const recorded = seen(ongoing, readByNext, state('Ongoing', 3, 4))
    const outcomes = (...partitions: readonly string[]): Partial<Finding> => ({
      anomaly: 'two-outcomes',
      key: 'invoices-0',
      evidence: { partitions },
    })
    expect(recorded.issues(outcomes('orders-0', 'invoices-0'))).toEqual(['markers-before-replication'])
    expect(recorded.issues(outcomes('orders-1', 'invoices-0'))).toEqual([])
  })
})

it('a record that was given up may show in a later transaction, in its partition and in totals, if the leader asked whether there is one', () => {
  const issues = (guarded: boolean): readonly (readonly string[])[] => {
    const recorded = new Recorded()
      .see(BEGIN)
      .see({ kind: 'client-epoch-kept', topic: 'orders', partition: 0, producerId: 3 })
      .see({ kind: 'transaction-opened', ...WHERE, producerId: 3, producerEpoch: 0, firstOffset: 7, guarded })
    return [
      recorded.issues({ anomaly: 'aborted-read' }),
      recorded.issuesAbout('wrong-total', { partitions: ['orders-0', 'orders-1'] }),
      recorded.issues({ anomaly: 'aborted-read', key: 'orders-1' }),
    ]
  }
  expect([issues(true), issues(false)]).toEqual([
    [['KAFKA-17754'], ['KAFKA-17754'], []],
    [[], [], []],
  ])
})

it.each([
  ['explains its reuse', {}, true, ['KAFKA-17754']],
  ['explains no reuse if the record has kept its number', {}, false, []],
  ['explains no reuse by another client', { evidence: { node: 'client-2' } }, true, []],
  ['explains no reuse in another partition', { key: 'orders-1' }, true, []],
  ['explains no reuse of a number that was first used later', { steps: [{ text: '', time: 5 }] }, true, []],
  ['explains no other anomaly', { anomaly: 'aborted-read' }, true, []],
])('a sequence number that a failed commit has freed %s', (_, differences, isFreed, expected) => {
  const kept = { kind: 'client-epoch-kept', topic: 'orders', partition: 0, producerId: 3 } as const
  const recorded = new Recorded()
    .see(BEGIN, 'client-1')
    .see(isFreed ? { ...kept, freesSequence: true } : kept, 'client-1')
  const steps = [0, 5].map(time => ({ text: '', time }))
  const finding = { anomaly: 'sequence-reused', evidence: { node: 'client-1' }, steps, ...differences }
  expect(recorded.harmfulIssues(finding)).toEqual(expected)
})

describe('a producer that is fenced though no other has its transactional id', () => {
  const issues = (...events: readonly Observation[]): readonly string[] => {
    const recorded = events.reduce((all, event) => all.see(event), new Recorded().see(fault('clock-step')))
    expect(recorded.issuesAbout('fenced-living-producer', { transactionalId: 'y' })).toEqual([])
    return recorded.issuesAbout('fenced-living-producer', { transactionalId: 'x' })
  }
  const state = (name: string): Observation => ({
    kind: 'transaction-state',
    transactionalId: 'x',
    coordinatorEpoch: 0,
    offset: 1,
    isReplicated: true,
    state: name,
    producerId: 3,
    producerEpoch: 0,
    nextProducerId: -1,
    clientVersion: 0,
    partitions: [],
  })
  const timedOut = (timeoutMs: number): Observation => ({
    kind: 'transaction-timed-out',
    transactionalId: 'x',
    timeoutMs,
  })

  it('may have been fenced by an old wish of its own, or by a producer that was fenced before', () => {
    expect([
      issues(...overtaken('init', 'x'), { kind: 'late-init-taken', transactionalId: 'x', sendOrder: 1 }),
      issues(state('Ongoing'), request('init', 'x', 1, { epoch: 5 }), {
        kind: 'stale-epoch-taken',
        transactionalId: 'x',
        sendOrder: 1,
      }),
    ]).toEqual([['late-init-fences'], ['stale-epoch-fences']])
  })

  it('or by the timeout of a transaction that a late request has opened', () => {
    expect(issues(...lateAdd('x'))).toEqual(['late-add-opens-transaction'])
  })

  it('or by a clock, if its transaction has not taken as long as it may', () => {
    expect([
      issues(state('Ongoing'), state('Ongoing'), timedOut(1)),
      issues(state('Ongoing'), state('Ongoing'), timedOut(0)),
      issues(state('Ongoing'), state('CompleteCommit'), timedOut(1)),
    ]).toEqual([['transaction-timeout-by-wall-clock'], [], []])
  })
})

describe('a coordinator that takes over', () => {
  const state = (
    coordinatorEpoch: number,
    offset: number,
    o: Partial<ObservationOf<'transaction-state'>> = {},
  ): Observation => ({
    kind: 'transaction-state',
    transactionalId: 'app',
    coordinatorEpoch,
    offset,
    isReplicated: true,
    state: 'Empty',
    producerId: PRODUCER,
    producerEpoch: 0,
    nextProducerId: -1,
    clientVersion: 0,
    partitions: [],
    ...o,
  })
  const added = (isReplicated: boolean): Observation =>
    state(1, 4, { state: 'Ongoing', partitions: ['orders-0'], isReplicated })

  it('may have read half of its log, and is known to decide by that for the partitions of its transactions', () => {
    const recorded = new Recorded().see({
      kind: 'coordinator-half-loaded',
      partition: 1,
      coordinatorEpoch: 2,
      lastOffset: 13,
      partitions: ['orders-0'],
    })
    const about = (anomaly: string, key: string) => suspectedIssues({ ...DUPLICATE, anomaly, key }, recorded.seen)
    expect([
      about('torn-transaction', 'orders-0'),
      about('torn-transaction', 'orders-1'),
      about('duplicate', 'orders-0'),
    ]).toEqual([['half-loaded-coordinator'], [], []])
    expect(recorded.issuesAbout('coordinator-state-mismatch', { topic: '__transaction_state', partition: 1 })).toEqual([
      'half-loaded-coordinator',
    ])
  })

  it('may find no log at all, as its log directory is offline, and is known to refuse the living then', () => {
    const recorded = new Recorded().see(ledIn(0, { ...WHERE, topic: '__transaction_state', partition: 1 })).see({
      kind: 'coordinator-half-loaded',
      partition: 1,
      coordinatorEpoch: 2,
      lastOffset: -1,
      partitions: [],
    })
    expect(recorded.issuesAbout('fenced-living-producer', { transactionalId: 'a' })).toEqual([
      'half-loaded-coordinator',
    ])
    expect(recorded.seen.list[0]!.text).toBe(
      'broker-1 cannot read partition 1 of __transaction_state, and treats it as a state without ' + 'transactions.',
    )
  })

  it('vouches for a transaction that may be lost, and is known to when its successor has not heard of it', () => {
    expect(new Recorded().see(added(false)).see(state(2, 3)).issues({ anomaly: 'hanging-transaction' })).toEqual([
      'verified-before-replication',
    ])
  })

  it('is not, when that was replicated or its successor has it', () => {
    expect(new Recorded().see(added(true)).see(state(2, 3)).issues({ anomaly: 'hanging-transaction' })).toEqual([])
    expect(
      new Recorded()
        .see(added(false))
        .see(state(2, 4, { state: 'Ongoing', partitions: ['orders-0'] }))
        .issues({ anomaly: 'hanging-transaction' }),
    ).toEqual([])
  })
})
