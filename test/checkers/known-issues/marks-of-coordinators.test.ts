/** A mark of a producer, its leader or a coordinator counts only if ordinary observations show the precondition. */
import { expect, it } from 'vitest'
import { BatchColumns } from '../../../src/simulator/api/batch-columns.ts'
import type { BatchSummary, Observation } from '../../../src/simulator/api/observation.ts'
import {
  fault,
  groupState,
  LATE_COMMIT,
  lateAdd,
  overtaken,
  request,
  seeing,
  transactionState,
} from './coordinator-events.ts'
import { batch, committed, elected, ledIn, PRODUCER, WHERE } from './recorded-mechanisms.ts'

type Events = readonly Observation[]

/** `others`: each is one thing short of `precondition`, and is followed by the same mark. */
function verifies(issue: string, mark: Observation, precondition: Events, ...others: readonly Events[]): void {
  const issuesAfter = (events: Events): readonly string[] => [
    ...new Set(
      seeing([...events, mark])
        .seen.list.filter(one => one.event.kind === mark.kind)
        .map(one => one.issue),
    ),
  ]
  it(`${issue} needs more than the mark ${mark.kind}`, () => {
    expect([precondition, ...others].map(issuesAfter)).toEqual([[issue], ...others.map(() => [])])
  })
}

const producer = { ...WHERE, producerId: PRODUCER, producerEpoch: 0 }
const wrote = (offset: number, o: Partial<BatchSummary> = {}): Observation => ({
  kind: 'log-append',
  ...WHERE,
  asLeader: true,
  batch: batch(offset, o),
})
const startsAt = (offset: number) => ({ kind: 'log-start', ...WHERE, offset }) as Observation
const loaded = (logStartOffset: number, ...offsets: readonly number[]): Observation => ({
  kind: 'log-loaded',
  ...WHERE,
  cleanShutdown: true,
  logStartOffset,
  endOffset: offsets.at(-1)! + 1,
  highWatermark: 0,
  bytesDropped: 0,
  batches: BatchColumns.of(offsets.filter(offset => offset >= logStartOffset).map(offset => batch(offset))),
})
const rejected = (firstSequence: number): Observation => ({
  kind: 'sequence-rejected',
  lastSequence: 0,
  ...producer,
  firstSequence,
  expected: 9,
  errorCode: 45,
})

verifies(
  'KAFKA-14359',
  { kind: 'first-sequence-accepted', ...producer, firstSequence: 3 },
  [wrote(0), startsAt(1), wrote(3)],
  [wrote(0), wrote(3)],
)
verifies(
  'KAFKA-5494-snapshot',
  { kind: 'dedup-window-shrunk', ...producer, keptBatches: 1 },
  [loaded(0, 0, 1, 2), rejected(1)],
  [loaded(0, 0, 1, 2), rejected(2)],
  [loaded(0, 0), wrote(1), wrote(2), rejected(1)],
)
verifies(
  'expired-producer-repeats',
  { kind: 'producer-expired', ...producer, wallClock: 1_000, expirationMs: 500, isReload: false },
  [wrote(0, { maxTimestamp: 500 })],
  [wrote(0, { maxTimestamp: 501 })],
  [wrote(0), wrote(1, { isControl: true, maxTimestamp: 900 })],
)
verifies(
  'producer-state-behind-log-start',
  { kind: 'producer-forgotten', ...producer },
  [wrote(0), startsAt(1)],
  [wrote(0)],
  [wrote(0), wrote(1), startsAt(1), loaded(1, 0, 1)],
)
verifies(
  'producer-state-behind-log-start',
  { kind: 'producer-state', ...WHERE, producers: [], endOffset: 2, fromSnapshot: false },
  [wrote(0), { ...loaded(1, 1), batches: BatchColumns.of([batch(1, { producerId: 8 })]) } as Observation],
  [wrote(0), loaded(1, 1)],
)

const cleaned = (recordCount: number) =>
  ({
    kind: 'log-cleaned',
    ...WHERE,
    from: 0,
    to: 2,
    batches: [batch(1, { isControl: true, recordCount })],
    removed: [],
    changed: [],
    stamped: [],
  }) as unknown as Observation
verifies('empty-marker-forgets-epoch', { kind: 'producer-epoch-skipped', ...producer }, [cleaned(0)], [cleaned(1)])

const bump: Observation = { kind: 'client-epoch-bump', ...producer, reason: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }
verifies(
  'KAFKA-14034',
  { kind: 'client-renumbered', ...producer, fromEpoch: 0, toEpoch: 1, fromSequence: 4, toSequence: 0 },
  [rejected(4), bump],
  [bump],
)

const begin = (producerEpoch: number): Observation => ({
  kind: 'client-transaction',
  transactionalId: 'x',
  phase: 'begin',
  producerId: PRODUCER,
  producerEpoch,
})
const kept: Observation = { kind: 'client-epoch-kept', ...producer }
verifies(
  'KAFKA-17754',
  { kind: 'transaction-opened', ...producer, producerEpoch: 1, firstOffset: 0, guarded: true },
  [begin(1), kept],
  [begin(0), kept, begin(1)],
  [begin(1), { ...transactionState('x', 'Ongoing', 1), clientVersion: 2 }, kept],
)

const ofX = { transactionalId: 'x', sendOrder: 1 }
const ongoing = transactionState('x', 'Ongoing', 1)
verifies(
  'late-init-fences',
  { kind: 'late-init-taken', ...ofX },
  overtaken('init', 'x'),
  [request('init', 'x', 1)],
  overtaken('init', 'x', { epoch: 0 }),
  [request('init', 'x', 2, { sender: 'b' }), request('init', 'x', 1)],
)
verifies(
  'late-add-opens-transaction',
  { kind: 'late-add-taken', ...ofX },
  lateAdd('x').slice(0, -1),
  [transactionState('x', 'CompleteCommit'), request('add', 'x', 1, { epoch: 0 })],
  [transactionState('x', 'CompleteCommit', 1), ...overtaken('add', 'x', { epoch: 0 })],
)
const init = (epoch: number, sendOrder = 1): Observation =>
  request('init', 'x', sendOrder, { epoch, producerId: PRODUCER })
verifies(
  'stale-epoch-fences',
  { kind: 'stale-epoch-taken', ...ofX },
  [ongoing, init(0)],
  [ongoing, init(1)],
  [ongoing, init(-1)],
  [init(0)],
)

const TRANSACTIONS = { ...WHERE, topic: '__transaction_state' }
it('last-epoch-not-stored needs a retry at a coordinator that has loaded the new epoch', () => {
  const issues = (isLoaded: boolean, ...requests: Events): readonly string[] => {
    const recorded = seeing([])
    if (isLoaded)
      recorded.observe(
        { kind: 'coordinator-loaded', ...TRANSACTIONS, coordinatorEpoch: 1, lastOffset: 1 },
        'broker-1',
        0,
        0,
      )
    recorded.observe(transactionState('x', 'Empty', 1), 'broker-1', 0, 0)
    return seeing([...requests, { kind: 'epoch-retry-fenced', ...ofX }], recorded).seen.list.map(one => one.issue)
  }
  expect([issues(true, init(0, 0), init(0)), issues(false, init(0, 0), init(0)), issues(true, init(0))]).toEqual([
    ['last-epoch-not-stored'],
    [],
    [],
  ])
})

const leads = [ledIn(1, TRANSACTIONS), elected(TRANSACTIONS, 5)]
const halfLoaded: Observation = {
  kind: 'coordinator-half-loaded',
  partition: 0,
  coordinatorEpoch: 1,
  lastOffset: 2,
  partitions: [],
}
verifies('half-loaded-coordinator', halfLoaded, [...leads, ledIn(2, TRANSACTIONS)], leads)
verifies('half-loaded-coordinator', halfLoaded, [...leads, fault('bad-sector')], [...leads, fault('partition')])

const faultOn = (host: string, kind: string) => ({ ...fault(kind), hosts: [host] }) as Observation
verifies(
  'half-loaded-coordinator',
  halfLoaded,
  [...leads, faultOn('broker-1', 'bad-sector')],
  [...leads, faultOn('broker-2', 'bad-sector')],
)
const coordinates: Observation = { kind: 'coordinator-loaded', ...TRANSACTIONS, coordinatorEpoch: 1, lastOffset: 2 }
verifies(
  'transaction-timeout-by-wall-clock',
  { kind: 'transaction-begins-in-future', transactionalId: 'x', aheadMs: 9, wallClock: 0, partitions: [] },
  [coordinates, faultOn('broker-1', 'clock-step')],
  [coordinates, faultOn('broker-2', 'clock-step')],
)

const firstRecord = (maxTimestamp: number): Observation => ({
  kind: 'log-append',
  ...TRANSACTIONS,
  asLeader: true,
  batch: batch(0, { maxTimestamp }),
})
verifies(
  'transaction-timeout-by-wall-clock',
  { kind: 'transaction-timed-out', transactionalId: 'x', timeoutMs: 50, wallClock: 100 },
  [firstRecord(0), ongoing],
  [firstRecord(100), ongoing],
)
verifies(
  'transaction-timeout-by-wall-clock',
  { kind: 'transaction-begins-in-future', transactionalId: 'x', aheadMs: 5, partitions: [] },
  [fault('clock-step')],
  [fault('crash')],
  [{ kind: 'fault', phase: 'start', id: 0, fault: 'clock-step', text: '', hitsOnlyClients: true }],
)

const billing = { groupId: 'billing', sendOrder: 1 }
const lateCommit = LATE_COMMIT.slice(0, -1)
verifies(
  'late-commit-wins',
  LATE_COMMIT.at(-1)!,
  [groupState('Stable'), ...lateCommit],
  [request('commit', 'billing', 1)],
  [groupState('Stable', { epoch: 2 }), ...lateCommit],
)
verifies(
  'late-join-fences',
  { kind: 'late-join-taken', ...billing, instanceId: 'a' },
  overtaken('static-join', 'billing'),
  [request('static-join', 'billing', 1)],
)
verifies(
  'former-member-commits',
  { kind: 'former-member-commit-taken', ...billing, memberId: 'a', partitions: [] },
  [groupState('Empty', { members: 0 }), request('commit', 'billing', 1)],
  [groupState('Stable'), request('commit', 'billing', 1)],
  [request('commit', 'billing', 1, { epoch: 3 })],
)

const rebalance = (coordinatorEpoch = 0): Observation => groupState('PreparingRebalance', { coordinatorEpoch })
const joined: Observation = { kind: 'static-member-joined', groupId: 'billing', memberId: 'a-2' }
verifies(
  'unrecorded-join',
  { kind: 'stranger-fenced', groupId: 'billing', memberId: 'a-2', partition: 1, coordinatorEpoch: 1 },
  [rebalance(), joined],
  [groupState('Stable'), joined],
  [rebalance(1), joined],
)
const replaced: Observation = {
  kind: 'member-left',
  groupId: 'billing',
  memberId: 'a-1',
  protocol: 'classic',
  isReplaced: true,
}
verifies(
  'static-member-reverted',
  { kind: 'static-member-reverted', groupId: 'billing', instanceId: 'a' },
  [replaced, rebalance()],
  [rebalance(), groupState('Stable'), replaced],
)

const assigned = (...partitions: readonly string[]): Observation => ({
  kind: 'member-assigned',
  groupId: 'billing',
  memberId: 'a',
  epoch: 1,
  protocol: 'consumer',
  coordinatorEpoch: 0,
  partitions,
  releasing: [],
})
verifies(
  'withdrawn-partitions-taken',
  { kind: 'client-took-withdrawn', groupId: 'billing', memberId: 'a', partitions: [WHERE] },
  [ledIn(0), assigned('id-0'), assigned()],
  [ledIn(0), assigned('id-0')],
  [ledIn(0), assigned()],
)

const ofMember = { groupId: 'billing', memberId: 'a', partitions: [WHERE] }
const listened = (change: 'assigned' | 'revoked'): Observation => ({
  kind: 'client-rebalance',
  ...ofMember,
  generationId: 1,
  change,
})
const omits: Observation = { kind: 'client-omitted-partitions', ...ofMember }
verifies(
  'heartbeat-omits-partitions',
  assigned(),
  [ledIn(0), assigned('id-0'), listened('assigned'), omits],
  [ledIn(0), assigned('id-0'), listened('assigned')],
  [ledIn(0), assigned('id-0'), omits],
  [ledIn(0), assigned('id-0'), listened('assigned'), omits, listened('revoked')],
  [ledIn(0), assigned('id-0'), listened('assigned'), omits, { ...omits, partitions: [] }],
)

it('heartbeat-omits-partitions needs a coordinator that no longer waits for the partition', () => {
  const asked = { ...assigned(), releasing: ['id-0'] } as Observation
  expect(seeing([ledIn(0), assigned('id-0'), listened('assigned'), omits, asked]).seen.list).toEqual([])
})

const sessionExpires = { ...assigned(), epoch: -1 } as Observation
verifies(
  'former-member-commits',
  { kind: 'former-member-commit-taken', ...billing, memberId: 'a', partitions: [] },
  [groupState('Stable', { from: '' }), sessionExpires, request('commit', 'billing', 1)],
  [groupState('Stable', { from: '', members: 2 }), sessionExpires, request('commit', 'billing', 1)],
)

const OFFSETS = { ...WHERE, topic: '__consumer_offsets' }
const takesOver: Events = [
  elected(OFFSETS, 5),
  { kind: 'coordinator-loaded', ...OFFSETS, coordinatorEpoch: 1, lastOffset: 4 },
]
const watermark = (offset: number): Observation => ({
  kind: 'high-watermark',
  ...OFFSETS,
  leaderEpoch: 1,
  offset,
  previous: 0,
  asLeader: true,
  maximalIsr: [1],
})
verifies(
  'coordinator-reads-stale-watermark',
  { kind: 'coordinator-read-stale', ...OFFSETS, loadedOffset: 4 },
  [committed(OFFSETS, 5), ...takesOver, watermark(4)],
  [committed(OFFSETS, 5), ...takesOver, watermark(5)],
  [committed(OFFSETS, 4), ...takesOver, watermark(4)],
)
