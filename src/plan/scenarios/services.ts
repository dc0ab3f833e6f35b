/**
 * Generates faults that target a user's service. Services go wrong between two steps: between a write and its offset
 * commit, when a rebalance revokes a partition from an unfinished handler, or when a failed send is retried. A fault
 * therefore waits for a request with which the service writes, commits or joins its group, and then stops the service
 * or delays the request or its response. In a sequence (chain), each fault waits for such a request after the previous
 * fault, usually from the restarted process. A database crashes between a COMMIT and its response, and a service with
 * SQLite is killed or loses power around its commits.
 *
 * Services keep their clients' timeouts, which are far longer than the usual fault phase. Some plans therefore get a
 * longer phase, in which a service is paused during processing until its session expires.
 *
 * A service needs seconds to rejoin its group, so frequent faults would keep it from working at all. Most plans
 * therefore keep only a few of their other faults.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs } from '../../base/time.ts'
import { micros } from '../../nemesis/draw-action.ts'
import { type Fault, type FaultAction, type FaultFamily, FAULT_FAMILIES } from '../../nemesis/fault.ts'
import { eventDelay } from '../../nemesis/moments.ts'
import type { Target } from '../../nemesis/target.ts'
import type { TriggerEvent } from '../../nemesis/trigger.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { ScenarioSlot, ScenarioParts } from './scenario.ts'
import { drawOne } from '../seed-random.ts'

export interface ServiceBounds extends ScenarioSlot {
  readonly families: readonly FaultFamily[]
  readonly chaosUs: Micros
  /** The user has asked for this length of the phase with faults. */
  readonly isChaosFixed: boolean
  /** The hosts that run users' services, if the plan has any. */
  readonly services: readonly string[]
  /** The host of the services' database, if they have one. */
  readonly database: string | undefined
  /** Whether the services keep data in SQLite. */
  readonly hasSqlite?: boolean
  /** False if the services write to no topic, so that no fault should wait for a Produce request. */
  readonly writesRecords?: boolean
  /** The faults generated so far. */
  readonly others: readonly Fault[]
}

/** A fault without its id. In its trigger, `since` is an index into the chain. */
type Step = Omit<Fault, 'id'>
export type Chain = readonly Step[]

export const SENDER: Target = { role: 'subject', pick: 0 }
/** The receiver of the triggering request. For a database commit, it is the service that requested the commit. */
export const RECEIVER: Target = { role: 'other-end', pick: 0 }
const LONGEST_CHAIN = 3
/** Percentage of the plans that keep only a few of the other faults, and the largest number of these. */
const FOCUSED = 75
const MAX_OTHERS = 3
/** Percentage of the plans in which a service is paused for longer than its session lasts. */
const OUTLASTING = 12

export function drawServices(bounds: ServiceBounds, random: Random): ScenarioParts {
  const { services, families, firstId, others } = bounds
  if (services.length === 0) return {}
  const { chains, isFocused, from, count } = drawOne(
    fc.record({
      chains: aimedChains(bounds),
      isFocused: fc.integer({ min: 0, max: 99 }).map(n => n < FOCUSED),
      from: fc.nat(Math.max(0, others.length - 1)),
      count: fc.nat(MAX_OTHERS),
    }),
    random,
  )
  const isAllowed = ({ action }: Step): boolean => families.some(family => FAULT_FAMILIES[family].includes(action.kind))
  const outlasting = drawOne(pauseBeyondSession(bounds), random).filter(step => isAllowed(step) && !bounds.isChaosFixed)
  // Another fault might end the process that is paused.
  const allowed = (outlasting.length > 0 ? [outlasting] : chains).filter(chain => chain.every(isAllowed))
  const faults = numberChains(allowed, firstId)
  if (faults.length === 0) return {}
  return {
    faults,
    others: isFocused ? others.slice(from, from + count) : others,
    wordsOfFaults: ['faults between steps of a service'],
    longerUs: outlasting.reduce((sum, { action }) => sum + (action.kind === 'pause' ? action.durationUs : 0), 0),
  }
}

export function aimedChains(bounds: ServiceBounds): Arbitrary<readonly Chain[]> {
  const { database } = bounds
  return fc.oneof(
    { weight: 3, arbitrary: fc.tuple(stopBetweenSteps(bounds)) },
    { weight: 1, arbitrary: fc.tuple(rebalanceInHandler(bounds), stopBetweenSteps(bounds)) },
    { weight: 2, arbitrary: fc.tuple(disturbedStep(bounds), stopBetweenSteps(bounds)) },
    ...(bounds.hasSqlite ? [{ weight: 8, arbitrary: fc.tuple(atSqliteCommits()) }] : []),
    ...(database === undefined
      ? []
      : [
          { weight: 4, arbitrary: fc.tuple(atCommits(bounds, database)) },
          { weight: 2, arbitrary: fc.tuple(atCommits(bounds, database), stopBetweenSteps(bounds)) },
        ]),
  )
}

export function numberChains(chains: readonly Chain[], firstId: number): readonly Fault[] {
  return chains.reduce<Fault[]>((all, chain) => {
    const first = firstId + all.length
    return [
      ...all,
      ...chain.map((step, index): Fault => ({ id: first + index, ...step, when: later(step.when, first) })),
    ]
  }, [])
}

/** Converts `since` from an index into the chain to the id of a fault. */
function later(when: Fault['when'], first: number): Fault['when'] {
  return 'at' in when || when.since === undefined ? when : { ...when, since: first + when.since }
}

/** A service stops between two of its steps. More faults may follow. */
function stopBetweenSteps(bounds: ServiceBounds): Arbitrary<Chain> {
  const first = fc.record({
    on: writeOrCommit(bounds),
    nth: fc.oneof(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 1, max: 8 })),
    after: eventDelay,
    action: fc.oneof(
      { weight: 5, arbitrary: micros(1, 500).map(durationUs => crash(SENDER, durationUs)) },
      { weight: 1, arbitrary: pauseOf(bounds) },
    ),
  })
  const next = fc.record({
    on: fc.oneof({ weight: 4, arbitrary: writeOrCommit(bounds) }, { weight: 1, arbitrary: sent(JoinGroup, SyncGroup) }),
    // After an earlier fault the first steps matter most.
    nth: fc.constantFrom(1, 1, 2, 3),
    after: eventDelay,
    action: anyFault(bounds),
  })
  return fc
    .tuple(first, fc.array(next, { maxLength: LONGEST_CHAIN - 1, size: 'max' }))
    .map(([{ action, ...when }, more]) => [
      { when, action },
      ...more.map(({ action: another, ...occurrence }, index): Step => ({
        when: { ...occurrence, since: index },
        action: another,
      })),
    ])
}

/** A request with which a service writes, commits or joins its group is disturbed. */
function disturbedStep(bounds: ServiceBounds): Arbitrary<Chain> {
  return fc
    .record({
      on: fc.oneof(
        { weight: 4, arbitrary: writeOrCommit(bounds) },
        { weight: 1, arbitrary: sent(JoinGroup, SyncGroup) },
      ),
      nth: fc.integer({ min: 1, max: 12 }),
      action: anyFault(bounds),
    })
    .map(({ on, nth, action }) => [{ when: { on, nth, after: 0 }, action }])
}

const { EndTxn, JoinGroup, OffsetCommit, Produce, SyncGroup, TxnOffsetCommit } = ApiKey

function sent(...apiKeys: readonly ApiKey[]): Arbitrary<TriggerEvent> {
  return fc.constantFrom(...apiKeys).map(apiKey => ({ kind: 'request-sent', apiKey }))
}

/** Triggers on a service's write or commit. A Produce trigger names its host, as the input producers also send it. */
export function writeOrCommit({ services, writesRecords }: ServiceBounds): Arbitrary<TriggerEvent> {
  if (writesRecords === false) return sent(OffsetCommit)
  const writes = services.map((host): TriggerEvent => ({ kind: 'request-sent', apiKey: Produce, host }))
  return fc.oneof(
    { weight: 6, arbitrary: sent(OffsetCommit) },
    { weight: 3, arbitrary: fc.constantFrom(...writes) },
    { weight: 1, arbitrary: sent(TxnOffsetCommit, EndTxn) },
  )
}

/** `SENDER`: the service that has sent the request. */
function anyFault(bounds: ServiceBounds): Arbitrary<FaultAction> {
  const held = lengthOf(bounds)
  return fc.oneof(
    { weight: 4, arbitrary: micros(1, 500).map(durationUs => crash(SENDER, durationUs)) },
    { weight: 2, arbitrary: pauseOf(bounds) },
    // The service sends the request again, and the first copy may arrive after the second.
    { weight: 2, arbitrary: held.map(lateUs => ({ kind: 'break', target: SENDER, lateUs }) as const) },
    { weight: 1, arbitrary: fc.constant({ kind: 'break', target: SENDER } as const) },
    { weight: 1, arbitrary: held.map(durationUs => clog(SENDER, RECEIVER, durationUs)) },
    { weight: 2, arbitrary: held.map(durationUs => clog(RECEIVER, SENDER, durationUs)) },
  )
}

function pauseOf(bounds: ServiceBounds): Arbitrary<FaultAction> {
  return lengthOf(bounds).map(durationUs => ({ kind: 'pause', target: SENDER, durationUs }))
}

/** Shorter or longer than the timeouts of clients, which may be seconds. */
function lengthOf({ chaosUs }: ServiceBounds): Arbitrary<Micros> {
  return fc.oneof(micros(5, 500), fc.integer({ min: 500_000, max: chaosUs }))
}

/** A service has written something: a record, or to its database. `writer` is the service at that moment. */
function wrote({ services, database, writesRecords }: ServiceBounds): Arbitrary<{ on: TriggerEvent; writer: Target }> {
  const records = fc.constantFrom(...services).map(host => ({
    on: { kind: 'request-sent', apiKey: Produce, host } as const,
    writer: SENDER,
  }))
  if (database === undefined)
    return writesRecords === false ? sent(OffsetCommit).map(on => ({ on, writer: SENDER })) : records
  const rows = fc.constant({ on: { kind: 'database-commit', phase: 'durable' } as const, writer: RECEIVER })
  if (writesRecords === false) return rows
  return fc.oneof({ weight: 3, arbitrary: rows }, { weight: 1, arbitrary: records })
}

/**
 * Pauses a service after a write until its partitions have been reassigned. It then continues with the records that it
 * had fetched. For most plans, the result is empty.
 */
export function pauseBeyondSession(bounds: ServiceBounds): Arbitrary<Chain> {
  const pause = fc
    .record({
      write: wrote(bounds),
      nth: fc.integer({ min: 1, max: 8 }),
      // By default a session lasts 30 s in kafkajs and 60 s in @platformatic/kafka.
      sessionMs: fc.constantFrom(30_000, 30_000, 60_000),
      beyondUs: micros(1_000, 8_000),
    })
    .map(({ write: { on, writer }, nth, sessionMs, beyondUs }): Chain => [
      {
        when: { on, nth, after: 0 },
        action: { kind: 'pause', target: writer, durationUs: msToUs(sessionMs) + beyondUs },
      },
    ])
  return fc.oneof({ weight: 100 - OUTLASTING, arbitrary: fc.constant([]) }, { weight: OUTLASTING, arbitrary: pause })
}

/** While a service waits for the response to a write, another instance restarts, so that the group is rebalanced. */
function rebalanceInHandler({ services, chaosUs, database, writesRecords }: ServiceBounds): Arbitrary<Chain> {
  return fc
    .record({
      slow: fc.nat(services.length - 1),
      nth: fc.integer({ min: 1, max: 6 }),
      heldUs: fc.integer({ min: 500_000, max: chaosUs }),
      after: micros(0, 300),
      downUs: micros(1, 500),
      isOfDatabase: fc.constantFrom(true, true, true, false),
    })
    .map(({ slow, nth, heldUs, after, downUs, isOfDatabase }) => {
      const host = services[slow]!
      const other = services[(slow + 1) % services.length]!
      const held: Step =
        database !== undefined && (isOfDatabase || writesRecords === false)
          ? {
              when: { on: { kind: 'database-commit', phase: 'durable' }, nth, after: 0 },
              action: clog({ host: database }, { host }, heldUs),
            }
          : {
              when: { on: { kind: 'request-sent', apiKey: Produce, host }, nth, after: 0 },
              action: clog(RECEIVER, SENDER, heldUs),
            }
      return [
        held,
        { when: { on: { kind: 'fault' }, nth: 1, after, since: 0 }, action: crash({ host: other }, downUs) },
      ]
    })
}

/**
 * Faults between a COMMIT and its response, also at the first commits after the restart: the database or the connection
 * to it fails, or the service does.
 */
function atCommits(bounds: ServiceBounds, database: string): Arbitrary<Chain> {
  const target = { host: database }
  const step = fc.record({
    // `begun`: the commit is not durable yet.
    phase: fc.constantFrom('begun', 'durable', 'durable'),
    nth: fc.integer({ min: 1, max: 10 }),
    action: fc.oneof(
      { weight: 4, arbitrary: micros(1, 500).map(durationUs => crash(target, durationUs)) },
      { weight: 2, arbitrary: fc.constant({ kind: 'break', target } as const) },
      { weight: 1, arbitrary: lengthOf(bounds).map(durationUs => ({ kind: 'pause', target, durationUs }) as const) },
      { weight: 3, arbitrary: micros(1, 500).map(durationUs => crash(RECEIVER, durationUs)) },
    ),
  })
  return fc.array(step, { minLength: 1, maxLength: LONGEST_CHAIN, size: 'max' }).map(steps =>
    steps.map(({ phase, nth, action }, index): Step => {
      const on: TriggerEvent = { kind: 'database-commit', phase }
      const when = index === 0 ? { on, nth, after: 0 } : { on, nth: Math.ceil(nth / 4), after: 0, since: index - 1 }
      return { when, action }
    }),
  )
}

/** A service is killed, or loses power, in an open transaction of SQLite or soon after its commit. */
function atSqliteCommits(): Arbitrary<Chain> {
  const step = fc.record({
    // A service without transactions never reaches `written`.
    phase: fc.constantFrom('written', 'committed', 'committed', 'committed'),
    nth: fc.integer({ min: 1, max: 10 }),
    after: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: eventDelay }),
    machine: fc.boolean(),
    durationUs: micros(1, 500),
  })
  return fc.array(step, { minLength: 1, maxLength: LONGEST_CHAIN, size: 'max' }).map(steps =>
    steps.map(({ phase, nth, after, machine, durationUs }, index): Step => {
      const on: TriggerEvent = { kind: 'database-commit', phase }
      const when = index === 0 ? { on, nth, after } : { on, nth: Math.ceil(nth / 4), after, since: index - 1 }
      return { when, action: { kind: 'crash', machine, target: SENDER, durationUs } }
    }),
  )
}

const crash = (target: Target, durationUs: Micros): FaultAction => ({
  kind: 'crash',
  machine: false,
  target,
  durationUs,
})
const clog = (from: Target, to: Target, durationUs: Micros): FaultAction => ({ kind: 'clog', from, to, durationUs })
