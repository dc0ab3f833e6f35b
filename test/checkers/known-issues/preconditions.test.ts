/**
 * Tests that the detectors of replication and logs verify the precondition of their issue. In each case the cluster
 * claims the issue, but only the first run has the precondition. The other runs show what a new bug would publish.
 */
import { expect, it } from 'vitest'
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import { BatchColumns } from '../../../src/simulator/api/batch-columns.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import {
  applied,
  batch,
  cleaned,
  committed,
  configured,
  elected,
  elrCleared,
  elrClearedBy,
  elrOutlived,
  faulted,
  forgotten,
  ledIn,
  loaded,
  logStart,
  type Observed,
  PRODUCER,
  Recorded,
  registration,
  WHERE,
} from './recorded-mechanisms.ts'

/** Events of broker-1, or of the named host. */
type Step = Observed | { readonly host: string; readonly events: Observed }
type Run = readonly Step[]

const onBroker2 = (...events: Observation[]): Step => ({ host: 'broker-2', events })
const minIsr = (value: string, offset?: number): Observation => configured('min.insync.replicas', value, offset)
const retention = configured('retention.ms', '1000')
const leads = (leaderEpoch: number, isr = [1, 2]): Observation =>
  ({ ...elected(WHERE, 0, leaderEpoch), isr }) as Observation
const follows: Observation = { kind: 'became-follower', ...WHERE, leaderEpoch: 1, leader: 2, logEndOffset: 0 }
const TRANSACTIONS = { ...WHERE, topic: '__transaction_state' }
const offline = { kind: 'replica-offline', ...TRANSACTIONS } as const
const NEXT_END = { clientVersion: 2, state: 'PrepareCommit', hasCurrentEpoch: true } as const
const rejects = { kind: 'coordinator-read', ...TRANSACTIONS, coordinatorEpoch: 0 } as const
const resigned: Run = [applied(1), registration({ leaderEpoch: 1, leader: 2 }), follows, applied(2)]
const controlled: Observation = {
  kind: 'control-request',
  api: 'UpdateMetadata',
  controllerId: 2,
  controllerEpoch: 1,
  brokerEpoch: 1,
  isLate: false,
  partitions: [],
}
const appends = (offset: number): Observation => ({
  kind: 'log-append',
  ...WHERE,
  asLeader: true,
  batch: batch(offset),
})
const shrinks: Observation = {
  kind: 'isr-committed',
  ...WHERE,
  leaderEpoch: 0,
  partitionEpoch: 2,
  isr: [1],
  maximalIsr: [1],
}
const truncates: Observation = {
  kind: 'log-truncate',
  ...WHERE,
  endOffset: 3,
  previousEnd: 5,
  highWatermark: 0,
  reason: 'diverging-epoch',
}
const stalls: Observation = { kind: 'thread-stalled', point: 'produce-appended' }
const unfenced = (brokerEpoch: number): Observation => ({ kind: 'broker-unfenced', brokerId: 1, brokerEpoch })
const shutsDown: Observation = { kind: 'controlled-shutdown', brokerId: 1 }
const starts: Observation = { kind: 'process-started', wiped: false }
const registers = (brokerEpoch: number): Observation => ({
  kind: 'broker-registered',
  brokerId: 1,
  brokerEpoch,
  unclean: true,
})
const withElr = registration({ isr: [1], elr: [2] })
const raftStart: Observation = { kind: 'raft-log-start', offset: 24, snapshotEnd: 24, segments: 0, snapshots: 1 }
const raftLoad: Observation = { kind: 'raft-recovered', endOffset: 30, batches: new BatchColumns() }
const producer = { ...WHERE, producerId: PRODUCER, producerEpoch: 0 }
const transactions = (commit: boolean): Step =>
  onBroker2(
    { kind: 'transaction-opened', ...producer, firstOffset: 0, guarded: true },
    {
      kind: 'marker-written',
      ...producer,
      coordinatorEpoch: 0,
      commit,
      offset: 1,
      firstOffset: 0,
      transactionVersion: 2,
    },
    { kind: 'transaction-opened', ...producer, firstOffset: 2, guarded: true },
  )
const expires: Observation = { kind: 'producer-expired', ...producer, wallClock: 9, expirationMs: 1, isReload: false }
const indexFault = faulted('index-write-error')

const CASES: readonly (readonly [KnownIssueId, claim: Observed, real: Run, ...others: Run[]])[] = [
  [
    'elr-cleared-without-leader',
    { kind: 'elr-cleared-without-leader', ...WHERE },
    [elrCleared],
    [elrClearedBy(retention)],
    [ledIn(0), minIsr('1'), elrClearedBy(retention)],
    [ledIn(0), minIsr('1'), elrCleared],
    [elrClearedBy(configured('min.insync.replicas', '1', 10, 'payments'))],
    [[withElr, minIsr('1'), registration({ isr: [1] })]],
  ],
  [
    'elr-outlives-replica',
    { kind: 'elr-kept-removed-replica', ...WHERE, brokers: [3] },
    [elrOutlived],
    [ledIn(0), registration({ elr: [3] })],
  ],
  [
    'last-leader-outlives-replica',
    { kind: 'unassigned-replica-considered', ...WHERE, broker: 3 },
    [registration({ lastKnownElr: [3] })],
    [ledIn(0)],
    [registration({ replicas: [3], lastKnownElr: [3] })],
  ],
  [
    'late-heartbeat-unfences',
    { kind: 'unfenced-after-shutdown', brokerId: 1, brokerEpoch: 5 },
    [ledIn(0), unfenced(5), shutsDown],
    [ledIn(0), unfenced(4), shutsDown, unfenced(5)],
  ],
  [
    'late-registration-replaces',
    { kind: 'broker-epoch-refused', brokerId: 1, brokerEpoch: 5 },
    [ledIn(0), starts, starts, registers(5), registers(6)],
    [ledIn(0), starts, starts, registers(4), registers(5)],
    [ledIn(0), starts, starts, registers(6)],
    [ledIn(0), starts, starts, registers(5), unfenced(5), registers(6)],
    [ledIn(0), starts, registers(5), registers(6)],
  ],
  [
    'watermark-waits-for-write',
    { kind: 'watermark-left-behind', ...WHERE, offset: 0 },
    [ledIn(0), leads(0), minIsr('1'), appends(0), applied(10)],
    [ledIn(0), leads(0), retention, appends(0)],
    [ledIn(0), leads(0), minIsr('1'), applied(10), appends(0)],
  ],
  [
    'watermark-waits-for-write',
    { kind: 'watermark-left-behind', ...WHERE, offset: 0 },
    [ledIn(0), leads(0), shrinks, appends(0)],
    [ledIn(0), leads(0), appends(0), shrinks],
  ],
  [
    'watermark-waits-for-write',
    { kind: 'watermark-left-behind', ...WHERE, offset: 0 },
    [ledIn(1), applied(1), onBroker2(applied(1, 2), follows), leads(1, [1]), appends(0)],
    [ledIn(2), applied(1), onBroker2(applied(1, 2), follows), leads(2, [1]), appends(0)],
  ],
  [
    'deposed-coordinator-answers',
    { kind: 'coordinator-read', ...WHERE, coordinatorEpoch: 0 },
    [applied(1), registration({ leaderEpoch: 1, leader: 2 }), follows],
    [applied(1), registration({ leaderEpoch: 1, leader: 2 }), follows, applied(2)],
    [registration({ leaderEpoch: 1, leader: 2 }), follows, controlled],
    [applied(1), registration({ leaderEpoch: 1, leader: 1 })],
    [applied(1), registration({ leaderEpoch: 1, leader: -1 })],
  ],
  [
    'deposed-coordinator-answers',
    { kind: 'coordinator-read', ...WHERE, coordinatorEpoch: 0 },
    [...resigned, { ...leads(0), topicId: 'recreated' } as Observation],
    [...resigned, leads(0)],
  ],
  [
    'deposed-coordinator-answers',
    { ...rejects, fencedEnd: NEXT_END },
    [offline],
    [onBroker2(offline)],
    [{ ...offline, partition: TRANSACTIONS.partition + 1 }],
    [offline, { kind: 'process-stopped', how: 'crash' } as Observation],
  ],
  [
    'min-isr-applied-late',
    committed(WHERE, 1),
    [withElr, minIsr('2'), applied(9)],
    [withElr],
    [withElr, minIsr('2'), applied(10)],
  ],
  [
    'truncated-append-acknowledged',
    { kind: 'truncated-append-acknowledged', ...WHERE, offset: 4 },
    [stalls, truncates],
    [truncates, stalls],
    [stalls],
  ],
  [
    'truncated-append-acknowledged',
    { kind: 'truncated-append-acknowledged', ...WHERE, offset: 4, isMarker: true },
    [{ kind: 'thread-stalled', point: 'markers-written' }, truncates],
    [stalls, truncates],
  ],
  [
    'deleted-records-return',
    { kind: 'joins-with-deleted-records', ...WHERE, brokerId: 2, logStartOffset: 0, leaderStart: 5 },
    [logStart(5), onBroker2(applied(1, 2))],
    [logStart(5), onBroker2(applied(1, 2), logStart(5))],
    [],
  ],
  [
    'pending-isr-overwritten',
    forgotten[1]!,
    [registration({ metadataOffset: 10 }), applied(9), shrinks, forgotten[0]!],
    [registration({ metadataOffset: 10 }), shrinks, applied(10), forgotten[0]!],
    [forgotten[0]!, shrinks],
  ],
  [
    'follower-offsets-outlive-epoch',
    { kind: 'follower-offsets-kept', ...WHERE, leaderEpoch: 2, followers: [2] },
    [leads(0), registration({ leaderEpoch: 1, leader: 2 })],
    [leads(0), registration({ leaderEpoch: 1, leader: -1 })],
    [leads(0), registration({ leaderEpoch: 1, leader: 2 }), follows],
  ],
  [
    'diverged-below-log-start',
    { kind: 'kept-below-leader-start', ...WHERE, offset: 5 },
    [loaded(6), onBroker2(logStart(5))],
    [loaded(6), onBroker2(logStart(4))],
  ],
  [
    'epoch-start-behind-gap',
    { kind: 'epoch-behind-gap', ...WHERE, leaderEpoch: 2, earliest: 1, offset: 3 },
    [cleaned('value', 1), cleaned('value', 2)],
    [cleaned('value', 1)],
  ],
  [
    'abort-index-hides-next',
    { kind: 'abort-entry-hides', ...producer, firstOffset: 2 },
    [transactions(false), loaded(1)],
    [transactions(true), loaded(1)],
    [transactions(false), loaded(2)],
  ],
  [
    'empty-state-skips-replay',
    { kind: 'transactions-not-replayed', ...WHERE, offset: 0 },
    [appends(0), expires],
    [appends(0), onBroker2(expires)],
  ],
  [
    'metadata-log-start-forgotten',
    { kind: 'raft-epochs-lost', startOffset: 20, endOffset: 24 },
    [ledIn(0), raftStart, raftLoad],
    [ledIn(0), raftLoad, raftStart],
  ],
  [
    'shorter-copy-replaces-log',
    { kind: 'shorter-copy-kept', ...WHERE, endOffset: 3, previousEnd: 5 },
    [loaded(5)],
    [loaded(5), follows],
    [loaded(3)],
  ],
  ['KAFKA-15608', [loaded(1, WHERE, [batch(0)]), { kind: 'epochs-left-behind', ...WHERE, epoch: 2 }], [loaded(1)], []],
  [
    'failed-index-loses-abort',
    { kind: 'index-write-failed', ...WHERE, index: 'transaction', offset: 4 },
    [indexFault],
    [follows],
    [indexFault, faulted('index-write-error', 'stop')],
  ],
  [
    'failed-index-repeats-offsets',
    { kind: 'index-write-failed', ...WHERE, index: 'offset', offset: 4 },
    [follows],
    [leads(0)],
  ],
  [
    'cleaned-before-copied',
    { kind: 'copied-past-gap', ...WHERE, from: 3, to: 6 },
    [cleaned('tombstone', 4)],
    [cleaned('tombstone', 4, 0, 3)],
    [cleaned('marker', 4, 0, -1)],
    [cleaned('marker', 4), loaded(5)],
  ],
  [
    'cleaner-trusts-crc',
    { kind: 'cleaner-trusted-crc', ...WHERE, baseOffset: 0 },
    [faulted('bit-flip')],
    [faulted('machine-crash')],
  ],
]

const NAMED = CASES.map(([issue, claim, real, ...others]) => ({ issue, claim, real, others }))

it.each(NAMED)('$issue is detected only with its precondition', ({ issue, claim, real, others }) => {
  const isDetected = (run: Run): boolean => {
    const recorded = new Recorded()
    for (const step of [...run, claim]) {
      if ('events' in step) recorded.see(step.events, step.host)
      else recorded.see(step)
    }
    return recorded.seen.list.some(mechanism => mechanism.issue === issue)
  }
  expect([real, ...others].map(isDetected)).toEqual([true, ...others.map(() => false)])
})

it.each([
  ['the next EndTxn in PrepareAbort', { ...NEXT_END, state: 'PrepareAbort' }, true],
  ['an EndTxn in Ongoing', { ...NEXT_END, state: 'Ongoing' }, false],
  ['an EndTxn in CompleteCommit', { ...NEXT_END, state: 'CompleteCommit' }, false],
  ['an EndTxn of version 1', { ...NEXT_END, clientVersion: 0 }, false],
  ['an EndTxn with another epoch', { ...NEXT_END, hasCurrentEpoch: false }, false],
  ['another request, or with another error', undefined, false],
] as const)('a coordinator with an offline log rejects %s', (_, fencedEnd, isKnown) => {
  const recorded = new Recorded()
  recorded.see(offline)
  recorded.see({ ...rejects, ...(fencedEnd && { fencedEnd }) })
  expect(recorded.seen.list.map(({ issue }) => issue)).toEqual(isKnown ? ['deposed-coordinator-answers'] : [])
})
