/**
 * Moments: events of a partition, of the metadata quorum or of a coordinator that may set off the next fault of a run
 * (a chain of faults, see draw-runs.ts). Such a fault fires between cause and effect: after a record was written and
 * before it was replicated, after an ISR was proposed and before it was committed, after a transaction was decided and
 * before its markers are written.
 */
import fc, { type Arbitrary } from 'fast-check'
import { ApiKey } from '../kafka/protocol/api-keys.ts'
import type { Coordinators } from './draw-action.ts'
import { type Focus, micros } from './draw-fields.ts'
import type { Trigger, TriggerEvent } from './trigger.ts'

type Events = Readonly<Record<string, TriggerEvent>>

const sent = (apiKey: ApiKey) => ({ kind: 'request-sent', apiKey }) as const

const PARTITION_MOMENTS = {
  elected: { kind: 'leader-elected' },
  leading: { kind: 'became-leader' },
  following: { kind: 'became-follower' },
  'isr-proposed': { kind: 'isr-proposed' },
  expanding: { kind: 'isr-proposed', change: 'expand' },
  shrinking: { kind: 'isr-proposed', change: 'shrink' },
  'isr-committed': { kind: 'isr-committed' },
  written: { kind: 'log-append', asLeader: true },
  replicated: { kind: 'log-append', asLeader: false },
  committed: { kind: 'high-watermark', asLeader: true },
  'known-committed': { kind: 'high-watermark', asLeader: false },
  truncated: { kind: 'log-truncate' },
} as const satisfies Events

const CLUSTER_MOMENTS = {
  fenced: { kind: 'broker-fenced' },
  unfenced: { kind: 'broker-unfenced' },
  retried: { kind: 'client-retry' },
  'isr-requested': sent(ApiKey.AlterPartition),
  'quorum-led': { kind: 'raft-role', role: 'leader' },
  'quorum-written': { kind: 'raft-append', asLeader: true },
  'quorum-replicated': { kind: 'raft-append', asLeader: false },
  'quorum-committed': { kind: 'raft-high-watermark', asLeader: true },
  'controller-active': { kind: 'controller-active' },
  injected: { kind: 'fault' },
} as const satisfies Events

const TRANSACTION_MOMENTS = {
  'id-requested': sent(ApiKey.InitProducerId),
  begun: { kind: 'client-transaction', phase: 'begin' },
  'partitions-requested': sent(ApiKey.AddPartitionsToTxn),
  sent: sent(ApiKey.Produce),
  ongoing: { kind: 'transaction-state', state: 'Ongoing' },
  'end-requested': sent(ApiKey.EndTxn),
  'commit-decided': { kind: 'transaction-state', state: 'PrepareCommit' },
  'abort-decided': { kind: 'transaction-state', state: 'PrepareAbort' },
  'markers-sent': sent(ApiKey.WriteTxnMarkers),
  completed: { kind: 'transaction-state', state: 'CompleteCommit' },
  ended: { kind: 'client-transaction', phase: 'commit' },
} as const satisfies Events

/** Events at a partition with records of a transaction. */
const PARTICIPANT_MOMENTS = {
  opened: { kind: 'transaction-opened' },
  marked: { kind: 'marker-written' },
} as const satisfies Events

const GROUP_MOMENTS = {
  joining: sent(ApiKey.JoinGroup),
  syncing: sent(ApiKey.SyncGroup),
  'commit-sent': sent(ApiKey.OffsetCommit),
  'offsets-sent': sent(ApiKey.TxnOffsetCommit),
  'group-changed': { kind: 'group-state' },
  assigned: { kind: 'client-rebalance', change: 'assigned' },
  'offsets-committed': { kind: 'client-committed' },
} as const satisfies Events

/** Events at the partition with the state of a coordinator. */
const COORDINATOR_MOMENTS = { loaded: { kind: 'coordinator-loaded' } } as const satisfies Events

export type TriggerPoint =
  | keyof typeof PARTITION_MOMENTS
  | keyof typeof CLUSTER_MOMENTS
  | keyof typeof TRANSACTION_MOMENTS
  | keyof typeof PARTICIPANT_MOMENTS
  | keyof typeof GROUP_MOMENTS
  | keyof typeof COORDINATOR_MOMENTS

const OF_PARTITION: Events = { ...PARTITION_MOMENTS, ...PARTICIPANT_MOMENTS }
const OF_COORDINATOR: Events = COORDINATOR_MOMENTS
const ANYWHERE: Events = { ...CLUSTER_MOMENTS, ...TRANSACTION_MOMENTS, ...GROUP_MOMENTS }

export const MOMENTS = Object.keys({ ...OF_PARTITION, ...OF_COORDINATOR, ...ANYWHERE }) as readonly TriggerPoint[]

/** `coordinator`: the partition with the state of the coordinator; only `loaded` refers to it. */
export function eventOf(moment: TriggerPoint, focus: Focus, coordinator: Focus = focus): TriggerEvent {
  if (moment in OF_PARTITION) return { ...OF_PARTITION[moment]!, ...focus }
  return moment in OF_COORDINATOR ? { ...OF_COORDINATOR[moment]!, ...coordinator } : ANYWHERE[moment]!
}

/** Can the moment occur in a trial with these coordinators? */
export function mayHappen(moment: TriggerPoint, { transactions, groups }: Coordinators): boolean {
  if (moment in TRANSACTION_MOMENTS || moment in PARTICIPANT_MOMENTS) return transactions.length > 0
  return moment in GROUP_MOMENTS ? groups.length > 0 : true
}

/** Microseconds from the event to the fault: none, or up to one message, a few round trips or a timeout. */
export const eventDelay: Arbitrary<number> = fc.oneof(
  { weight: 4, arbitrary: fc.constant(0) },
  { weight: 3, arbitrary: fc.integer({ min: 0, max: 6_000 }) },
  { weight: 2, arbitrary: micros(0, 40) },
  { weight: 1, arbitrary: micros(0, 400) },
)

interface MomentChoice {
  readonly moments: readonly TriggerPoint[]
  readonly focus: Focus
  readonly coordinator?: Focus | undefined
  /** The longest wait. After that, the fault fires without the event. */
  readonly withinMs: number
  /**
   * Index of an earlier fault of the run: only events from its injection on count, and that injection is one of them.
   */
  readonly since?: number | undefined
  /** No delay after the event. */
  readonly isAtOnce?: boolean | undefined
}

/** One of the moments, more often than not at its first occurrence. */
export function onMoment({ moments, focus, coordinator, withinMs, since, isAtOnce }: MomentChoice): Arbitrary<Trigger> {
  return fc
    .record({
      moment: fc.constantFrom(...moments),
      nth: fc.constantFrom(1, 1, 1, 1, 2, 3),
      after: isAtOnce === true ? fc.constant(0) : eventDelay,
      within: micros(Math.floor(withinMs / 2), withinMs),
    })
    .map(({ moment, nth, after, within }) => {
      const on = eventOf(moment, focus, coordinator)
      return { on, nth, after, within, ...(since === undefined ? {} : { since }) }
    })
}

/**
 * Some time after a fault has started or ended: after the first or second such event from the injection of the
 * `previous` fault on. The first is the start of that fault itself, unless the fault was skipped.
 */
export function laterThan(previous: number, longestMs: number): Arbitrary<Trigger> {
  return fc
    .record({ nth: fc.constantFrom(1, 1, 2), after: fc.oneof(micros(0, 60), micros(0, longestMs)) })
    .map(({ nth, after }) => ({ on: { kind: 'fault' }, nth, after, since: previous }))
}
