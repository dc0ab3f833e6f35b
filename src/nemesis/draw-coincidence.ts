/**
 * Coincidences: one rule by which any two rare situations meet, so that no pair needs a scenario of its own.
 *
 * 1. A window opens: a thread stalls at any pause point, a message of any API is late, or a fault hits the node on
 * which any moment or coverage mark has just occurred. Mostly the wait for it begins at another fault of the plan. 2.
 * At once a second fault follows, mostly on the same node. 3. The window closes at any other pause point, moment or
 * coverage mark, or after a time.
 */
import fc, { type Arbitrary } from 'fast-check'
import { type PointNeed, pointsThatNeed, type StallPoint } from '../simulator/api/pause-points.ts'
import { ApiKey, type ApiName } from '../kafka/protocol/api-keys.ts'
import type { FaultDraft, FaultBounds } from './draw-action.ts'
import { type Focus, micros, target } from './draw-fields.ts'
import { definitionOf, type Fault, type FaultAction, type FaultFamily } from './fault.ts'
import { eventDelay, eventOf, mayHappen, MOMENTS } from './moments.ts'
import { type Choice, choice, FaultChoices } from './situation.ts'
import type { Role } from './target.ts'
import type { Occurrence, TriggerEvent } from './trigger.ts'

export interface CoincidenceBounds extends FaultBounds {
  readonly families: readonly FaultFamily[]
  /** What the plan has, of all that pause points and requests need. */
  readonly has: readonly PointNeed[]
  /** Those of topics and coordinators. */
  readonly partitions: readonly Focus[]
  /** False if a new order of replicas could undo a reassignment. */
  readonly mayMoveLeaders: boolean
  /** Ids of the other faults of the plan. */
  readonly others: readonly number[]
}

type Apis = Partial<Record<PointNeed, readonly ApiName[]>>

const OF_BROKERS: Apis = {
  always: ['Produce', 'Fetch', 'Metadata', 'ListOffsets', 'OffsetForLeaderEpoch', 'InitProducerId'],
  coordinators: ['FindCoordinator'],
  transactions: ['AddPartitionsToTxn', 'EndTxn', 'WriteTxnMarkers'],
  transactionalOffsets: ['AddOffsetsToTxn', 'TxnOffsetCommit'],
  groups: ['OffsetCommit', 'OffsetFetch'],
  members: ['JoinGroup', 'SyncGroup', 'Heartbeat', 'LeaveGroup', 'ConsumerGroupHeartbeat'],
  shares: ['ShareFetch', 'ShareAcknowledge', 'ShareGroupHeartbeat', 'ReadShareGroupState', 'WriteShareGroupState'],
  deletions: ['DeleteRecords'],
  zookeeper: ['LeaderAndIsr', 'UpdateMetadata', 'StopReplica', 'ControlledShutdown'],
}
const OF_CONTROLLERS: Apis = {
  always: ['AlterPartition', 'AllocateProducerIds'],
  kraft: ['BrokerHeartbeat', 'BrokerRegistration', 'Envelope', 'Vote', 'BeginQuorumEpoch', 'EndQuorumEpoch'],
  snapshots: ['FetchSnapshot'],
  moves: ['AssignReplicasToDirs'],
}

const SUBJECT = { role: 'subject', pick: 0 } as const
const REPLICAS: readonly Role[] = ['leader', 'leader', 'isr-follower', 'out-of-isr', 'active-controller']

const weighted = <T>(...parts: readonly (readonly [number, Arbitrary<T>])[]): Arbitrary<T> =>
  fc.oneof(...parts.map(([weight, arbitrary]) => ({ weight, arbitrary })))

/** The pause points that the threads of a plan may reach. */
const pointsOf = ({ has }: Pick<CoincidenceBounds, 'has'>): Arbitrary<StallPoint> =>
  fc.constantFrom(...has.flatMap(pointsThatNeed))

/** The first fault, and the event that shows that its window is open. */
interface Window {
  readonly on: TriggerEvent
  readonly nth: number
  readonly action: FaultAction
  readonly opened: TriggerEvent
}

/** The plan must allow the families `crash`, `network` and `partition`. */
export function drawCoincidence(bounds: CoincidenceBounds, firstId: number): Arbitrary<Fault[]> {
  return fc.constantFrom(...bounds.partitions).chain(focus => {
    const faults = new FaultChoices(bounds, focus)
    const events = anyEvent(bounds, focus)
    const anchor = bounds.others.length === 0 ? fc.constant(undefined) : fc.constantFrom(...bounds.others)
    return fc
      .record({
        window: weighted(
          [3, stalled(bounds, faults)],
          [1, lateMessage(bounds, faults)],
          [1, hit(bounds, faults, events)],
        ),
        since: fc.option(anchor, { nil: undefined, freq: 3 }),
        meanwhile: meanwhile(bounds, faults, focus, firstId),
        after: eventDelay,
        end: fc.option(fc.record({ event: events, after: eventDelay }), { nil: undefined, freq: 3 }),
      })
      .map(({ window: { on, nth, action, opened }, since, meanwhile: [second, ...later], after, end }): Fault[] => {
        const isHeld = action.kind === 'stall' || action.kind === 'hold-message'
        const until = end && { ...end.event, after: end.after, since: firstId + 1 }
        const drafts: FaultDraft[] = [
          {
            when: { on, nth, after: 0, ...(since === undefined ? {} : { since }) },
            action,
            ...(isHeld && until !== undefined ? { until } : {}),
          },
          { when: { on: opened, nth: 1, after, since: firstId }, action: second },
          ...later,
        ]
        return drafts.map((draft, index) => ({ id: firstId + index, ...draft }))
      })
  })
}

/** Mostly the first, which is the only one of a rare event. */
const anyNth = weighted([3, fc.constant(1)], [1, fc.integer({ min: 2, max: 5 })], [1, fc.integer({ min: 2, max: 40 })])

type Awaited = Pick<Occurrence, 'on' | 'nth'>

function anyEvent(bounds: CoincidenceBounds, focus: Focus): Arbitrary<Awaited> {
  const moments = MOMENTS.filter(moment => mayHappen(moment, bounds.coordinators))
  const first = (on: TriggerEvent): Awaited => ({ on, nth: 1 })
  return weighted(
    [3, fc.constantFrom(...moments).map(moment => first(eventOf(moment, focus)))],
    [1, pointsOf(bounds).map(point => first({ kind: 'point-reached', point }))],
    [2, fc.integer({ min: 1, max: 6 }).map((nth): Awaited => ({ on: { kind: 'new-mark' }, nth }))],
  )
}

function stalled(bounds: CoincidenceBounds, faults: FaultChoices): Arbitrary<Window> {
  const each = fc.option(micros(2, 200), { nil: undefined, freq: 2 })
  return fc
    .record({ point: pointsOf(bounds), nth: anyNth, durationUs: faults.any, isSlow: fc.boolean(), eachUs: each })
    .map(({ point, nth, durationUs, isSlow, eachUs }) => ({
      on: { kind: 'point-reached', point },
      nth,
      action: {
        kind: 'stall',
        target: SUBJECT,
        point,
        ...(isSlow ? { eachUs: eachUs ?? durationUs } : {}),
        durationUs,
      },
      opened: { kind: 'thread-stalled', point },
    }))
}

/** The response is held, or the connection breaks and the request arrives after its sender has noticed that. */
function lateMessage({ has }: CoincidenceBounds, faults: FaultChoices): Arbitrary<Window> {
  const listed = (apis: Apis, peers: 'brokers' | 'controllers') =>
    has.flatMap(need => apis[need] ?? []).map(name => ({ apiKey: ApiKey[name], peers }))
  const api = fc.constantFrom(...listed(OF_BROKERS, 'brokers'), ...listed(OF_CONTROLLERS, 'controllers'))
  return fc
    .record({ api, nth: anyNth, isResponse: fc.boolean(), durationUs: faults.any })
    .map(({ api: { apiKey, peers }, nth, isResponse, durationUs }) => ({
      on: { kind: 'request-sent', apiKey },
      nth,
      action: isResponse
        ? { kind: 'hold-message', target: SUBJECT, isSender: false, peers, apiKeys: [apiKey], isResponse, durationUs }
        : { kind: 'break', target: SUBJECT, lateUs: durationUs },
      opened: { kind: isResponse ? 'message-held' : 'fault' },
    }))
}

function hit(bounds: CoincidenceBounds, faults: FaultChoices, events: Arbitrary<Awaited>): Arbitrary<Window> {
  return fc
    .record({ event: events, action: allowed(bounds, aimedAt(faults, 'subject')) })
    .map(({ event, action }) => ({ ...event, action, opened: { kind: 'fault' } }))
}

function aimedAt(faults: FaultChoices, role: Role): readonly Choice[] {
  const crash = faults.crash([role], faults.any)
  const fence = faults.cut('controller-only', [role], ['both'], faults.long)
  return [
    crash,
    crash,
    fence,
    fence,
    faults.cut('one', [role], ['both', 'in', 'out'], faults.any),
    faults.restart([role], faults.brief),
    faults.breakConnections([role]),
  ]
}

function allowed({ families }: CoincidenceBounds, choices: readonly Choice[]): Arbitrary<FaultAction> {
  const kept = choices.filter(([kind]) => families.includes(definitionOf(kind).family))
  return fc.oneof(...kept.map(([, action]) => action))
}

/** The second fault, and those that follow it. */
type Meanwhile = readonly [FaultAction, ...FaultDraft[]]

function meanwhile(bounds: CoincidenceBounds, faults: FaultChoices, focus: Focus, since: number): Arbitrary<Meanwhile> {
  const alone = (choices: readonly Choice[]) => allowed(bounds, choices).map((action): Meanwhile => [action])
  const [, away] = choice('move-leader', { target: target(['isr-follower'], focus), scope: fc.constant('all') })
  const back = micros(0, 150).map((after): FaultDraft => ({
    when: { on: { kind: 'became-leader' }, nth: 1, after, since },
    action: { kind: 'move-leader', target: { role: 'struck', pick: 0 }, scope: 'all' },
  }))
  const moves = bounds.mayMoveLeaders && bounds.families.includes('config') ? 1 : 0
  return weighted<Meanwhile>(
    [4, alone(aimedAt(faults, 'struck'))],
    [1, alone([faults.pause(['struck'], faults.any), ...faults.anyKind(['struck'])])],
    [2, alone([faults.restart(REPLICAS, faults.brief), ...faults.anyKind(REPLICAS)])],
    [moves, fc.tuple(away)],
    [2 * moves, fc.tuple(away, back)],
  )
}
