/**
 * Generates faults for the clients of a user's workload. The general schedule rarely targets such a client, and its
 * crashes and pauses are too short for a session to expire. Here a client is cut off from all servers or from one
 * broker, is paused until others have taken over its work, or has a skewed wall clock.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, usToMs } from '../../base/time.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { actionWith, type FaultDraft, micros } from '../../nemesis/draw-action.ts'
import { definitionOf, type FaultKind, type Target, type Trigger, type TriggerEvent } from '../../nemesis/fault.ts'
import type { FaultRate } from '../generate-options.ts'
import { drawOne } from '../seed-random.ts'
import type { ScenarioBounds, ScenarioParts } from './scenario.ts'
import { RECEIVER } from './services.ts'

/** The percentage of plans with these faults. It is limited because other faults cannot test an inactive client. */
const SHARE = 50
/** The maximum number of client faults in a plan, in addition to all other faults. */
const MOST_FAULTS: { readonly [R in FaultRate]: number } = { low: 1, normal: 3, high: 5 }

/** Faults begin within this fraction of the fault phase, because they are all healed when it ends. */
const LATEST_START = 0.6
const MOST_REQUESTS = 60
const HEARTBEAT = { apiKey: ApiKey.Heartbeat, orApiKey: ApiKey.ConsumerGroupHeartbeat }

interface ClientFault {
  readonly kind: FaultKind
  readonly weight: number
  /** The fault matters only if another client can take over. */
  readonly needsPeer?: true
  readonly draw: (bounds: ScenarioBounds, host: string) => Arbitrary<FaultDraft>
}

const CLIENT_FAULTS: readonly ClientFault[] = [
  { kind: 'partition', weight: 3, draw: isolation },
  { kind: 'clog', weight: 2, draw: cutFromCoordinator },
  { kind: 'clog', weight: 1, draw: cutFromBroker },
  { kind: 'pause', weight: 3, needsPeer: true, draw: longPause },
  { kind: 'clock-step', weight: 2, draw: wrongClock },
]

export function drawClientFaults(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { basis, schedule, families, others } = bounds
  const hosts = schedule.bounds.underTest
  const allowed = CLIENT_FAULTS.filter(
    ({ kind, needsPeer }) => families.includes(definitionOf(kind).family) && (needsPeer !== true || hosts.length > 1),
  )
  if (hosts.length === 0 || allowed.length === 0 || drawOne(fc.nat(99), random) >= SHARE) return {}
  const fault = fc
    .constantFrom(...hosts)
    .chain(host => fc.oneof(...allowed.map(({ weight, draw }) => ({ weight, arbitrary: draw(bounds, host) }))))
  const drafts = drawOne(
    fc.array(fault, { minLength: 1, maxLength: MOST_FAULTS[basis.options.faultRate], size: 'max' }),
    random,
  )
  // The faults that are left of the schedule need not have consecutive ids.
  const firstId = Math.max(-1, ...others.map(({ id }) => id)) + 1
  return {
    faults: drafts.map((draft, index) => ({ id: firstId + index, ...draft })),
    wordsOfFaults: ['faults of clients'],
  }
}

function isolation(bounds: ScenarioBounds, host: string): Arbitrary<FaultDraft> {
  const action = actionWith('partition', {
    shape: fc.constant('one'),
    direction: fc.constantFrom('both', 'both', 'out', 'in'),
    target: fc.constant({ host }),
    durationUs: anyDuration(bounds),
  })
  return fc.record({ when: anyMoment(bounds, host), action })
}

/**
 * The client loses its partitions, but can still write through other brokers. A plan does not know the groups of a
 * client, so the coordinator is found as the receiver of a heartbeat.
 */
function cutFromCoordinator(bounds: ScenarioBounds, host: string): Arbitrary<FaultDraft> {
  // By default, a client sends five heartbeats in one request timeout.
  const heartbeats = Math.ceil((5 * LATEST_START * usToMs(bounds.chaosUs)) / bounds.requestTimeoutMs)
  return fc.record({
    when: atRequest({ host, ...HEARTBEAT }, heartbeats),
    action: beyondSession(bounds).map(durationUs => clog({ host }, RECEIVER, durationUs)),
  })
}

/** Either the requests to a broker that the client uses are held up, or its responses. */
function cutFromBroker(bounds: ScenarioBounds, host: string): Arbitrary<FaultDraft> {
  const action = anyDuration(bounds).chain(us =>
    fc.constantFrom(clog({ host }, RECEIVER, us), clog(RECEIVER, { host }, us)),
  )
  return fc.record({ when: atRequest({ host }, MOST_REQUESTS), action })
}

function longPause(bounds: ScenarioBounds, host: string): Arbitrary<FaultDraft> {
  const action = actionWith('pause', { target: fc.constant({ host }), durationUs: beyondSession(bounds) })
  return fc.record({ when: anyMoment(bounds, host), action })
}

/** The clock is off by up to ten minutes, for a while or until all faults heal. */
function wrongClock(bounds: ScenarioBounds, host: string): Arbitrary<FaultDraft> {
  const action = actionWith('clock-step', {
    target: fc.constant({ host }),
    stepMs: fc
      .constantFrom(1_000, 10_000, 600_000)
      .chain(max => fc.integer({ min: max / 10, max }))
      .chain(ms => fc.constantFrom(ms, -ms)),
    durationUs: fc.oneof(anyDuration(bounds), fc.constant(bounds.chaosUs)),
  })
  return fc.record({ when: anyTime(bounds), action })
}

const clog = (from: Target, to: Target, durationUs: Micros) => ({ kind: 'clog', from, to, durationUs }) as const

/** By default, a client's session lasts for two request timeouts, and its transactions for three. */
function beyondSession({ requestTimeoutMs }: ScenarioBounds): Arbitrary<Micros> {
  return micros(Math.ceil(2.2 * requestTimeoutMs), 5 * requestTimeoutMs)
}

function anyDuration(bounds: ScenarioBounds): Arbitrary<Micros> {
  return fc.oneof(
    { weight: 1, arbitrary: micros(5, 2 * bounds.requestTimeoutMs) },
    { weight: 2, arbitrary: beyondSession(bounds) },
  )
}

function anyTime({ chaosUs }: ScenarioBounds): Arbitrary<Trigger> {
  return micros(0, LATEST_START * usToMs(chaosUs)).map(at => ({ at }))
}

function atRequest(request: Omit<TriggerEvent, 'kind'>, most: number): Arbitrary<Trigger> {
  return fc.integer({ min: 1, max: most }).map(nth => ({ on: { kind: 'request-sent', ...request }, nth, after: 0 }))
}

/** A client mostly waits, so a fault at a random time would rarely fall between a request and its response. */
function anyMoment(bounds: ScenarioBounds, host: string): Arbitrary<Trigger> {
  return fc.oneof(anyTime(bounds), atRequest({ host }, MOST_REQUESTS))
}
