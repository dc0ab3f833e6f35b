/** Tests the detection of mechanisms of transactions, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { suspectedIssues } from '../../../checkers/known-issues/known-issues.ts'
import type { Observation, ObservationOf } from '../../../src/env/observation.ts'
import { DUPLICATE, ledIn, PRODUCER, Recorded, WHERE } from './recorded-mechanisms.ts'

it('transaction-timeout-by-wall-clock concerns the partitions of the transaction, and progress as a whole', () => {
  const recorded = new Recorded().see({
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

describe('KAFKA-17754', () => {
  const state = (name: string, clientVersion = 0): Observation => ({
    kind: 'transaction-state',
    transactionalId: 'copier',
    coordinatorEpoch: 1,
    offset: 0,
    isReplicated: true,
    state: name,
    producerId: PRODUCER,
    producerEpoch: 0,
    nextProducerId: -1,
    clientVersion,
    partitions: name.startsWith('Complete') ? [] : ['orders-0'],
  })
  const client = (phase: ObservationOf<'client-transaction'>['phase']): Observation => ({
    kind: 'client-transaction',
    transactionalId: 'copier',
    phase,
    producerId: PRODUCER,
    producerEpoch: 0,
  })
  const requests = (commit: boolean): Observation => ({
    kind: 'client-end-sent',
    transactionalId: 'copier',
    producerId: PRODUCER,
    producerEpoch: 0,
    commit,
  })
  const decides = (commit: boolean, isAsked: boolean): Observation => ({
    kind: 'transaction-decided',
    transactionalId: 'copier',
    commit,
    isAsked,
  })
  const marker = (commit: boolean, o: Partial<ObservationOf<'marker-written'>> = {}): Observation => ({
    kind: 'marker-written',
    ...WHERE,
    producerId: PRODUCER,
    producerEpoch: 0,
    coordinatorEpoch: 1,
    commit,
    offset: 9,
    firstOffset: 0,
    transactionVersion: 0,
    ...o,
  })
  const seen = (...events: readonly Observation[]): readonly string[] => {
    const recorded = new Recorded()
    for (const event of events) recorded.see(event)
    return recorded.issues({ anomaly: 'torn-transaction' })
  }

  it.each<[string, readonly Observation[]]>([
    [
      'decided by a late copy, then otherwise by its client',
      [client('begin'), state('PrepareCommit'), state('CompleteCommit'), state('PrepareAbort'), client('abort')],
    ],
    ['decided once, and otherwise than the client is told', [client('begin'), state('PrepareAbort'), client('commit')]],
    [
      'decided, and the client is told that it cannot be',
      [client('begin'), state('PrepareCommit'), client('fatal-error')],
    ],
    [
      'decided before its client requests it, and a new instance takes over',
      [client('begin'), state('PrepareCommit'), requests(true), client('takeover')],
    ],
    [
      'decided before its client requests it, and replicated afterwards',
      [client('begin'), decides(true, true), requests(true), state('PrepareCommit'), client('fenced')],
    ],
    [
      'decided by a late copy of the request for the transaction before',
      [client('begin'), requests(true), client('commit'), client('begin'), state('PrepareCommit'), client('fenced')],
    ],
    [
      'decided otherwise than its client requested, and a new instance takes over',
      [client('begin'), requests(true), state('PrepareAbort'), client('takeover')],
    ],
    ['ended by a marker while it is under way', [client('begin'), state('Ongoing'), marker(true)]],
    ['ended by a marker of the other outcome', [client('begin'), state('PrepareAbort'), marker(true)]],
  ])('%s', (_, events) => {
    expect(seen(...events)).toEqual(['KAFKA-17754'])
  })

  it.each<[string, readonly Observation[]]>([
    [
      'decided as the client said',
      [
        client('begin'),
        state('PrepareCommit'),
        marker(true),
        client('commit'),
        client('begin'),
        state('PrepareAbort'),
        marker(false),
        client('abort'),
      ],
    ],
    [
      'read again by the next coordinator',
      [client('begin'), state('PrepareCommit'), state('PrepareCommit'), client('commit')],
    ],
    [
      'aborted by an operator',
      [
        state('CompleteCommit'),
        { kind: 'operator-aborts', ...WHERE, producerId: PRODUCER, firstOffset: 0 },
        marker(false),
      ],
    ],
    [
      'under version 2',
      [
        client('begin'),
        state('PrepareCommit', 2),
        state('PrepareAbort', 2),
        marker(true, { transactionVersion: 2 }),
        client('abort'),
      ],
    ],
    [
      'decided as requested, but the client crashes before the response, and a new instance takes over',
      [client('begin'), requests(true), state('PrepareCommit'), client('takeover')],
    ],
    [
      'committed, and a new instance takes over before the markers are written',
      [client('begin'), requests(true), state('PrepareCommit'), client('commit'), client('takeover')],
    ],
    [
      'decided as requested, but a new instance fences the client before the response',
      [client('begin'), requests(true), state('PrepareCommit'), client('fenced')],
    ],
    // KAFKA-6119 and KAFKA-9600: the coordinator did not raise the epoch, but no request was late.
    [
      'by the coordinator itself, then as the client said',
      [
        client('begin'),
        decides(false, false),
        state('PrepareAbort'),
        state('CompleteAbort'),
        state('Ongoing'),
        decides(true, true),
        state('PrepareCommit'),
        client('commit'),
      ],
    ],
    ['a marker that ends nothing', [client('begin'), state('Ongoing'), marker(true, { firstOffset: -1 })]],
  ])('not: %s', (_, events) => {
    expect(seen(...events)).toEqual([])
  })

  describe.each([
    ['__consumer_offsets', true],
    ['orders', false],
  ])('a wrong outcome in %s explains wrong offsets of a group: %s', (topic, isExplained) => {
    const partitions = [`${topic}-0`]
    const inTopic = (name: string, change = {}): Observation =>
      ({ ...state(name), partitions, ...change }) as Observation
    const lost = (name: string): readonly Observation[] => [
      inTopic(name, { offset: 5, isReplicated: false }),
      inTopic('Empty', { offset: 4, coordinatorEpoch: 2 }),
    ]

    it.each<[string, readonly Observation[]]>([
      ['KAFKA-17754', [client('begin'), inTopic('PrepareCommit'), requests(false), client('fatal-error')]],
      ['KAFKA-17754', [client('begin'), inTopic('Ongoing'), marker(true, { topic })]],
      ['markers-before-replication', lost('PrepareAbort')],
      ['verified-before-replication', lost('Ongoing')],
      [
        'half-loaded-coordinator',
        [{ kind: 'coordinator-half-loaded', partition: 0, coordinatorEpoch: 1, lastOffset: 3, partitions }],
      ],
    ])('%s', (issue, events) => {
      const recorded = new Recorded().see(ledIn(0, { ...WHERE, topic: '__consumer_offsets' }))
      for (const event of events) recorded.see(event)
      expect(recorded.issuesAbout('wrong-total', { partitions })).toEqual([issue])
      expect(recorded.issuesAbout('nonlinearizable', { group: 'billing' })).toEqual(isExplained ? [issue] : [])
    })
  })
})

it('a record that was given up may show in a later transaction, in its partition and in totals, if the leader asked whether there is one', () => {
  const issues = (guarded: boolean): readonly (readonly string[])[] => {
    const recorded = new Recorded()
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
  const recorded = new Recorded().see(isFreed ? { ...kept, freesSequence: true } : kept, 'client-1')
  const steps = [0, 5].map(time => ({ text: '', time }))
  const finding = { anomaly: 'sequence-reused', evidence: { node: 'client-1' }, steps, ...differences }
  expect(recorded.harmfulIssues(finding)).toEqual(expected)
})

describe('a producer that is fenced though no other has its transactional id', () => {
  const issues = (...events: readonly Observation[]): readonly string[] => {
    const recorded = events.reduce((all, event) => all.see(event), new Recorded())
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
      issues({ kind: 'late-init-taken', transactionalId: 'x' }),
      issues({ kind: 'stale-epoch-taken', transactionalId: 'x' }),
    ]).toEqual([['late-init-fences'], ['stale-epoch-fences']])
  })

  it('or by the timeout of a transaction that a late request has opened', () => {
    expect(issues({ kind: 'late-add-taken', transactionalId: 'x' })).toEqual(['late-add-opens-transaction'])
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
