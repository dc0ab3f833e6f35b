/** Tests the detector of a late EndTxn request that decides a later transaction. */
import { describe, expect, it } from 'vitest'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ledIn, PRODUCER, Recorded, WHERE } from './recorded-mechanisms.ts'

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
